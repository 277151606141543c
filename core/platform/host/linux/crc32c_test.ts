import { strictEqual, throws } from "node:assert/strict";
import * as fc from "fast-check";
import { crc32c } from "../../base/crc32c.ts";
import { processorCrc32c } from "./crc32c.ts";

const compute = processorCrc32c();

Deno.test({
  name: "the hardware CRC-32C equals ours at every length and alignment",
  ignore: compute === null,
  async fn() {
    await fc.assert(fc.property(
      fc.uint8Array({ maxLength: 3500, size: "max" }),
      fc.nat(7),
      fc.nat(0xffffffff),
      (bytes, shift, seed) => {
        const moved = new Uint8Array(bytes.length + shift);
        moved.set(bytes, shift);
        const expected = crc32c(bytes, seed);
        strictEqual(compute!(moved, seed, shift, moved.length), expected);
        const part = moved.subarray(shift);
        strictEqual(compute!(part, seed, 0, part.length), expected);
      },
    ));
  },
});

Deno.test({
  name: "the hardware CRC-32C accepts inputs of many pages",
  ignore: compute === null,
  fn() {
    const bytes = Uint8Array.from({ length: 1_000_003 }, (_, i) => i * i);
    // In parts that are too small for the hardware path.
    let sum = 0;
    for (let at = 0; at < bytes.length; at += 1000) {
      sum = crc32c(bytes.subarray(at, at + 1000), sum);
    }
    strictEqual(compute!(bytes, 0, 0, bytes.length), sum);
    throws(() => compute!(bytes, 0, 1, bytes.length + 1), /outside its bytes/);
  },
});
