// Logs so small that every start reads them in full, even after a clean shutdown: that
// costs no more than reading the other files in the folder.
//
// Only the `.log` file of such a log is trusted, so a clean shutdown need not sync its
// indexes, leader epochs and producer snapshots. A broker with thousands of small
// partitions stops in a fraction of the time.

import type { SegmentList } from "../segment/segment_list.ts";

/** Above this size, a clean start trusts the auxiliary files. */
export const SMALL_LOG_BYTES = 128 * 1024;

/** Whether a start reads all of a log. */
export function isSmall(segments: SegmentList): boolean {
  return segments.count === 1 && segments.active.sizeBytes <= SMALL_LOG_BYTES;
}
