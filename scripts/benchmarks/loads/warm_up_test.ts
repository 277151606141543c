// When a warm-up ends.

import { ok, strictEqual } from "node:assert";
import { hasStoppedRising } from "./warm_up.ts";

function windowsUntilWarm(rateAt: (window: number) => number): number {
  const rates: number[] = [];
  while (!hasStoppedRising(rates)) rates.push(rateAt(rates.length));
  return rates.length;
}

Deno.test("a steady rate is warm after the minimum number of windows", () => {
  strictEqual(windowsUntilWarm(() => 1000), 15);
});

Deno.test("a warm-up outlasts a rise of less than 3 % per window", () => {
  const rateAt = (window: number): number => 1000 + 20 * Math.min(window, 30);
  const count = windowsUntilWarm(rateAt);
  ok(count > 30 && count < 75, `The warm-up took ${count} windows`);
});
