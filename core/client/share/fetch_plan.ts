// Decides which leaders a share consumer fetches from. Pure.
//
// Under `record_limit` the limit holds for all leaders together: a record that is acquired
// and not processed is unavailable to other members, and releasing it uses up a delivery
// attempt. So the limit is divided, and no part of it waits at an idle leader while another
// leader has records.

/** How long a fetch waits, and how often an idle leader is polled, while leaders take turns. */
const TURN_MS = 100;

/** A loop fetches the records for this much work at a time. */
const PREFETCH_MS = 250;
const PREFETCH_GROWTH = 8;
/** A loop that handles this many records in `PREFETCH_MS` may acquire whole batches. */
export const FAST_LOOP_RECORDS = 500;

/** How many records a loop should fetch next, after it handled `count` in `elapsedMs`. */
export function nextPrefetch(
  previous: number,
  count: number,
  elapsedMs: number,
): number {
  // A few quick records are a poor estimate, so the limit grows only with what was
  // handled.
  const limit = Math.max(previous, count * PREFETCH_GROWTH);
  const fitting = Math.floor(count * PREFETCH_MS / Math.max(elapsedMs, 0.001));
  return Math.max(Math.min(fitting, limit, FAST_LOOP_RECORDS), 1);
}

export interface LeaderState {
  /** Whether a fetch can be sent now. */
  readonly isReady: boolean;
  /** The record limit of the fetch in flight. */
  readonly requestedCount: number;
  readonly hadRecords: boolean;
  readonly lastFetchMs: number;
}

export interface PlannedFetch<L> {
  readonly leader: L;
  readonly maxRecords: number;
  readonly maxWaitMs: number;
}

export function planFetches<L extends LeaderState>(
  leaders: readonly L[],
  options: {
    readonly isRecordLimit: boolean;
    readonly maxRecords: number;
    readonly maxWaitMs: number;
    readonly nowMs: number;
  },
): PlannedFetch<L>[] {
  const { maxRecords, maxWaitMs, nowMs } = options;
  const ready = leaders.filter(({ isReady }) => isReady);
  if (!options.isRecordLimit || leaders.length === 1) {
    return ready.map((leader) => ({ leader, maxRecords, maxWaitMs }));
  }
  const left = leaders.reduce(
    (count, each) => count - each.requestedCount,
    maxRecords,
  );
  const isQuiet = !leaders.some(({ hadRecords }) => hadRecords);
  const chosen = ready
    .filter((each) =>
      isQuiet || each.hadRecords || nowMs - each.lastFetchMs >= TURN_MS
    )
    .sort((a, b) =>
      a.lastFetchMs < b.lastFetchMs ? -1 : a.lastFetchMs > b.lastFetchMs ? 1 : 0
    )
    .slice(0, Math.max(left, 0));
  const waitMs = !isQuiet
    ? 0
    : maxRecords < leaders.length
    ? Math.min(TURN_MS, maxWaitMs)
    : maxWaitMs;
  // A waiting fetch leaves a part for each other leader.
  const partMax = isQuiet
    ? Math.max(Math.floor(maxRecords / leaders.length), 1)
    : left;
  return chosen.map((leader, index) => ({
    leader,
    maxRecords: Math.min(Math.ceil((left - index) / chosen.length), partMax),
    maxWaitMs: waitMs,
  }));
}
