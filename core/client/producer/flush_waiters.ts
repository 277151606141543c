// Tracks flush calls, each of which waits for the batches that existed when it was
// made.

import type { Accumulator } from "./accumulator.ts";

interface Waiter {
  /** The serial number of the last batch to wait for. */
  readonly serial: number;
  readonly resolve: () => void;
}

export class FlushWaiters {
  readonly #accumulator: Accumulator;
  #waiters: Waiter[] = [];

  constructor(accumulator: Accumulator) {
    this.#accumulator = accumulator;
  }

  /** Resolves when all batches up to a serial number are done. */
  wait(serial: number): Promise<void> {
    if (this.#accumulator.isDoneUpTo(serial)) return Promise.resolve();
    return new Promise((resolve) => this.#waiters.push({ serial, resolve }));
  }

  /** Call when some batches are done. */
  progressed(): void {
    if (this.#waiters.length === 0) return;
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const waiter of waiters) {
      if (this.#accumulator.isDoneUpTo(waiter.serial)) waiter.resolve();
      else this.#waiters.push(waiter);
    }
  }
}
