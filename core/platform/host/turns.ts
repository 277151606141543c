// Fair turns on the event loop: `Turn` for connections, `JobTurn` for long jobs.
//
// A socket read that finds bytes resolves without a round of the event loop, so a client
// that sends faster than it is served would keep the loop to itself. Each connection or
// job therefore reports the time that it used. Once the total reaches TURN_MS, those that
// used more than a small share wait until the loop has polled all sockets and timers. The
// others continue, and one round serves all that wait. Many connections can fill the loop
// with small shares, so from CROWDED_MS on, all wait that have worked before in this round.
// That round lasts until the others are served: the runtime completes only 128 reads at a
// time, and in an order that lets new reads overtake old ones for ever.
//
// Admin requests and background jobs whose work grows with the number of partitions,
// groups or ACLs share one smaller budget per round, so that many jobs delay a client no
// longer than one. Each job still takes one step in every round. The budget follows the
// time that the last round took, so that busy connections cannot starve the jobs.
//
// Simulated time does not pass during synchronous work, so turns never end there.

import { type Clock, giveWay, machineClock } from "./host.ts";

/** Total work between two rounds of the event loop. A round costs 0.05 to 0.3 ms. */
export const TURN_MS = 3;
/** A connection or job that used less than this since the last round waits only in a crowd. */
const SHARE_MS = 0.5;
export const CROWDED_MS = 12;
/** A crowded round ends after a poll that brought fewer requests, or after this many polls. */
const CROWD_USES_MIN = 32;
const CROWD_POLLS_MAX = 200;

/** What all users of one event loop share. */
interface Loop {
  roundCount: number;
  usedMs: number;
  /** Calls of `use` since the last poll of a round began. */
  useCount: number;
  nextRound: Promise<void> | null;
}

const loops = new WeakMap<Clock, Loop>();

/** The turns of one connection or job: `if (turn.use(ms)) await turn.next()`. */
export class Turn {
  readonly #clock: Clock;
  readonly #loop: Loop;
  #roundCount = 0;
  #usedMs = 0;
  #grantedMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    let loop = loops.get(machineClock(clock));
    if (loop === undefined) {
      loop = { roundCount: 0, usedMs: 0, useCount: 0, nextRound: null };
      loops.set(machineClock(clock), loop);
    }
    this.#loop = loop;
  }

  /** Grants a share that is not counted, after a wait in the host's poller, which takes turns itself. */
  grantShare(): void {
    this.#grantedMs = SHARE_MS;
  }

  /** Records synchronous work. @returns Whether the turn is over. */
  use(durationMs: number): boolean {
    if ((this.#grantedMs -= durationMs) > 0) return false;
    const loop = this.#loop;
    if (this.#roundCount !== loop.roundCount) {
      this.#roundCount = loop.roundCount;
      this.#usedMs = 0;
    }
    const isRepeated = this.#usedMs > 0;
    this.#usedMs += durationMs;
    loop.usedMs += durationMs;
    loop.useCount++;
    return this.#usedMs >= SHARE_MS
      ? loop.usedMs >= TURN_MS
      : isRepeated && loop.usedMs >= CROWDED_MS;
  }

  /** Resolves after the requests and timers that are waiting now have been served. */
  next(): Promise<void> {
    return this.#loop.nextRound ??= new Promise((done) => this.#poll(1, done));
  }

  #poll(count: number, done: () => void): void {
    const loop = this.#loop;
    loop.useCount = 0;
    this.#clock.afterOthers(() => {
      const isCrowded = loop.usedMs >= CROWDED_MS &&
        loop.useCount >= CROWD_USES_MIN;
      if (isCrowded && count < CROWD_POLLS_MAX) {
        return this.#poll(count + 1, done);
      }
      loop.roundCount++;
      loop.usedMs = 0;
      loop.nextRound = null;
      done();
    });
  }
}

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
    let budget = budgets.get(machineClock(clock));
    if (budget === undefined) {
      budget = { leftMs: 0, countedMs: -Infinity, nextRound: null };
      budgets.set(machineClock(clock), budget);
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

/** Divides items into steps. Each step is taken only when it is due, so a map may change in between. */
export function* stepsOf<T>(items: Iterable<T>, size: number): Generator<T[]> {
  let step: T[] = [];
  for (const item of items) {
    if (step.push(item) < size) continue;
    yield step;
    step = [];
  }
  if (step.length > 0) yield step;
}

/** The work that waits for `runInTurn`. An event loop has an entry while its queue runs. */
const queues = new WeakMap<Clock, (() => void)[]>();

/** Runs a short piece of work now or, if many are due at once, in a later turn. */
export function runInTurn<T>(
  clock: Clock,
  work: () => T | Promise<T>,
): Promise<T> {
  return new Promise((resolve, reject) => {
    const run = (): void => {
      try {
        resolve(work());
      } catch (error) {
        reject(error);
      }
    };
    const queue = queues.get(machineClock(clock));
    if (queue === undefined) void runQueue(clock, [run]);
    else queue.push(run);
  });
}

async function runQueue(clock: Clock, queue: (() => void)[]): Promise<void> {
  queues.set(machineClock(clock), queue);
  while (queue.length > 0) {
    const turn = new JobTurn(clock);
    let count = 0;
    do queue[count++](); while (count < queue.length && !turn.isOver());
    queue.splice(0, count);
    // Work that is added from now on waits for the next turn.
    await turn.next();
  }
  queues.delete(machineClock(clock));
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
