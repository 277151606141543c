// What is known to be wrong with one log, and the log's entry in the manifest. These are
// only facts: `replication/integrity/verdict.ts` decides what they mean.
//
//   a read fails ─► suspicion ─► the range is read again ─► corrupt, or cleared
//   a start      ─► gaps, a lost end, a doubt ─► the log is set aside, or elected and reported
//
// Invariants:
//
// - Gaps ascend, do not overlap, and begin below the log end offset.
// - A lost end lies beyond the log end offset with which the log was loaded.
// - Gaps and a lost end arise only at a start. They stay in the manifest until their loss is
//   recorded, so a crash does not erase them.
// - A suspicion alone changes no verdict.
// - The manifest lists no segment that a compaction may be replacing.

import { assert } from "../../platform/base/assert.ts";
import { type DeleteRetention, mergeRetentions } from "./delete_retentions.ts";
import type { Gap } from "./find_gaps.ts";
import { filesRevision, type ListedLog, listFiles } from "./listed_files.ts";
import type { ManifestEntry } from "./manifest_file.ts";

/** A sign that records are missing or outdated, which the log alone cannot prove. */
export interface Doubt {
  /** The records below are not in doubt. */
  readonly offset: number;
  /** A clause for log messages. */
  readonly reason: string;
}

/** Offsets that may hold a corrupt batch. */
export interface Suspicion {
  readonly startOffset: number;
  /** Exclusive. */
  readonly endOffset: number;
}

/** What startup found. */
export type LogFindings =
  & Partial<
    Pick<
      LogIntegrity,
      | "gaps"
      | "lostEndOffset"
      | "hasLostSynced"
      | "isUnfinishedCopy"
      | "isStartUnknown"
      | "doubt"
      | "checkpointEpoch"
      | "deleteRetentions"
    >
  >
  & { readonly suspectOffset?: number; readonly closedEndOffset?: number };

export class LogIntegrity {
  /** The latest leader epoch in the checkpoint file at this start; -1 if it had none. */
  readonly checkpointEpoch: number;
  /** Whether this start found the log to end below its saved recovery point, which no power cut causes. */
  readonly hasLostSynced: boolean;
  readonly #log: ListedLog;
  readonly #onSuspicion: () => void;
  #gaps: readonly Gap[];
  #lostEndOffset: number;
  #isUnfinishedCopy: boolean;
  #isStartUnknown: boolean;
  /** Kept while the log is open, so that a start need not write the manifest. */
  readonly #closedEndOffset: number | undefined;
  #doubt: Doubt | undefined;
  #suspicion: Suspicion | undefined;
  #corruptOffset: number | undefined;
  #deleteRetentions: readonly DeleteRetention[];
  #recentOffset: number;
  #nextRecentOffset: number;
  #isEndReported = false;
  #isCompacting = false;
  #cached: { readonly key: string; readonly entry: ManifestEntry } | null =
    null;

  constructor(
    log: ListedLog,
    onSuspicion: () => void,
    findings: LogFindings = {},
  ) {
    this.#onSuspicion = onSuspicion;
    this.#log = log;
    this.#gaps = findings.gaps ?? [];
    this.#lostEndOffset = findings.lostEndOffset ?? -1;
    this.#isUnfinishedCopy = findings.isUnfinishedCopy ?? false;
    this.#isStartUnknown = findings.isStartUnknown ?? false;
    this.#doubt = findings.doubt;
    this.#closedEndOffset = findings.closedEndOffset;
    this.checkpointEpoch = findings.checkpointEpoch ?? -1;
    this.hasLostSynced = findings.hasLostSynced ?? false;
    this.#deleteRetentions = findings.deleteRetentions ?? [];
    this.#recentOffset = this.#nextRecentOffset = log.logEndOffset;
    if (findings.suspectOffset !== undefined) {
      this.suspectCorruption(
        findings.suspectOffset,
        findings.suspectOffset + 1,
      );
    }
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

  /** A follower with a doubt is rebuilt. */
  get doubt(): Doubt | undefined {
    return this.#doubt;
  }

  /** Whether records before the log end offset may be missing, although nothing proves it. */
  get isInDoubt(): boolean {
    return this.#isStartUnknown || this.#doubt !== undefined;
  }

  /** The offsets that wait to be read again. */
  get suspicion(): Suspicion | undefined {
    return this.#suspicion;
  }

  /** The first offset that recovery found to be corrupt below the recovery point. Such records are not served. */
  get unreadableOffset(): number | undefined {
    return this.#log.segments.all().find((each) =>
      each.corruptRanges.length > 0
    )?.corruptRanges[0].startOffset;
  }

  /** Where a batch is known to be corrupt, until retention or truncation removes it. */
  get corruptOffset(): number | undefined {
    const { logStartOffset, logEndOffset } = this.#log;
    const offset = this.#corruptOffset ?? -1;
    return offset >= logStartOffset && offset < logEndOffset
      ? offset
      : this.unreadableOffset;
  }

  /** This process wrote the batches from here on so recently that reads do not check their headers. */
  get recentOffset(): number {
    return this.#recentOffset;
  }

  get isCompacting(): boolean {
    return this.#isCompacting;
  }

  get deleteRetentions(): readonly DeleteRetention[] {
    return this.#deleteRetentions;
  }

  /** Records that were appended before the previous call no longer count as recent. */
  age(): void {
    this.#recentOffset = this.#nextRecentOffset;
    this.#nextRecentOffset = this.#log.logEndOffset;
  }

  /** The log contradicts the cluster metadata. */
  contradicted(doubt: Doubt): void {
    assert(!this.#isEndReported, "A doubt arises before the broker registers");
    this.#doubt ??= doubt;
  }

  /** Records were appended, so the log continues from its present end. */
  appended(): void {
    this.#lostEndOffset = -1;
  }

  /** The log was truncated, so a corrupt batch beyond its end says nothing about later appends. */
  truncated(): void {
    if ((this.#corruptOffset ?? -1) >= this.#log.logEndOffset) {
      this.#corruptOffset = undefined;
    }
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
    this.#doubt = undefined;
  }

  /** The cluster has recorded the gaps as lost. */
  gapsReported(): void {
    assert(!this.isInDoubt, "Only an elected replica gives up its gaps");
    this.#gaps = [];
  }

  /** A read has failed in a range. It is ignored while another suspicion is open, or the log is known to be corrupt. */
  suspectCorruption(
    startOffset: number,
    endOffset: number = this.#log.logEndOffset,
  ): void {
    if (this.#suspicion !== undefined) return;
    if (
      this.#corruptOffset !== undefined &&
      this.#corruptOffset === this.corruptOffset
    ) return;
    this.#suspicion = { startOffset, endOffset };
    this.#onSuspicion();
  }

  /** The suspected range was read again. */
  suspicionChecked(): void {
    assert(this.#suspicion !== undefined, "Only an open suspicion is checked");
    this.#suspicion = undefined;
  }

  /** A batch has failed its checksum, is out of order, or is gone. */
  corruptionFound(offset: number): void {
    this.#corruptOffset = offset;
  }

  /** The log holds records that were compacted, here or on its leader, with these retentions. */
  compactedWith(retentions: readonly DeleteRetention[]): void {
    this.#deleteRetentions = mergeRetentions([
      ...this.#deleteRetentions,
      ...retentions,
    ]);
  }

  /** Save the manifest after this call, and before a segment is replaced. */
  rewriteStarted(): void {
    this.#isCompacting = true;
  }

  /** As `rewriteStarted`, for a run that may drop tombstones and markers. */
  compactionStarted(): void {
    const { segments, config } = this.#log;
    this.rewriteStarted();
    this.compactedWith([{
      endOffset: segments.active.baseOffset,
      retentionMs: Math.min(
        config["delete.retention.ms"],
        Number.MAX_SAFE_INTEGER,
      ),
    }]);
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
      ...this.#doubt && { hasUnexplainedGap: true },
      closedEndOffset: this.#log.isOpen ? this.#closedEndOffset : logEndOffset,
      corruptOffset: this.#corruptOffset ?? this.#suspicion?.startOffset,
      ...this.#deleteRetentions.length > 0 &&
        { deleteRetentions: this.#deleteRetentions },
    };
    const key = JSON.stringify([
      facts,
      filesRevision(this.#log),
      closedCount,
      this.gaps.length,
    ]);
    if (this.#cached?.key !== key) {
      this.#cached = {
        key,
        entry: { ...facts, ...listFiles(this.#log, closedCount, this.#gaps) },
      };
    }
    return this.#cached.entry;
  }
}
