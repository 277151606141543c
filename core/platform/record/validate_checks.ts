// The individual checks of `validate.ts`, each with the error that Kafka returns.

import { addInt64, type Int64, maxInt64 } from "../base/int64.ts";
import { VarintCursor } from "../base/varint.ts";
import { compressions } from "../compress/codecs.ts";
import { KafkaError } from "../wire/kafka/errors.ts";
import {
  type BatchHeader,
  batchSize,
  MAGIC_POSITION,
  NO_TIMESTAMP,
  type WideTimes,
} from "./batch_header.ts";
import { readRecord, type Record, timeOf } from "./record.ts";
import { walkRecords } from "./record_walk.ts";
import type { ValidateOptions } from "./validate_options.ts";

/** Why one record of a batch was rejected. */
export interface RecordError {
  /** Index of the record in its batch. */
  readonly batchIndex: number;
  readonly message: string;
}

/** Individually rejected records; Produce responses from v8 on list them. */
export class RejectedRecordsError extends KafkaError {
  constructor(
    errorName: "INVALID_RECORD" | "INVALID_TIMESTAMP",
    message: string,
    readonly recordErrors: readonly RecordError[],
  ) {
    super(errorName, message);
  }
}

/** First Produce version that takes batches of magic 2 only. */
export const BATCHES_ONLY_VERSION = 3;
/** First Produce version that may carry zstd; before 3 nobody asks. */
const ZSTD_VERSION = 7;
/** Refused records that an answer names; its text names fewer. */
const RECORD_ERRORS_MAX = 10_000;
const RECORD_ERRORS_IN_TEXT = 3;

/** The error for bytes that do not start with a whole batch. */
export function noWholeBatch(bytes: Uint8Array): KafkaError {
  return bytes.length <= MAGIC_POSITION
    ? new KafkaError(
      "INVALID_RECORD",
      "The request has no record batch for the partition.",
    )
    : new KafkaError(
      "CORRUPT_MESSAGE",
      `The record batch says it has ${
        batchSize(bytes)
      } bytes, ${bytes.length} were sent.`,
    );
}

/** Within the limit. */
export function checkBatchSize(
  { length }: Uint8Array,
  options: Pick<ValidateOptions, "maxMessageBytes">,
): void {
  if (length > options.maxMessageBytes) throw batchTooLarge(length, options);
}

/** The error for a batch over `max.message.bytes`. */
export function batchTooLarge(
  sizeBytes: number,
  options: Pick<ValidateOptions, "maxMessageBytes">,
): KafkaError {
  return new KafkaError(
    "MESSAGE_TOO_LARGE",
    `The record batch has ${sizeBytes} bytes, more than the allowed ${options.maxMessageBytes}.`,
  );
}

function invalid(reason: string): KafkaError {
  return new KafkaError("INVALID_RECORD", `The record batch ${reason}.`);
}

/** What a header says about its batch, before the records are looked at. */
export function checkBatchHeader(
  header: BatchHeader,
  options: ValidateOptions,
): void {
  const { recordCount, lastOffsetDelta, compressionId } = header;
  if (compressions[compressionId] === undefined) {
    throw new KafkaError(
      "UNSUPPORTED_COMPRESSION_TYPE",
      `No compression has the id ${compressionId}.`,
    );
  }
  const version = options.produceVersion ?? Infinity;
  if (
    compressions[compressionId].name === "zstd" &&
    version >= BATCHES_ONLY_VERSION && version < ZSTD_VERSION
  ) {
    throw new KafkaError(
      "UNSUPPORTED_COMPRESSION_TYPE",
      `Produce requests of version ${version} cannot carry zstd.`,
    );
  }
  if (recordCount <= 0) throw invalid(`has ${recordCount} records`);
  if (lastOffsetDelta !== recordCount - 1) {
    throw invalid(
      `has ${recordCount} records, but ${lastOffsetDelta} as the last offset delta`,
    );
  }
  if (header.isTransactional && header.producerId < 0) {
    throw invalid("is transactional without a producer id");
  }
  // Kept as a number: two ids beyond would be taken for one.
  if (header.producerId > Number.MAX_SAFE_INTEGER) {
    throw invalid(
      `has a producer id above ${Number.MAX_SAFE_INTEGER}, which no broker gives out`,
    );
  }
  if (options.origin === "coordinator") return;
  if (header.baseOffset !== 0) {
    throw invalid(`starts at offset ${header.baseOffset} instead of 0`);
  }
  if (header.isControl) throw invalid("is a control batch, sent by a client");
  if (header.producerId >= 0 && header.baseSequence < 0) {
    throw invalid(
      `has the sequence ${header.baseSequence} for producer ${header.producerId}`,
    );
  }
}

/** What the times of a batch's records are. */
export interface BatchTimes {
  /** No lower than -1, which is none. */
  readonly maxTimestampMs: Int64;
  readonly firstTimestampMs: Int64;
  /** The first record's, from the batch's base timestamp; not so where `appendTimeMs` is given. */
  readonly firstDelta: Int64;
  /** The time that the batch gives to all its records; `null` if each has its own. */
  readonly appendTimeMs: Int64 | null;
}

/**
 * Walks over all records.
 *
 * @param content The records, inflated.
 * @param written The header's times.
 */
export function checkBatchRecords(
  content: Uint8Array,
  header: BatchHeader,
  written: WideTimes,
  options: ValidateOptions,
): BatchTimes {
  const walk = walkRecords(content, header.recordCount);
  if (walk.problem !== null) {
    const index = Math.min(walk.problemIndex, header.recordCount - 1);
    throw invalid(
      `is corrupt: record ${index} of ${header.recordCount} ${walk.problem}`,
    );
  }
  if (header.compressionId !== 0) checkRecordSizes(content, options);
  const { baseTimestampMs } = written;
  const appendTimeMs = appendTimeOf(header, written);
  const minMs = appendTimeMs ??
    addInt64(baseTimestampMs, walk.minTimestampDelta);
  const maxMs = appendTimeMs ??
    addInt64(baseTimestampMs, walk.maxTimestampDelta);
  const isStamped = appendTimeMs !== null;
  const isStampRejected = options.origin !== "coordinator" &&
    isRejectedStamp(isStamped, maxMs, options);
  // Records become objects only where one of them is refused.
  if (
    isOutOfRange(minMs, options) || isOutOfRange(maxMs, options) ||
    isStampRejected || options.requireKeys && walk.lacksKey
  ) {
    checkRecordsOfSet(
      readAll(content, header, { baseTimestampMs, appendTimeMs }),
      options,
      () => isStamped,
    );
  }
  return {
    maxTimestampMs: maxInt64(NO_TIMESTAMP, maxMs),
    firstTimestampMs: addInt64(baseTimestampMs, walk.firstTimestampDelta),
    firstDelta: walk.firstTimestampDelta,
    appendTimeMs,
  };
}

/** @param content Records that a walk has found valid. */
function checkRecordSizes(content: Uint8Array, options: ValidateOptions): void {
  if (content.length <= (options.maxRecordBytes ?? Infinity)) return;
  const cursor = new VarintCursor(content);
  while (cursor.position < cursor.end) {
    const sizeBytes = cursor.varint();
    checkRecordSize(sizeBytes, options);
    cursor.skip(sizeBytes);
  }
}

/** For a record that arrived compressed. */
export function checkRecordSize(
  sizeBytes: number,
  { maxRecordBytes = Infinity }: ValidateOptions,
): void {
  if (sizeBytes <= maxRecordBytes) return;
  throw invalid(
    `has a record of ${sizeBytes} bytes after decompression, more than max.decompressed.message.bytes (${maxRecordBytes})`,
  );
}

/** The time that all records share; `null` if each has its own. */
function appendTimeOf(
  { timestampType }: BatchHeader,
  { maxTimestampMs }: WideTimes,
): Int64 | null {
  return timestampType === "LogAppendTime" ? maxTimestampMs : null;
}

/** Records that a walk has found in order, one at a time: there may be millions. */
function* readAll(
  content: Uint8Array,
  { recordCount }: BatchHeader,
  times: {
    readonly baseTimestampMs: Int64;
    readonly appendTimeMs: Int64 | null;
  },
): Generator<Record> {
  const cursor = new VarintCursor(content);
  const base = {
    baseOffset: 0,
    baseTimestampMs: times.baseTimestampMs,
    logAppendTimeMs: times.appendTimeMs,
  };
  for (let i = 0; i < recordCount; i++) yield readRecord(cursor, base)!;
}

/** Whether the topic refuses a time; -1, which is none, is for the caller to know. */
function isOutOfRange(timestampMs: Int64, options: ValidateOptions): boolean {
  return options.timestampType === "CreateTime" &&
    (timestampMs < lowestTimestamp(options) ||
      timestampMs > highestTimestamp(options));
}

/** Where records keep their own times, Kafka takes the stamp for a time like others. */
function isRejectedStamp(
  isStamped: boolean,
  timestampMs: Int64,
  { timestampType }: ValidateOptions,
): boolean {
  return isStamped &&
    (timestampType === "LogAppendTime" || timestampMs === NO_TIMESTAMP);
}

function lowestTimestamp(options: ValidateOptions): number {
  return options.nowMs - (options.timestampBeforeMaxMs ?? Infinity);
}

function highestTimestamp(options: ValidateOptions): number {
  return options.nowMs + (options.timestampAfterMaxMs ?? Infinity);
}

/**
 * The checks of records one by one: keys where the topic is compacted,
 * timestamps within its range. One bad timestamp decides the error.
 *
 * @param isStamped Whether the producer says that a record has the time of its append.
 * @throws {RejectedRecordsError} Names the records.
 */
export function checkRecordsOfSet(
  records: Iterable<Record>,
  options: ValidateOptions,
  isStamped: (batchIndex: number) => boolean,
): void {
  const errors: RecordError[] = [];
  let errorCount = 0;
  let isAboutTime = false;
  let batchIndex = -1;
  for (const record of records) {
    batchIndex++;
    const message = keyProblem(record, options) ??
      timestampProblem(record, batchIndex, options) ??
      stampProblem(record, isStamped(batchIndex), options);
    if (message === null) continue;
    if (keyProblem(record, options) === null) isAboutTime = true;
    errorCount++;
    if (errorCount <= RECORD_ERRORS_MAX) errors.push({ batchIndex, message });
  }
  if (errorCount === 0) return;
  throw isAboutTime
    ? new RejectedRecordsError(
      "INVALID_TIMESTAMP",
      "One or more records have been rejected due to invalid timestamp",
      errors,
    )
    : new RejectedRecordsError(
      "INVALID_RECORD",
      `One or more records have been rejected due to ${errorCount} record errors in total, and only showing the first three errors at most: ${
        errors.slice(0, RECORD_ERRORS_IN_TEXT)
          .map((each) => `record ${each.batchIndex}: ${each.message}`)
          .join(", ")
      }`,
      errors,
    );
}

function keyProblem(
  { key }: Record,
  { requireKeys }: ValidateOptions,
): string | null {
  return requireKeys && key === null
    ? "Compacted topic cannot accept message without key"
    : null;
}

function timestampProblem(
  record: Record,
  batchIndex: number,
  options: ValidateOptions,
): string | null {
  const timestampMs = timeOf(record);
  if (timestampMs === NO_TIMESTAMP || !isOutOfRange(timestampMs, options)) {
    return null;
  }
  return `Timestamp ${timestampMs} of message with offset ${batchIndex} is out of range. The timestamp should be within [${
    lowestTimestamp(options)
  }, ${highestTimestamp(options)}]`;
}

function stampProblem(
  { timestampMs }: Record,
  isStamped: boolean,
  options: ValidateOptions,
): string | null {
  return isRejectedStamp(isStamped, timestampMs, options)
    ? "Invalid timestamp type in message. Producer should not set timestamp type to LogAppendTime."
    : null;
}
