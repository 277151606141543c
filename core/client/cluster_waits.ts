// Tracks what a client's calls are waiting for, so that it can be reported to the user.

import type { Clock } from "../platform/host/host.ts";

/** One call that is not done; its text says what keeps it. */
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
   * Since when something is waited for, and what the call says that began last, which
   * those before it may wait for; `null` if nothing is in progress.
   */
  get current(): Readonly<ClusterWait> | null {
    const waits = [...this.#open];
    return waits.length === 0
      ? null
      : { sinceMs: waits[0].sinceMs, text: waits[waits.length - 1].text };
  }

  /** Runs a call, which may say in `wait.text` what it has met. */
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
