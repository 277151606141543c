// Computes the low watermark of a partition from the log start offsets of its live
// replicas.
//
// Source: KIP-107.

import type { Progress } from "./follower_progress.ts";

/** The lowest log start offset of a leader and its live followers; -1 if one of them has not reported it yet. */
export function lowWatermark(
  leaderStart: number,
  followers: Iterable<Progress>,
  isLive: (brokerId: number) => boolean,
): number {
  let lowest = leaderStart;
  for (const { brokerId, startOffset } of followers) {
    if (isLive(brokerId)) lowest = Math.min(lowest, startOffset);
  }
  return lowest;
}
