// Finds the segments whose `.log` file was deleted from the middle of a log, by something
// other than a broker.
//
// A gap between two segments proves nothing: compaction leaves gaps, and they outlive the
// cleanup policy and the cleaner checkpoint. The proof is a segment's two indexes in such
// a gap. Compaction and retention, in Apache Kafka too, rename the `.log` and remove it only
// after the indexes are renamed. A truncation happens above the recovery point.

import { parseFileOffset } from "../partition_files.ts";
import {
  LOG_SUFFIX,
  OFFSET_INDEX_SUFFIX,
  TIME_INDEX_SUFFIX,
} from "../segment/segment.ts";
import type { SegmentList } from "../segment/segment_list.ts";

/** The offsets of one or more adjacent segments without a `.log` file. */
export interface MissingSegment {
  /** Of the first one. */
  readonly baseOffset: number;
  /** Exclusive. */
  readonly endOffset: number;
}

/**
 * @param names The folder's content, sorted, before `sweepFolder` removed such indexes.
 * @param segments The recovered log.
 * @throws {HostError} If the disk failed.
 */
export function findMissingSegments(
  names: readonly string[],
  segments: SegmentList,
  { logStartOffset, recoveryPoint }: {
    readonly logStartOffset: number;
    readonly recoveryPoint: number;
  },
): MissingSegment[] {
  // With any suffix, such as `.log.deleted`.
  const logs = baseOffsetsOf(
    names.map((name) => name.split(".", 2).join(".")),
    LOG_SUFFIX,
  );
  const orphans = baseOffsetsOf(names, OFFSET_INDEX_SUFFIX)
    .intersection(baseOffsetsOf(names, TIME_INDEX_SUFFIX)).difference(logs);
  const missing: MissingSegment[] = [];
  for (const baseOffset of [...orphans].sort((a, b) => a - b)) {
    const index = segments.floorIndex(baseOffset);
    const endOffset = segments.at(index + 1)?.baseOffset;
    if (index < 0 || endOffset === undefined) continue;
    const isMissing = baseOffset < recoveryPoint &&
      endOffset > logStartOffset && endOffset !== missing.at(-1)?.endOffset &&
      segments.at(index)!.findEnd().offset <= baseOffset;
    if (isMissing) missing.push({ baseOffset, endOffset });
  }
  return missing;
}

function baseOffsetsOf(names: readonly string[], suffix: string): Set<number> {
  return new Set(names.flatMap((name) => parseFileOffset(name, suffix) ?? []));
}
