// The compaction status of one log since the broker started.

import type { CleanResult } from "./clean_log.ts";
import type { CleanProgress } from "./cleaner_run.ts";

/** A run, or several that together served one request. */
interface CompactionRun {
  /** Milliseconds since 1970 UTC. */
  readonly endedMs: number;
  readonly elapsedMs: number;
  /** The size of the segments that were cleaned. */
  readonly bytesBefore: number;
  readonly bytesAfter: number;
  readonly recordsBefore: number;
  readonly recordsAfter: number;
}

/** The compaction status of a log. */
export interface CompactionState {
  readonly isRunning: boolean;
  /** The progress of the current run; `null` before its first time slice has ended. */
  readonly progress: CleanProgress | null;
  readonly lastRun: CompactionRun | null;
  /** Why the log is uncleanable; `null` if it is not. */
  readonly uncleanableReason: string | null;
  /** A request that is queued or in progress; 0 for none. */
  readonly openRequestId: number;
  /** The last request that has ended; 0 for none. */
  readonly endedRequestId: number;
  /** Why that request failed; `null` if it succeeded. */
  readonly requestError: Error | null;
}

/** The mutable status, for the cleaner that owns it. */
export class MutableCompactionState implements CompactionState {
  isRunning = false;
  progress: CleanProgress | null = null;
  lastRun: CompactionRun | null = null;
  /** Why the log is not cleaned again without a request, such as a corrupt batch. */
  setAsideReason: string | null = null;
  /** Why the last run failed on the disk; it is retried. */
  postponedReason: string | null = null;
  endedRequestId = 0;
  requestError: Error | null = null;
  /** A queued request; 0 for none. */
  queuedRequestId = 0;
  /** A request in progress; 0 for none. */
  servedRequestId = 0;
  /** No automatic run starts before this time, on the monotonic clock. */
  restsUntilMs = -Infinity;

  get uncleanableReason(): string | null {
    return this.setAsideReason ?? this.postponedReason;
  }

  get openRequestId(): number {
    return this.servedRequestId || this.queuedRequestId;
  }
}

/** Combines the results of several runs over one log, the last of which covered all of it. */
export function runOf(
  results: readonly CleanResult[],
  endedMs: number,
): CompactionRun | null {
  const last = results.at(-1);
  if (last === undefined) return null;
  const run = {
    endedMs,
    elapsedMs: 0,
    bytesBefore: last.bytesAfter,
    bytesAfter: last.bytesAfter,
    recordsBefore: last.recordsAfter,
    recordsAfter: last.recordsAfter,
  };
  for (const result of results) {
    run.elapsedMs += result.elapsedMs;
    run.bytesBefore += result.bytesBefore - result.bytesAfter;
    run.recordsBefore += result.recordsBefore - result.recordsAfter;
  }
  return run;
}
