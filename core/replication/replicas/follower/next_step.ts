// Decides what a follower does next with one partition. `replica_fetcher.ts` fetches and
// appends, and `follower_recovery.ts` runs the steps that need other requests to the leader.
//
// Source: Kafka documentation, "Replication"; KIP-101, KIP-279, KIP-595.

import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";

export interface ReplicaState {
  /** Whether the log is as durable as the topic requires. The leader assumes so of all that precedes a fetch offset. */
  readonly isDurable: boolean;
  /** Whether the log is known to have the leader's history. A fetch could put the replica into the ISR. */
  readonly isCompared: boolean;
  /** Whether the broker's start found signs of missing records. */
  readonly isInDoubt: boolean;
  readonly isOutOfSpace: boolean;
  /** Before that flush, a power failure could mix truncated and new batches. */
  readonly hasUnflushedTruncation: boolean;
  readonly isThrottled: boolean;
}

export type StepBeforeFetch =
  | "awaitDurable"
  | "compare"
  | "resolveDoubt"
  | "followLogStart"
  | "flushTruncation"
  | "throttle"
  | "fetch";

export function stepBeforeFetch(replica: ReplicaState): StepBeforeFetch {
  if (!replica.isDurable) return "awaitDurable";
  if (!replica.isCompared) return "compare";
  if (replica.isInDoubt) return "resolveDoubt";
  // Before the flush, which may need the space that this step frees.
  if (replica.isOutOfSpace) return "followLogStart";
  if (replica.hasUnflushedTruncation) return "flushTruncation";
  return replica.isThrottled ? "throttle" : "fetch";
}

export interface ResponseState {
  /** Whether the leader epoch and the log end offset are still those of the request. */
  readonly isCurrent: boolean;
  readonly errorCode: number;
  readonly hasDivergingEpoch: boolean;
  /** Whether the disk has space for the records. */
  readonly fits: boolean;
}

export type StepAfterResponse =
  | "discard"
  | "resolveOffset"
  | "skipTieredRecords"
  | "awaitLeaderEpoch"
  | "backOff"
  | "truncate"
  | "followLogStart"
  | "append";

export function stepAfterResponse(response: ResponseState): StepAfterResponse {
  if (!response.isCurrent) return "discard";
  switch (response.errorCode) {
    case ErrorCode.NONE:
      if (response.hasDivergingEpoch) return "truncate";
      return response.fits ? "append" : "followLogStart";
    case ErrorCode.OFFSET_OUT_OF_RANGE:
      return "resolveOffset";
    case ErrorCode.OFFSET_MOVED_TO_TIERED_STORAGE:
      return "skipTieredRecords";
    case ErrorCode.FENCED_LEADER_EPOCH:
      return "awaitLeaderEpoch";
    default:
      return "backOff";
  }
}
