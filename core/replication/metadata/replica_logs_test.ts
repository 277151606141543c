import { equal } from "node:assert/strict";
import { bestLog, type ReplicaLog } from "./replica_logs.ts";

/** `epochs` maps each leader epoch to its start offset. */
function log(
  brokerId: number,
  logEndOffset: number,
  epochs: Record<number, number>,
  highWatermark = 0,
): ReplicaLog {
  return {
    brokerId,
    logEndOffset,
    highWatermark,
    epochs: Object.entries(epochs).map(([epoch, startOffset]) => ({
      epoch: Number(epoch),
      startOffset,
    })),
  };
}

Deno.test("bestLog() picks broker 2, in either order", () => {
  const cases: [string, ReplicaLog, ReplicaLog, lastKnown: number[]][] = [
    [
      "longer, though not in the ISR",
      log(1, 50, { 0: 0 }),
      log(2, 90, { 0: 0, 1: 60 }),
      [1],
    ],
    ["not empty", log(1, 0, {}), log(2, 1, { 0: 0 }), [1]],
    ["emptied by retention", log(1, 300, { 3: 0 }), log(2, 500, {}), [1, 2]],
    [
      "diverged, higher epoch",
      log(1, 90, { 0: 0 }),
      log(2, 60, { 0: 0, 1: 50 }),
      [1, 2],
    ],
    [
      "diverged, in the ISR",
      log(1, 60, { 5: 0, 6: 50 }),
      log(2, 100, { 5: 0 }),
      [2],
    ],
    [
      "diverged, committed",
      log(1, 60, { 5: 0, 6: 50 }),
      log(2, 100, { 5: 0 }, 70),
      [1, 2],
    ],
  ];
  for (const [what, one, two, lastKnown] of cases) {
    equal(bestLog([one, two], lastKnown), two, what);
    equal(bestLog([two, one], lastKnown), two, what);
  }
});
