import { strictEqual } from "node:assert/strict";
import { lowWatermark } from "./low_watermark.ts";
import { newProgress } from "./follower_progress.ts";

Deno.test("lowWatermark() is the lowest log start offset of the live replicas", () => {
  const lowest = (starts: readonly number[], leaderStart = 5) =>
    lowWatermark(
      leaderStart,
      starts.map((startOffset, index) => ({
        ...newProgress(index + 2, { isInSync: true, nowMs: 0 }),
        startOffset,
      })),
      (brokerId) => brokerId < 4,
    );
  strictEqual(lowest([]), 5);
  strictEqual(lowest([7, 6]), 5);
  strictEqual(lowest([3, 4]), 3);
  strictEqual(lowest([4, 3]), 3);
  // Broker 4 is dead; broker 3 has not reported it yet.
  strictEqual(lowest([4, 4, 2]), 4);
  strictEqual(lowest([4, -1]), -1);
});
