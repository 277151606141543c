// Tells a corrupt index from a corrupt log, and rebuilds a segment's indexes from its log.

import {
  type BatchScan,
  type ScanOptions,
  WHOLE_CHUNK_BYTES,
} from "./batch_scan.ts";
import { type BatchSummary, checksumIsValid } from "./batch_summary.ts";

interface IndexedSegment {
  readonly baseOffset: number;
  scan(
    from: number,
    chunkBytes: number,
    options?: Pick<ScanOptions, "reusesMemory" | "skipsBodies">,
  ): BatchScan;
  fits(offset: number): boolean;
  resetIndexes(): void;
  noteBatch(
    batch: BatchSummary,
    position: number,
    config: typeof REBUILD_CONFIG,
  ): void;
  finish(): void;
}

/** For indexes that are rebuilt when the topic's configuration is not available. */
const REBUILD_CONFIG = {
  "index.interval.bytes": 4096,
  "segment.index.bytes": 0,
};

/** At a wrong position, zero bytes often look like the header of a message in format 0. */
export function isIntactIfOld(scan: BatchScan, batch: BatchSummary): boolean {
  if (batch.magic === 2) return true;
  const bytes = scan.bytes(batch);
  return bytes !== null && checksumIsValid(bytes, 0);
}

/** Whether all batch headers are readable, and their offsets ascend. */
export function hasOrderedBatches(segment: IndexedSegment): boolean {
  const scan = segment.scan(0, WHOLE_CHUNK_BYTES, {
    reusesMemory: true,
    skipsBodies: true,
  });
  let lastOffset = -1;
  for (let batch = scan.next(); batch !== null; batch = scan.next()) {
    if (batch.lastOffset <= lastOffset) return false;
    lastOffset = batch.lastOffset;
  }
  return scan.fault === null;
}

/** Replaces the offset index and the time index. */
export function rebuildIndexes(segment: IndexedSegment): void {
  segment.resetIndexes();
  const scan = segment.scan(0, WHOLE_CHUNK_BYTES);
  let nextOffset = segment.baseOffset;
  for (let batch = scan.next(); batch !== null; batch = scan.next()) {
    // A read reports a batch whose offset is corrupt.
    if (batch.lastOffset < nextOffset || !segment.fits(batch.lastOffset)) {
      continue;
    }
    segment.noteBatch(batch, batch.position, REBUILD_CONFIG);
    nextOffset = batch.lastOffset + 1;
  }
  segment.finish();
}
