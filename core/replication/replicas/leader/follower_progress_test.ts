import { strictEqual } from "node:assert/strict";
import {
  isCaughtUp,
  newProgress,
  noteFetch,
  UNKNOWN_OFFSET,
} from "./follower_progress.ts";

const fetchAt = (endOffset: number) => ({
  brokerId: 2,
  brokerEpoch: 40,
  endOffset,
  startOffset: 1,
});

Deno.test("an in-sync follower gets the full lag time for its first fetch", () => {
  const at = { leaderEnd: 5, lagMaxMs: 100 };
  const inSync = newProgress(2, { isInSync: true, nowMs: 1000 });
  strictEqual(inSync.endOffset, UNKNOWN_OFFSET);
  strictEqual(isCaughtUp(inSync, { ...at, nowMs: 1100 }), true);
  strictEqual(isCaughtUp(inSync, { ...at, nowMs: 1101 }), false);
  const other = newProgress(2, { isInSync: false, nowMs: 1000 });
  strictEqual(isCaughtUp(other, { ...at, nowMs: 1000 }), false);
});

Deno.test("a follower that has everything is caught up, however long ago it fetched", () => {
  const progress = newProgress(2, { isInSync: false, nowMs: 0 });
  noteFetch(progress, fetchAt(5), { leaderEnd: 5, nowMs: 10 });
  const late = { nowMs: 9000, lagMaxMs: 100 };
  strictEqual(isCaughtUp(progress, { ...late, leaderEnd: 5 }), true);
  strictEqual(isCaughtUp(progress, { ...late, leaderEnd: 6 }), false);
});

Deno.test("noteFetch() records what a fetch reports", () => {
  const progress = newProgress(2, { isInSync: false, nowMs: 0 });
  noteFetch(progress, fetchAt(3), { leaderEnd: 8, nowMs: 10 });
  const { brokerId, brokerEpoch, endOffset, startOffset, fetchedMs } = progress;
  strictEqual(
    [brokerId, brokerEpoch, endOffset, startOffset, fetchedMs].join(),
    "2,40,3,1,10",
  );
});

Deno.test("a follower that reaches the log end offset of its previous fetch was caught up at that time", () => {
  const progress = newProgress(2, { isInSync: false, nowMs: 0 });
  noteFetch(progress, fetchAt(3), { leaderEnd: 8, nowMs: 10 });
  strictEqual(progress.caughtUpMs, -Infinity);
  // One short of the previous log end offset, then exactly there, then beyond it.
  noteFetch(progress, fetchAt(7), { leaderEnd: 12, nowMs: 20 });
  strictEqual(progress.caughtUpMs, -Infinity);
  noteFetch(progress, fetchAt(12), { leaderEnd: 15, nowMs: 30 });
  strictEqual(progress.caughtUpMs, 20);
  noteFetch(progress, fetchAt(15), { leaderEnd: 15, nowMs: 40 });
  strictEqual(progress.caughtUpMs, 40);
  // A truncated log may report a lower offset; the caught-up time does not go back.
  noteFetch(progress, fetchAt(2), { leaderEnd: 15, nowMs: 50 });
  strictEqual(progress.caughtUpMs, 40);
});
