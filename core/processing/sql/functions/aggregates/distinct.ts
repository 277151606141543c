// COUNT_DISTINCT: how many different values there are, in bounded memory.
//
// Up to 256 hashes are kept as they are, and counted exactly; then a HyperLogLog of
// 4096 registers takes over, whose error is 1.6 %.
//
// Source: Flajolet, Fusy, Gandouet, Meunier: HyperLogLog (2007).

import { concatBytes, encodeUtf8 } from "../../../../platform/base/bytes.ts";
import { murmur2 } from "../../../../platform/base/murmur2.ts";
import { jsonWriter } from "../../../values/json_text.ts";
import type { Value } from "../../../values/sql_type.ts";
import type { AggregateFunction, State } from "../aggregate.ts";

const HASHES_MAX = 256;
const REGISTERS = 4096;
const BITS = 12;

/** Two 32-bit hashes: of the text, and of the text with a prefix. */
function hashOf(text: string): Uint8Array {
  const bytes = encodeUtf8(text);
  const other = concatBytes([new Uint8Array([0x5a]), bytes]);
  const hash = new Uint8Array(8);
  const view = new DataView(hash.buffer);
  view.setInt32(0, murmur2(bytes));
  view.setInt32(4, murmur2(other));
  return hash;
}

function has(hashes: Uint8Array, hash: Uint8Array): boolean {
  for (let at = 0; at < hashes.length; at += 8) {
    if (hash.every((byte, index) => hashes[at + index] === byte)) return true;
  }
  return false;
}

/** Puts a hash into its register: the most leading zeros seen there. */
function register(registers: Uint8Array, hash: Uint8Array): void {
  const view = new DataView(hash.buffer, hash.byteOffset, 8);
  const index = view.getUint32(0) >>> (32 - BITS);
  const zeros = Math.clz32(view.getUint32(4)) + 1;
  registers[index] = Math.max(registers[index], zeros);
}

function registersOf(hashes: Uint8Array): Uint8Array {
  if (hashes.length === REGISTERS) return hashes.slice();
  const registers = new Uint8Array(REGISTERS);
  for (let at = 0; at < hashes.length; at += 8) {
    register(registers, hashes.subarray(at, at + 8));
  }
  return registers;
}

function add(state: Uint8Array, hash: Uint8Array): Uint8Array {
  if (state.length === REGISTERS) {
    register(state, hash);
    return state;
  }
  if (has(state, hash)) return state;
  const longer = concatBytes([state, hash]);
  return longer.length > HASHES_MAX * 8 ? registersOf(longer) : longer;
}

function estimate(registers: Uint8Array): number {
  let sum = 0;
  let emptyCount = 0;
  for (const zeros of registers) {
    sum += 2 ** -zeros;
    if (zeros === 0) emptyCount++;
  }
  const raw = 0.7213 / (1 + 1.079 / REGISTERS) * REGISTERS ** 2 / sum;
  return raw <= 2.5 * REGISTERS && emptyCount > 0
    ? REGISTERS * Math.log(REGISTERS / emptyCount)
    : raw;
}

export const distinctAggregates: readonly AggregateFunction[] = [{
  signature: "COUNT_DISTINCT(T) BIGINT",
  does: "Number of distinct values; above 256, the error is about 1.6%",
  make([type]) {
    const write = jsonWriter(type);
    return {
      stateType: { kind: "BYTES" },
      start: () => new Uint8Array(0),
      add: (state, [value]: readonly Value[]) =>
        value === null ? state : add(state as Uint8Array, hashOf(write(value))),
      undo: null,
      merge(first, second): State {
        const [a, b] = [first, second] as Uint8Array[];
        if (b.length < REGISTERS) {
          let merged = a;
          for (let at = 0; at < b.length; at += 8) {
            merged = add(merged, b.subarray(at, at + 8));
          }
          return merged;
        }
        const merged = registersOf(a);
        b.forEach((zeros, index) => {
          merged[index] = Math.max(merged[index], zeros);
        });
        return merged;
      },
      result(state) {
        const bytes = state as Uint8Array;
        return bytes.length === REGISTERS
          ? BigInt(Math.round(estimate(bytes)))
          : BigInt(bytes.length / 8);
      },
    };
  },
}];
