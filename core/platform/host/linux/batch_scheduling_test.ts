import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { BulkWatch, scheduleForBulk } from "./batch_scheduling.ts";
import { usesTuningCalls } from "./fast_paths.ts";
import { linux } from "./libc.ts";

Deno.test("bulk begins with many large reads and ends without them", () => {
  const timers: (() => void)[] = [];
  const changes: boolean[] = [];
  const watch = new BulkWatch(
    (_, run) => timers.push(run),
    (is) => changes.push(is),
  );
  const span = (reads: number, sizeBytes: number) => {
    for (let i = 0; i < reads; i++) watch.received(sizeBytes);
    timers.shift()?.();
  };
  span(10_000, 200);
  span(63, 16384);
  span(63, 16384);
  deepStrictEqual([changes, timers], [[], []]);
  span(64, 16384);
  span(64, 16384);
  deepStrictEqual(changes, [true]);
  span(0, 0);
  deepStrictEqual([changes, timers], [[true, false], []]);
});

Deno.test({
  name: "the kernel is notified when bulk traffic begins and ends",
  ignore: !usesTuningCalls() || linux()?.sched_getscheduler(0) !== 0,
  fn() {
    scheduleForBulk(true);
    strictEqual(linux()!.sched_getscheduler(0), 3);
    scheduleForBulk(false);
    strictEqual(linux()!.sched_getscheduler(0), 0);
  },
});
