// Groups adjacent segments that together fit the limits of one segment. The cleaner
// merges each group, so that segments do not keep getting smaller.

import { RELATIVE_OFFSET_MAX } from "../index/offset_index.ts";
import type { Segment } from "../segment/segment.ts";

/** A swap renames the files of its whole group in one step. The next run merges further. */
export const GROUP_SEGMENTS_MAX = 32;

/** The limits of one segment. */
interface GroupLimits {
  readonly "segment.bytes": number;
  readonly "segment.index.bytes": number;
}

/**
 * The group that starts with `segments[first]`.
 *
 * @param segments In order.
 * @param endOffset Exclusive end of the last one.
 */
export function groupFrom(
  segments: readonly Segment[],
  first: number,
  limits: GroupLimits,
  endOffset: number,
): Segment[] {
  const indexMax = limits["segment.index.bytes"];
  const endMax = Math.min(segments.length, first + GROUP_SEGMENTS_MAX);
  let sizeBytes = 0;
  let offsetIndexBytes = 0;
  let timeIndexBytes = 0;
  let end = first;
  for (; end < endMax; end++) {
    const segment = segments[end];
    const lastOffset = (segments[end + 1]?.baseOffset ?? endOffset) - 1;
    sizeBytes += segment.sizeBytes;
    offsetIndexBytes += segment.offsetFile.size();
    timeIndexBytes += segment.timeFile.size();
    const fits = sizeBytes <= limits["segment.bytes"] &&
      offsetIndexBytes <= indexMax && timeIndexBytes <= indexMax &&
      // An empty segment always fits the group.
      (segment.sizeBytes === 0 ||
        lastOffset - segments[first].baseOffset <= RELATIVE_OFFSET_MAX);
    if (!fits && end > first) break;
  }
  return segments.slice(first, end);
}
