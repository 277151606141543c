// Describes a log's files for its entry in the manifest.

import { LeaderEpochs } from "../leader_epochs.ts";
import type { SegmentList } from "../segment/segment_list.ts";
import { epochsCrc, transactionsCrc } from "./file_checks.ts";
import type { Gap } from "./find_gaps.ts";
import type { ListedSegment, ManifestEntry } from "./manifest_file.ts";

export interface ListedLog {
  readonly topicId: string | null;
  readonly segments: SegmentList;
  readonly leaderEpochs: LeaderEpochs;
  readonly logStartOffset: number;
  readonly logEndOffset: number;
  readonly recoveryPoint: number;
  readonly cleanedOffset: number | null;
  readonly isOpen: boolean;
  readonly config: { readonly "delete.retention.ms": number };
}

/** Changes whenever the result of {@link listFiles} does for the same other arguments. */
export function filesRevision(log: ListedLog): unknown[] {
  const { segments, leaderEpochs } = log;
  return [
    segments.revision,
    segments.active.transactions.isEmpty,
    leaderEpochs.revision,
    leaderEpochs.epochOf(log.logEndOffset - 1),
    log.logStartOffset,
    log.cleanedOffset,
    log.isOpen,
  ];
}

/** @param closedCount How many of the first segments are synced, and do not change. */
export function listFiles(
  log: ListedLog,
  closedCount: number,
  gaps: readonly Gap[],
): Pick<ManifestEntry, "segments" | "transactionIndexes" | "checks"> {
  const all = log.segments.all();
  const closed = all.slice(0, closedCount);
  const segments = [
    ...closed.map((
      each,
      index,
    ): ListedSegment => [
      each.baseOffset,
      all[index + 1].baseOffset,
      each.sizeBytes,
    ]),
    ...gaps.flatMap((gap) => gap.segments).filter(([, , sizeBytes]) =>
      sizeBytes > 0
    ),
  ];
  const withAborts = all.filter((each) => !each.transactions.isEmpty);
  const crcs = withAborts
    .filter((each) =>
      !log.isOpen || each.baseOffset < all[closedCount].baseOffset
    )
    .map((each) => [each.baseOffset, transactionsCrc(each)]);
  // A tiered log also knows the epochs of its remote part.
  const epochs = new LeaderEpochs(log.leaderEpochs.entries);
  epochs.truncateStart(log.logStartOffset);
  epochs.truncateEnd(log.logEndOffset);
  return {
    ...segments.length > 0 && { segments },
    ...withAborts.length > 0 &&
      { transactionIndexes: withAborts.map((each) => each.baseOffset) },
    checks: {
      logStartOffset: log.logStartOffset,
      cleanedOffset: log.cleanedOffset ?? 0,
      epochs: [epochs.entries.length, epochsCrc(epochs.entries)],
      ...crcs.length > 0 && { transactionCrcs: Object.fromEntries(crcs) },
    },
  };
}
