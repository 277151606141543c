// Limits the combined throughput of the cleaners by making them wait after each time
// slice. The rate may change during a wait.
//
// Source: Kafka documentation, `log.cleaner.io.max.bytes.per.second`.

import type { Clock } from "../../platform/host/host.ts";

/** The longest single wait, so that a new rate or a shutdown is noticed soon. */
export const THROTTLE_STEP_MS = 200;

/** A rate that all cleaners share. */
export class Throttle {
  readonly #clock: Clock;
  readonly #bytesPerSecond: () => number;
  /** Bytes transferred beyond what the rate has allowed so far. */
  #debtBytes = 0;
  #updatedMs: number;

  /** @param bytesPerSecond Read each time. */
  constructor(clock: Clock, bytesPerSecond: () => number) {
    this.#clock = clock;
    this.#bytesPerSecond = bytesPerSecond;
    this.#updatedMs = clock.monotonicMs();
  }

  /** Notes bytes that were read or written. */
  add(byteCount: number): void {
    this.#pay();
    this.#debtBytes += byteCount;
  }

  /** How long to wait, at the current rate, before more may be transferred. */
  get delayMs(): number {
    this.#pay();
    return this.#debtBytes / this.#bytesPerMs;
  }

  get #bytesPerMs(): number {
    return Math.max(1, this.#bytesPerSecond()) / 1000;
  }

  #pay(): void {
    const nowMs = this.#clock.monotonicMs();
    const paidBytes = (nowMs - this.#updatedMs) * this.#bytesPerMs;
    this.#debtBytes = Math.max(0, this.#debtBytes - paidBytes);
    this.#updatedMs = nowMs;
  }
}
