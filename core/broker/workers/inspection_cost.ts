// Estimates the CPU time of validating produced records, from their header alone. The
// figures are rough, for JSON on a current x86-64 core: they only choose the thread.

import {
  type CompressionName,
  compressions,
} from "../../platform/compress/codecs.ts";
import {
  BATCH_HEADER_BYTES,
  batchCompressionId,
  batchMagic,
  batchRecordCount,
  COMPRESSION_MASK,
  MAGIC_POSITION,
} from "../../platform/record/batch_header.ts";
import { targetCompression } from "../../platform/record/recompress.ts";
import type { ValidateOptions } from "../../platform/record/validate_options.ts";

/** Per uncompressed byte. Checksums are left out: they cost as much as the copy for a thread. */
const COSTS: Readonly<
  Record<CompressionName, { decompressNs: number; compressNs: number }>
> = {
  none: { decompressNs: 0, compressNs: 0.5 },
  gzip: { decompressNs: 2, compressNs: 25 },
  snappy: { decompressNs: 0.5, compressNs: 4 },
  lz4: { decompressNs: 0.35, compressNs: 4 },
  zstd: { decompressNs: 2, compressNs: 4 },
};

const UP_CONVERSION_NS = 15;
const RECORD_NS = 15;
const USUAL_COMPRESSION_RATIO = 4;

export interface InspectionCost {
  readonly totalUs: number;
  /** Per byte of uncompressed records. */
  readonly byteUs: number;
}

/** The id of the compression of the first batch or message; 0 if there is none. */
export function compressionIdOf(records: Uint8Array): number {
  if (records.length <= MAGIC_POSITION + 1) return 0;
  if (batchMagic(records) < 2) {
    return records[MAGIC_POSITION + 1] & COMPRESSION_MASK;
  }
  return records.length < BATCH_HEADER_BYTES ? 0 : batchCompressionId(records);
}

/** The most that records can cost if they are not compressed; `Infinity` if they are. */
export function costUsMax(records: Uint8Array, mayRebuild: boolean): number {
  if (compressionIdOf(records) !== 0) return Infinity;
  if (!mayRebuild && isBatch(records)) {
    return recordCountOf(records, records.length) * RECORD_NS / 1000;
  }
  return records.length * (COSTS.gzip.compressNs + UP_CONVERSION_NS) / 1000;
}

export function inspectionCost(
  records: Uint8Array,
  options: ValidateOptions,
): InspectionCost {
  const source = compressions[compressionIdOf(records)] ?? compressions[0];
  const target = targetCompression(options, source.id) ??
    (isBatch(records) ? null : source.name);
  const byteNs = COSTS[source.name].decompressNs +
    (target === null ? 0 : COSTS[target].compressNs) +
    (isBatch(records) ? 0 : UP_CONVERSION_NS);
  const contentBytes = records.length *
    (source.id === 0 ? 1 : USUAL_COMPRESSION_RATIO);
  const recordCount = recordCountOf(records, contentBytes);
  return {
    totalUs: (contentBytes * byteNs + recordCount * RECORD_NS) / 1000,
    byteUs: byteNs / 1000,
  };
}

function isBatch(records: Uint8Array): boolean {
  return records.length >= BATCH_HEADER_BYTES && batchMagic(records) === 2;
}

/** The count in the header is not checked yet, and may be anything. */
function recordCountOf(records: Uint8Array, contentBytes: number): number {
  if (!isBatch(records)) return 0;
  return Math.max(0, Math.min(batchRecordCount(records), contentBytes));
}
