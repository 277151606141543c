// Finds where a follower's log diverges from its leader's, by content.
//
// Kafka's protocol takes equal leader epochs and offsets as proof of equal records. That
// fails if a majority returns from old snapshots and uses an epoch a second time. So a
// follower compares its last batches before it fetches, and goes further back only while
// they differ.

import type {
  ChecksumRange,
  LogChecksums,
} from "../../../log/batch_checksums.ts";
import { type Conflict, firstRecordConflict } from "./batch_differences.ts";

/** More than one batch, because a producer's retry can put the same one into both histories. */
const TAIL_OFFSETS = 16;
const GROWTH = 4;

type ReadChecksums = (range: ChecksumRange) => Promise<LogChecksums>;

export interface FollowerLog {
  readonly logStartOffset: number;
  readonly logEndOffset: number;
  readonly lookups: { readonly checksums: ReadChecksums };
  readonly integrity: { suspectCorruption(offset: number): void };
  readonly leaderEpochs: { epochOf(offset: number): number };
}

export interface Divergence {
  /** The follower must truncate its log to this offset. */
  readonly offset: number;
  /** Whether two leaders have written under one leader epoch. */
  readonly isEpochReused: boolean;
}

/** `null` if the logs agree wherever both have batches. */
export async function findDivergence(
  log: FollowerLog,
  leader: { readonly epoch: number; readonly checksums: ReadChecksums },
): Promise<Divergence | null> {
  let { logStartOffset: floor, logEndOffset: endOffset } = log;
  let conflict: Conflict | null = null;
  for (let distance = TAIL_OFFSETS;; distance *= GROWTH) {
    const from = Math.max(floor, endOffset - distance);
    let found: Conflict | null = null;
    for (let startOffset = from; startOffset < endOffset && found === null;) {
      const range = { startOffset, endOffset, verifiesRecords: false };
      let other = await leader.checksums(range);
      let own = await log.lookups.checksums(range);
      // A corrupt header is no divergence.
      if (firstRecordConflict(own.batches, other.batches) !== null) {
        other = await leader.checksums({ ...range, verifiesRecords: true });
        own = await log.lookups.checksums({ ...range, verifiesRecords: true });
      }
      floor = Math.max(floor, other.logStartOffset);
      endOffset = Math.min(endOffset, other.logEndOffset);
      found = firstRecordConflict(own.batches, other.batches);
      if (found !== null) break;

      if (own.isCorrupt) log.integrity.suspectCorruption(own.endOffset);
      if (own.isCorrupt || other.isCorrupt) break;
      startOffset = Math.min(own.endOffset, other.endOffset);
    }
    conflict = found ?? conflict;
    // The leader's log ends before this range, or the range has no equal start.
    const isUndecided = found === null
      ? from > endOffset - TAIL_OFFSETS
      : found.own.baseOffset < from + TAIL_OFFSETS;
    if (!isUndecided || from <= floor) break;
  }
  if (conflict !== null) {
    const { own, other } = conflict;
    return {
      offset: own.baseOffset,
      isEpochReused: own.leaderEpoch === other.leaderEpoch,
    };
  }
  // Records of the current epoch that its leader lacks were written by another leader.
  const hasForeignTail = endOffset < log.logEndOffset &&
    log.leaderEpochs.epochOf(endOffset) >= leader.epoch;
  return hasForeignTail ? { offset: endOffset, isEpochReused: true } : null;
}
