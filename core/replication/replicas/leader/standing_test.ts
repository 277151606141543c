import { strictEqual } from "node:assert/strict";
import { leaderFacts } from "../../../testing/fixtures/partition_fixture.ts";
import { newProgress, type Progress } from "./follower_progress.ts";
import {
  type BrokerFacts,
  type IsrFacts,
  type LeaderFacts,
  standingOf,
} from "./standing.ts";

type Case = Partial<Progress & IsrFacts & LeaderFacts & BrokerFacts>;

/** Broker 2 is outside the ISR, and was caught up 100 ms ago. It is 2 records behind. */
function standing(given: Case): string {
  const { counts, mayJoin, mustLeave, reason } = standingOf(
    {
      ...newProgress(2, { isInSync: true, nowMs: 900 }),
      state: "fetching",
      endOffset: 8,
      ...given,
    },
    { isr: [1, 3], proposed: null, epochStartOffset: 7, ...given },
    leaderFacts(
      { nowMs: 1000, leaderEnd: 10, highWatermark: 5, ...given },
      given,
    ),
  );
  return [reason, counts && "counts", mayJoin && "joins", mustLeave && "leaves"]
    .filter(Boolean).join(" ");
}

const isr = [1, 2, 3];
const yes = () => true, no = () => false;

const CASES: readonly (readonly [string, Case, string])[] = [
  ["a member within the lag time", { isr }, "in-sync counts"],
  ["an idle member", { isr, endOffset: 10, caughtUpMs: 0 }, "in-sync counts"],
  ["a member on a lossy link", { isr, isLossy: yes }, "in-sync counts"],
  ["a late member", { isr, caughtUpMs: 899 }, "lagging counts leaves"],
  [
    "a member that never fetches",
    { isr, state: "awaited", caughtUpMs: 899, endOffset: -1 },
    "lagging counts leaves",
  ],
  ["a silent member", { isr, isSilent: yes }, "silent counts leaves"],
  [
    "a restarted member",
    { isr, state: "unknown", caughtUpMs: -Infinity, endOffset: -1 },
    "progress-discarded counts leaves",
  ],
  [
    "a member that lost records",
    { isr, caughtUpMs: -Infinity, endOffset: 4 },
    "below-high-watermark counts leaves",
  ],
  ["a caught-up follower", {}, "caught-up counts joins"],
  ["a late follower at the high watermark", {
    caughtUpMs: 899,
    highWatermark: 8,
  }, "caught-up joins"],
  [
    "a follower below the high watermark",
    { highWatermark: 9 },
    "catching-up counts",
  ],
  ["a follower below the start of the leader epoch (KAFKA-7128)", {
    endOffset: 6,
  }, "catching-up counts"],
  ["an offline follower", { isLive: no }, "offline"],
  ["a silent follower", { isLive: no, isSilent: yes }, "silent"],
  [
    "a proposed follower that is offline",
    { isLive: no, proposed: isr },
    "offline counts",
  ],
  ["a proposed follower that is late", {
    caughtUpMs: 0,
    endOffset: 4,
    proposed: isr,
  }, "catching-up counts"],
  ["a lossy follower", { isLossy: yes }, "lossy"],
  [
    "a lossy second replica",
    { isLossy: yes, isr: [1] },
    "caught-up counts joins",
  ],
  [
    "a lossy follower that the minimum ISR needs",
    { isLossy: yes, isrMin: 3 },
    "caught-up counts joins",
  ],
  ["an unreached follower", { isUnreached: yes }, "unreached counts"],
  [
    "a follower that no longer fetches",
    { isFetching: no },
    "not-fetching counts",
  ],
  ["a rejected follower", { state: "rejected" }, "caught-up joins"],
  ["a removed follower", { state: "removed" }, "caught-up joins"],
];

Deno.test("each follower has one standing, with its reason", () => {
  for (const [name, given, expected] of CASES) {
    strictEqual(`${name}: ${standing(given)}`, `${name}: ${expected}`);
  }
});
