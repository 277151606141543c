// Computes the high watermark: the offset up to which all replicas that count have a
// partition's records.
//
// Source: Kafka documentation, "Replication"; KIP-966 (what minimum counts).

import { isCaughtUp, type Progress } from "./follower_progress.ts";

interface HighWatermarkInput {
  /** Where the leader's own log ends, as far as that counts. */
  readonly leaderEnd: number;
  readonly followers: Iterable<Progress>;
  /** Brokers in sync, as the controller has confirmed. */
  readonly isr: readonly number[];
  /** Brokers that were proposed and not confirmed yet: they count at once. */
  readonly proposed: readonly number[] | null;
  /** The fewest replicas in sync with which it may move. */
  readonly isrMin: number;
  /** Whether a broker lives, so that it may join the in-sync replicas. */
  readonly isLive: (brokerId: number) => boolean;
  readonly nowMs: number;
  readonly lagMaxMs: number;
}

/**
 * The offset below which every replica in sync has everything; followers that are
 * about to join count as well, so that it need not wait for them afterwards.
 *
 * @returns `null` if too few are in sync: it stays where it is.
 */
export function decideHighWatermark(input: HighWatermarkInput): number | null {
  const { leaderEnd, followers, isr, proposed, isrMin, isLive } = input;
  if (isr.length < isrMin) return null;
  let offset = leaderEnd;
  for (const follower of followers) {
    const { brokerId, endOffset, isRejected, hasLeftIsr } = follower;
    const counts = isr.includes(brokerId) || proposed?.includes(brokerId) ||
      (isCaughtUp(follower, input) && isLive(brokerId) && !isRejected &&
        !hasLeftIsr);
    if (counts) offset = Math.min(offset, endOffset);
  }
  return offset;
}
