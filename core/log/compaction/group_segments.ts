// Groups adjacent segments that together fit the limits of one segment. The cleaner
// merges each group, so that segments do not keep getting smaller.

import { RELATIVE_OFFSET_MAX } from "../index/offset_index.ts";
import type { Segment } from "../segment/segment.ts";
import type { SegmentList } from "../segment/segment_list.ts";

/** A swap renames the files of its whole group in one step. The next run merges further. */
export const GROUP_SEGMENTS_MAX = 32;

/** The limits of one segment. */
interface GroupLimits {
  readonly "segment.bytes": number;
  readonly "segment.index.bytes": number;
}

/**
 * The group that starts with the segment at index `first`. That segment always belongs to it.
 *
 * @param bounds Further segments begin below `endOffset`, and keep the group within `maxBytes`.
 */
export function groupFrom(
  segments: SegmentList,
  first: number,
  limits: GroupLimits,
  bounds: { readonly endOffset: number; readonly maxBytes: number },
): Segment[] {
  const indexMax = limits["segment.index.bytes"];
  const maxBytes = Math.min(limits["segment.bytes"], bounds.maxBytes);
  const endMax = Math.min(
    segments.floorIndex(bounds.endOffset - 1) + 1,
    first + GROUP_SEGMENTS_MAX,
  );
  let sizeBytes = 0;
  let offsetIndexBytes = 0;
  let timeIndexBytes = 0;
  let end = first;
  for (; end < endMax; end++) {
    const segment = segments.at(end)!;
    const lastOffset = segments.at(end + 1)!.baseOffset - 1;
    sizeBytes += segment.sizeBytes;
    offsetIndexBytes += segment.offsetFile.size();
    timeIndexBytes += segment.timeFile.size();
    const fits = sizeBytes <= maxBytes &&
      offsetIndexBytes <= indexMax && timeIndexBytes <= indexMax &&
      // An empty segment always fits the group.
      (segment.sizeBytes === 0 ||
        lastOffset - segments.at(first)!.baseOffset <= RELATIVE_OFFSET_MAX);
    if (!fits && end > first) break;
  }
  return segments.all().slice(first, end);
}
