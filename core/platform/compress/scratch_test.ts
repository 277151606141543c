// A codec that writes into reused memory must give the same result as with fresh memory.

import { deepEqual, equal, ok } from "node:assert/strict";
import { Buffer } from "node:buffer";
import { encodeUtf8 } from "../base/bytes.ts";
import { CompressError, compressions, compressTransient } from "./codecs.ts";
import { LARGE_OUTPUT_BYTES } from "./output_buffer.ts";

function seededRandom(seed: number): (bound: number) => number {
  return (bound) => {
    seed = Math.imul(seed, 1_664_525) + 1_013_904_223 | 0;
    return (seed >>> 8) % bound;
  };
}

/** Text with matches at all short distances, and literals between them. */
function sample(random: (bound: number) => number): Uint8Array {
  let text = "";
  for (let count = random(60); count > 0; count--) {
    text += `${random(1e7)}abcdefghijklm`.slice(0, 1 + random(20)).repeat(
      1 + random(9),
    );
  }
  return encodeUtf8(text);
}

function outcome(run: () => Uint8Array): Uint8Array | string {
  try {
    return run().slice();
  } catch (error) {
    if (error instanceof CompressError) return error.kind;
    throw error;
  }
}

for (const codec of compressions.slice(1)) {
  Deno.test(`${codec.name}: output that fits is written to the scratch memory`, () => {
    // Large enough for the runtime's zstd to write two frames.
    const random = seededRandom(1);
    const plain = Uint8Array.from({ length: 100_000 }, () => random(16));
    const scratch = new Uint8Array(110_000);
    const content = codec.decompress(codec.compress(plain), 1e6, scratch);
    ok(content.buffer === scratch.buffer);
    deepEqual(content, plain);
  });

  Deno.test(`${codec.name}: a large output is written into one buffer of the limit's size`, () => {
    const plain = new Uint8Array(2 * LARGE_OUTPUT_BYTES + 1000).fill(7, -5);
    const packed = codec.compress(plain);
    const maxBytes = 5 * LARGE_OUTPUT_BYTES;
    const content = codec.decompress(packed, maxBytes);
    ok(content.buffer.byteLength >= maxBytes);
    equal(Buffer.compare(content, plain), 0);
    equal(codec.decompress(packed, plain.length).length, plain.length);
    equal(
      outcome(() => codec.decompress(packed, plain.length - 1)),
      "tooLarge",
    );
  });

  Deno.test(`${codec.name}: old bytes and the size of the scratch memory change no result`, () => {
    const random = seededRandom(codec.id);
    for (let round = 0; round < 600; round++) {
      const plain = sample(random);
      let packed = codec.compress(plain).slice();
      const damage = round % 4;
      if (damage === 1) packed[random(packed.length)] ^= 1 + random(255);
      if (damage === 2) packed = packed.subarray(0, random(packed.length));
      const near = () => Math.max(0, plain.length - 10 + random(30));
      const maxBytes = random(3) === 0 ? near() : 1e6;
      const scratch = new Uint8Array(random(2) === 0 ? near() : 20_000).fill(
        0xee,
      );
      const fresh = outcome(() => codec.decompress(packed, maxBytes));
      deepEqual(
        outcome(() => codec.decompress(packed, maxBytes, scratch)),
        fresh,
      );
      if (damage === 1 || damage === 2) continue;
      if (maxBytes >= plain.length) deepEqual(fresh, plain);
      else equal(fresh, "tooLarge");
    }
  });
}

Deno.test("a reused compressor writes complete frames, also after an output that did not fit", () => {
  const random = seededRandom(5);
  const noise = Uint8Array.from({ length: 1000 }, () => random(256));
  for (const { id, compress, decompress } of compressions) {
    for (let count = 0; count < 20; count++) {
      const content = sample(random);
      deepEqual(decompress(compressTransient(id, content), 1e6), content);
      const scratch = new Uint8Array(noise.length + 1);
      deepEqual(decompress(compress(noise, { scratch }), 1e6), noise);
    }
  }
});
