// When a broker last responded to a producer, and whether it throttles the producer.

/** Throttling has ended if no response renews it for this long. */
const THROTTLE_GAP_MS = 3000;

/** All times are on the monotonic clock. */
export class BrokerActivity {
  #respondedAtMs = -Infinity;
  #throttledSinceMs = -Infinity;
  #throttledUntilMs = -Infinity;

  noteResponse(nowMs: number, throttleTimeMs: number): void {
    this.#respondedAtMs = nowMs;
    if (throttleTimeMs <= 0) return;
    this.#throttledSinceMs = this.throttledSinceMs(nowMs) ?? nowMs;
    this.#throttledUntilMs = nowMs + throttleTimeMs;
  }

  /** No request is sent before this time. */
  get throttledUntilMs(): number {
    return this.#throttledUntilMs;
  }

  /** From when the next response can be expected. */
  get silentSinceMs(): number {
    return Math.max(this.#respondedAtMs, this.#throttledUntilMs);
  }

  /** When the current series of throttled responses began; `null` if there is none. */
  throttledSinceMs(nowMs: number): number | null {
    return nowMs < this.#throttledUntilMs + THROTTLE_GAP_MS
      ? this.#throttledSinceMs
      : null;
  }
}
