import { equal, ok } from "node:assert/strict";
import { ByteRate } from "./byte_rate.ts";

const WINDOWS = { count: 3, sizeMs: 1000 };

/** Checks a rate by the limits that it does and does not exceed. */
function is(rate: ByteRate, perSecond: number, nowMs: number): void {
  equal(rate.msUntil(perSecond, nowMs, WINDOWS), 0);
  if (perSecond === 0) return;
  ok(rate.msUntil(perSecond - 1, nowMs, WINDOWS) > 0);
}

Deno.test("a rate covers the unexpired windows, and at least one", () => {
  const rate = new ByteRate();
  is(rate, 0, 0);
  rate.add(600, 0, WINDOWS);
  rate.add(600, 500, WINDOWS);
  is(rate, 1200, 500);
  is(rate, 600, 2000);
  rate.add(300, 2000, WINDOWS);
  is(rate, 750, 2000);
  // The first window has expired.
  is(rate, 300, 3000);
  is(rate, 0, 9000);
});

Deno.test("a window counts from its first byte until it expires", () => {
  const rate = new ByteRate();
  rate.add(600, 0, WINDOWS);
  rate.add(600, 999, WINDOWS);
  rate.add(600, 1000, WINDOWS);
  // The window that began at 0 has expired.
  is(rate, 300, 3000);
});

Deno.test("a rate reports when it will be low enough", () => {
  const rate = new ByteRate();
  equal(rate.msUntil(0, 0, WINDOWS), 0);
  rate.add(1500, 0, WINDOWS);
  equal(rate.msUntil(1500, 0, WINDOWS), 0);
  equal(rate.msUntil(1000, 0, WINDOWS), 1500);
  equal(rate.msUntil(1000, 1200, WINDOWS), 300);
  equal(rate.msUntil(1000, 1500, WINDOWS), 0);
  // Its window expires earlier.
  equal(rate.msUntil(1, 1000, WINDOWS), 2000);
  equal(rate.msUntil(0, 3000, WINDOWS), 0);
});
