// Decides when the main thread writes a small append itself.
//
// Passing one to the writer thread costs several times as much as the write. That matters
// only at a high rate, and it is avoided only where a disk that hangs would stop every
// partition anyway: on a broker with one log directory. Such a broker is then paused, and
// the others replace it. After one slow write, the thread takes over again. Time in which
// the main thread had lost its core does not make a write slow.
//
// A hand-over costs 10 µs in a batch and 100 µs alone; the write costs 3.

import type { Clock } from "../../platform/host/host.ts";

const SMALL_BYTES = 32 * 1024;
/** Larger writes stay direct among small ones: one on the thread would take those after it along. */
const DIRECT_MAX_BYTES = 256 * 1024;
/** A high rate is 2,000 small appends per second. */
const WINDOW_MS = 100;
const HIGH_COUNT = 200;
const SLOW_MS = 20;
const SUSPENDED_MS = 10_000;

export class DirectWrites {
  readonly #clock: Clock;
  readonly #preemptedMs: () => number;
  /** As of the start of the window, or of the last long write. */
  #preemptedBeforeMs = 0;
  #windowEndMs = -Infinity;
  #count = 0;
  #wasRateHigh = false;
  #beganMs = 0;
  #suspendedUntilMs = -Infinity;

  /** @param preemptedMs See `Threads.preemptedMs`. */
  constructor(clock: Clock, preemptedMs: () => number = () => 0) {
    this.#clock = clock;
    this.#preemptedMs = preemptedMs;
  }

  /** Counts a write. @returns Whether to do it directly, and then call `end`. */
  begin(sizeBytes: number): boolean {
    if (sizeBytes >= DIRECT_MAX_BYTES) return false;
    const nowMs = this.#beganMs = this.#clock.monotonicMs();
    if (nowMs >= this.#windowEndMs) {
      this.#wasRateHigh = this.#count >= HIGH_COUNT &&
        nowMs < this.#windowEndMs + WINDOW_MS;
      this.#windowEndMs = nowMs + WINDOW_MS;
      this.#count = 0;
      if (this.#wasRateHigh) this.#preemptedBeforeMs = this.#preemptedMs();
    }
    if (sizeBytes < SMALL_BYTES) this.#count++;
    return this.#wasRateHigh && nowMs >= this.#suspendedUntilMs;
  }

  end(): void {
    const nowMs = this.#clock.monotonicMs();
    const durationMs = nowMs - this.#beganMs;
    if (durationMs < SLOW_MS) return;
    const beforeMs = this.#preemptedBeforeMs;
    this.#preemptedBeforeMs = this.#preemptedMs();
    if (durationMs - (this.#preemptedBeforeMs - beforeMs) >= SLOW_MS) {
      this.#suspendedUntilMs = nowMs + SUSPENDED_MS;
    }
  }
}
