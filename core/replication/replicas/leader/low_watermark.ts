// Computes the low watermark of a partition from the log start offsets of its live
// replicas.
//
// Source: KIP-107.

import type { Progress } from "./follower_progress.ts";

/**
 * The lowest start of the logs of a leader and of its followers that live; -1 if one of
 * these has not said yet where its log starts.
 */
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
