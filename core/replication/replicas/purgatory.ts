// The purgatory: requests that wait for an event on their partitions or for their
// timeout, whichever comes first.
//
// Deadlines are rounded up to ticks of 10 ms, and all waiters of a tick share one
// timer: a thousand waiting consumers are then not a thousand timers, and a broker with
// no waiting requests has none.

import type { Clock } from "../../platform/host/host.ts";

/** Waiters expire less than this long after their deadline. */
export const TICK_MS = 10;

const RESOLVED = Promise.resolve();

/** Something that waits. */
interface Waiter {
  /** Called after an event; returns true if the wait is over. */
  wake(): boolean;
  /** The deadline has come; the wait is over. */
  expire(): void;
}

/** Wants to know of the next event on a list. */
export interface Watcher {
  /** May add the watcher again, for the event after this one. */
  changed(list: WaitList): void;
}

/**
 * What can be waited for, such as the records of a partition. A watcher is called once, so
 * one that its owner has abandoned costs nothing after the next event.
 */
export class WaitList {
  #watchers: Watcher[] | null = null;
  #isWakeDue = false;

  get size(): number {
    return this.#watchers?.length ?? 0;
  }

  add(watcher: Watcher): void {
    if (this.#watchers === null) this.#watchers = [watcher];
    else this.#watchers.push(watcher);
  }

  delete(watcher: Watcher): void {
    if (this.#watchers === null) return;
    const index = this.#watchers.indexOf(watcher);
    if (index >= 0) this.#watchers.splice(index, 1);
  }

  /** Notifies all watchers of an event. */
  wake(): void {
    const watchers = this.#watchers;
    if (watchers === null) return;
    this.#watchers = null;
    for (const watcher of watchers) watcher.changed(this);
  }

  /** The same, once for all that happens in the requests and disk writes at hand. */
  wakeSoon(): void {
    if (this.#isWakeDue || this.size === 0) return;
    this.#isWakeDue = true;
    void RESOLVED.then(() => {
      this.#isWakeDue = false;
      this.wake();
    });
  }
}

/** One waiter with what it waits for. */
class Entry implements Watcher {
  #isOver = false;
  readonly #waiter: Waiter;
  readonly #lists: readonly WaitList[];
  readonly #bucket: Set<Entry>;

  constructor(
    waiter: Waiter,
    lists: readonly WaitList[],
    bucket: Set<Entry>,
  ) {
    this.#waiter = waiter;
    this.#lists = lists;
    this.#bucket = bucket;
    bucket.add(this);
    for (const list of lists) list.add(this);
  }

  changed(list: WaitList): void {
    if (this.#isOver) return;
    // First, because the waiter may cause the next event.
    list.add(this);
    this.wake();
  }

  wake(): void {
    if (!this.#isOver && this.#waiter.wake()) this.#end();
  }

  expire(): void {
    if (this.#isOver) return;
    this.#end();
    this.#waiter.expire();
  }

  #end(): void {
    this.#isOver = true;
    this.#bucket.delete(this);
    for (const list of this.#lists) list.delete(this);
  }
}

/** Holds waiters until they are woken or expire. */
export class Purgatory {
  readonly #clock: Clock;
  /** Waiters by tick; ticks ascend in the order of `#ticks`. */
  readonly #buckets = new Map<number, Set<Entry>>();
  #cancelTimer: (() => void) | null = null;
  #timerTick = Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The number of waiters. */
  get waitingCount(): number {
    let count = 0;
    for (const bucket of this.#buckets.values()) count += bucket.size;
    return count;
  }

  /**
   * Lets `waiter` wait for a wake of any of `lists`.
   *
   * @param delayMs The timeout; the waiter expires at most one tick after it.
   * @returns A way to wake or expire this waiter alone.
   */
  add(
    waiter: Waiter,
    lists: readonly WaitList[],
    delayMs: number,
  ): { wake(): void; expire(): void } {
    const tick = Math.ceil((this.#clock.monotonicMs() + delayMs) / TICK_MS);
    let bucket = this.#buckets.get(tick);
    if (bucket === undefined) this.#buckets.set(tick, bucket = new Set());
    const entry = new Entry(waiter, lists, bucket);
    if (tick < this.#timerTick) this.#startTimer(tick);
    return entry;
  }

  /** Ends all waits, as if their time had run out. */
  expireAll(): void {
    this.#expireUntil(Infinity);
  }

  #startTimer(tick: number): void {
    this.#cancelTimer?.();
    this.#timerTick = tick;
    const delayMs = tick * TICK_MS - this.#clock.monotonicMs();
    this.#cancelTimer = this.#clock.after(Math.max(0, delayMs), () => {
      this.#cancelTimer = null;
      this.#timerTick = Infinity;
      this.#expireUntil(this.#clock.monotonicMs());
    });
  }

  #expireUntil(nowMs: number): void {
    let nextTick = Infinity;
    // There are as many buckets as ticks with waiters: few, however many wait.
    for (const [tick, bucket] of [...this.#buckets]) {
      if (bucket.size === 0) this.#buckets.delete(tick);
      else if (tick * TICK_MS > nowMs) nextTick = Math.min(nextTick, tick);
      else {
        this.#buckets.delete(tick);
        for (const entry of [...bucket]) entry.expire();
      }
    }
    if (nextTick < this.#timerTick) this.#startTimer(nextTick);
    if (this.#buckets.size === 0) {
      this.#cancelTimer?.();
      this.#cancelTimer = null;
      this.#timerTick = Infinity;
    }
  }
}
