// Counts Produce and Fetch traffic per partition.
//
// An error after which the client refreshes its state and retries does not count as a
// failed request.

import type { BrokerMetrics } from "../../platform/metrics/broker_metrics.ts";
import {
  batchMagic,
  batchSize,
  LOG_OVERHEAD_BYTES,
} from "../../platform/record/batch_header.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import { failureOf } from "../common/error_response.ts";
import type { Appended } from "../../replication/replicas/partition.ts";
import type { PartitionRead } from "../fetch/read_partition.ts";

const TOO_LARGE: readonly number[] = [
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.RECORD_LIST_TOO_LARGE,
];

const NO_FAILURES: ReadonlySet<number> = new Set([
  ErrorCode.NONE,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.UNKNOWN_LEADER_EPOCH,
  ErrorCode.FENCED_LEADER_EPOCH,
  ErrorCode.OFFSET_OUT_OF_RANGE,
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ...TOO_LARGE,
]);

export function countAppended(
  metrics: BrokerMetrics,
  topic: string,
  records: Uint8Array,
  { baseOffset, endOffset }: Appended,
): void {
  const count = endOffset - baseOffset;
  metrics.produced(topic, count, records.length);
  if (batchMagic(records) < 2) metrics.produceConversions.count += count;
}

export function countRejected(
  metrics: BrokerMetrics,
  topic: string,
  records: Uint8Array,
  error: unknown,
): void {
  const { errorCode } = failureOf(error);
  metrics.add(topic, "produces");
  if (TOO_LARGE.includes(errorCode)) {
    metrics.add(topic, "bytesRejected", records.length);
  }
  if (!NO_FAILURES.has(errorCode)) metrics.add(topic, "failedProduces");
}

export function countRead(
  metrics: BrokerMetrics,
  topic: string,
  { errorCode, recordBytes, fields: { records } }: PartitionRead,
): void {
  metrics.fetched(topic, recordBytes);
  if (!NO_FAILURES.has(errorCode)) metrics.add(topic, "failedFetches");
  // Only converted records have been read by now.
  if (!(records instanceof Uint8Array)) return;
  for (
    let at = 0;
    at + LOG_OVERHEAD_BYTES < records.length;
    at += batchSize(records, at)
  ) {
    metrics.fetchConversions.count++;
  }
}
