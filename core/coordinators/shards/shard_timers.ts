// A shard's deadlines. Each name has one timer, which is only ever moved earlier.
// Extending a deadline costs nothing: the timer fires early and is set again. So
// heartbeats from ten thousand members start and stop no timers.

import type { Clock } from "../../platform/host/host.ts";

interface Timer {
  readonly atMs: number;
  readonly cancel: () => void;
}

export class ShardTimers {
  readonly #clock: Clock;
  readonly #timers = new Map<string, Timer>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Makes sure that `run` is called at or before a time on the monotonic clock. The
   * callback checks what is due, and calls this again for what is not.
   *
   * @param atMs `Infinity` schedules nothing.
   */
  ensure(name: string, atMs: number, run: () => void): void {
    const current = this.#timers.get(name);
    if (atMs === Infinity || (current !== undefined && current.atMs <= atMs)) {
      return;
    }
    current?.cancel();
    const delayMs = Math.max(0, atMs - this.#clock.monotonicMs());
    const cancel = this.#clock.after(delayMs, () => {
      this.#timers.delete(name);
      run();
    });
    this.#timers.set(name, { atMs, cancel });
  }

  cancel(name: string): void {
    this.#timers.get(name)?.cancel();
    this.#timers.delete(name);
  }

  cancelAll(): void {
    for (const { cancel } of this.#timers.values()) cancel();
    this.#timers.clear();
  }
}
