// What is known to be wrong with one log, and the log's entry in the manifest. These are
// only facts: `replication/integrity/verdict.ts` decides what they mean.
//
// Invariants:
//
// - Gaps ascend, do not overlap, and begin below the log end offset.
// - A lost end lies beyond the log end offset with which the log was loaded.
// - Gaps and a lost end arise only at a start. They stay in the manifest until their loss is
//   recorded, so a crash does not erase them.
// - The manifest lists no segment that a compaction may be replacing.

import { assert } from "../../platform/base/assert.ts";
import type { SegmentList } from "../segment/segment_list.ts";
import type { Gap } from "./find_gaps.ts";
import type { ListedSegment, ManifestEntry } from "./manifest_file.ts";

/** What startup found. */
export type LogFindings = Partial<
  Pick<
    LogIntegrity,
    | "gaps"
    | "lostEndOffset"
    | "isUnfinishedCopy"
    | "isStartUnknown"
    | "hasUnexplainedGap"
    | "corruptOffset"
  >
>;

interface ListedLog {
  readonly topicId: string | null;
  readonly segments: SegmentList;
  readonly logStartOffset: number;
  readonly logEndOffset: number;
  readonly recoveryPoint: number;
}

export class LogIntegrity {
  readonly #log: ListedLog;
  #gaps: readonly Gap[];
  #lostEndOffset: number;
  #isUnfinishedCopy: boolean;
  #isStartUnknown: boolean;
  #hasUnexplainedGap: boolean;
  #corruptOffset: number | undefined;
  #isEndReported = false;
  #isCompacting = false;
  #cached: { readonly key: string; readonly entry: ManifestEntry } | null =
    null;

  constructor(log: ListedLog, findings: LogFindings = {}) {
    this.#log = log;
    this.#gaps = findings.gaps ?? [];
    this.#lostEndOffset = findings.lostEndOffset ?? -1;
    this.#isUnfinishedCopy = findings.isUnfinishedCopy ?? false;
    this.#isStartUnknown = findings.isStartUnknown ?? false;
    this.#hasUnexplainedGap = findings.hasUnexplainedGap ?? false;
    this.#corruptOffset = findings.corruptOffset;
    assert(
      this.#gaps.every(({ startOffset }, index) =>
        startOffset < log.logEndOffset &&
        startOffset >= (this.#gaps[index - 1]?.endOffset ?? 0)
      ),
      "Gaps ascend, and begin below the log end offset",
    );
    assert(
      this.#lostEndOffset === -1 || this.#lostEndOffset > log.logEndOffset,
      "A lost end lies beyond the log end offset",
    );
  }

  /** The offsets that the log should hold before its end, and does not. */
  get gaps(): readonly Gap[] {
    return this.#gaps;
  }

  /** The offset that the log is known to have reached, if it ends earlier; otherwise -1. */
  get lostEndOffset(): number {
    return this.#lostEndOffset;
  }

  /** Whether the log is the copy of an unfinished move between directories, whose source is gone. */
  get isUnfinishedCopy(): boolean {
    return this.#isUnfinishedCopy;
  }

  /** Whether its first segments may have been lost together with the manifest. The leader's log start offset decides. */
  get isStartUnknown(): boolean {
    return this.#isStartUnknown;
  }

  /** Whether records between segments may have been lost, with the manifest or in a power cut. A follower is then rebuilt. */
  get hasUnexplainedGap(): boolean {
    return this.#hasUnexplainedGap;
  }

  /** Where a batch may be corrupt. Only a hint: a start reads the log there again. */
  get corruptOffset(): number | undefined {
    return this.#corruptOffset;
  }

  /** Whether records before the log end offset may be missing, although nothing proves it. */
  get isInDoubt(): boolean {
    return this.isStartUnknown || this.hasUnexplainedGap;
  }

  /** The first offset that recovery found to be corrupt below the recovery point. Such records are not served. */
  get unreadableOffset(): number | undefined {
    return this.#log.segments.all().find((each) =>
      each.corruptRanges.length > 0
    )
      ?.corruptRanges[0].startOffset;
  }

  /** Records were appended, so the log continues from its present end. */
  appended(): void {
    this.#lostEndOffset = -1;
  }

  /** The cluster has recorded the findings about the log's end, so the next start need not repeat them. */
  endReported(): void {
    this.#isEndReported = true;
  }

  /** The log replaces the source of its unfinished move between directories. */
  moveSourceLost(): void {
    assert(
      !this.#isEndReported,
      "A move loses its source before the broker registers",
    );
    this.#isUnfinishedCopy = true;
  }

  /** The leader's log starts no earlier than this one. */
  startConfirmed(): void {
    this.#isStartUnknown = false;
  }

  /** The replica was elected, so no better log is available. */
  elected(): void {
    this.#isStartUnknown = false;
    this.#hasUnexplainedGap = false;
  }

  /** The cluster has recorded the gaps as lost. */
  gapsReported(): void {
    assert(!this.isInDoubt, "Only an elected replica gives up its gaps");
    this.#gaps = [];
  }

  /** Reading the log has failed at an offset, or after it. */
  suspectCorruption(offset: number): void {
    this.#corruptOffset = offset;
  }

  /** The suspected batches are intact. */
  suspicionCleared(): void {
    this.#corruptOffset = undefined;
  }

  /** Save the manifest after this call, and before a segment is replaced. */
  compactionStarted(): void {
    this.#isCompacting = true;
  }

  /** Call it once the names of the new segments are durable, also after a run that failed. */
  compactionEnded(): void {
    this.#isCompacting = false;
  }

  /** The log's entry in the manifest: the same object for as long as it is current. */
  entry(): ManifestEntry {
    const { topicId, segments, logStartOffset, logEndOffset, recoveryPoint } =
      this.#log;
    const closedCount = this.#isCompacting
      ? 0
      : Math.max(0, segments.floorIndex(recoveryPoint));
    const firstOffset = Math.min(
      segments.first.baseOffset,
      this.gaps[0]?.startOffset ?? Infinity,
    );
    const facts: ManifestEntry = {
      topicId,
      ...logEndOffset > logStartOffset && { startOffset: logStartOffset },
      ...firstOffset > logStartOffset && { firstOffset },
      ...!this.#isEndReported && {
        ...this.lostEndOffset !== -1 && { lostEndOffset: this.lostEndOffset },
        ...this.isUnfinishedCopy && { isUnfinishedCopy: true },
      },
      ...this.isStartUnknown && { isStartUnknown: true },
      ...this.hasUnexplainedGap && { hasUnexplainedGap: true },
      corruptOffset: this.corruptOffset,
    };
    const key = JSON.stringify([
      facts,
      segments.revision,
      closedCount,
      this.gaps.length,
      segments.active.transactions.isEmpty,
    ]);
    if (this.#cached?.key !== key) {
      this.#cached = { key, entry: { ...facts, ...this.#files(closedCount) } };
    }
    return this.#cached.entry;
  }

  #files(
    closedCount: number,
  ): Pick<ManifestEntry, "segments" | "transactionIndexes"> {
    const all = this.#log.segments.all();
    const segments = [
      ...all.slice(0, closedCount).map((each, index): ListedSegment => [
        each.baseOffset,
        all[index + 1].baseOffset,
        each.sizeBytes,
      ]),
      ...this.gaps.flatMap((gap) => gap.segments),
    ].filter(([, , sizeBytes]) => sizeBytes > 0);
    const transactionIndexes = all.filter((each) => !each.transactions.isEmpty)
      .map((each) => each.baseOffset);
    return {
      ...segments.length > 0 && { segments },
      ...transactionIndexes.length > 0 && { transactionIndexes },
    };
  }
}
