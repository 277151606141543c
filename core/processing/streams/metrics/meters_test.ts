import { deepStrictEqual } from "node:assert/strict";
import { Meters } from "./meters.ts";

Deno.test("totals persist, while rates, averages and extremes cover the last minute", () => {
  const meters = new Meters(0);
  const commits = meters.group("group").timed("commit");
  const at = (nowMs: number) => {
    meters.age(nowMs);
    return meters.read(nowMs).map(({ value }) => value);
  };
  deepStrictEqual(meters.read(0).map(({ name }) => name), [
    "commit-latency-avg",
    "commit-latency-max",
    "commit-total",
    "commit-rate",
  ]);
  commits.record(8, 30);
  deepStrictEqual(at(30_000), [8, 8, 30, 1]);
  commits.record(2, 60);
  deepStrictEqual(at(45_000), [4, 8, 90, 2]);
  deepStrictEqual(at(60_000), [2, 2, 90, 2]);
  deepStrictEqual(at(90_000), [NaN, NaN, 90, 0]);
});
