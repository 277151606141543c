// Decides where a follower must truncate its log before it can continue to replicate.
//
// For the follower's epoch, the leader returns the largest epoch up to it that the
// leader knows, and that epoch's end offset. Anything the follower has beyond that was
// never in the leader's log. If the logs still diverge afterwards, the next fetch
// reports it, each time with a smaller epoch or offset.
//
// Source: KIP-101, KIP-279, KIP-595 (divergence in Fetch).

/** An epoch and the first offset after it. */
interface EpochEnd {
  readonly epoch: number;
  readonly endOffset: number;
}

/**
 * The offset to which the follower must truncate its log.
 *
 * @param own The follower's largest epoch at or below the leader's, and its end there;
 * (-1, -1) if it knows none.
 */
export function decideTruncation(
  leader: EpochEnd,
  own: EpochEnd,
  ownEnd: number,
): number {
  if (own.endOffset < 0) return Math.min(leader.endOffset, ownEnd);
  return Math.min(leader.endOffset, own.endOffset, ownEnd);
}
