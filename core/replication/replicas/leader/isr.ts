// The ISR changes that a leader proposes to the controller.
//
// Source: Kafka documentation, "Replication"; KIP-497 (AlterPartition).

import { isCaughtUp, type Progress } from "./follower_progress.ts";

interface IsrInput {
  readonly leaderId: number;
  readonly isr: readonly number[];
  readonly leaderEnd: number;
  readonly nowMs: number;
  readonly lagMaxMs: number;
  /** A silent follower leaves without waiting for `lagMaxMs`. */
  readonly isSilent?: (brokerId: number) => boolean;
}

/**
 * The ISR without the replicas that have lagged for too long.
 *
 * @returns `null` if no replica has to leave the ISR.
 */
export function shrunkIsr(
  input: IsrInput,
  followers: ReadonlyMap<number, Progress>,
): number[] | null {
  const { isr, leaderId } = input;
  const kept = isr.filter((id) => {
    if (id === leaderId) return true;
    if (input.isSilent?.(id)) return false;
    const follower = followers.get(id);
    return follower !== undefined && isCaughtUp(follower, input);
  });
  return kept.length === isr.length ? null : kept;
}

/**
 * Whether a follower may join the ISR: it has reached the high watermark, and has
 * everything written before this leader epoch, which may have been acknowledged.
 */
export function mayJoin(
  { brokerId, endOffset }: Progress,
  { isr, highWatermark, epochStartOffset, isLive }: {
    readonly isr: readonly number[];
    readonly highWatermark: number;
    /** The leader's log end offset at the start of its leader epoch. */
    readonly epochStartOffset: number;
    readonly isLive: (brokerId: number) => boolean;
  },
): boolean {
  return !isr.includes(brokerId) && endOffset >= highWatermark &&
    endOffset >= epochStartOffset && isLive(brokerId);
}
