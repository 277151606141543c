// Writes a magic 2 batch again with fewer records. It keeps its offsets, leader epoch, producer
// and sequence numbers.

import { NO_BYTES } from "../../platform/base/bytes.ts";
import {
  addInt64,
  type Int64,
  subtractInt64,
} from "../../platform/base/int64.ts";
import { compressTransient } from "../../platform/compress/codecs.ts";
import {
  type BatchHeaderFields,
  batchWideTimes,
  COMPRESSION_MASK,
  DELETE_HORIZON_FLAG,
  LOG_APPEND_TIME_FLAG,
  NO_TIMESTAMP,
  readBatchHeader,
} from "../../platform/record/batch_header.ts";
import type { BatchReader } from "./batch_reader.ts";
import type { CleanedBatches } from "./cleaned_batches.ts";
import type { KeptRecords } from "./kept_records.ts";

/** Writes only the header of the reader's batch. @param maxTimestampMs By default, it keeps its own. */
export function writeEmpty(
  reader: BatchReader,
  output: CleanedBatches,
  maxTimestampMs?: Int64,
): void {
  const fields = fieldsOf(reader, 0);
  fields.maxTimestampMs = maxTimestampMs ?? fields.maxTimestampMs;
  fields.baseTimestampMs = NO_TIMESTAMP;
  fields.attributes &= ~(COMPRESSION_MASK | DELETE_HORIZON_FLAG);
  output.build(fields, NO_BYTES);
}

/** Writes the reader's batch with its retained records. @param horizonMs A new delete horizon, if it gets one. */
export function writeKept(
  reader: BatchReader,
  kept: KeptRecords,
  output: CleanedBatches,
  horizonMs: number | null,
): void {
  const fields = fieldsOf(reader, kept.count);
  const { attributes, baseTimestampMs, maxTimestampMs } = fields;
  const isStamped = (attributes & LOG_APPEND_TIME_FLAG) !== 0;
  const timeAt = (delta: Int64): Int64 =>
    isStamped ? maxTimestampMs : addInt64(baseTimestampMs, delta);
  if (horizonMs !== null) fields.attributes |= DELETE_HORIZON_FLAG;
  fields.baseTimestampMs = horizonMs ?? baseTimestampMs;
  fields.maxTimestampMs = timeAt(kept.maxTimestampDelta);
  const records = horizonMs === null
    ? kept.join()
    : kept.withTimestamps((delta) => subtractInt64(timeAt(delta), horizonMs));
  output.build(
    fields,
    compressTransient(attributes & COMPRESSION_MASK, records),
  );
}

/** The header of a batch's replacement. A spread is many times slower. */
function fieldsOf(
  { bytes, start }: BatchReader,
  recordCount: number,
): { -readonly [Name in keyof BatchHeaderFields]: BatchHeaderFields[Name] } {
  const header = readBatchHeader(bytes, start);
  return {
    baseOffset: header.baseOffset,
    lastOffsetDelta: header.lastOffsetDelta,
    partitionLeaderEpoch: header.partitionLeaderEpoch,
    attributes: header.attributes,
    baseTimestampMs: batchWideTimes(bytes, start).baseTimestampMs,
    maxTimestampMs: header.maxTimestampMs,
    producerId: header.producerId,
    producerEpoch: header.producerEpoch,
    baseSequence: header.baseSequence,
    recordCount,
  };
}
