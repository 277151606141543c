// Computes the high watermark: the offset up to which all replicas that count have a
// partition's records.
//
// Source: Kafka documentation, "Replication"; KIP-966 (what minimum counts).

import { isCaughtUp, isKeptOut, type Progress } from "./follower_progress.ts";

interface HighWatermarkInput {
  /** The leader's own log end offset, as far as it counts. */
  readonly leaderEnd: number;
  readonly followers: Iterable<Progress>;
  /** The ISR that the controller has confirmed. */
  readonly isr: readonly number[];
  /** Brokers that were proposed and not confirmed yet: they count at once. */
  readonly proposed: readonly number[] | null;
  /** The minimum ISR size with which it may advance. */
  readonly isrMin: number;
  /** Whether a broker is alive, so that it may join the ISR. */
  readonly isLive: (brokerId: number) => boolean;
  readonly nowMs: number;
  readonly lagMaxMs: number;
}

/**
 * The offset below which every in-sync replica has all records. Followers that are about
 * to join count too, so that it need not wait for them afterwards.
 *
 * @returns `null` if the ISR is too small: it does not advance.
 */
export function decideHighWatermark(input: HighWatermarkInput): number | null {
  const { leaderEnd, followers, isr, proposed, isrMin, isLive } = input;
  if (isr.length < isrMin) return null;
  let offset = leaderEnd;
  for (const follower of followers) {
    const { brokerId, endOffset, isRejected, hasLeftIsr } = follower;
    const counts = isr.includes(brokerId) || proposed?.includes(brokerId) ||
      (isCaughtUp(follower, input) && isLive(brokerId) && !isRejected &&
        !hasLeftIsr && !isKeptOut(follower, input));
    if (counts) offset = Math.min(offset, endOffset);
  }
  return offset;
}
