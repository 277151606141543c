// A follower's standing with its leader: whether the high watermark waits for it, whether
// it may join the ISR or must leave it, and why. All of a leader's decisions about
// followers come from `standingOf`.
//
// Source: Kafka documentation, "Replication"; KIP-497 (AlterPartition).

import { canSpareFollower } from "../../metadata/link_faults.ts";
import type { LeaveReason } from "../../metadata/state_changes.ts";
import {
  hasReportedOffsets,
  isCaughtUp,
  isLikelyRejected,
  type Progress,
} from "./follower_progress.ts";

/** What a broker knows about the other brokers. */
export interface BrokerFacts {
  /** Whether a broker is registered, and is not silent. */
  readonly isLive: (brokerId: number) => boolean;
  /** Whether a registered broker has stopped responding to heartbeats, or cannot reach this one. */
  readonly isSilent: (brokerId: number) => boolean;
  /** Whether a broker has not responded to this one since it registered. */
  readonly isUnreached: (brokerId: number) => boolean;
  /** Whether the link to a broker loses packets. */
  readonly isLossy: (brokerId: number) => boolean;
}

/** The inputs of one decision; looked up each time, since all of them may change. */
export interface LeaderFacts {
  readonly nowMs: number;
  /** `replica.lag.time.max.ms`. */
  readonly lagMaxMs: number;
  /** `min.insync.replicas`, capped at the number of replicas. */
  readonly isrMin: number;
  /** The leader's own log end offset, as far as it counts for this decision. */
  readonly leaderEnd: number;
  readonly highWatermark: number;
  readonly brokers: BrokerFacts;
  /** Whether a follower still fetches the partition; `null` if that need not be checked. */
  readonly isFetching: ((brokerId: number) => boolean) | null;
}

/** The ISR as its leader knows it. */
export interface IsrFacts {
  /** The ISR that the controller has confirmed. */
  readonly isr: readonly number[];
  /** The ISR that was proposed and not confirmed yet. */
  readonly proposed: readonly number[] | null;
  /** The leader's log end offset at the start of its leader epoch. */
  readonly epochStartOffset: number;
}

const OUTSIDE_REASONS = [
  "silent",
  "offline",
  "lossy",
  "catching-up",
  "unreached",
  "not-fetching",
  "caught-up",
] as const;

/** Why a follower outside the ISR may not join it; `caught-up` if it may. */
type OutsideReason = typeof OUTSIDE_REASONS[number];

export type Standing =
  & {
    /** Whether the high watermark waits for the follower. */
    readonly counts: boolean;
    readonly mayJoin: boolean;
  }
  & (
    | { readonly mustLeave: true; readonly reason: LeaveReason }
    | { readonly mustLeave: false; readonly reason: OutsideReason | "in-sync" }
  );

/** Returns one of a fixed set of objects, because every append and fetch needs it. */
export function standingOf(
  follower: Progress,
  { isr, proposed, epochStartOffset }: IsrFacts,
  facts: LeaderFacts,
): Standing {
  const { brokerId, state, endOffset } = follower;
  const { brokers, highWatermark, isFetching } = facts;
  if (isr.includes(brokerId)) {
    if (brokers.isSilent(brokerId)) return LEAVING.silent;
    if (isCaughtUp(follower, facts)) return IN_SYNC;
    if (state === "unknown") return LEAVING["progress-discarded"];
    return hasReportedOffsets(follower) && endOffset < highWatermark
      ? LEAVING["below-high-watermark"]
      : LEAVING.lagging;
  }

  // The controller may have accepted a proposal already, so its members always count.
  const isProposed = proposed !== null && proposed.includes(brokerId);
  if (!brokers.isLive(brokerId)) {
    return outside(
      brokers.isSilent(brokerId) ? "silent" : "offline",
      isProposed,
    );
  }
  // No write waits for a follower that loses packets, unless the ISR needs it.
  if (brokers.isLossy(brokerId) && canSpareFollower(isr.length, facts.isrMin)) {
    return outside("lossy", isProposed);
  }
  // A follower that is about to join counts too, so that it can reach the high watermark.
  const counts = isProposed ||
    (state !== "rejected" && state !== "removed" &&
      isCaughtUp(follower, facts) && !isLikelyRejected(follower, facts));
  // Records from before this leader epoch may have been acknowledged.
  if (endOffset < highWatermark || endOffset < epochStartOffset) {
    return outside("catching-up", counts);
  }
  // An ISR member may become leader at any time, so other brokers must be able to reach it.
  if (brokers.isUnreached(brokerId)) return outside("unreached", counts);
  if (isFetching !== null && !isFetching(brokerId)) {
    return outside("not-fetching", counts);
  }
  return outside("caught-up", counts);
}

const IN_SYNC: Standing = {
  counts: true,
  mayJoin: false,
  mustLeave: false,
  reason: "in-sync",
};

/** A member counts until the controller has confirmed its removal. */
function leaving(reason: LeaveReason): Standing {
  return { counts: true, mayJoin: false, mustLeave: true, reason };
}

const LEAVING: Readonly<Record<LeaveReason, Standing>> = {
  "silent": leaving("silent"),
  "lagging": leaving("lagging"),
  "progress-discarded": leaving("progress-discarded"),
  "below-high-watermark": leaving("below-high-watermark"),
};

const OUTSIDE: ReadonlyMap<OutsideReason, readonly Standing[]> = new Map(
  OUTSIDE_REASONS.map((reason) => [
    reason,
    [false, true].map((counts) => ({
      counts,
      mayJoin: reason === "caught-up",
      mustLeave: false,
      reason,
    })),
  ]),
);

function outside(reason: OutsideReason, counts: boolean): Standing {
  return OUTSIDE.get(reason)![counts ? 1 : 0];
}
