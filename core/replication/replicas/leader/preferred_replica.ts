// Selects a consumer's preferred read replica: one in its own rack.
//
// Source: KIP-392.

import type { Progress } from "./follower_progress.ts";

interface ReaderPlace {
  /** The consumer's rack; empty if it sent none. */
  readonly rack: string;
  readonly fetchOffset: number;
}

interface ReplicaPlaces {
  readonly leaderId: number;
  readonly isr: readonly number[];
  /** `null` if a broker has no rack, or the consumer cannot reach it. */
  readonly rackOf: (brokerId: number) => string | null;
}

/**
 * The follower to read from: in sync, in the consumer's rack, and with the offset in its
 * log. Of several, the one that is furthest ahead, then the one with the highest id.
 *
 * @returns `null` if the leader is the one to read from.
 */
export function preferredReplica(
  { rack, fetchOffset }: ReaderPlace,
  { leaderId, isr, rackOf }: ReplicaPlaces,
  followers: Iterable<Progress>,
): number | null {
  if (rack === "" || rackOf(leaderId) === rack) return null;
  let best: Progress | null = null;
  for (const follower of followers) {
    const { brokerId, startOffset, endOffset } = follower;
    if (startOffset < 0 || startOffset > fetchOffset) continue;
    if (endOffset < fetchOffset || !isr.includes(brokerId)) continue;
    if (rackOf(brokerId) !== rack) continue;
    if (best === null || isFurther(follower, best)) best = follower;
  }
  return best?.brokerId ?? null;
}

function isFurther(a: Progress, b: Progress): boolean {
  if (a.endOffset !== b.endOffset) return a.endOffset > b.endOffset;
  if (a.caughtUpMs !== b.caughtUpMs) return a.caughtUpMs > b.caughtUpMs;
  return a.brokerId > b.brokerId;
}
