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
import { JobTurn } from "../../platform/host/job_turns.ts";

/** A log that is to be cleaned, and what of it. */
interface DueLog {
  readonly log: PartitionLog;
  readonly range: DirtyRange;
}

/** What a look at all logs has found. */
interface Look {
  /** The most urgent first. */
  readonly due: readonly DueLog[];
  /** The largest dirty part of any log, due or not. */
  readonly maxDirtyRatio: number;
}

/** How logs are looked at. */
interface LookOptions {
  readonly clock: Clock;
  /** False for those that are left alone for now. */
  readonly isWanted: (log: PartitionLog) => boolean;
  /** Called with a log whose files are corrupt. */
  readonly onCorrupt: (log: PartitionLog, error: Error) => void;
}

/** Whether a log is to be compacted at all. */
export function isCompacted(log: PartitionLog): boolean {
  return log.config["cleanup.policy"].includes("compact");
}

/** Looks at all logs, a few milliseconds at a time. */
export async function lookForDirt(
  logs: Iterable<PartitionLog>,
  { clock, isWanted, onCorrupt }: LookOptions,
): Promise<Look> {
  const due: DueLog[] = [];
  let maxDirtyRatio = 0;
  const turn = new JobTurn(clock);
  for (const log of logs) {
    // The active segment is never cleaned: where it is the only one, nothing is.
    if (!isCompacted(log) || log.segments.count < 2 || !isWanted(log)) continue;
    // It would drop tombstones too early.
    if (log.isClockAhead(clock.wallMs())) continue;
    try {
      const range = log.compaction.dirtyRange(clock.wallMs());
      maxDirtyRatio = Math.max(maxDirtyRatio, range.dirtyRatio);
      if (range.isDue) due.push({ log, range });
    } catch (error) {
      if (!isStorageError(error)) onCorrupt(log, error as Error);
    }
    if (turn.isOver()) await turn.next();
  }
  return { due: due.sort(byUrgency), maxDirtyRatio };
}

/** Whether a disk failed or is full, or the log has gone: no fault of what is in it. */
export function isStorageError(error: unknown): boolean {
  return error instanceof KafkaError &&
    (error.errorName === "KAFKA_STORAGE_ERROR" ||
      error.errorName === "NOT_LEADER_OR_FOLLOWER");
}

function byUrgency({ range: a }: DueLog, { range: b }: DueLog): number {
  return b.overdueMs - a.overdueMs || b.dirtyRatio - a.dirtyRatio;
}
