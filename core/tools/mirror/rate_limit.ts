// One rate limit for the records that a process fetches and sends, across all flows.

import { type Clock, sleep } from "../../platform/host/host.ts";

/** How much idle time counts as credit for a burst. */
const CREDIT_MS = 250;

export class RateLimit {
  readonly #clock: Clock;
  #freeAtMs = -Infinity;

  constructor(clock: Clock, readonly bytesPerSecond = Infinity) {
    this.#clock = clock;
  }

  /** Waits until this many more bytes are within the limit. */
  async throttle(byteCount: number): Promise<void> {
    if (this.bytesPerSecond === Infinity || byteCount === 0) return;
    const nowMs = this.#clock.monotonicMs();
    this.#freeAtMs = Math.max(this.#freeAtMs, nowMs - CREDIT_MS) +
      1000 * byteCount / this.bytesPerSecond;
    if (this.#freeAtMs > nowMs) {
      await sleep(this.#clock, this.#freeAtMs - nowMs);
    }
  }
}
