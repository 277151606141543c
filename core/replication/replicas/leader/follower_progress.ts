// What the leader of a partition knows of its followers, in one leader epoch.
//
// A follower's fetch offset shows its progress: it has all earlier records. It was last
// caught up when the leader's log last ended at that offset.
//
// Source: Kafka documentation, "Replication"; KIP-16, KIP-903.

/** Below every real offset, so a follower that has reported none holds the high and low watermarks back. */
export const UNKNOWN_OFFSET = -1;

/** Every fetch leads to `fetching`. Only the functions of this file change the field `state`. */
export type ProgressState =
  /** It started as an ISR member, and has the full lag time for its first fetch. */
  | "awaited"
  /** It started outside the ISR, or its progress was reset. It is not caught up. */
  | "unknown"
  /** It has reported its offsets. */
  | "fetching"
  /** The controller did not add it to the ISR. It may be about to stop, so no write waits for it. */
  | "rejected"
  /** It was removed from the ISR. No write waits for it, and its next fetch resets `caughtUpMs`. */
  | "removed";

/** One follower. */
export interface Progress {
  readonly brokerId: number;
  state: ProgressState;
  /** The broker epoch of the fetch that reported the offsets; -1, as in a request, for none. */
  brokerEpoch: number;
  /**
   * Its log end offset. It never falls: a lower one resets the progress first.
   * Both offsets are `UNKNOWN_OFFSET` until the first fetch after a start or a reset.
   */
  endOffset: number;
  /** Its log start offset. */
  startOffset: number;
  /**
   * When it was last caught up; `LeaderState.growing` also advances it. It falls only to
   * `-Infinity`: on a reset, and at the first fetch after a removal.
   */
  caughtUpMs: number;
  /** When it last fetched. If its next fetch reaches `leaderEndAtFetch`, it was caught up at this time. */
  fetchedMs: number;
  /** The leader's log end offset at `fetchedMs`. */
  leaderEndAtFetch: number;
  /** The times of the first and the last rejection. A removal or a reset clears them, but a fetch does not. */
  rejections: { readonly firstMs: number; readonly lastMs: number } | null;
}

/** What a fetch reports about the follower that sends it. */
export interface FollowerFetch {
  readonly brokerId: number;
  readonly brokerEpoch: number;
  readonly endOffset: number;
  readonly startOffset: number;
}

/** A follower at the start of a leader epoch. */
export function newProgress(
  brokerId: number,
  { isInSync, nowMs }: { readonly isInSync: boolean; readonly nowMs: number },
): Progress {
  return {
    brokerId,
    state: isInSync ? "awaited" : "unknown",
    brokerEpoch: -1,
    endOffset: UNKNOWN_OFFSET,
    startOffset: UNKNOWN_OFFSET,
    caughtUpMs: isInSync ? nowMs : -Infinity,
    fetchedMs: -Infinity,
    leaderEndAtFetch: 0,
    rejections: null,
  };
}

export function hasReportedOffsets({ endOffset }: Progress): boolean {
  return endOffset !== UNKNOWN_OFFSET;
}

/** Whether a fetch shows that the follower may no longer have the records that it reported. */
export function contradicts(fetch: FollowerFetch, progress: Progress): boolean {
  return fetch.brokerEpoch !== progress.brokerEpoch ||
    fetch.endOffset < progress.endOffset;
}

/** Records a fetch. @param leaderEnd The leader's current log end offset. */
export function noteFetch(
  progress: Progress,
  fetch: FollowerFetch,
  { leaderEnd, nowMs }: { readonly leaderEnd: number; readonly nowMs: number },
): void {
  if (progress.state === "removed") {
    progress.caughtUpMs = progress.fetchedMs = -Infinity;
  }
  if (fetch.endOffset >= leaderEnd) {
    progress.caughtUpMs = Math.max(progress.caughtUpMs, nowMs);
  } else if (fetch.endOffset >= progress.leaderEndAtFetch) {
    progress.caughtUpMs = Math.max(progress.caughtUpMs, progress.fetchedMs);
  }
  progress.brokerEpoch = fetch.brokerEpoch;
  progress.endOffset = fetch.endOffset;
  progress.startOffset = fetch.startOffset;
  progress.fetchedMs = nowMs;
  progress.leaderEndAtFetch = leaderEnd;
  progress.state = "fetching";
}

/** Records that the controller has rejected a proposal to add the follower to the ISR. */
export function noteRejection(progress: Progress, nowMs: number): void {
  if (progress.state === "fetching") progress.state = "rejected";
  const firstMs = progress.rejections?.firstMs ?? nowMs;
  progress.rejections = { firstMs, lastMs: nowMs };
}

/** Records that the controller has removed the follower from the ISR. */
export function noteRemoval(progress: Progress): void {
  if (progress.state !== "unknown") progress.state = "removed";
  progress.rejections = null;
}

/** Makes the follower `unknown`. */
export function resetProgress(progress: Progress): void {
  const unknown = newProgress(progress.brokerId, { isInSync: false, nowMs: 0 });
  Object.assign(progress, unknown);
}

/** Whether a follower is caught up, or was within the allowed lag time. */
export function isCaughtUp(
  { endOffset, caughtUpMs }: Progress,
  { leaderEnd, nowMs, lagMaxMs }: {
    readonly leaderEnd: number;
    readonly nowMs: number;
    /** `replica.lag.time.max.ms`. */
    readonly lagMaxMs: number;
  },
): boolean {
  return endOffset === leaderEnd || nowMs - caughtUpMs <= lagMaxMs;
}

/**
 * Whether the controller would probably reject a follower again. No write waits for such a follower,
 * but it may still be proposed. After the last rejection, this holds for as long as the rejections have lasted.
 */
export function isLikelyRejected(
  { rejections }: Progress,
  { nowMs, lagMaxMs }: { readonly nowMs: number; readonly lagMaxMs: number },
): boolean {
  if (rejections === null) return false;
  const { firstMs, lastMs } = rejections;
  return nowMs - lastMs < Math.min(lastMs - firstMs, lagMaxMs);
}
