import { deepStrictEqual, strictEqual } from "node:assert/strict";
import * as fc from "fast-check";
import { SortedMap } from "./sorted_map.ts";

const key = fc.nat(2000).map((number) => number.toString(36));

Deno.test("ranges of a sorted map are those of a sorted list", async () => {
  const steps = fc.array(
    fc.oneof(
      { weight: 4, arbitrary: fc.record({ set: key }) },
      fc.record({ delete: key }),
      fc.record({
        from: fc.option(key),
        to: fc.option(key),
        isDescending: fc.boolean(),
      }),
    ),
    { maxLength: 60 },
  );
  await fc.assert(
    fc.property(fc.array(key, { maxLength: 900 }), steps, (first, rest) => {
      const map = new SortedMap<string>();
      const model = new Set<string>();
      for (const key of first) {
        map.set(key, key);
        model.add(key);
      }
      for (const step of rest) {
        if ("set" in step) {
          map.set(step.set, step.set);
          model.add(step.set);
        } else if ("delete" in step) {
          map.delete(step.delete);
          model.delete(step.delete);
        } else {
          const { from, to, isDescending } = step;
          const expected = [...model].sort()
            .filter((key) =>
              (from === null || key >= from) && (to === null || key <= to)
            );
          if (isDescending) expected.reverse();
          deepStrictEqual([...map.range(step)], expected);
        }
        strictEqual(map.size, model.size);
        strictEqual(map.firstKey(), [...model].sort()[0]);
      }
    }),
    { numRuns: 60 },
  );
});

Deno.test("a sorted map may change while it is read", () => {
  const map = new SortedMap<number>();
  for (let i = 0; i < 2000; i++) map.set(String(i).padStart(4, "0"), i);
  const seen: number[] = [];
  for (const value of map.range({ from: null, to: null })) {
    seen.push(value);
    map.delete(String(value).padStart(4, "0"));
  }
  strictEqual(seen.length, 2000);
  strictEqual(map.size, 0);
});
