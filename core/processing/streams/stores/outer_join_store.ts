// Records of both sides of a join that have found no match yet.
//
//   key:   int64 timestamp, int8 (1 left, 0 right), key
//   value: int8 1, int32 count; each: int32 size, int8 (1 left, 0 right), value
//
// Source: what Kafka Streams writes to its changelog.

import { concatBytes } from "../../../platform/base/bytes.ts";
import {
  readInt32,
  readInt64,
  writeInt32,
} from "../../../platform/base/big_endian.ts";
import type { Serde } from "../serde.ts";
import type { StorePlan } from "../topology/plan.ts";
import type { ByteTable } from "./byte_table.ts";
import type { Change, StoreContext, TaskStore } from "./store_context.ts";
import { timePrefix } from "./window_keys.ts";

const LIST_MARK = 1;
const LIST_HEAD_BYTES = 5;
const KEY_HEAD_BYTES = 9;

/** The side that a record came from. */
export type JoinSide = "left" | "right";

/** Records of one side with the same key and time. */
export interface Unmatched<K, V> {
  readonly side: JoinSide;
  readonly key: K;
  readonly timestampMs: number;
  readonly values: readonly V[];
}

/** The store of an outer or left join. */
export class OuterJoinStore<K, L, R> implements TaskStore {
  readonly #context: StoreContext;
  readonly #key: Serde<K>;
  readonly #values: { readonly left: Serde<L>; readonly right: Serde<R> };
  readonly #table: ByteTable;

  /** @param plan Its value's serde is of a pair: see `outerJoinValue`. */
  constructor(plan: StorePlan, context: StoreContext) {
    this.#context = context;
    this.#key = plan.key;
    this.#values = (plan.value as OuterJoinValue<L, R>).sides;
    this.#table = context.tables.open(plan.name);
  }

  /** Stores a record that has no match. */
  add(side: JoinSide, key: K, value: L | R, timestampMs: number): void {
    const bytes = this.#keyOf(side, key, timestampMs);
    const serde = this.#values[side] as Serde<L | R>;
    const encoded = serde.encode(value, this.#context.changelog);
    const item = concatBytes([new Uint8Array(LIST_HEAD_BYTES), encoded]);
    writeInt32(item, 0, encoded.length + 1);
    item[4] = flagOf(side);
    const known = this.#table.get(bytes);
    const list = known === null
      ? concatBytes([Uint8Array.of(LIST_MARK, 0, 0, 0, 1), item])
      : concatBytes([known, item]);
    if (known !== null) writeInt32(list, 1, readInt32(known, 1) + 1);
    this.#table.put(bytes, list);
    this.#context.log(bytes, list, this.#context.record.timestampMs);
  }

  /** Removes records that have found a match. */
  match(side: JoinSide, key: K, timestampMs: number): void {
    const bytes = this.#keyOf(side, key, timestampMs);
    if (this.#table.get(bytes) !== null) this.#delete(bytes);
  }

  /** Removes records that were emitted. */
  remove({ side, key, timestampMs }: Unmatched<K, L | R>): void {
    this.#delete(this.#keyOf(side, key, timestampMs));
  }

  /** All of them, by their time. */
  *all(): IterableIterator<Unmatched<K, L | R>> {
    for (const [key, list] of this.#table.range(null, null)) {
      const side = key[KEY_HEAD_BYTES - 1] === 1 ? "left" : "right";
      const serde = this.#values[side] as Serde<L | R>;
      yield {
        side,
        key: this.#key.decode(
          key.subarray(KEY_HEAD_BYTES),
          this.#context.changelog,
        ),
        timestampMs: readInt64(key, 0),
        values: itemsOf(list)
          .map((item) => serde.decode(item, this.#context.changelog)),
      };
    }
  }

  restore(changes: readonly Change[]): void {
    for (const { key, value } of changes) {
      if (value === null) this.#table.delete(key);
      else this.#table.put(key, value);
    }
  }

  flush(): void {}

  #delete(bytes: Uint8Array): void {
    this.#table.delete(bytes);
    this.#context.log(bytes, null, this.#context.record.timestampMs);
  }

  #keyOf(side: JoinSide, key: K, timestampMs: number): Uint8Array {
    return concatBytes([
      timePrefix(timestampMs),
      Uint8Array.of(flagOf(side)),
      this.#key.encode(key, this.#context.changelog),
    ]);
  }
}

function flagOf(side: JoinSide): number {
  return side === "left" ? 1 : 0;
}

/** The values of a list, without their sides. */
function itemsOf(list: Uint8Array): Uint8Array[] {
  const items: Uint8Array[] = [];
  for (let position = LIST_HEAD_BYTES; position < list.length;) {
    const size = readInt32(list, position);
    position += 4;
    items.push(list.subarray(position + 1, position + size));
    position += size;
  }
  return items;
}

/** The serdes of both sides, in place of a store's single value serde. */
export interface OuterJoinValue<L, R> extends Serde<never> {
  readonly sides: { readonly left: Serde<L>; readonly right: Serde<R> };
}

/** Combines the serdes of both sides. */
export function outerJoinValue<L, R>(
  left: Serde<L>,
  right: Serde<R>,
): OuterJoinValue<L, R> {
  const reject = () => {
    throw new Error("values of an outer join's store have a side");
  };
  return { sides: { left, right }, encode: reject, decode: reject };
}
