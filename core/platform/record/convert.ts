// Converts records between formats: down-conversion for the fetches of old clients,
// up-conversion for what they produce.
//
// Down-conversion turns a batch into its own message set with the same offsets and
// compression; headers, producer ids and control batches cannot be represented.
// Up-conversion turns a message set into one batch.
//
// Source: KIP-98, "Message Format"; observed: Kafka's responses to old clients.

import { writeInt32 } from "../base/big_endian.ts";
import { concatBytes } from "../base/bytes.ts";
import type { Int64 } from "../base/int64.ts";
import { compressions } from "../compress/codecs.ts";
import type { CompressionName } from "../compress/codecs.ts";
import { KafkaError } from "../wire/kafka/errors.ts";
import {
  BATCH_HEADER_BYTES,
  BATCH_LENGTH_POSITION,
  batchCompressionId,
  batchWideTimes,
  COMPRESSION_MASK,
  LOG_APPEND_TIME_FLAG,
  LOG_OVERHEAD_BYTES,
  readBatchHeader,
} from "./batch_header.ts";
import {
  encodeMessageSet,
  type Message,
  type OldMagic,
  readMessage,
  recordsOfMessage,
  WRAPPED_MESSAGES_MAX,
} from "./message_set.ts";
import { type Record, timeOf, withTime } from "./record.ts";
import { decodeBatch, encodeBatch } from "./record_batch.ts";
import { batchAt, batchesIn, type BatchSpan } from "./record_stream.ts";

export interface DownConvertOptions {
  /**
   * The maximum bytes to return, except that the first batch is always whole. The last
   * message may be truncated, as old clients expect at the end of a response.
   */
  readonly maxBytes?: number;
  /** Earlier records are omitted if their batch is not compressed. */
  readonly firstOffset?: number;
  /** Whether the bytes reach the end of what may be read, so that later appends extend them. */
  readonly isAtEnd?: boolean;
  readonly maxDecompressedBytes?: number;
  /** Gets each temporary buffer after its last use. */
  readonly free?: (bytes: Uint8Array) => void;
}

/**
 * Converts `bytes` for a client that supports formats up to `toMagic`. Batches that it
 * can already read are unchanged; a truncated batch at the end is dropped. Old formats do
 * not support zstd, so the result ends before such a batch.
 *
 * The result is empty only if `bytes` has no whole batch, or with `isAtEnd`.
 *
 * @throws {KafkaError} `UNSUPPORTED_COMPRESSION_TYPE` if the first batch uses zstd;
 * `MESSAGE_TOO_LARGE` if a batch has more than a million records; `CORRUPT_MESSAGE` or
 * `INVALID_RECORD` for corrupt batches.
 */
export function downConvert(
  bytes: Uint8Array,
  toMagic: OldMagic,
  options: DownConvertOptions = {},
): Uint8Array {
  const parts: Uint8Array[] = [];
  let sizeBytes = 0;
  let limitBytes = options.maxBytes ?? Infinity;
  for (const span of batchesIn(bytes)) {
    // Return the preceding batches first; the next fetch starts at this one.
    if (parts.length > 0 && !isKnownToOld(bytes, span)) break;
    const part = convertOne(bytes, span, toMagic, options);
    if (part === null) continue;
    if (parts.length === 0) limitBytes = Math.max(limitBytes, part.length);
    parts.push(part);
    sizeBytes += part.length;
    if (sizeBytes >= limitBytes) break;
  }
  if (parts.length === 0) return withoutNewRecords(bytes, toMagic, options);
  const converted = parts.length === 1 ? parts[0] : concatBytes(parts);
  for (const part of parts.length === 1 ? [] : parts) {
    if (part.buffer !== bytes.buffer) options.free?.(part);
  }
  return converted.subarray(0, limitBytes);
}

/**
 * Kafka's response when no record is at or after the fetch offset: the batches are
 * transaction markers, or compaction removed their records.
 */
function withoutNewRecords(
  bytes: Uint8Array,
  toMagic: OldMagic,
  options: DownConvertOptions,
): Uint8Array {
  const first = batchAt(bytes, 0);
  // At the end, the client can wait for the next record.
  if (first === null || options.isAtEnd) return new Uint8Array(0);
  const content = readForOldFormat(bytes, first, options);
  // A compressed batch is returned whole, and the client discards the earlier records.
  return content?.records.length && content.compression !== "none"
    ? encodeMessageSet({ ...content, magic: toMagic })
    : overflowMessage();
}

/**
 * The offset (-1) and size of a message, without the message. A client takes it for one
 * that exceeds its fetch size, so it increases the size or reports an error. After an
 * empty response it would repeat the same fetch forever.
 */
function overflowMessage(): Uint8Array {
  const bytes = new Uint8Array(LOG_OVERHEAD_BYTES).fill(0xff);
  writeInt32(bytes, BATCH_LENGTH_POSITION, BATCH_HEADER_BYTES);
  return bytes;
}

/** Whether old formats support the batch's compression. */
function isKnownToOld(bytes: Uint8Array, span: BatchSpan): boolean {
  if (span.magic < 2) return true;
  const { name } = compressions[batchCompressionId(bytes, span.position)] ?? {};
  return name !== undefined && name !== "zstd";
}

/** Converts one batch to a format up to `toMagic`; `null` if that format cannot represent it. */
function convertOne(
  bytes: Uint8Array,
  span: BatchSpan,
  toMagic: OldMagic,
  options: DownConvertOptions,
): Uint8Array | null {
  if (span.magic <= toMagic) {
    return bytes.subarray(span.position, span.position + span.sizeBytes);
  }
  const content = readForOldFormat(bytes, span, options);
  if (content === null) return null;
  const firstOffset = options.firstOffset ?? 0;
  // Compaction may have removed all records from that offset on. Such a batch must not be
  // the one that fills the response.
  if (!content.records.some(({ offset }) => offset >= firstOffset)) return null;
  const records = content.compression === "none"
    ? content.records.filter((record) => record.offset >= firstOffset)
    : content.records;
  return encodeMessageSet({ ...content, magic: toMagic, records });
}

interface OldFormatContent {
  readonly records: Record[];
  readonly compression: CompressionName;
  readonly logAppendTimeMs: Int64 | undefined;
}

/** `null` for a batch that an old format cannot represent. */
function readForOldFormat(
  bytes: Uint8Array,
  span: BatchSpan,
  options: DownConvertOptions,
): OldFormatContent | null {
  if (span.magic !== 2) {
    const message = readMessage(bytes, span.position);
    return {
      records: recordsOfMessage(message, options.maxDecompressedBytes),
      compression: compressionOf(message),
      logAppendTimeMs: message.attributes & LOG_APPEND_TIME_FLAG
        ? timeOf(message)
        : undefined,
    };
  }
  const header = readBatchHeader(bytes, span.position);
  if (header.isControl) return null;
  const compression = compressions[header.compressionId]?.name;
  if (compression === undefined || compression === "zstd") {
    throw new KafkaError(
      "UNSUPPORTED_COMPRESSION_TYPE",
      `The batch at offset ${header.baseOffset} is compressed with ` +
        `${compression ?? `an unknown codec (${header.compressionId})`}, ` +
        "which the client's format does not support.",
    );
  }
  if (header.recordCount > WRAPPED_MESSAGES_MAX) {
    throw new KafkaError(
      "MESSAGE_TOO_LARGE",
      `The batch at offset ${header.baseOffset} has ${header.recordCount} ` +
        `records, more than the ${WRAPPED_MESSAGES_MAX} that are ` +
        "down-converted for old clients.",
    );
  }
  return {
    records: decodeBatch(bytes, span.position, {
      checkCrc: false,
      maxDecompressedBytes: options.maxDecompressedBytes,
    }),
    compression,
    logAppendTimeMs: header.timestampType === "LogAppendTime"
      ? batchWideTimes(bytes, span.position).maxTimestampMs
      : undefined,
  };
}

/** The compression of a wrapper; "none" for a plain message. */
export function compressionOf(message: Message): CompressionName {
  return compressions[message.attributes & COMPRESSION_MASK]?.name ?? "none";
}

export interface UpConvertOptions {
  readonly baseOffset?: number;
  readonly partitionLeaderEpoch?: number;
  readonly compression?: CompressionName;
  readonly compressionLevel?: number;
  readonly logAppendTimeMs?: number;
}

/**
 * Builds one magic 2 batch from the records of a message set, with new offsets starting
 * at `baseOffset`: a producer's offsets are meaningless.
 */
export function upConvert(
  records: readonly Record[],
  options: UpConvertOptions = {},
): Uint8Array {
  return encodeBatch({
    ...options,
    records: records.map((record) => ({
      ...withTime(timeOf(record)),
      key: record.key,
      value: record.value,
    })),
  });
}
