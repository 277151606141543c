import { deepEqual, equal, ok } from "node:assert/strict";
import * as fc from "fast-check";
import { OffsetMap, type Point } from "./offset_map.ts";

const ORIGIN = {
  clusterId: null,
  sourceId: "s",
  copyId: "c",
  since: [0, 0],
} as const;

function reloaded(
  map: OffsetMap,
  slots = new Map<string, string>(),
): OffsetMap {
  for (const [key, text] of map.takeChanges("")) slots.set(key.slice(1), text!);
  return OffsetMap.load(slots)!;
}

Deno.test("every offset maps to the next mirrored record, in both directions", async () => {
  const run = fc.tuple(fc.nat(2), fc.nat(2), fc.integer({ min: 1, max: 3 }));
  await fc.assert(
    fc.property(fc.array(run, { maxLength: 120, size: "max" }), (runs) => {
      const written = OffsetMap.begin(ORIGIN, [0, 0], null),
        records: Point[] = [];
      let source = 0, copy = 0;
      for (const [sourceGap, copyGap, count] of runs) {
        written.add([source += sourceGap, copy += copyGap], count);
        for (let i = 0; i < count; i++) records.push([source++, copy++]);
      }
      const map = reloaded(written);
      for (let at = 0; at <= source + 1; at++) {
        deepEqual(map.inCopy(at), {
          offset: records.find(([own]) => own >= at)?.[1] ?? copy,
          isExact: true,
        });
        equal(
          map.atSource(at)!.offset,
          records.find(([, own]) => own >= at)?.[0] ?? source,
        );
      }
    }),
    { numRuns: 30 },
  );
});

Deno.test("old runs are thinned out: no record is skipped, and few are reread", () => {
  const written = OffsetMap.begin(ORIGIN, [0, 0], null), count = 70_000;
  for (let at = 0; at < count; at++) written.add([at, 2 * at], 1);
  const slots = new Map<string, string>(), map = reloaded(written, slots);
  ok(slots.size < 700, `${slots.size}`);
  for (let at = 0; at < count; at += 37) {
    const { offset, isExact } = map.inCopy(at)!, lag = count - at;
    deepEqual(written.inCopy(at), { offset, isExact });
    const again = at - Math.ceil(offset / 2);
    ok(
      isExact ? again === 0 : lag > 8192 && again >= 0 && again < lag / 100,
      `${at}: ${again}`,
    );
  }
  equal(
    reloaded(OffsetMap.begin(ORIGIN, [count, 5], map), slots).inCopy(100),
    null,
  );
});
