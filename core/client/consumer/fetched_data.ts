// The fetched batches of one partition, decoded one by one as the application consumes
// them.
//
// Brokers send whole batches, so the first may begin before the requested offset, and
// the last may be truncated. Control batches and, under read_committed, batches of
// aborted transactions are skipped, but the position still advances.
//
// Source: Kafka protocol guide, "Fetch API"; KIP-98 (aborted transactions).

import { readerAdvice } from "../corruption_advice.ts";
import {
  batchIsControl,
  batchIsTransactional,
  batchLastOffset,
  batchPartitionLeaderEpoch,
  batchProducerId,
  batchSize,
  LOG_OVERHEAD_BYTES,
  readBatchHeader,
  type TimestampType,
} from "../../platform/record/batch_header.ts";
import { readControlRecordType } from "../../platform/record/control_record.ts";
import { readMessage } from "../../platform/record/message_set.ts";
import type { Record } from "../../platform/record/record.ts";
import type { DecodeBatchOptions } from "../../platform/record/record_batch.ts";
import {
  batchAt,
  type BatchSpan,
  recordsOfBatch,
} from "../../platform/record/record_stream.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { partitionKey, type TopicPartition } from "../metadata.ts";
import { checkOffsetOrder } from "../batches/offset_order.ts";

/** Records of one partition, and of one batch, in the order of their offsets. */
export interface RecordChunk extends TopicPartition {
  /** At least one. Keys and values are views; copy to keep for long. */
  readonly records: readonly Record[];
  /** The epoch of the leader that wrote them; -1 in formats before magic 2. */
  readonly leaderEpoch: number;
  readonly timestampType: TimestampType;
}

/** An aborted transaction, with its first offset in the partition. */
export interface AbortedTransaction {
  readonly producerId: number;
  readonly firstOffset: number;
}

/** A batch of a transaction: its records, or the marker that ends it. */
export interface TransactionalBatch {
  readonly partition: number;
  readonly offset: number;
  readonly producerId: number;
  readonly kind: "records" | "commit" | "abort";
}

export interface FetchedDataOptions {
  readonly fetchOffset: number;
  /** `null` reads all; a list leaves out what these transactions wrote. */
  readonly aborted: readonly AbortedTransaction[] | null;
  readonly checksCrcs: boolean;
  readonly readRecord?: DecodeBatchOptions["read"];
  readonly unpack?: DecodeBatchOptions["unpack"];
  /** Called for the batches of transactions, if `aborted` is `null`. */
  readonly onTransactional?: (batch: TransactionalBatch) => void;
  /** Called for the error about a corrupt batch. */
  readonly repairAdvice?: () => string | null;
}

/** The bytes of one partition from one response. */
export class FetchedData implements TopicPartition {
  readonly topic: string;
  readonly partition: number;
  readonly fetchOffset: number;
  /** Where the next fetch has to start. */
  readonly endOffset: number;
  readonly #bytes: Uint8Array;
  readonly #decoding: DecodeBatchOptions;
  /** Aborted transactions still to come, by first offset; `null` reads all. */
  readonly #aborted: AbortedTransaction[] | null;
  /** Producers whose aborted transaction spans the current position. */
  readonly #abortedProducers = new Set<number>();
  readonly #onTransactional: FetchedDataOptions["onTransactional"];
  readonly #repairAdvice: FetchedDataOptions["repairAdvice"];
  #position = 0;
  /** The end offset of the batch before `#position`. */
  #previousEndOffset = -1;
  #nextOffset: number;
  #leaderEpoch = -1;
  /** What is left of the batch that was decoded last. */
  #chunk: RecordChunk | null = null;
  #chunkIndex = 0;
  #chunkEndOffset = 0;

  constructor(
    place: TopicPartition,
    bytes: Uint8Array,
    options: FetchedDataOptions,
  ) {
    this.topic = place.topic;
    this.partition = place.partition;
    this.fetchOffset = options.fetchOffset;
    this.#nextOffset = options.fetchOffset;
    this.#bytes = bytes;
    this.#onTransactional = options.onTransactional;
    this.#repairAdvice = options.repairAdvice;
    this.#decoding = {
      checkCrc: options.checksCrcs,
      read: options.readRecord,
      unpack: options.unpack,
    };
    this.#aborted = options.aborted === null
      ? null
      : [...options.aborted].sort((a, b) => a.firstOffset - b.firstOffset);
    this.endOffset = endOffsetOf(bytes, options.fetchOffset);
  }

  /** A part of the response. */
  get bytes(): Uint8Array {
    return this.#bytes;
  }

  /** The offset after what was taken, or skipped. */
  get nextOffset(): number {
    return this.#nextOffset;
  }

  /** Leader epoch of the last batch that was taken, or skipped; -1 for none. */
  get leaderEpoch(): number {
    return this.#leaderEpoch;
  }

  /**
   * The next records, at most `countMax`, all from one batch; `null` if none are left.
   * Invisible records are skipped.
   *
   * @throws {KafkaError} `CORRUPT_MESSAGE` or a similar error if a batch is corrupt; each
   * call throws again.
   */
  take(countMax: number): RecordChunk | null {
    for (;;) {
      if (this.#chunk !== null) return this.#takeOf(this.#chunk, countMax);
      const span = this.#nextSpan();
      if (span === null) return null;
      this.#open(span);
    }
  }

  #nextSpan(): BatchSpan | null {
    try {
      return batchAt(this.#bytes, this.#position);
    } catch (error) {
      throw this.#located(error);
    }
  }

  #takeOf(chunk: RecordChunk, countMax: number): RecordChunk {
    const { records } = chunk;
    const end = Math.min(this.#chunkIndex + countMax, records.length);
    const taken = this.#chunkIndex === 0 && end === records.length
      ? records
      : records.slice(this.#chunkIndex, end);
    this.#chunkIndex = end;
    this.#leaderEpoch = chunk.leaderEpoch;
    if (end === records.length) {
      this.#chunk = null;
      this.#nextOffset = this.#chunkEndOffset;
    } else {
      this.#nextOffset = records[end].offset;
    }
    const { topic, partition, leaderEpoch, timestampType } = chunk;
    return { topic, partition, records: taken, leaderEpoch, timestampType };
  }

  /** Decodes a batch, unless it is invisible, and advances past it. */
  #open(span: BatchSpan): void {
    const bytes = this.#bytes, at = span.position;
    let records: readonly Record[] = NO_RECORDS;
    let endOffset: number;
    let leaderEpoch = -1;
    let timestampType: TimestampType = "CreateTime";
    try {
      if (span.magic === 2) {
        if (this.#decoding.checkCrc) {
          checkOffsetOrder(
            bytes,
            span,
            this.#previousEndOffset,
            this.#nextOffset,
          );
        }
        const header = readBatchHeader(bytes, at);
        endOffset = header.lastOffset + 1;
        leaderEpoch = batchPartitionLeaderEpoch(bytes, at);
        timestampType = header.timestampType;
        if (endOffset > this.#nextOffset && this.#isVisible(span)) {
          records = this.#decode(span);
        }
      } else {
        const message = readMessage(bytes, at);
        endOffset = message.offset + 1;
        if (message.magic === 1 && (message.attributes & 8) !== 0) {
          timestampType = "LogAppendTime";
        }
        if (endOffset > this.#nextOffset) records = this.#decode(span);
      }
    } catch (error) {
      throw this.#located(error);
    }
    this.#position = at + span.sizeBytes;
    this.#previousEndOffset = endOffset;
    const first = records.findIndex((r) => r.offset >= this.#nextOffset);
    if (first < 0) {
      this.#nextOffset = Math.max(this.#nextOffset, endOffset);
      this.#leaderEpoch = leaderEpoch;
      return;
    }
    const { topic, partition } = this;
    this.#chunk = { topic, partition, records, leaderEpoch, timestampType };
    this.#chunkIndex = first;
    this.#chunkEndOffset = endOffset;
  }

  #decode(span: BatchSpan): readonly Record[] {
    return recordsOfBatch(this.#bytes, span, this.#decoding);
  }

  /** Tracks transactions, and returns whether a batch's records are visible. */
  #isVisible(span: BatchSpan): boolean {
    const bytes = this.#bytes, at = span.position;
    const isControl = batchIsControl(bytes, at);
    const aborted = this.#aborted;
    if (!batchIsTransactional(bytes, at)) return !isControl;
    if (aborted === null) {
      this.#onTransactional?.({
        partition: this.partition,
        offset: this.#nextOffset,
        producerId: batchProducerId(bytes, at),
        kind: !isControl ? "records" : this.#isAbort(span) ? "abort" : "commit",
      });
      return !isControl;
    }
    const lastOffset = batchLastOffset(bytes, at);
    while (aborted.length > 0 && aborted[0].firstOffset <= lastOffset) {
      this.#abortedProducers.add(aborted.shift()!.producerId);
    }
    const producerId = batchProducerId(bytes, at);
    if (!isControl) return !this.#abortedProducers.has(producerId);
    if (this.#isAbort(span)) this.#abortedProducers.delete(producerId);
    return false;
  }

  #isAbort(span: BatchSpan): boolean {
    const [marker] = this.#decode(span);
    return readControlRecordType(marker?.key ?? null) === "abort";
  }

  #located(error: unknown): unknown {
    if (!(error instanceof KafkaError)) return error;
    const repair = error.errorName === "CORRUPT_MESSAGE"
      ? this.#repairAdvice?.()
      : null;
    return new KafkaError(
      error.errorName,
      `Cannot read ${partitionKey(this)} at offset ${this.#nextOffset}: ` +
        `${error.message} ${readerAdvice(repair ?? null)}`,
      { cause: error },
    );
  }
}

const NO_RECORDS: readonly Record[] = [];
/** Enough to see how large a batch is. */
const SMALL_FETCH_BYTES = 1024;

/**
 * The response size needed for the first batch, if this response has only part of it;
 * `null` if the batch is complete or corrupt.
 *
 * Brokers before Fetch version 3 truncate responses at `max.partition.fetch.bytes`.
 */
export function sizeOfCutBatch(bytes: Uint8Array): number | null {
  if (bytes.length < LOG_OVERHEAD_BYTES) return SMALL_FETCH_BYTES;
  const sizeBytes = batchSize(bytes, 0);
  return sizeBytes > bytes.length ? sizeBytes : null;
}

/** The offset after the last whole batch. */
function endOffsetOf(bytes: Uint8Array, fetchOffset: number): number {
  let endOffset = fetchOffset;
  try {
    for (let position = 0;;) {
      const span = batchAt(bytes, position);
      if (span === null) break;
      endOffset = span.magic === 2
        ? batchLastOffset(bytes, position) + 1
        : readMessage(bytes, position).offset + 1;
      position += span.sizeBytes;
    }
  } catch (error) {
    // The error surfaces when the corrupt batch is taken.
    if (!(error instanceof KafkaError)) throw error;
  }
  return Math.max(endOffset, fetchOffset);
}
