import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { mayJoin, shrunkIsr } from "./isr.ts";
import { newProgress, type Progress } from "./follower_progress.ts";

const caughtUp = (brokerId: number, caughtUpMs: number): [number, Progress] => [
  brokerId,
  { ...newProgress(brokerId, { isInSync: false, nowMs: 0 }), caughtUpMs },
];

Deno.test("a follower that lags for too long leaves the ISR; the leader never does", () => {
  const input = {
    leaderId: 1,
    isr: [3, 1, 2],
    leaderEnd: 5,
    nowMs: 1000,
    lagMaxMs: 100,
  };
  const inTime = caughtUp(2, 900);
  deepStrictEqual(
    shrunkIsr(input, new Map([inTime, caughtUp(3, 899)])),
    [1, 2],
  );
  strictEqual(shrunkIsr(input, new Map([inTime, caughtUp(3, 900)])), null);
  // Nothing is known of a broker that is no longer a replica.
  deepStrictEqual(shrunkIsr(input, new Map([inTime])), [1, 2]);
});

Deno.test("a follower joins once it has all that may have been acknowledged", () => {
  const [, follower] = caughtUp(2, 0);
  const at = {
    isr: [1],
    highWatermark: 5,
    epochStartOffset: 7,
    isLive: (id: number) => id === 2,
  };
  const joins = (endOffset: number, more = {}) =>
    mayJoin({ ...follower, endOffset }, { ...at, ...more });
  strictEqual(joins(7), true);
  // Records written before the leader epoch may have been acknowledged (KAFKA-7128).
  strictEqual(joins(6), false);
  strictEqual(joins(7, { highWatermark: 8 }), false);
  strictEqual(joins(8, { highWatermark: 8 }), true);
  strictEqual(joins(9, { isr: [1, 2] }), false);
  strictEqual(joins(9, { isLive: () => false }), false);
});
