import { deepEqual, equal, ok } from "node:assert/strict";
import * as fc from "fast-check";
import { DiskTrend } from "./disk_trend.ts";
import { Histogram } from "./histogram.ts";
import { Meter, Tick } from "./meter.ts";

Deno.test("a meter starts at its first rate, and decays like a load average", () => {
  const meter = new Meter();
  meter.count += 5000;
  meter.tick(new Tick(5000));
  equal(meter.fifteenMinuteRate, 1000);
  for (const ms of [5000, 40_000, 15_000]) meter.tick(new Tick(ms));
  const { oneMinuteRate, fiveMinuteRate, fifteenMinuteRate, meanRate } = meter;
  deepEqual(
    [oneMinuteRate, fiveMinuteRate, fifteenMinuteRate, meanRate].map(
      Math.round,
    ),
    [368, 819, 936, 77],
  );
});

Deno.test("a quantile is within a factor of √2 of the true one", async () => {
  const times = fc.array(fc.double({ min: 0.001, max: 1e6, noNaN: true }), {
    minLength: 1,
  });
  await fc.assert(
    fc.property(times, fc.constantFrom(0.5, 0.75, 0.99), (values, share) => {
      const histogram = new Histogram();
      for (const value of values) histogram.add(value);
      const exact = values.toSorted((a, b) =>
        a - b
      )[Math.ceil(share * values.length) - 1];
      ok(Math.abs(Math.log2(histogram.quantile(share) / exact)) < 0.501);
    }),
  );
});

Deno.test("quantiles cover the last minutes, everything else all time", () => {
  const histogram = new Histogram();
  deepEqual([histogram.min, histogram.mean, histogram.quantile(0.5)], [
    0,
    0,
    0,
  ]);
  histogram.add(900);
  for (let tick = 0; tick < 20_000; tick++) histogram.tick(new Tick(5000));
  equal(histogram.quantile(0.99), 900);
  for (const value of [0, 0, 0]) histogram.add(value);
  const { count, max, mean, deviation } = histogram;
  deepEqual([histogram.quantile(0.99), count, max, mean, deviation], [
    0,
    4,
    900,
    225,
    450,
  ]);
});

Deno.test("the time until a disk is full is estimated from its last hour", () => {
  const after = (minutes: number, freeAt: (minute: number) => number) => {
    const trend = new DiskTrend();
    for (let at = 0; at <= minutes; at++) trend.note(at * 60_000, freeAt(at));
    return trend.fullInSeconds;
  };
  equal(after(30, (minute) => 100 - minute), 70 * 60);
  equal(after(5, (minute) => 100 - minute), Infinity);
  equal(after(120, (minute) => Math.max(50, 100 - minute)), Infinity);
  equal(after(0, () => 0), 0);
});
