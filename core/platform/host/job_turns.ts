// Turns for admin requests and background jobs whose work grows with the number of
// partitions, groups or ACLs.
//
// All jobs of an event loop share one budget per round of the loop, so that many jobs
// delay a client no longer than one. Each job still takes one step in every round. The
// budget follows the time that the last round took, so that busy connections cannot
// starve the jobs.
//
// Simulated time does not pass during synchronous work, so it ends no turn there.

import { type Clock, giveWay } from "./host.ts";

const BUDGET_MIN_MS = 1;
const BUDGET_MAX_MS = 4;
/** After this long without a step, what the jobs used before no longer counts. */
const PAUSE_MS = 10;
/** A batch of reads from the coordinator, which cost about 15 µs each. */
const BATCH_CALLS = 128;

/** What all jobs of one event loop share. */
interface Budget {
  leftMs: number;
  /** Up to this time, work has been subtracted. */
  countedMs: number;
  nextRound: Promise<void> | null;
}

const budgets = new WeakMap<Clock, Budget>();

/** The turns of one run of a job. After each step: `if (turn.isOver()) await turn.next()`. */
export class JobTurn {
  readonly #clock: Clock;
  readonly #budget: Budget;

  constructor(clock: Clock) {
    this.#clock = clock;
    let budget = budgets.get(clock);
    if (budget === undefined) {
      budget = { leftMs: 0, countedMs: -Infinity, nextRound: null };
      budgets.set(clock, budget);
    }
    this.#budget = budget;
    const nowMs = clock.monotonicMs();
    if (nowMs - budget.countedMs > PAUSE_MS && budget.nextRound === null) {
      budget.leftMs = BUDGET_MIN_MS;
    }
    budget.countedMs = nowMs;
  }

  /** Counts the time since the last step of any job as work. */
  isOver(): boolean {
    const budget = this.#budget;
    const nowMs = this.#clock.monotonicMs();
    budget.leftMs -= nowMs - budget.countedMs;
    budget.countedMs = nowMs;
    return budget.leftMs <= 0;
  }

  /** Resolves after the requests and timers that are waiting now have been served. */
  next(): Promise<void> {
    return this.#budget.nextRound ??= this.#waitForRound();
  }

  async #waitForRound(): Promise<void> {
    const budget = this.#budget;
    const beganMs = this.#clock.monotonicMs();
    await giveWay(this.#clock);
    budget.countedMs = this.#clock.monotonicMs();
    const roundMs = budget.countedMs - beganMs;
    budget.leftMs = Math.min(Math.max(BUDGET_MIN_MS, roundMs), BUDGET_MAX_MS);
    budget.nextRound = null;
  }
}

/** Like `Promise.all(items.map(start))`, but the items are started in turns. */
export async function startInTurns<T, R>(
  clock: Clock,
  items: readonly T[],
  start: (item: T) => R | Promise<R>,
): Promise<R[]> {
  const turn = new JobTurn(clock);
  const started: (R | Promise<R>)[] = [];
  for (const item of items) {
    if (started.length > 0 && turn.isOver()) await turn.next();
    const result = start(item);
    // It may fail before `Promise.all` is there to handle that.
    if (result instanceof Promise) result.catch(() => {});
    started.push(result);
  }
  return await Promise.all(started);
}

/**
 * Spreads many asynchronous calls over rounds of the event loop, for work that is done
 * when their results arrive. A batch begins one round after the previous one has ended,
 * so a call must not wait for a later one.
 */
export class CallBatches {
  readonly #clock: Clock;
  readonly #callsMax: number;
  #start: Promise<void> | null = null;
  #calls: Promise<unknown>[] = [];

  constructor(clock: Clock, callsMax = BATCH_CALLS) {
    this.#callsMax = callsMax;
    this.#clock = clock;
  }

  /** The calls of the first batch begin at once. */
  run<T>(call: () => Promise<T>): Promise<T> {
    if (this.#calls.length === this.#callsMax) {
      this.#start = Promise.allSettled(this.#calls)
        .then(() => giveWay(this.#clock));
      this.#calls = [];
    }
    const result = this.#start === null ? call() : this.#start.then(call);
    this.#calls.push(result);
    return result;
  }
}
