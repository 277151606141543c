// Finds where a log's first segment can be trimmed. It only reads, so the trimmer calls it on the
// log as it is, and a preview on the log as it would be.

import { isEmptyBatch } from "../empty_batches.ts";
import { findFirstIndex } from "../../platform/base/binary_search.ts";
import type { LogLookups } from "../log_lookups.ts";
import type { Segment } from "../segment/segment.ts";
import {
  heldFromOffset,
  type RetainedLog,
  rulesOf,
} from "./retention_rules.ts";
import type { SplitPoint } from "./split_segment.ts";
import {
  isWorthTrimming,
  TRIM_MIN_BYTES,
  type TrimFacts,
} from "./trim_rules.ts";

/** The state of a log at one moment. */
export interface TrimView extends RetainedLog {
  readonly earliestOffset: number;
  readonly lastStableOffset: number;
  readonly lookups: LogLookups;
  readonly isNearlyFull: boolean;
  /** False if the cleaner has rewritten the log, or tiered storage may have uploaded its segments. */
  readonly mayCopy: boolean;
}

/** A possible trim. Whether it happens also depends on the free space. */
export interface Trim extends Omit<TrimFacts, "copyMaxBytes"> {
  /** The log start offset afterwards. */
  readonly offset: number;
  readonly point: SplitPoint;
}

export function isWorthwhile(trim: Trim, copyMaxBytes: number): boolean {
  return isWorthTrimming({ ...trim, copyMaxBytes });
}

/** @param nowMs The time by which records expire; `null` frees only purged records. */
export function nextTrim(log: TrimView, nowMs: number | null): Trim | null {
  // The oldest records are in tiered storage, which has its own retention.
  if (log.earliestOffset < log.logStartOffset) return null;
  return trimAt(
    log,
    Math.max(
      log.logStartOffset,
      nowMs === null ? 0 : expiredOffset(log, nowMs),
    ),
  );
}

/** The trim if the log starts at an offset; `null` if the segment must stay as it is. */
export function trimAt(log: TrimView, offset: number): Trim | null {
  const { segments, segments: { first }, config, isNearlyFull } = log;
  if (offset <= first.baseOffset || first.sizeBytes < TRIM_MIN_BYTES) {
    return null;
  }
  const point = offset >= segments.endOffset(0, log.logEndOffset)
    ? { baseOffset: offset, position: first.sizeBytes }
    : first.find(offset);
  if (point === null || point.baseOffset > offset) return null;
  const keptBytes = first.sizeBytes - point.position;
  // Only the cleaner rewrites a compacted log, and a copy would hide corrupt ranges.
  const mayCopy = log.mayCopy &&
    !config["cleanup.policy"].includes("compact") &&
    first.corruptRanges.length === 0;
  if (keptBytes > 0 && (!mayCopy || startsInOldFormat(first, point))) {
    return null;
  }
  return {
    offset,
    point,
    deletedBytes: point.position,
    keptBytes,
    segmentBytes: config["segment.bytes"],
    isNearlyFull,
  };
}

/** On a nearly full disk, the offset before which the first segment's records are past their retention; otherwise 0. */
function expiredOffset(log: TrimView, nowMs: number): number {
  const { config, segments, segments: { first } } = log;
  if (!log.isNearlyFull || !rulesOf(config).includes("time")) return 0;
  if (first.sizeBytes < TRIM_MIN_BYTES) return 0;
  const endOffset = segments.endOffset(0, log.logEndOffset);
  let offset = 0;
  const excessBytes = log.sizeBytes - config["retention.bytes"];
  if (config["retention.bytes"] >= 0 && excessBytes >= TRIM_MIN_BYTES) {
    // As with whole segments, at least `retention.bytes` stay.
    offset = first.baseOffset +
      findFirstIndex(endOffset - first.baseOffset, (delta) => {
        const batch = first.find(first.baseOffset + delta);
        return batch === null ||
          batch.position + batch.sizeBytes > excessBytes;
      });
  }
  const expiredMs = nowMs - config["retention.ms"];
  const firstMs = first.firstTimestampMs ?? -1;
  if (
    config["retention.ms"] >= 0 && firstMs < expiredMs &&
    (firstMs >= 0 || hasTimestamp(first, first.baseOffset))
  ) {
    const retained = log.lookups.offsetForTimestamp(
      expiredMs,
      log.logStartOffset,
    );
    const expiredEnd = Math.min(retained?.offset ?? endOffset, endOffset);
    // A record without a timestamp is known to be old only if an expired record follows it.
    if (hasTimestamp(first, expiredEnd - 1)) {
      offset = Math.max(offset, expiredEnd);
    }
  }
  return Math.min(
    offset,
    endOffset,
    log.lastStableOffset,
    heldFromOffset(log),
  );
}

/** An erased batch has lost its timestamp, and counts if its segment has any. */
function hasTimestamp(segment: Segment, offset: number): boolean {
  const found = segment.find(offset);
  const batch = found && segment.scan(found.position).next();
  if (batch === null) return false;
  return isEmptyBatch(batch)
    ? segment.largestTimestamp.timestampMs >= 0
    : batch.maxTimestampMs >= 0;
}

/** The header of a compressed message set in format 0 or 1 does not show its first offset. */
function startsInOldFormat(
  segment: Segment,
  { position }: SplitPoint,
): boolean {
  return (segment.scan(position).next()?.magic ?? 2) < 2;
}
