// The three rules that select the segments of a log to delete:
//
//   start   all of its records are before the log start offset (DeleteRecords)
//   size    the log is larger than `retention.bytes`, and without it still not smaller
//   time    its newest record is older than `retention.ms`; without any timestamp,
//           the last write to its file is
//
// Segments are deleted from the oldest on, up to the first one that is retained, and
// never beyond the high watermark. The active segment is deleted too, unless it is
// empty. A compact-only topic loses only the segments before its log start offset.
//
// Source: Kafka documentation, "Configuration: Topic Configs" (cleanup.policy,
// retention.bytes, retention.ms); KIP-107.

import type { TopicConfig } from "../../platform/config/topic/topic_config.ts";
import type { Segment } from "../segment/segment.ts";
import type { SegmentRange } from "../segment/segment_list.ts";

/** The reason for deleting segments. */
export type RetentionRule = "start" | "size" | "time";

/** The properties of a log that are needed here. */
export interface RetainedLog {
  readonly config: TopicConfig;
  readonly segments: SegmentRange;
  readonly logStartOffset: number;
  readonly logEndOffset: number;
  readonly highWatermark: number;
  readonly sourceStartOffset?: number;
  /** Size of all segments, in bytes. */
  readonly sizeBytes: number;
}

/** When a segment's file was last modified, milliseconds since 1970 UTC. */
type ModifiedMs = (segment: Segment) => number;

/** The inputs of a retention check. */
export interface RetentionTime {
  /** Milliseconds since 1970 UTC. */
  readonly nowMs: number;
  readonly modifiedMs: ModifiedMs;
}

/** The rules that a topic's configuration enables, in the order in which they are applied. */
export function rulesOf(config: TopicConfig): readonly RetentionRule[] {
  const isDeleted = config["cleanup.policy"].includes("delete");
  return isDeleted ? ["start", "size", "time"] : ["start"];
}

/**
 * The offset from which retention keeps all records: a mirror topic does not expire what
 * its source still has. Followers keep everything, and adopt the leader's log start offset.
 */
export function heldFromOffset(
  { config, sourceStartOffset = 0 }: Pick<
    RetainedLog,
    "config" | "sourceStartOffset"
  >,
): number {
  const followsSource = config["mirror.state"] === "copy" &&
    !config["mirror.source"].startsWith("backup:");
  return followsSource ? sourceStartOffset : Infinity;
}

/** How many of a log's first segments a rule deletes; all of them if that includes the active one. */
export function countDeletable(
  log: RetainedLog,
  rule: RetentionRule,
  time: RetentionTime,
): number {
  switch (rule) {
    case "start":
      return countFirst(
        log,
        (_, next) =>
          next !== undefined && next.baseOffset <= log.logStartOffset,
      );
    case "size":
      return countOverSize(log);
    case "time":
      return countExpired(log, time);
  }
}

/** As `countDeletable`, without the segments that `heldFromOffset` keeps. */
export function countUnheld(
  log: RetainedLog,
  rule: RetentionRule,
  time: RetentionTime,
): number {
  let count = countDeletable(log, rule, time);
  while (
    rule !== "start" && count > 0 &&
    log.segments.endOffset(count - 1, log.logEndOffset) > heldFromOffset(log)
  ) count--;
  return count;
}

/** The timestamp of a segment's newest record, as retention sees it. */
export function newestMs(segment: Segment, modifiedMs: ModifiedMs): number {
  const { timestampMs } = segment.largestTimestamp;
  return timestampMs >= 0 ? Number(timestampMs) : modifiedMs(segment);
}

function countOverSize(log: RetainedLog): number {
  const maxBytes = log.config["retention.bytes"];
  if (maxBytes < 0) return 0;
  let excessBytes = log.sizeBytes - maxBytes;
  if (excessBytes < 0) return 0;
  return countFirst(log, ({ sizeBytes }) => {
    if (excessBytes < sizeBytes) return false;
    excessBytes -= sizeBytes;
    return true;
  });
}

function countExpired(
  log: RetainedLog,
  { nowMs, modifiedMs }: RetentionTime,
): number {
  const retentionMs = log.config["retention.ms"];
  if (retentionMs < 0) return 0;
  return countFirst(
    log,
    (segment) => nowMs - newestMs(segment, modifiedMs) > retentionMs,
  );
}

/** Counts segments from the oldest on while they are deletable and a rule matches. */
function countFirst(
  { segments, highWatermark, logEndOffset }: RetainedLog,
  isUnwanted: (segment: Segment, next: Segment | undefined) => boolean,
): number {
  let count = 0;
  for (; count < segments.count; count++) {
    const segment = segments.at(count)!;
    const next = segments.at(count + 1);
    if (highWatermark < segments.endOffset(count, logEndOffset)) break;
    if (next === undefined && segment.sizeBytes === 0) break;
    if (!isUnwanted(segment, next)) break;
  }
  return count;
}
