// The failures from which an instance recovers by restarting itself.
//
// Source: KIP-447, KIP-572 (task.timeout.ms).

import { ClusterUnreachableError } from "../../../client/client_error.ts";
import {
  AbortableTransactionError,
  FatalTransactionError,
} from "../../../client/transactions/transaction_errors.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import { RegistryUnavailableError } from "../../schemas/errors.ts";

/** The group has dropped this instance, which must restart. */
export class LostPlace extends Error {
  override readonly name = "LostPlace";
  constructor() {
    super("The group has reassigned the tasks of this instance");
  }
}

/** A global table holds rows of a deleted topic. The next run loads the table again. */
export class GlobalTopicRecreated extends Error {
  override readonly name = "GlobalTopicRecreated";
  constructor(topic: string) {
    super(`Topic ${topic} of a global table was recreated`);
  }
}

/** A global table may hold erased records. The next run loads the table again. */
export class GlobalRecordsErased extends Error {
  override readonly name = "GlobalRecordsErased";
  constructor() {
    super("Records of a global table were erased");
  }
}

/** The group has rebalanced, or the transaction coordinator has ended the transaction. */
const OF_LOST_PLACE: ReadonlySet<string> = new Set([
  "GROUP_ID_NOT_FOUND",
  "UNKNOWN_MEMBER_ID",
  "ILLEGAL_GENERATION",
  "REBALANCE_IN_PROGRESS",
  "PRODUCER_FENCED",
  "INVALID_PRODUCER_EPOCH",
  "INVALID_PRODUCER_ID_MAPPING",
  "UNKNOWN_PRODUCER_ID",
  "OUT_OF_ORDER_SEQUENCE_NUMBER",
  "INVALID_TXN_STATE",
  "TRANSACTION_ABORTABLE",
]);

export function isLossOfPlace(error: Error): boolean {
  const cause = rootOf(error);
  return cause instanceof LostPlace ||
    cause instanceof KafkaError && OF_LOST_PLACE.has(cause.errorName);
}

/** Whether the cluster, a part of it, or the schema registry is unreachable. */
export function isOutage(error: Error): boolean {
  const cause = rootOf(error);
  return cause instanceof ClusterUnreachableError ||
    cause instanceof RegistryUnavailableError ||
    cause instanceof KafkaError && cause.retriable;
}

function rootOf(error: Error): Error {
  const isWrapped = error instanceof AbortableTransactionError ||
    error instanceof FatalTransactionError;
  return isWrapped ? rootOf(error.cause) : error;
}
