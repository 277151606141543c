import { deepStrictEqual, ok } from "node:assert/strict";
import { MIB } from "../../base/units.ts";
import { WarmRanges, wholeParts } from "./warm_ranges.ts";

Deno.test("a range is warm if all its parts were found in this period", () => {
  const warm = new WarmRanges();
  const range = { path: "a", position: 2 * MIB - 1, sizeBytes: 2 };
  const whole = wholeParts(range);
  deepStrictEqual(whole, { path: "a", position: MIB, sizeBytes: 2 * MIB });
  ok(!warm.has(range, 0));
  warm.add(whole);
  ok(warm.has(range, 1) && warm.has(whole, 199));
  ok(!warm.has({ ...range, path: "b" }, 199));
  ok(!warm.has({ ...whole, position: MIB - 1 }, 199));
  ok(!warm.has({ ...whole, position: MIB + 1 }, 199));
  ok(!warm.has(range, 200));
});

Deno.test("the start of a file is warm without a whole part", () => {
  const warm = new WarmRanges();
  const range = { path: "a", position: 0, sizeBytes: 4096 };
  ok(!warm.has(range, 0));
  warm.addStart("a", 4096);
  ok(warm.has(range, 199));
  ok(!warm.has({ ...range, position: 1 }, 199));
  ok(!warm.has({ ...range, path: "b" }, 199));
  ok(!warm.has(range, 200));
});
