// The WebAssembly decoders must accept exactly the blocks that the JavaScript decoders
// accept, with the same output, whatever earlier blocks left in their memory.

import { deepEqual, equal, ok } from "node:assert/strict";
import { concatBytes } from "../base/bytes.ts";
import { MIB } from "../base/units.ts";
import { SimRandom } from "../../testing/sim/random.ts";
import { decodeBlockFast } from "./block_decoders.ts";
import { CompressError } from "./compress_error.ts";
import {
  compressLz4Block,
  decodeSequences,
  lz4BlockBound,
} from "./lz4_block.ts";
import { OutputBuffer } from "./output_buffer.ts";
import { decompressSnappy } from "./snappy.ts";
import {
  compressSnappyBlock,
  decodeTags,
  snappyBlockBound,
} from "./snappy_block.ts";

const ROUNDS = 2000;

/** Literals and repeats of all short periods, some longer than one length byte. */
function sample(random: SimRandom): Uint8Array {
  return concatBytes(Array.from({ length: random.below(8) }, () => {
    const unit = random.bytes(1 + random.below(random.pick([4, 40, 600])));
    const length = random.below(random.pick([30, 100, 700]));
    return Uint8Array.from({ length }, (_, i) => unit[i % unit.length]);
  }));
}

function mutated(block: Uint8Array, random: SimRandom): Uint8Array {
  if (random.chance(0.1)) return random.bytes(random.below(12));
  if (random.chance(0.2)) return block.subarray(0, random.below(block.length));
  for (let count = random.below(3); count > 0; count--) {
    const at = random.below(block.length);
    block.fill(
      random.pick([0, 1, 0xf0, 0xfc, 0xff, random.below(256)]),
      at,
      at + random.pick([1, 1, 5]),
    );
  }
  return block;
}

function nullIfInvalid(decode: () => Uint8Array): Uint8Array | null {
  try {
    return decode();
  } catch (error) {
    if (error instanceof CompressError) return null;
    throw error;
  }
}

function limitNear({ length }: Uint8Array, random: SimRandom): number {
  return random.pick([length, random.below(length), length + 3, 8192]);
}

Deno.test("both LZ4 decoders agree on valid and corrupt blocks", () => {
  const random = new SimRandom(1);
  let validCount = 0;
  for (let round = 0; round < ROUNDS; round++) {
    const plain = sample(random);
    const packed = new Uint8Array(lz4BlockBound(plain.length));
    const end = compressLz4Block(plain, packed, 0, 1);
    const block = mutated(packed.subarray(0, end), random);
    const history = random.bytes(random.below(Math.min(200, block.length)));
    const maxBytes = limitNear(plain, random);
    const expected = nullIfInvalid(() => {
      const output = new OutputBuffer("lz4", history.length + maxBytes, 0);
      output.append(history);
      decodeSequences(block, output, 0);
      return output.result().subarray(history.length);
    });
    deepEqual(decodeBlockFast("lz4", block, maxBytes, history), expected);
    if (expected !== null) validCount++;
  }
  ok(validCount > ROUNDS / 5 && validCount < ROUNDS * 4 / 5, `${validCount}`);
});

Deno.test("both Snappy decoders agree on valid and corrupt blocks", () => {
  const random = new SimRandom(2);
  let validCount = 0;
  for (let round = 0; round < ROUNDS; round++) {
    const plain = sample(random);
    const packed = new Uint8Array(snappyBlockBound(plain.length));
    const end = compressSnappyBlock(plain, packed, 0);
    const tagsStart = plain.length < 128 ? 1 : 2;
    const block = mutated(packed.subarray(tagsStart, end), random);
    const maxBytes = limitNear(plain, random);
    const expected = nullIfInvalid(() => {
      const output = new OutputBuffer("snappy", maxBytes, maxBytes);
      return output.bytes.subarray(0, decodeTags(block, 0, output, maxBytes));
    });
    deepEqual(decodeBlockFast("snappy", block, maxBytes), expected);
    if (expected !== null) validCount++;
  }
  ok(validCount > ROUNDS / 5 && validCount < ROUNDS * 4 / 5, `${validCount}`);
});

Deno.test("the largest LZ4 block fits the WebAssembly memory, with its history", () => {
  const literalBytes = 4 * MIB - 17_000;
  const block = concatBytes([
    Uint8Array.of(0xf0),
    new Uint8Array(Math.floor((literalBytes - 15) / 255)).fill(255),
    Uint8Array.of((literalBytes - 15) % 255),
    new Uint8Array(literalBytes),
  ]);
  const history = new Uint8Array(65_535);
  equal(decodeBlockFast("lz4", block, 4 * MIB, history)?.length, literalBytes);
});

Deno.test("a Snappy block that exceeds the WebAssembly memory is decoded all the same", () => {
  const plain = new Uint8Array(9 * MIB).fill(7);
  const packed = new Uint8Array(snappyBlockBound(plain.length));
  const block = packed.subarray(0, compressSnappyBlock(plain, packed, 0));
  equal(decodeBlockFast("snappy", block.subarray(4), plain.length), null);
  deepEqual(decompressSnappy(block, plain.length), plain);
});
