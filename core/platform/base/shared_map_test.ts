import { deepStrictEqual, strictEqual } from "node:assert/strict";
import * as fc from "fast-check";
import { SharedMap } from "./shared_map.ts";

Deno.test("a shared map equals a plain one after the same changes", async () => {
  const change = fc.array(
    fc.tuple(fc.nat(40), fc.option(fc.nat(9), { nil: undefined })),
    { maxLength: 6 },
  );
  await fc.assert(
    fc.property(fc.array(change, { maxLength: 40 }), (steps) => {
      const model = new Map<number, number>();
      let map = new SharedMap<number, number>();
      for (const step of steps) {
        const before = map;
        const entriesBefore = [...before];
        const changed = new Map(step);
        map = map.with(changed);
        for (const [key, value] of changed) {
          if (value === undefined) model.delete(key);
          else model.set(key, value);
        }
        deepStrictEqual(sorted(map), sorted(model));
        strictEqual(map.size, model.size);
        for (let key = 0; key <= 40; key++) {
          strictEqual(map.get(key), model.get(key));
          strictEqual(map.has(key), model.has(key));
        }
        deepStrictEqual([...map.keys()], [...map].map(([key]) => key));
        deepStrictEqual([...map.values()], [...map].map(([, value]) => value));
        deepStrictEqual(map.changedFrom(before), [...changed.keys()]);
        strictEqual(map.changedFrom(new Map()), null);
        strictEqual(before.changedFrom(map), null);
        deepStrictEqual([...before], entriesBefore, "the one before stays");
      }
    }),
  );
});

Deno.test("a key keeps its place in a shared map when its value changes", () => {
  const first = new SharedMap(new Map([["a", 1], ["b", 2], ["c", 3]]));
  const next = first.with(new Map([["b", 5], ["d", 4]]));
  deepStrictEqual([...next], [["a", 1], ["b", 5], ["c", 3], ["d", 4]]);
});

function sorted(map: Iterable<[number, number]>): [number, number][] {
  return [...map].sort(([one], [other]) => one - other);
}
