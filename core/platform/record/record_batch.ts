// Record batches of magic 2 as a whole: records in, bytes out, and back.
// The layout of the header is in `batch_header.ts`, that of a record in
// `record.ts`.
//
// Source: Kafka documentation, "Record Batch".

import { assert } from "../base/assert.ts";
import { VarintCursor } from "../base/varint.ts";
import {
  compress,
  compressionByName,
  type CompressionName,
} from "../compress/codecs.ts";
import { KafkaError } from "../wire/kafka/errors.ts";
import {
  BATCH_HEADER_BYTES,
  batchAttributes,
  batchBaseOffset,
  batchCrcIsValid,
  type BatchHeaderFields,
  batchSize,
  batchWideTimes,
  CONTROL_FLAG,
  DELETE_HORIZON_FLAG,
  LOG_APPEND_TIME_FLAG,
  NO_LEADER_EPOCH,
  NO_PRODUCER_EPOCH,
  NO_PRODUCER_ID,
  NO_SEQUENCE,
  NO_TIMESTAMP,
  readBatchHeader,
  TRANSACTIONAL_FLAG,
  writeBatchHeader,
} from "./batch_header.ts";
import { DECOMPRESSED_BYTES_MAX, decompressRecords } from "./decompress.ts";
import {
  encodeHeaderKeys,
  readRecord,
  type Record,
  recordBodySize,
  type RecordInput,
  timeOf,
  writeRecord,
} from "./record.ts";
import { type Int64, maxInt64, subtractInt64 } from "../base/int64.ts";
import { varintSize } from "../base/varint.ts";

export * from "./batch_header.ts";
export type { Record, RecordHeader, RecordInput } from "./record.ts";
export { BatchBuilder } from "./batch_builder.ts";

/** The content of a batch; an omitted field gets Kafka's "none" value. */
export interface BatchContent {
  /** In ascending order of offsets. */
  readonly records: readonly RecordInput[];
  readonly compression?: CompressionName;
  readonly compressionLevel?: number;
  /** Offset of the first record, if it has none of its own; 0 if omitted. */
  readonly baseOffset?: number;
  /** Offset of the last record that once was in the batch; the last record's if omitted. */
  readonly lastOffset?: number;
  /** Makes it a batch of LogAppendTime. */
  readonly logAppendTimeMs?: Int64;
  /** The highest of the records' if omitted. */
  readonly maxTimestampMs?: Int64;
  readonly deleteHorizonMs?: number;
  readonly partitionLeaderEpoch?: number;
  readonly producerId?: number;
  readonly producerEpoch?: number;
  readonly baseSequence?: number;
  readonly isTransactional?: boolean;
  readonly isControl?: boolean;
}

/** Encodes a batch, checksum included. */
export function encodeBatch(content: BatchContent): Uint8Array {
  const { records } = content;
  const baseOffset = content.baseOffset ?? records[0]?.offset ?? 0;
  const baseTimestampMs = content.deleteHorizonMs ??
    (records.length === 0 ? NO_TIMESTAMP : timeOf(records[0]));
  const plain = encodeRecords(records, baseOffset, baseTimestampMs);
  const compression = content.compression ?? "none";
  const batch = compression === "none"
    ? plain.bytes
    : withSpaceForHeader(compress(
      compression,
      plain.bytes.subarray(BATCH_HEADER_BYTES),
      { level: content.compressionLevel },
    ));
  const lastOffsetDelta = content.lastOffset === undefined
    ? plain.lastOffsetDelta
    : content.lastOffset - baseOffset;
  writeHeader(batch, content, {
    baseOffset,
    lastOffsetDelta,
    baseTimestampMs,
    maxTimestampMs: content.logAppendTimeMs ?? content.maxTimestampMs ??
      plain.maxTimestampMs,
    recordCount: records.length,
  });
  return batch;
}

/** A batch whose records are encoded already. */
export interface EncodedContent
  extends Omit<BatchContent, "records" | "lastOffset" | "deleteHorizonMs"> {
  readonly baseOffset: number;
  readonly maxTimestampMs: Int64;
  readonly recordCount: number;
  /** The first record's, from which the others count. */
  readonly baseTimestampMs: Int64;
}

/**
 * Encodes a batch around records that are encoded already.
 *
 * @param plain `recordCount` records of magic 2, inflated, with the offset deltas
 * 0, 1, 2 … It is left as it is.
 */
export function encodeBatchAround(
  plain: Uint8Array,
  content: EncodedContent,
): Uint8Array {
  const { compressionLevel: level } = content;
  const batch = withSpaceForHeader(
    compress(content.compression ?? "none", plain, { level }),
  );
  writeHeader(batch, content, {
    baseOffset: content.baseOffset,
    lastOffsetDelta: content.recordCount - 1,
    baseTimestampMs: content.baseTimestampMs,
    maxTimestampMs: content.logAppendTimeMs ?? content.maxTimestampMs,
    recordCount: content.recordCount,
  });
  return batch;
}

function withSpaceForHeader(inside: Uint8Array): Uint8Array {
  const batch = new Uint8Array(BATCH_HEADER_BYTES + inside.length);
  batch.set(inside, BATCH_HEADER_BYTES);
  return batch;
}

function writeHeader(
  batch: Uint8Array,
  content: Omit<BatchContent, "records">,
  found: Pick<
    BatchHeaderFields,
    | "baseOffset"
    | "lastOffsetDelta"
    | "baseTimestampMs"
    | "maxTimestampMs"
    | "recordCount"
  >,
): void {
  writeBatchHeader(batch, {
    ...found,
    partitionLeaderEpoch: content.partitionLeaderEpoch ?? NO_LEADER_EPOCH,
    attributes: attributesOf(content),
    producerId: content.producerId ?? NO_PRODUCER_ID,
    producerEpoch: content.producerEpoch ?? NO_PRODUCER_EPOCH,
    baseSequence: content.baseSequence ?? NO_SEQUENCE,
  });
}

function attributesOf(content: Omit<BatchContent, "records">): number {
  return compressionByName(content.compression ?? "none").id |
    (content.logAppendTimeMs === undefined ? 0 : LOG_APPEND_TIME_FLAG) |
    (content.isTransactional ? TRANSACTIONAL_FLAG : 0) |
    (content.isControl ? CONTROL_FLAG : 0) |
    (content.deleteHorizonMs === undefined ? 0 : DELETE_HORIZON_FLAG);
}

/** Encodes the records after space for a header. Sizes are computed first, so nothing is copied. */
function encodeRecords(
  records: readonly RecordInput[],
  baseOffset: number,
  baseTimestampMs: Int64,
) {
  let sizeBytes = BATCH_HEADER_BYTES;
  let maxTimestampMs: Int64 = NO_TIMESTAMP;
  let lastOffsetDelta = -1;
  const encodings = records.map((record) => {
    const offsetDelta = record.offset === undefined
      ? lastOffsetDelta + 1
      : record.offset - baseOffset;
    assert(
      offsetDelta > lastOffsetDelta && offsetDelta < 2 ** 31,
      `Record offsets do not ascend from ${baseOffset}: ${record.offset}`,
    );
    lastOffsetDelta = offsetDelta;
    const deltas = {
      offsetDelta,
      timestampDelta: subtractInt64(timeOf(record), baseTimestampMs),
    };
    const headerKeys = encodeHeaderKeys(record.headers);
    const bodySize = recordBodySize(record, deltas, headerKeys);
    sizeBytes += varintSize(bodySize) + bodySize;
    maxTimestampMs = maxInt64(maxTimestampMs, timeOf(record));
    return { deltas, headerKeys, bodySize };
  });
  const bytes = new Uint8Array(sizeBytes);
  let position = BATCH_HEADER_BYTES;
  records.forEach((record, i) => {
    position = writeRecord(bytes, position, record, encodings[i]);
  });
  return {
    bytes,
    maxTimestampMs,
    lastOffsetDelta: Math.max(0, lastOffsetDelta),
  };
}

/** How to decode. */
export interface DecodeBatchOptions {
  /** Checks the checksum first; on if omitted. */
  readonly checkCrc?: boolean;
  /** Creates each record; `readRecord` if omitted. */
  readonly read?: typeof readRecord;
  /** `decompressRecords` if omitted. */
  readonly unpack?: typeof decompressRecords;
  /** The maximum decompressed size of the records. */
  readonly maxDecompressedBytes?: number;
  /** Returns the producer's timestamps, even with LogAppendTime. */
  readonly keepCreateTime?: boolean;
}

/**
 * The records of the batch of magic 2 at a position. Their byte arrays are views
 * (of the batch, or of what it inflated to): copy to keep.
 *
 * @throws {KafkaError} `CORRUPT_MESSAGE` if the checksum or the compressed data is wrong,
 * `UNSUPPORTED_COMPRESSION_TYPE`, `MESSAGE_TOO_LARGE` if it decompresses past the limit,
 * `INVALID_RECORD` if the records do not match the header.
 */
export function decodeBatch(
  bytes: Uint8Array,
  position = 0,
  options: DecodeBatchOptions = {},
): Record[] {
  const next = batchDecoder(bytes, position, options);
  const records: Record[] = [];
  for (let record; (record = next()) !== null;) records.push(record);
  return records;
}

/** Checks the size of a batch and, optionally, its checksum. @throws {KafkaError} CORRUPT_MESSAGE. */
export function checkBatch(
  bytes: Uint8Array,
  position: number,
  checkCrc: boolean,
): void {
  const baseOffset = batchBaseOffset(bytes, position);
  const sizeBytes = batchSize(bytes, position);
  const leftBytes = bytes.length - position;
  if (sizeBytes < BATCH_HEADER_BYTES || sizeBytes > leftBytes) {
    throw new KafkaError(
      "CORRUPT_MESSAGE",
      `The batch at offset ${baseOffset} has a size of ${sizeBytes} bytes, where ${leftBytes} are left.`,
    );
  }
  if (checkCrc && !batchCrcIsValid(bytes, position)) {
    throw new KafkaError(
      "CORRUPT_MESSAGE",
      `The batch at offset ${baseOffset} has a wrong checksum.`,
    );
  }
}

/** As `decodeBatch`, but returns a function that decodes the next record; `null` after the last one. */
export function batchDecoder(
  bytes: Uint8Array,
  position: number,
  options: DecodeBatchOptions,
): () => Record | null {
  checkBatch(bytes, position, options.checkCrc ?? true);
  const header = readBatchHeader(bytes, position);
  const content = (options.unpack ?? decompressRecords)(
    batchAttributes(bytes, position),
    bytes.subarray(
      position + BATCH_HEADER_BYTES,
      position + header.sizeBytes,
    ),
    options.maxDecompressedBytes ?? DECOMPRESSED_BYTES_MAX,
  );
  const times = batchWideTimes(bytes, position);
  const base = {
    baseOffset: header.baseOffset,
    baseTimestampMs: times.baseTimestampMs,
    logAppendTimeMs:
      header.timestampType === "LogAppendTime" && !options.keepCreateTime
        ? times.maxTimestampMs
        : null,
  };
  const { read = readRecord } = options;
  const cursor = new VarintCursor(content);
  let index = 0;
  return () => {
    if (index >= header.recordCount) {
      if (cursor.position === cursor.end) return null;
      throw new KafkaError(
        "INVALID_RECORD",
        `The batch at offset ${header.baseOffset} has ${
          cursor.end - cursor.position
        } bytes after its ${header.recordCount} records.`,
      );
    }
    const record = read(cursor, base);
    if (record === null) {
      throw new KafkaError(
        "INVALID_RECORD",
        `Record ${index} of ${header.recordCount} in the batch at offset ` +
          `${header.baseOffset} is corrupt.`,
      );
    }
    index++;
    return record;
  };
}
