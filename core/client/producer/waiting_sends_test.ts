import { equal, ok } from "node:assert/strict";
import type { Clock } from "../../platform/host/host.ts";
import type { Draft } from "./pending_record.ts";
import { WaitingSends } from "./waiting_sends.ts";

Deno.test("a record fails when its timer is due, also if its wait rounds below max.block.ms", () => {
  const sinceMs = 10_000.4, blockMaxMs = 60_000;
  ok(sinceMs + blockMaxMs - sinceMs < blockMaxMs);
  let nowMs = sinceMs, rejectedCount = 0;
  const timers: (() => void)[] = [];
  const clock = {
    monotonicMs: () => nowMs,
    after(_delayMs, run) {
      timers.push(run);
      return () => {};
    },
  } as Clock;
  const waiting = new WaitingSends(clock, {
    blockMaxMs,
    append: () => "metadata",
    reject: () => rejectedCount++,
    errorOf: () => new Error("timed out"),
  });
  void waiting.add({ topic: "t" } as Draft, "metadata");
  nowMs += blockMaxMs;
  timers[0]();
  equal(rejectedCount, 1);
});
