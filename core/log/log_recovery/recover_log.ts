// Finds the end of a log after a crash, and rebuilds its indexes, leader epochs and producer state.
//
// All segments from the one with the recovery point on are read. The log is truncated at the
// first invalid batch, and later segments are dropped or set aside. If only the process was
// killed, only the headers are read, and the log is read in full if they are inconsistent.

import { isTransient } from "../directories/log_directory_state.ts";
import type { LeaderEpochs } from "../leader_epochs.ts";
import type { LogIdentity } from "../log_parts.ts";
import type { Expectation } from "../manifest/log_inspection.ts";
import type { Doubt } from "../manifest/log_integrity.ts";
import { partitionName } from "../partition_files.ts";
import type { ProducerSnapshots } from "../producers/producer_snapshots.ts";
import type { ProducerState } from "../producers/producer_state.ts";
import type { RecentStates } from "../producers/recent_states.ts";
import { replayProducers } from "../producers/replay_producers.ts";
import type { Segment } from "../segment/segment.ts";
import type { SegmentList } from "../segment/segment_list.ts";
import { recoverSegment, type RecoveryReading } from "./recover_segment.ts";
import { rebuildEpochs } from "./state_files.ts";

/** A log whose files are open. Recovery changes its segments and its producer state in place. */
interface UnrecoveredLog extends LogIdentity, Expectation {
  readonly segments: SegmentList;
  readonly producers: ProducerState;
  readonly recentStates: RecentStates;
  readonly snapshots: ProducerSnapshots;
  /** From the checkpoint; `null` if the epochs must be rebuilt from the log. */
  readonly savedEpochs: LeaderEpochs | null;
  /** The manifest confirms the saved epochs below this offset. */
  readonly confirmedEndOffset: number;
  /** The index of the first segment that has lost its `.txnindex`. */
  readonly firstUnindexed: number;
  readonly isCompacted: boolean;
  readonly cleanedOffset?: number | null;
  readonly newSegment: (baseOffset: number) => Segment;
  /** Moves segments out of the log's folder. @param where For the log message. */
  readonly setAside: (segments: readonly Segment[], where: string) => void;
  readonly report: (text: string) => void;
}

interface RecoveredLog {
  readonly logEndOffset: number;
  readonly epochs: LeaderEpochs;
  readonly isTruncated: boolean;
  readonly doubt: Doubt | undefined;
}

/** @throws {HostError} If the disk failed. */
export function recoverLog(log: UnrecoveredLog): RecoveredLog {
  const recovery = new LogRecovery(log);
  return (log.wasKilled ? recovery.read("headers") : null) ??
    recovery.read("all")!;
}

class LogRecovery {
  readonly #log: UnrecoveredLog;
  readonly #segments: SegmentList;
  #isTruncated = false;

  constructor(log: UnrecoveredLog) {
    this.#log = log;
    this.#segments = log.segments;
  }

  /**
   * Reads the segments from the recovery point on.
   *
   * @returns `null` if the headers alone were inconsistent; nothing is lost then.
   */
  read(reading: RecoveryReading): RecoveredLog | null {
    const { producers, recentStates, snapshots, savedEpochs, config } =
      this.#log;
    const first = this.#firstToRecover();
    const firstOffset = this.#segments.at(first)!.baseOffset;
    const epochs = savedEpochs ?? rebuildEpochs(this.#segments, firstOffset);
    // The epochs from here on are rebuilt from the batches.
    const epochsFromOffset = savedEpochs === null
      ? 0
      : this.#log.confirmedEndOffset;
    epochs.truncateEnd(Math.max(firstOffset, epochsFromOffset));
    snapshots.removeAbove(firstOffset);
    replayProducers(producers, snapshots, this.#segments, {
      endOffset: firstOffset,
    });
    recentStates.truncate(-1);
    const isBrief = reading === "headers";
    let endOffset = firstOffset;
    /** Each segment that follows missing offsets, with the first of those offsets. */
    const gaps: { index: number; offset: number }[] = [];
    for (let i = first; i < this.#segments.count; i++) {
      const segment = this.#segments.at(i)!;
      if (i > first) {
        if (
          segment.baseOffset < endOffset && endOffset >= this.#log.recoveryPoint
        ) {
          if (isBrief) return null;
          // A crash brought back what a truncation had removed.
          this.#dropFrom(i);
          break;
        }
        snapshots.write(segment.baseOffset, producers.snapshot());
      }
      const recovered = recoverSegment(
        segment,
        {
          startOffset: Math.max(segment.baseOffset, endOffset),
          nextBaseOffset: this.#segments.at(i + 1)?.baseOffset ?? null,
        },
        {
          epochs,
          producers,
          onBatch: ({ lastOffset, sizeBytes }) =>
            recentStates.appended(
              lastOffset + 1,
              sizeBytes,
              config["segment.bytes"],
              Infinity,
            ),
          epochsFromOffset,
          recoveryPoint: this.#log.recoveryPoint,
          mayHaveHoles: this.#log.isCompacted,
          reading,
          config,
          report: this.#log.report,
        },
      );
      if (recovered.isInDoubt) return null;
      endOffset = recovered.endOffset;
      if (isBrief && this.#hasHole(i, endOffset)) return null;
      if (recovered.wasCut || this.#hasHole(i, endOffset)) {
        this.#dropFrom(i + 1);
      }
      if (this.#mayHaveLostEnd(i, endOffset)) {
        gaps.push({ index: i + 1, offset: endOffset });
      }
      if (i < this.#segments.count - 1) segment.finish();
    }
    const lastFilled = this.#segments.all().findLastIndex(({ sizeBytes }) =>
      sizeBytes > 0
    );
    const trailing = gaps.find(({ index }) => index > lastFilled);
    if (trailing !== undefined) {
      // Without a batch after the gap, no follower could reach the log end offset and join the ISR.
      this.#dropFrom(trailing.index);
      return this.read(reading);
    }
    const { active } = this.#segments;
    if (active.corruptRanges.some((range) => range.end === active.sizeBytes)) {
      // Nothing can be appended after invalid bytes: continue in another file.
      active.finish();
      this.#segments.push(this.#log.newSegment(endOffset));
    }
    return {
      logEndOffset: endOffset,
      epochs,
      isTruncated: this.#isTruncated,
      doubt: gaps.length === 0 ? undefined : {
        offset: gaps[0].offset,
        reason: "offsets are missing between its segments after a power cut",
      },
    };
  }

  /**
   * The index of the segment with which recovery begins: the one that holds the last flushed
   * record, or an earlier one that has lost its transaction index. Even a fully flushed segment
   * may need recovery, because a flush of the active segment does not sync its indexes.
   */
  #firstToRecover(): number {
    const index = this.#segments.floorIndex(this.#log.recoveryPoint - 1);
    return Math.max(0, Math.min(index, this.#log.firstUnindexed));
  }

  /**
   * Whether records are missing between a segment's end and the next one, because a crash
   * lost whole batches. A compacted log may have such holes legitimately.
   */
  #hasHole(index: number, endOffset: number): boolean {
    const next = this.#segments.at(index + 1);
    if (next === undefined || next.baseOffset <= endOffset) return false;
    return endOffset >= this.#log.recoveryPoint &&
      this.#segments.at(index)!.fits(next.baseOffset) && !this.#log.isCompacted;
  }

  /**
   * Whether a power cut may have shortened a closed segment of a compacted log. Later
   * records stay, because the checkpoints may only be older than a compaction.
   */
  #mayHaveLostEnd(index: number, endOffset: number): boolean {
    const { isClean, wasKilled, cleanedOffset } = this.#log;
    const nextOffset = this.#segments.at(index + 1)?.baseOffset ?? -1;
    return this.#log.isCompacted && !isClean && !wasKilled &&
      endOffset >= this.#log.recoveryPoint &&
      nextOffset > Math.max(endOffset, cleanedOffset ?? 0);
  }

  #dropFrom(index: number): void {
    this.#isTruncated = true;
    const { topic, partition, isManifestLost, report } = this.#log;
    const later = this.#segments.removeFrom(index);
    // Without the manifest and a recovery point, old corruption looks like a torn tail.
    const mayBeFlushed = isManifestLost && this.#log.recoveryPoint === 0;
    if (mayBeFlushed && later.some(({ sizeBytes }) => sizeBytes > 0)) {
      try {
        return this.#log.setAside(later, "after a gap or a corrupt batch");
      } catch (error) {
        // A full disk has no space for the folder, and the broker must start to free any.
        if (!isTransient(error)) throw error;
        report(
          `Cannot set aside the later segments of ${
            partitionName(topic, partition)
          }: ${(error as Error).message}`,
        );
      }
    }
    for (const segment of later) {
      report(
        `Dropped "${segment.log.path}": it does not follow what is before it`,
      );
      segment.remove();
    }
  }
}
