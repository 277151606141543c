// Predicts what a purge or another retention deletes and frees, with the rules that then do it.
//
// Each log is planned by itself. The plans of a log directory are then judged together, because the
// space that one log frees lets the next one copy a larger rest of its first segment.

import { findFirstIndex } from "../../platform/base/binary_search.ts";
import { MINUTE_MS } from "../../platform/base/units.ts";
import type { TopicConfig } from "../../platform/config/topic/topic_config.ts";
import { countUnheld, type RetentionTime, rulesOf } from "./retention_rules.ts";
import {
  isWorthwhile,
  nextTrim,
  type Trim,
  trimAt,
  type TrimView,
} from "./trim_point.ts";

/** A suggested purge is run later, so it still frees space if its copy has grown by this factor. */
const SUGGESTION_MARGIN = 9 / 8;

export interface Deletion {
  /** The records before this offset are purged. */
  readonly beforeOffset: number;
  /** If it is given, retention runs with these settings. */
  readonly retention?: Pick<
    TopicConfig,
    "cleanup.policy" | "retention.ms" | "retention.bytes"
  >;
}

/** The largest copy that a disk has space for, after a number of bytes have been freed. */
export type CopyLimit = (freedBytes: number) => number;

/** The outcome for one replica. */
export interface DeletionEstimate {
  /** The log start offset afterwards. */
  readonly startOffset: number;
  readonly freedBytes: number;
  /** If purged records stay on the disk, or a nearly full disk gains nothing, the smallest purge that frees more; otherwise `startOffset`. */
  readonly nextOffset: number;
  /** What a purge up to `nextOffset` would free. */
  readonly nextFreedBytes: number;
  /** Whether `freedBytes` includes a part of a segment that producers are writing to. */
  readonly isGrowing: boolean;
}

export interface DeletionPlan {
  /** The outcome if only whole segments are freed. */
  readonly untrimmed: DeletionEstimate;
  readonly trim: Trim | null;
  /** Whether producers are writing to the segment of `trim`. */
  readonly isGrowing: boolean;
  readonly copyLimit: CopyLimit;
}

export function planDeletion(
  before: TrimView,
  { beforeOffset, retention }: Deletion,
  time: RetentionTime,
  diskLimit: CopyLimit,
): DeletionPlan {
  // Only a nearly full disk removes deleted files at once.
  const copyLimit: CopyLimit = before.isNearlyFull
    ? diskLimit
    : () => diskLimit(0);
  let log = startingAt(
    { ...before, config: { ...before.config, ...retention } },
    Math.min(beforeOffset, before.logEndOffset),
  );
  const expires = retention !== undefined &&
    log.earliestOffset >= log.logStartOffset;
  for (const rule of expires ? rulesOf(log.config) : []) {
    const count = countUnheld(log, rule, time);
    if (count === log.segments.count) {
      const untrimmed = outcome(
        log.logEndOffset,
        before.sizeBytes,
        isGrowing(log, time),
      );
      return { untrimmed, trim: null, isGrowing: false, copyLimit };
    }
    log = startingAt(log, log.segments.at(count)!.baseOffset);
  }
  const freedBytes = before.sizeBytes - log.sizeBytes;
  const trim = nextTrim(log, expires ? time.nowMs : null);
  const copyMaxBytes = copyLimit(freedBytes);
  const isSufficient = trim !== null
    ? isWorthwhile(trim, copyMaxBytes)
    : log.logStartOffset <= log.segments.first.baseOffset &&
      (freedBytes > 0 || !log.isNearlyFull);
  const next = expires || isSufficient
    ? null
    : smallestPurge(log, copyMaxBytes);
  return {
    untrimmed: {
      ...outcome(log.logStartOffset, freedBytes, false),
      ...next &&
        {
          nextOffset: next.offset,
          nextFreedBytes: freedBytes + next.deletedBytes,
        },
    },
    trim,
    isGrowing: trim !== null && log.segments.count === 1 &&
      isGrowing(log, time),
    copyLimit,
  };
}

/** @param plans Of logs in one log directory. @returns Their outcomes, in the same order. */
export function estimateDeletions(
  plans: readonly DeletionPlan[],
): DeletionEstimate[] {
  const estimates = plans.map(({ untrimmed }) => untrimmed);
  let freedBytes = estimates.reduce((sum, each) => sum + each.freedBytes, 0);
  // The trimmer retries until no copy fits, which ends as if the smallest copies came first.
  const copyBytes = (index: number): number =>
    plans[index].trim?.keptBytes ?? 0;
  for (
    const index of [...plans.keys()].sort((a, b) => copyBytes(a) - copyBytes(b))
  ) {
    const { untrimmed, trim, isGrowing, copyLimit } = plans[index];
    if (trim === null || !isWorthwhile(trim, copyLimit(freedBytes))) continue;
    freedBytes += trim.deletedBytes;
    estimates[index] = outcome(
      trim.offset,
      untrimmed.freedBytes + trim.deletedBytes,
      isGrowing,
    );
  }
  return estimates;
}

function outcome(
  startOffset: number,
  freedBytes: number,
  isGrowing: boolean,
): DeletionEstimate {
  return {
    startOffset,
    freedBytes,
    nextOffset: startOffset,
    nextFreedBytes: freedBytes,
    isGrowing,
  };
}

function isGrowing({ segments }: TrimView, { nowMs }: RetentionTime): boolean {
  return segments.active.largestTimestamp.timestampMs > nowMs - MINUTE_MS;
}

/** The log after its start has advanced to an offset. */
function startingAt(log: TrimView, offset: number): TrimView {
  const logStartOffset = Math.max(log.logStartOffset, offset);
  const segments = log.segments.from(
    Math.max(0, log.segments.floorIndex(logStartOffset)),
  );
  return {
    ...log,
    segments,
    logStartOffset,
    earliestOffset: Math.max(log.earliestOffset, offset),
    sizeBytes: segments.sizeBytes,
  };
}

/** The smallest purge that frees a part of the first segment. It ignores the high watermark, which is stale on a full follower. */
function smallestPurge(
  log: TrimView,
  copyMaxBytes: number,
): Pick<Trim, "offset" | "deletedBytes"> | null {
  const { segments, logStartOffset } = log;
  const endOffset = segments.endOffset(0, log.logEndOffset);
  const count = endOffset - logStartOffset + 1;
  const delta = findFirstIndex(count, (delta) => {
    const trim = trimAt(log, logStartOffset + delta);
    return trim !== null &&
      isWorthwhile(
        { ...trim, keptBytes: trim.keptBytes * SUGGESTION_MARGIN },
        copyMaxBytes,
      );
  });
  if (delta < count) return trimAt(log, logStartOffset + delta);
  return segments.count > 1
    ? { offset: endOffset, deletedBytes: segments.first.sizeBytes }
    : null;
}
