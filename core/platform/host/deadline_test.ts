import { deepStrictEqual, rejects, strictEqual } from "node:assert/strict";
import { withDeadline } from "./deadline.ts";
import type { Clock } from "./host.ts";
import { backOffUntil, retry } from "./retry.ts";

/** A clock that jumps to each timer once the pending promises have settled. */
function jumpingClock(): Clock {
  let nowMs = 0;
  return {
    monotonicMs: () => nowMs,
    wallMs: () => nowMs,
    afterOthers: (run) => void setTimeout(run),
    after: (delayMs, run) => {
      const timer = setTimeout(() => {
        nowMs += delayMs;
        run();
      });
      return () => clearTimeout(timer);
    },
  };
}

function fail(text: string): never {
  throw new Error(text);
}

Deno.test("a deadline substitutes only for late work", async () => {
  const clock = jumpingClock(), never = new Promise(() => {});
  strictEqual(await withDeadline(clock, 5, Promise.resolve(1), () => 2), 1);
  await rejects(
    withDeadline(clock, 5, Promise.reject(new Error("own")), () => 2),
    /own/,
  );
  strictEqual(await withDeadline(clock, 10, never, () => 2), 2);
  await rejects(withDeadline(clock, -1, never, () => fail("late")), /late/);
  strictEqual(clock.monotonicMs(), 10, "the first two timers were canceled");
});

Deno.test("retries end at a success, a final error or the deadline", async () => {
  const run = async (attempt: (number: number) => string) => {
    const clock = jumpingClock();
    const outcome = await retry(attempt, {
      isRetriable: (error) => !(error instanceof RangeError),
      wait: backOffUntil(clock, 60, (count) => 10 * count),
    }).catch((error) => error.message);
    return [outcome, clock.monotonicMs()];
  };
  deepStrictEqual(await run((n) => n < 3 ? fail("busy") : "ok"), ["ok", 30]);
  deepStrictEqual(await run((n) => fail(`attempt ${n}`)), ["attempt 4", 60]);
  deepStrictEqual(
    await run(() => {
      throw new RangeError("final");
    }),
    ["final", 0],
  );
});
