// Selects the next log to clean: the one that is furthest past `max.compaction.lag.ms`,
// or else the dirtiest of those above their `min.cleanable.dirty.ratio`.
//
// Source: Kafka documentation, "Log Compaction"; KIP-354. Kafka takes the
// dirtiest among all of them, so that a log that is overdue and not very dirty
// may wait for as long as others get dirty again.

import type { Clock } from "../../platform/host/host.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { PartitionLog } from "../partition_log.ts";
import type { DirtyRange } from "./dirty_range.ts";
import { JobTurn } from "../../platform/host/turns.ts";

/** A log that is due for cleaning, and its dirty range. */
interface DueLog {
  readonly log: PartitionLog;
  readonly range: DirtyRange;
}

/** The result of a scan of all logs. */
interface Look {
  /** The most urgent first. */
  readonly due: readonly DueLog[];
  /** The highest dirty ratio of any log, due or not. */
  readonly maxDirtyRatio: number;
}

/** The options of a scan. */
interface LookOptions {
  readonly clock: Clock;
  /** False for logs to skip for now. */
  readonly isWanted: (log: PartitionLog) => boolean;
  /** Called with a log that needs no cleaning. */
  readonly onNotDue?: (log: PartitionLog) => void;
  /** Called with a log whose files are corrupt. */
  readonly onCorrupt: (log: PartitionLog, error: Error) => void;
}

/** Whether a log is to be compacted at all. */
export function isCompacted(log: PartitionLog): boolean {
  return log.config["cleanup.policy"].includes("compact");
}

/** Scans all logs, a few milliseconds at a time. */
export async function lookForDirt(
  logs: Iterable<PartitionLog>,
  { clock, isWanted, onNotDue, onCorrupt }: LookOptions,
): Promise<Look> {
  const due: DueLog[] = [];
  let maxDirtyRatio = 0;
  const turn = new JobTurn(clock);
  for (const log of logs) {
    // The active segment is never cleaned, so a log with one segment is skipped.
    if (!isCompacted(log) || log.segments.count < 2) {
      onNotDue?.(log);
      continue;
    }
    if (!isWanted(log)) continue;
    // It would drop tombstones too early.
    if (log.isClockAhead(clock.wallMs())) continue;
    try {
      await preloadTimestamps(log, clock.wallMs());
      if (!log.isOpen) continue;
      const range = log.compaction.dirtyRange(clock.wallMs());
      maxDirtyRatio = Math.max(maxDirtyRatio, range.dirtyRatio);
      if (range.isDue) due.push({ log, range });
      else onNotDue?.(log);
    } catch (error) {
      if (!isStorageError(error)) onCorrupt(log, error as Error);
    }
    if (turn.isOver()) await turn.next();
  }
  return { due: due.sort(byUrgency), maxDirtyRatio };
}

/** Reads in turns what `dirtyRange` needs for the compaction lags. */
async function preloadTimestamps(
  log: PartitionLog,
  nowMs: number,
): Promise<void> {
  const { config, lookups } = log;
  const offset = log.cleanedOffset ?? 0;
  const minLagMs = config["min.compaction.lag.ms"];
  if (minLagMs > 0) {
    await lookups.preload(
      offset,
      (segment) => segment.largestTimestamp.timestampMs <= nowMs - minLagMs,
    );
  }
  if (config["max.compaction.lag.ms"] >= nowMs) return;
  await lookups.preload(offset, (segment) => {
    void segment.firstTimestampMs;
    return true;
  });
}

/** Whether a disk failed or is full, or the log was deleted: its content is not at fault. */
export function isStorageError(error: unknown): boolean {
  return error instanceof KafkaError &&
    (error.errorName === "KAFKA_STORAGE_ERROR" ||
      error.errorName === "NOT_LEADER_OR_FOLLOWER");
}

function byUrgency({ range: a }: DueLog, { range: b }: DueLog): number {
  return b.overdueMs - a.overdueMs || b.dirtyRatio - a.dirtyRatio;
}
