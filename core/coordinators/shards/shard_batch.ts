// Encodes a coordinator's records as one uncompressed record batch, straight into
// reused memory: a batch is appended before the next is built. A content type that
// knows the sizes of a record's key and value in advance writes them in place; others
// supply their bytes. The result is the same as that of `encodeBatch`.
//
// Source: Kafka documentation, "Record Batch".

import { varintSize } from "../../platform/base/varint.ts";
import {
  BATCH_HEADER_BYTES,
  NO_LEADER_EPOCH,
  NO_PRODUCER_EPOCH,
  NO_PRODUCER_ID,
  NO_SEQUENCE,
  TRANSACTIONAL_FLAG,
  writeBatchHeader,
} from "../../platform/record/batch_header.ts";
import { Writer } from "../../platform/wire/writer.ts";
import type { InTransaction } from "./shard_content.ts";

/** Memory up to this is kept for the next batch. */
const KEPT_BYTES_MAX = 64 * 1024;
/** Attributes, a timestamp delta of 0 and a header count of 0: a byte each. */
const RECORD_FIXED_BYTES = 3;
/** A size of -1 as a varint. */
const NULL_SIZE = 1;
/** Coordinators do not use sequence numbers for their transactional writes. */
const TRANSACTION_SEQUENCE = 0;

/**
 * Writes a record: `writeRecordStart`, `writeSize` and the key, `writeSize` and the
 * value, if any, `writeRecordEnd`.
 */
export type RecordWriter<R> = (
  writer: Writer,
  record: R,
  offsetDelta: number,
) => void;

/** Encodes batches, one at a time. */
export class ShardBatch<R> {
  readonly #writeRecord: RecordWriter<R>;
  #writer = new Writer();

  constructor(writeRecord: RecordWriter<R>) {
    this.#writeRecord = writeRecord;
  }

  /** Encodes at least one record; the bytes are valid until the next call, and the caller may stamp them. */
  encode(
    records: readonly R[],
    timestampMs: number,
    transaction: InTransaction | null,
  ): Uint8Array {
    const writer = this.#writer;
    writer.position = 0;
    writer.reserve(BATCH_HEADER_BYTES);
    writer.position = BATCH_HEADER_BYTES;
    for (let i = 0; i < records.length; i++) {
      this.#writeRecord(writer, records[i], i);
    }
    const batch = writer.written();
    if (batch.length > KEPT_BYTES_MAX) this.#writer = new Writer();
    writeBatchHeader(batch, {
      baseOffset: 0,
      lastOffsetDelta: records.length - 1,
      partitionLeaderEpoch: NO_LEADER_EPOCH,
      attributes: transaction === null ? 0 : TRANSACTIONAL_FLAG,
      baseTimestampMs: timestampMs,
      maxTimestampMs: timestampMs,
      producerId: transaction?.producerId ?? NO_PRODUCER_ID,
      producerEpoch: transaction?.producerEpoch ?? NO_PRODUCER_EPOCH,
      baseSequence: transaction === null ? NO_SEQUENCE : TRANSACTION_SEQUENCE,
      recordCount: records.length,
    });
    return batch;
  }
}

/** Writes a record whose key and value are already encoded. */
export function writeRecord(
  writer: Writer,
  key: Uint8Array,
  value: Uint8Array | null,
  offsetDelta: number,
): void {
  writeRecordStart(writer, offsetDelta, key.length, value?.length ?? null);
  writeSize(writer, key.length);
  writer.raw(key);
  writeSize(writer, value?.length ?? null);
  if (value !== null) writer.raw(value);
  writeRecordEnd(writer);
}

/** Writes the fields before the key size: record size, attributes, deltas. */
export function writeRecordStart(
  writer: Writer,
  offsetDelta: number,
  keySize: number,
  valueSize: number | null,
): void {
  const valueBytes = valueSize === null ? 1 : varintSize(valueSize) + valueSize;
  writeSize(
    writer,
    RECORD_FIXED_BYTES + varintSize(offsetDelta) + varintSize(keySize) +
      keySize + valueBytes,
  );
  writer.int16(0); // Attributes, timestamp delta.
  writeSize(writer, offsetDelta);
}

/** Writes what follows the value: a header count of 0. */
export function writeRecordEnd(writer: Writer): void {
  writeSize(writer, 0);
}

/** Writes a non-negative number, or the size that means null, as a signed varint. */
export function writeSize(writer: Writer, size: number | null): void {
  if (size === null) writer.int8(NULL_SIZE);
  else writer.uvarint(size * 2);
}
