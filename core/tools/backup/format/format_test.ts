import { deepEqual, equal, throws } from "node:assert/strict";
import * as fc from "fast-check";
import { encodeUtf8 } from "../../../platform/base/bytes.ts";
import { compress } from "../../../platform/compress/codecs.ts";
import { applyPatch, diff } from "./json_patch.ts";
import { checkIndex, checkManifest, packJson, unpackJson } from "./limits.ts";
import type { IndexPage, Manifest } from "./manifest.ts";
import { PackRanges } from "./pack_ranges.ts";

const { value } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(0, 1, "a", null),
    fc.array(tie("value"), { maxLength: 5 }),
    fc.record({ name: tie("value"), other: tie("value") }, {
      requiredKeys: [],
    }),
  ),
}));
const stored = (json: unknown) => JSON.parse(JSON.stringify(json));

Deno.test("a patch turns one value into the other, and equal values have none", async () => {
  await fc.assert(
    fc.property(value, value, (old, next) => {
      const patch = diff(old, next);
      deepEqual(
        patch === undefined
          ? stored(old)
          : applyPatch(stored(old), stored(patch)),
        stored(next),
      );
    }),
    { numRuns: 1000 },
  );
  const topics = [{ name: "a", index: [1, 2] }, { name: "b", index: [] }];
  equal(diff(topics, stored(topics)), undefined);
  throws(() => applyPatch([1, 2], [1, [0, 2], [0, 2]]), /does not fit/);
});

Deno.test("a set of ranges equals a set of bytes", async () => {
  const range = fc.record({
    pack: fc.constant("p"),
    position: fc.nat(40),
    sizeBytes: fc.integer({ min: 1, max: 6 }),
  });
  await fc.assert(fc.property(fc.array(range), range, (added, asked) => {
    const bytesOf = (position: number, length: number) =>
      Array.from({ length }, (_, at) => position + at);
    const ranges = new PackRanges();
    for (const each of added) ranges.add(each);
    const bytes = new Set(
      added.flatMap((each) => bytesOf(each.position, each.sizeBytes)),
    );
    deepEqual(
      ranges.rangesOf("p").flatMap((each) => bytesOf(...each)),
      [...bytes].sort((a, b) => a - b),
    );
    equal(
      ranges.has(asked),
      bytesOf(asked.position, asked.sizeBytes).every((at) => bytes.has(at)),
    );
  }));
});

Deno.test("a small object cannot expand without limit, but a backup can write any size", () => {
  const unpack = (text: string) =>
    unpackJson(compress("gzip", encodeUtf8(text), { level: 1 }));
  const many = `[${"0,".repeat(2_200_000)}0]`;
  throws(() => unpack(many), /size or nesting/);
  throws(() => unpack("[".repeat(40) + "]".repeat(40)), /size or nesting/);
  throws(() => unpack(" ".repeat(40 << 20)));
  equal((unpackJson(packJson(many)) as number[]).length, 2_200_001);
});

Deno.test("arbitrary JSON is not a manifest, and a page cannot contain itself", async () => {
  await fc.assert(
    fc.property(
      value,
      (json) => throws(() => checkManifest(json as Manifest), TypeError),
    ),
  );
  const blob = { pack: "p", position: 0, sizeBytes: 1, crc: 0 };
  const page = { level: 1, blob, baseOffset: 0, endOffset: 5 } as IndexPage;
  checkIndex([page]);
  throws(() => checkIndex([page], page), /index entry/);
});
