// When an instance commits.
//
// Caches and transactions hold results back until then. Unless `commit.interval.ms` was
// given, two rules adapt the interval:
//
// - So that a new application shows output quickly, the intervals begin short with its
//   first record and double from there.
// - During a backlog, results are late anyway, and transactions last longer. That lets the
//   caches merge more updates, and the instance waits for fewer commits.

/** More waiting records than this are a backlog. */
export const BACKLOG_RECORDS = 1000;
const FIRST_COMMIT_MS = 5;
const AT_LEAST_ONCE_MS = 30_000;
/** With exactly_once_v2. A record that is repartitioned waits for two commits. */
const TRANSACTION_MS = { direct: 100, repartitioned: 50, backlog: 2000 };

export interface CommitIntervals {
  readonly firstCommitMs: number;
  readonly commitIntervalMs: number;
  /** The interval during a backlog; `null` if it is the same. */
  readonly backlogCommitMs: number | null;
}

export function commitIntervals({ givenMs, isExactlyOnce, hasRepartition }: {
  /** `commit.interval.ms`; `null` if it is not set. */
  readonly givenMs: number | null;
  readonly isExactlyOnce: boolean;
  readonly hasRepartition: boolean;
}): CommitIntervals {
  const { direct, repartitioned, backlog } = TRANSACTION_MS;
  const transactionMs = hasRepartition ? repartitioned : direct;
  return {
    firstCommitMs: givenMs ?? FIRST_COMMIT_MS,
    commitIntervalMs: givenMs ??
      (isExactlyOnce ? transactionMs : AT_LEAST_ONCE_MS),
    backlogCommitMs: givenMs === null && isExactlyOnce ? backlog : null,
  };
}

export class CommitTimes {
  readonly #intervals: CommitIntervals;
  /** Doubles with each commit. */
  #rampMs: number;
  /** `null` while there is nothing to commit. */
  #changedMs: number | null = null;
  /** True once a processor has requested a commit. */
  isAsked = false;
  hasBacklog = false;

  constructor(intervals: CommitIntervals) {
    this.#intervals = intervals;
    this.#rampMs = intervals.firstCommitMs;
  }

  /** Notes that there is something to commit. */
  changed(nowMs: number): void {
    this.#changedMs ??= nowMs;
  }

  /** The time until the next commit; 0 if it is due. */
  leftMs(nowMs: number): number {
    if (this.isAsked) return 0;
    const { commitIntervalMs, backlogCommitMs } = this.#intervals;
    const intervalMs = Math.min(
      this.#rampMs,
      (this.hasBacklog ? backlogCommitMs : null) ?? commitIntervalMs,
    );
    return Math.max((this.#changedMs ?? Infinity) + intervalMs - nowMs, 0);
  }

  committed(): void {
    this.isAsked = false;
    this.#changedMs = null;
    const { commitIntervalMs, backlogCommitMs } = this.#intervals;
    this.#rampMs = Math.min(
      2 * this.#rampMs,
      backlogCommitMs ?? commitIntervalMs,
    );
  }
}
