// Checks whether a log accepts a prepared append, by its size and by the log's producer
// state.

import type { TopicConfig } from "../platform/config/topic/topic_config.ts";
import { ErrorCode, KafkaError } from "../platform/wire/kafka/errors.ts";
import type { FreeSpace } from "./directories/free_space.ts";
import type { BatchSummary } from "./segment/batch_summary.ts";
import type { AppendOptions, PreparedAppend } from "./prepare_append.ts";
import type { AppendedSequence } from "./producers/producer_entry.ts";
import type { ProducerState } from "./producers/producer_state.ts";
import { recallBatches } from "./producers/recall_batches.ts";
import type { SegmentList } from "./segment/segment_list.ts";

/** The log state that an append is checked against. */
interface JudgingLog {
  /** For messages. */
  readonly name: string;
  readonly config: TopicConfig;
  readonly producers: ProducerState;
  readonly segments: SegmentList;
}

/**
 * Checks every batch before anything is written.
 *
 * @returns The original of the first duplicate batch; `null` if all are new.
 * @throws {KafkaError} RECORD_LIST_TOO_LARGE above `segment.bytes`; as
 * `ProducerState.check`.
 */
export function judgeAppend(
  prepared: PreparedAppend,
  log: JudgingLog,
  options: AppendOptions,
  freeSpace?: Pick<FreeSpace, "hasJustRejected"> | null,
): AppendedSequence | null {
  const sizeBytes = prepared.bytes.length;
  const maxBytes = log.config["segment.bytes"];
  // A marker is never too large: without it a transaction would not end.
  if (sizeBytes > maxBytes && prepared.batches[0].marker === null) {
    throw new KafkaError(
      "RECORD_LIST_TOO_LARGE",
      `${sizeBytes} bytes of records do not fit a segment of ${maxBytes} bytes of ${log.name}.`,
    );
  }
  for (const batch of prepared.batches) {
    if (batch.producerId < 0) continue;
    let repeated: AppendedSequence | null;
    try {
      repeated = checkProducer(batch, log, options);
    } catch (error) {
      if (!isOutOfOrder(error) || !freeSpace?.hasJustRejected) throw error;
      // librdkafka would bump its epoch and duplicate batches of other partitions.
      throw new KafkaError(
        "KAFKA_STORAGE_ERROR",
        `An earlier batch for ${log.name} may have been rejected because the disk was full; retry in order.`,
      );
    }
    if (repeated !== null) return repeated;
    if (!log.producers.has(batch.producerId)) {
      options.onNewProducer?.(batch.producerId);
    }
  }
  return null;
}

function checkProducer(
  batch: BatchSummary,
  { producers, segments }: JudgingLog,
  { origin, verification }: AppendOptions,
): AppendedSequence | null {
  try {
    return producers.check(batch, origin, verification);
  } catch (error) {
    // It may repeat one that only the log still has.
    const isRecalled = isOutOfOrder(error) &&
      recallBatches(producers, segments, batch.producerId);
    if (!isRecalled) throw error;
    return producers.check(batch, origin, verification);
  }
}

function isOutOfOrder(error: unknown): boolean {
  return error instanceof KafkaError &&
    error.code === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER;
}
