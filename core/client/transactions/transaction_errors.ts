// Classifies transaction errors as retriable, abortable or fatal.
//
// The classes follow the Java producer. A fenced producer must stop, because another
// producer with the same transactional id has taken over. A producer that no longer
// knows what a broker has written may continue after an abort, under a new epoch.
//
// Source: KIP-98, KIP-360, KIP-447, KIP-588, KIP-890, KIP-1050.

import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { isNetworkFailure } from "../client_error.ts";

/** The transaction cannot be committed; call `abortTransaction` before starting another. */
export class AbortableTransactionError extends Error {
  override readonly name = "AbortableTransactionError";
  override readonly cause: Error;

  /** @param cause The cause; a `KafkaError` if a broker has rejected something. */
  constructor(message: string, cause: Error) {
    super(message, { cause });
    this.cause = cause;
  }
}

/** The producer can do nothing more; close it. */
export class FatalTransactionError extends Error {
  override readonly name = "FatalTransactionError";
  override readonly cause: Error;

  /** @param cause The cause; `PRODUCER_FENCED` if another producer has the id now. */
  constructor(message: string, cause: Error) {
    super(message, { cause });
    this.cause = cause;
  }
}

/** The request that failed, by the API's name. */
export type TransactionStep =
  | "FindCoordinator"
  | "InitProducerId"
  | "AddPartitionsToTxn"
  | "Produce"
  | "AddOffsetsToTxn"
  | "TxnOffsetCommit"
  | "EndTxn";

export type FailureVerdict =
  /** Retry after a backoff. */
  | "retry"
  /** Find the coordinator again and retry. */
  | "refind"
  | "abortable"
  /** Abortable, and the next transaction needs another epoch. */
  | "renew"
  | "fatal";

const VERDICTS: ReadonlyMap<string, FailureVerdict> = new Map([
  ["NOT_COORDINATOR", "refind"],
  ["COORDINATOR_NOT_AVAILABLE", "refind"],
  ["BROKER_NOT_AVAILABLE", "refind"],
  ["PRODUCER_FENCED", "fatal"],
  ["TRANSACTIONAL_ID_AUTHORIZATION_FAILED", "fatal"],
  ["CLUSTER_AUTHORIZATION_FAILED", "fatal"],
  ["UNSUPPORTED_VERSION", "fatal"],
  ["TRANSACTION_ABORTABLE", "abortable"],
  ["TOPIC_AUTHORIZATION_FAILED", "abortable"],
  ["GROUP_AUTHORIZATION_FAILED", "abortable"],
  ["UNKNOWN_PRODUCER_ID", "renew"],
  ["INVALID_PRODUCER_ID_MAPPING", "renew"],
]);

/** TxnOffsetCommit errors that an abort resolves: the group has rebalanced. */
const GROUP_HAS_MOVED: ReadonlySet<string> = new Set([
  "GROUP_ID_NOT_FOUND",
  "UNKNOWN_MEMBER_ID",
  "ILLEGAL_GENERATION",
  "FENCED_INSTANCE_ID",
  "FENCED_MEMBER_EPOCH",
  "STALE_MEMBER_EPOCH",
  "REBALANCE_IN_PROGRESS",
  "OFFSET_METADATA_TOO_LARGE",
]);

/** Classifies a failure. */
export function decideFailure(
  step: TransactionStep,
  error: Error,
): FailureVerdict {
  if (isNetworkFailure(error)) return "refind";
  if (!(error instanceof KafkaError)) return "fatal";
  const { errorName } = error;
  const verdict = VERDICTS.get(errorName);
  if (verdict !== undefined) return verdict;
  if (errorName === "INVALID_PRODUCER_EPOCH") {
    // A leader also returns this if the coordinator aborted by itself; ending the
    // transaction shows whether there is another producer.
    return step === "Produce" ? "renew" : "fatal";
  }
  // The offsets are those of a deleted topic.
  if (step === "TxnOffsetCommit" && errorName === "UNKNOWN_TOPIC_ID") {
    return "abortable";
  }
  if (error.retriable) return "retry";
  switch (step) {
    case "Produce":
      return "abortable";
    case "AddPartitionsToTxn":
      return errorName === "INVALID_TXN_STATE" ? "fatal" : "abortable";
    case "TxnOffsetCommit":
      return GROUP_HAS_MOVED.has(errorName) ? "abortable" : "fatal";
    default:
      return "fatal";
  }
}
