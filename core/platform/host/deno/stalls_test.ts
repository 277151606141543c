import { deepStrictEqual, ok, strictEqual as equal } from "node:assert/strict";
import { DelayCounter, diskCallEnded, slowDiskCalls } from "./stalls.ts";

Deno.test("delays are counted from 100 ms, and logged from 1 s at a limited rate", () => {
  const delays = new DelayCounter();
  const logged = [[99, 0], [500, 0], [1000, 1], [2000, 5000], [1500, 11_000]]
    .map(([durationMs, nowMs]) => delays.add(durationMs, nowMs));
  deepStrictEqual(logged, [false, false, true, false, true]);
  equal(delays.count, 4);
  equal(delays.seconds, 5);
});

Deno.test("a slow disk call is counted", () => {
  const { count, seconds } = slowDiskCalls;
  diskCallEnded(performance.now() - 250, "write", "/data/a-0/0.log");
  equal(slowDiskCalls.count, count + 1);
  ok(slowDiskCalls.seconds - seconds > 0.24);
});
