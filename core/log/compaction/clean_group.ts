// Compacts a group of adjacent segments into one. The retained records go into
// `.cleaned` files, which are synced and then replace the group.

import type { TopicConfig } from "../../platform/config/topic/topic_config.ts";
import { abortedIn } from "../log_read.ts";
import type { LastRecord } from "../producers/producer_state.ts";
import type { Segment } from "../segment/segment.ts";
import type { SegmentList } from "../segment/segment_list.ts";
import type { BatchReader, Steps } from "./batch_reader.ts";
import { CleanedSegment } from "./cleaned_segment.ts";
import type { CleanedTransactions } from "./cleaned_transactions.ts";
import type { BatchFilter } from "./filter_batch.ts";

/** A log, as far as cleaning needs it. */
export interface CleaningTarget {
  readonly config: TopicConfig;
  readonly segments: SegmentList;
  /** The last record of each producer, which must be preserved. */
  lastRecords(): ReadonlyMap<number, LastRecord>;
  modifiedMs(segment: Segment): number;
  /** Creates the segment that will replace a group. */
  createCleaned(first: Segment): Segment;
  /** Preserves the modification time, which old message formats depend on. */
  setModified(segment: Segment, modifiedMs: number): void;
}

/** Shared by all groups of a run. */
export interface GroupTools {
  readonly reader: BatchReader;
  readonly filter: BatchFilter;
  readonly transactions: CleanedTransactions;
  readonly writeBuffer: Uint8Array;
  /** Tombstones in old formats are removed from segments that are not newer than this. */
  readonly oldHorizonMs: number;
  /** Notified of bytes as they are written. */
  readonly onWritten: (sizeBytes: number) => void;
}

/**
 * Fills a segment with a group's retained records. Yields after each batch.
 *
 * @param cleaned Empty, not in the log.
 */
export function* fillCleaned(
  target: CleaningTarget,
  group: readonly Segment[],
  cleaned: Segment,
  tools: GroupTools,
): Steps {
  const { reader, filter, transactions } = tools;
  const output = new CleanedSegment(cleaned, target.config, tools.writeBuffer);
  filter.lastRecords = target.lastRecords();
  let reportedBytes = 0;
  for (const [i, segment] of group.entries()) {
    transactions.add(
      abortedIn(target.segments, indexOf(target, segment), {
        start: segment.baseOffset,
        end: group[i + 1]?.baseOffset ?? segment.findEnd().offset,
      }),
    );
    filter.keepsOldTombstones = target.modifiedMs(segment) > tools.oldHorizonMs;
    reader.open(segment, 0);
    yield reader.prefetch();
    while (reader.next()) {
      filter.filter(reader, output);
      tools.onWritten(output.writtenBytes - reportedBytes);
      reportedBytes = output.writtenBytes;
      yield reader.prefetch();
    }
  }
  output.flush();
  tools.onWritten(output.writtenBytes - reportedBytes);
  cleaned.finish();
}

function indexOf(target: CleaningTarget, segment: Segment): number {
  return target.segments.floorIndex(segment.baseOffset);
}
