// Tracks what a client's calls are waiting for, so that it can be reported to the user.

import type { Clock } from "../platform/host/host.ts";

/** One unfinished call; its text describes what it is waiting for. */
export interface ClusterWait {
  text: string;
  /** On the monotonic clock. */
  readonly sinceMs: number;
}

export class ClusterWaits {
  readonly #clock: Clock;
  readonly #open = new Set<ClusterWait>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * When the waiting began, and the text of the newest call, which earlier calls may be
   * waiting for; `null` if nothing is in progress.
   */
  get current(): Readonly<ClusterWait> | null {
    const waits = [...this.#open];
    return waits.length === 0
      ? null
      : { sinceMs: waits[0].sinceMs, text: waits[waits.length - 1].text };
  }

  /** Runs a call, which may describe its obstacle in `wait.text`. */
  async during<T>(
    text: string,
    call: (wait: ClusterWait) => Promise<T>,
  ): Promise<T> {
    const wait = { text, sinceMs: this.#clock.monotonicMs() };
    this.#open.add(wait);
    try {
      return await call(wait);
    } finally {
      this.#open.delete(wait);
    }
  }
}
