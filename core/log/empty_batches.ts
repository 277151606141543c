// An erasure and compaction leave batches without records. Some clients cannot read past them, so
// their reads leave such batches out: see `ReadOptions.skipsEmpty`.

import { BATCH_HEADER_BYTES } from "../platform/record/batch_header.ts";
import { batchesIn } from "../platform/record/record_stream.ts";
import type { ReadOptions } from "./log_slice.ts";
import type { FoundBatch, Segment } from "./segment/segment.ts";
import type { SegmentList } from "./segment/segment_list.ts";

/** Their headers take a few milliseconds to read. */
const SKIPPED_MAX = 100_000;
const CHUNK_BYTES = 64 * 1024;
/** A scan never yields, so all share their memory. */
const SCAN = {
  reusesMemory: true,
  skipsBodies: true,
  memory: new Uint8Array(CHUNK_BYTES),
};

export function isEmptyBatch(
  batch: { readonly magic: number; readonly sizeBytes: number },
): boolean {
  return batch.magic >= 2 && batch.sizeBytes === BATCH_HEADER_BYTES;
}

/**
 * Where a read starts instead of at an empty batch: at the next batch with records, or at the last empty
 * batch if no records follow soon and before the limit. `null` if the first batch is not empty.
 */
export function afterEmpty(
  segments: SegmentList,
  index: number,
  first: FoundBatch,
  limit: number,
): number | null {
  let lastOffset: number | null = null, count = 0;
  for (
    let { position } = first;
    index < segments.count;
    index++, position = 0
  ) {
    const segment = segments.at(index)!;
    if (segment.corruptRanges.length > 0) break;
    const scan = segment.scan(position, CHUNK_BYTES, SCAN);
    for (let batch = scan.next(); batch !== null; batch = scan.next()) {
      if (batch.lastOffset >= limit || ++count > SKIPPED_MAX) return lastOffset;
      if (!isEmptyBatch(batch)) {
        return lastOffset === null ? null : lastOffset + 1;
      }
      lastOffset = batch.lastOffset;
    }
    if (scan.fault !== null) break;
  }
  return lastOffset;
}

/** How much of a range of a segment comes before the second of two adjacent empty batches. */
export function sizeBeforeEmptyPair(
  segment: Segment,
  first: FoundBatch,
  sizeBytes: number,
): number {
  if (sizeBytes <= first.sizeBytes) return sizeBytes;
  const scan = segment.scan(
    first.position,
    Math.min(sizeBytes, CHUNK_BYTES),
    SCAN,
  );
  for (let wasEmpty = false; scan.position < first.position + sizeBytes;) {
    const batch = scan.next();
    if (batch === null) break;
    const isEmpty = isEmptyBatch(batch);
    if (isEmpty && wasEmpty) return batch.position - first.position;
    wasEmpty = isEmpty;
  }
  return sizeBytes;
}

/**
 * Applies `skipsEmpty` to whole batches in memory.
 *
 * @param isLast Whether the reader may see nothing after them. Then the result has at least one batch.
 */
export function withoutEmpty(
  bytes: Uint8Array,
  { skipsEmpty }: ReadOptions,
  isLast: boolean,
): Uint8Array {
  if (skipsEmpty === undefined || bytes.length === 0) return bytes;
  let start: number | null = null, wasEmpty = false;
  for (const batch of batchesIn(bytes)) {
    const isEmpty = isEmptyBatch(batch);
    if (!isEmpty) start ??= batch.position;
    if (start !== null && skipsEmpty === "leading") break;
    if (start !== null && isEmpty && wasEmpty) {
      return bytes.subarray(start, batch.position);
    }
    wasEmpty = isEmpty;
  }
  return bytes.subarray(
    start ?? bytes.length - (isLast ? BATCH_HEADER_BYTES : 0),
  );
}
