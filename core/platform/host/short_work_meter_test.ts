import { deepStrictEqual } from "node:assert/strict";
import { ShortWorkMeter } from "./short_work_meter.ts";
import { systemHost } from "./system_host.ts";

/** The decision after 100 ms with this much work and spare time. */
function decide(workMs: number, spareMs: number, shareMin?: number): boolean {
  let nowMs = 0;
  const meter = new ShortWorkMeter(
    { ...systemHost.clock, monotonicMs: () => nowMs },
    () => nowMs === 0 ? 0 : spareMs,
    shareMin,
  );
  meter.add(workMs * 1000);
  nowMs = 100;
  return meter.add(0);
}

Deno.test("short jobs go to a thread if there are many, and enough of a core is spare", () => {
  deepStrictEqual([decide(20, 50), decide(19, 50), decide(20, 49)], [
    true,
    false,
    false,
  ]);
  deepStrictEqual([decide(20, 25, 0.25), decide(20, 24, 0.25)], [true, false]);
});
