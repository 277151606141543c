// Files that are no longer part of a log wait for `file.delete.delay.ms`, so that reads in
// flight can finish. That wait ends as soon as their directory needs the space.

import type { Clock } from "../../platform/host/host.ts";

/** The delayed removals of one log directory. */
export class DelayedRemovals {
  readonly #clock: Clock;
  readonly #isSpaceNeeded: () => boolean;
  /** Each function starts its removal. */
  readonly #waiting = new Set<() => void>();
  readonly #running = new Set<Promise<void>>();

  constructor(clock: Clock, isSpaceNeeded: () => boolean) {
    this.#clock = clock;
    this.#isSpaceNeeded = isSpaceNeeded;
  }

  /**
   * @param remove Handles its own disk errors.
   * @returns A function that cancels the removal, unless it has started.
   */
  after(delayMs: number, remove: () => Promise<void>): () => void {
    const cancel = (): void => {
      this.#waiting.delete(start);
      cancelTimer();
    };
    const start = (): void => {
      cancel();
      const running = remove().finally(() => this.#running.delete(running));
      this.#running.add(running);
    };
    const cancelTimer = this.#clock.after(
      this.#isSpaceNeeded() ? 0 : delayMs,
      start,
    );
    this.#waiting.add(start);
    return cancel;
  }

  /** Starts all removals, and resolves when their files are gone. */
  async runNow(): Promise<void> {
    for (const start of this.#waiting) start();
    await Promise.all(this.#running);
  }
}
