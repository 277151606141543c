import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { zstdCompressSync, zstdDecompressSync } from "node:zlib";
import * as fc from "fast-check";
import { compressZstdOnThread, systemZstd } from "./zstd.ts";

const decoder = systemZstd();
const WITH_LIBRARY = { ignore: decoder === null };

const contents = fc.array(fc.constantFrom("a", "order", "12345", "\n{}"), {
  minLength: 1,
  maxLength: 3000,
  size: "max",
}).map((words) => new TextEncoder().encode(words.join("")));

Deno.test(
  "libzstd decodes a frame, and writes nothing past a short target",
  WITH_LIBRARY,
  async () => {
    await fc.assert(fc.property(contents, (content) => {
      const frame = zstdCompressSync(content);
      const memory = new Uint8Array(content.length + 64);
      const short = memory.subarray(0, content.length - 1);
      strictEqual(decoder!.decompress(frame, short), null);
      deepStrictEqual(memory.subarray(short.length), new Uint8Array(65));
      deepStrictEqual(decoder!.decompress(frame, memory), content);
      strictEqual(decoder!.decompress(frame.subarray(0, -1), memory), null);
    }));
  },
);

Deno.test(
  "a changed frame that both decoders accept has the same content",
  WITH_LIBRARY,
  async () => {
    const memory = new Uint8Array(1 << 20);
    await fc.assert(
      fc.property(contents, fc.nat(), fc.nat(7), (content, at, bit) => {
        const frame = zstdCompressSync(content);
        frame[at % frame.length] ^= 1 << bit;
        const ours = decoder!.decompress(frame, memory);
        let theirs: Uint8Array;
        try {
          theirs = new Uint8Array(zstdDecompressSync(frame));
        } catch {
          return;
        }
        if (ours !== null) deepStrictEqual(ours, theirs);
      }),
    );
  },
);

Deno.test(
  "concurrent compressions each return the frame of their own bytes",
  WITH_LIBRARY,
  async () => {
    const sources = [
      ...await fc.sample(contents, { numRuns: 20, seed: 1 }),
      crypto.getRandomValues(new Uint8Array(60_000)).subarray(61),
    ];
    await Promise.all(sources.map(async (source, index) => {
      const frame = await compressZstdOnThread(source, index - 5);
      deepStrictEqual(new Uint8Array(zstdDecompressSync(frame!)), source);
    }));
  },
);

Deno.test(
  "one context of a fixed size compresses large and many small inputs",
  WITH_LIBRARY,
  () => {
    const content = new Uint8Array(1 << 21).map((_, i) => i * i >> 9 & 15);
    const target = new Uint8Array(content.length);
    const sizes = [
      ...Array(200).fill(50),
      1,
      1 << 14,
      1 << 17,
      1 << 18,
      1 << 21,
    ];
    for (const sizeBytes of sizes) {
      const source = content.subarray(0, sizeBytes);
      strictEqual(decoder!.compress(source, target.subarray(0, 4)), null);
      strictEqual(
        zstdDecompressSync(decoder!.compress(source, target)!).compare(source),
        0,
      );
    }
  },
);
