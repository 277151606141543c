import { deepStrictEqual } from "node:assert/strict";
import { systemHost } from "../../platform/host/system_host.ts";
import { DirectWrites } from "./direct_writes.ts";

Deno.test("small appends are direct only at a high rate, and not after a slow write", () => {
  let nowMs = 0;
  const direct = new DirectWrites({
    ...systemHost.clock,
    monotonicMs: () => nowMs,
  });
  /** Appends for two seconds; returns whether the last one was direct. */
  const run = (perSecond: number, sizeBytes = 100, isFollower = false) =>
    Array.from({ length: 2 * perSecond }, () => {
      nowMs += 1000 / perSecond;
      if (isFollower) direct.noteReplication();
      return direct.begin(sizeBytes);
    }).at(-1);
  deepStrictEqual([run(1000), run(4000, 40_000), run(4000)], [
    false,
    false,
    true,
  ]);
  direct.end();
  deepStrictEqual([run(4000), run(1), run(4000)], [true, false, true]);
  nowMs += 50;
  direct.end();
  deepStrictEqual(run(4000), false);
  deepStrictEqual(run(4000), true);
  deepStrictEqual([run(50, 100, true), run(200, 100, true)], [false, true]);
  run(200);
  deepStrictEqual(run(200), false);
});

Deno.test("a write during which the thread had lost its core is not slow", () => {
  let [nowMs, preemptedMs] = [0, 0];
  const clock = { ...systemHost.clock, monotonicMs: () => nowMs };
  const direct = new DirectWrites(clock, () => preemptedMs);
  for (; nowMs < 510; nowMs += 0.25) direct.begin(100);
  const write = (inDiskMs: number, withoutCoreMs: number) => {
    const isDirect = direct.begin(100);
    nowMs += inDiskMs + withoutCoreMs;
    preemptedMs += withoutCoreMs;
    direct.end();
    return isDirect;
  };
  deepStrictEqual([write(1, 30), write(20, 0), write(0, 0)], [
    true,
    true,
    false,
  ]);
});

Deno.test("without a spare core, large appends are direct at a high rate too", () => {
  let nowMs = 0;
  const clock = { ...systemHost.clock, monotonicMs: () => nowMs };
  const direct = new DirectWrites(clock, () => 0, false);
  const run = (perSecond: number, sizeBytes: number) =>
    Array.from({ length: 2 * perSecond }, () => {
      nowMs += 1000 / perSecond;
      return direct.begin(sizeBytes);
    }).at(-1);
  deepStrictEqual([run(400, 128_000), run(600, 128_000), run(600, 300_000)], [
    false,
    true,
    false,
  ]);
});

Deno.test("a follower's large appends stay on the writer thread at a moderate rate", () => {
  let nowMs = 0;
  const clock = { ...systemHost.clock, monotonicMs: () => nowMs };
  const direct = new DirectWrites(clock, () => 0, false);
  const run = (sizeBytes: number) =>
    Array.from({ length: 800 }, () => {
      nowMs += 2.5;
      direct.noteReplication();
      return direct.begin(sizeBytes);
    }).includes(true);
  deepStrictEqual([run(128_000), run(1000)], [false, true]);
});
