// Appends a cleaner thread's output to the `.cleaned` segment that will replace a group.

import { RELATIVE_OFFSET_MAX } from "../index/offset_index.ts";
import { type BatchSummary, summarize } from "../segment/batch_summary.ts";
import type { Segment, SegmentConfig } from "../segment/segment.ts";
import type { FilteredChunk } from "./cleaner_jobs.ts";

/** @throws {RangeError} If the segment's indexes cannot address the batches. */
export function appendCleaned(
  segment: Segment,
  { bytes, aborted }: FilteredChunk,
  config: SegmentConfig,
): void {
  if (bytes.length === 0) return;
  // Tombstones grow a little when they get a delete horizon.
  if (segment.sizeBytes + bytes.length > RELATIVE_OFFSET_MAX) {
    throw new RangeError(
      `"${segment.log.path}" would be longer than ${RELATIVE_OFFSET_MAX} bytes; lower "segment.bytes" of the topic`,
    );
  }
  const batches: BatchSummary[] = [];
  for (let at = 0; at < bytes.length;) {
    const batch = summarize(bytes, at, at, false);
    if (!segment.fits(batch.lastOffset)) {
      throw new RangeError(
        `Offset ${batch.lastOffset} does not fit the segment "${segment.log.path}"`,
      );
    }
    batches.push(batch);
    at += batch.sizeBytes;
  }
  // Its index files are not preallocated: they are complete when it joins the log.
  segment.append(bytes, batches, {
    "index.interval.bytes": config["index.interval.bytes"],
    "segment.index.bytes": 0,
  });
  for (const transaction of aborted) segment.transactions.append(transaction);
  segment.transactions.flush();
}
