// Before a mirror or a backup continues, it compares the last batch that it has with the
// source. That reveals a source that has lost or replaced records.

import { crc32c } from "../../platform/base/crc32c.ts";
import {
  BATCH_HEADER_BYTES,
  batchBaseOffset,
  encodeBatch,
  readBatchHeader,
} from "../../platform/record/record_batch.ts";

/** Identifies the last copied batch, so that it can be recognized at the source. */
export interface BatchChecksum {
  readonly lastOffset: number;
  /** The checksum of its records and their timestamp; `null` if compaction has rewritten it. */
  readonly checksum: number | null;
}

export function checksumOf(batch: Uint8Array): BatchChecksum {
  const header = readBatchHeader(batch);
  const isWhole = header.recordCount === header.lastOffsetDelta + 1 &&
    header.deleteHorizonMs === null;
  const seed = Number(header.maxTimestampMs) >>> 0;
  return {
    lastOffset: header.lastOffset,
    checksum: isWhole ? crc32c(batch, seed, BATCH_HEADER_BYTES) : null,
  };
}

/** Whether two batches that share an offset are the same, apart from compaction. */
export function isSameBatch(one: BatchChecksum, other: BatchChecksum): boolean {
  return one.lastOffset === other.lastOffset &&
    (one.checksum === other.checksum || one.checksum === null ||
      other.checksum === null);
}

/** @param batch The source's first batch that ends at or after the last copied offset. */
export function compareLastBatch(
  lastBatch: BatchChecksum,
  batch: Uint8Array,
): "same" | "differs" | "compacted" {
  if (batchBaseOffset(batch) > lastBatch.lastOffset) return "compacted";
  const found = checksumOf(batch);
  if (!isSameBatch(found, lastBatch)) return "differs";
  return found.checksum === null || lastBatch.checksum === null
    ? "compacted"
    : "same";
}

/** An empty batch that moves a reader or a log to an end offset, past deleted records. */
export function paddingBatch(endOffset: number): Uint8Array {
  const last = endOffset - 1;
  return encodeBatch({ records: [], baseOffset: last, lastOffset: last });
}
