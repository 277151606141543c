// Loads the parts of a segment's files that a read needs into the page cache, so that
// the read does not block the event loop.

import type { Int64 } from "../../platform/base/int64.ts";
import { HEADER_CHUNK_BYTES } from "./batch_scan.ts";
import type { Segment } from "./segment.ts";

/** A read that would wait for the device. */
export interface ColdRead {
  /** Resolves when the read should be repeated. Never rejects. */
  readonly loaded: Promise<void>;
  /** About how much the read will return. */
  readonly sizeBytes: number;
}

/** An allowance for the batches between an index entry and the one that is read. */
const SEARCHED_BYTES = 64 * 1024;
const READ_AHEAD_BYTES_MAX = 4 * 1024 * 1024;

/**
 * Starts to load what a read of `maxBytes` from an offset needs, if that is not in the
 * page cache: first the offset index, and at the next call the batches.
 *
 * @returns `null` if the read would not wait for the device.
 */
export function prefetchRead(
  segment: Segment,
  offset: number,
  maxBytes: number,
): ColdRead | null {
  let position = segment.recentPosition(offset);
  if (position === null) {
    const loaded = segment.offsetFile.prefetch(0, segment.offsetIndexBytes);
    if (loaded !== null) {
      return { loaded, sizeBytes: Math.min(maxBytes, segment.sizeBytes) };
    }
    position = segment.offsetIndex.floorPosition(offset);
  }
  const remainingBytes = segment.sizeBytes - position;
  const sizeBytes = Math.min(maxBytes + SEARCHED_BYTES, remainingBytes);
  const aheadBytes = Math.min(
    2 * sizeBytes,
    READ_AHEAD_BYTES_MAX,
    remainingBytes - sizeBytes,
  );
  const loaded = segment.log.prefetch(position, sizeBytes, aheadBytes);
  return loaded === null ? null : { loaded, sizeBytes };
}

/** Starts to load the ends of the files, which `Segment.largestTimestamp` reads once. */
export function prefetchLargestTimestamp(
  segment: Segment,
): Promise<unknown> | null {
  if (segment.isLargestTimestampKnown) return null;
  const { offsetFile, timeFile, log } = segment;
  const loads = [offsetFile, timeFile, log].flatMap((file) => {
    const endBytes = file === log ? SEARCHED_BYTES : HEADER_CHUNK_BYTES;
    const size = file.size();
    const from = Math.max(0, size - endBytes);
    return file.prefetch(from, size - from) ?? [];
  });
  return loads.length === 0 ? null : Promise.all(loads);
}

/** Starts to load what a search by timestamp needs, in up to three calls. */
export function prefetchTimestamp(
  segment: Segment,
  timestampMs: Int64,
): Promise<unknown> | null {
  const { timeIndex } = segment;
  const loaded = segment.timeFile.prefetch(0, timeIndex.writtenBytes);
  if (loaded !== null) return loaded;
  const offset = timeIndex.floor(timestampMs)?.offset ?? segment.baseOffset;
  return prefetchRead(segment, offset, 0)?.loaded ?? null;
}
