// Keeps a worker from using up the attempts of its records while its jobs fail.
//
// A broker redelivers a released record at once, and before newer ones. So a failed record
// stays locked until another job succeeds, which shows that the jobs' target is available,
// or until its retry delay has passed. After several failures in a row the worker probes:
// it runs one job at a time, with growing pauses.

import { backoffMs } from "../../platform/base/backoff.ts";
import type { Clock } from "../../platform/host/host.ts";
import { partitionKey } from "../metadata.ts";
import type { ShareRecord } from "./acquired_records.ts";

const PROBE_AFTER_FAILURES = 5;
const FIRST_PAUSE_MS = 100;
const FIRST_RETRY_MS = 1000;
/** One record that keeps failing is probably bad: its five attempts take 15 s. */
const LONE_RETRY_GROWTH = 2;
/** Several suggest an outage: five attempts then take two and a half minutes. */
const OUTAGE_RETRY_GROWTH = 5;

export class FailureBackoff {
  /** No job should start before this time, on the monotonic clock. */
  resumeAtMs = 0;
  readonly #clock: Clock;
  readonly #maxMs: number;
  /** For each failed record that is still locked, the function that releases it. */
  readonly #delayed = new Set<() => void>();
  /** Since the last success. */
  #failureCount = 0;
  #lastFailed = "";
  #isOutage = false;

  /** @param maxMs The longest retry delay, and four times the longest pause; 0 for no backoff. */
  constructor(clock: Clock, maxMs: number) {
    this.#clock = clock;
    this.#maxMs = maxMs;
  }

  get isProbing(): boolean {
    return this.#failureCount >= PROBE_AFTER_FAILURES && this.#isOutage;
  }

  succeeded(): void {
    if (this.#failureCount === 0) return;
    this.#failureCount = this.resumeAtMs = 0;
    this.#isOutage = false;
    this.releaseAll();
  }

  /** @param release Is called once, when the record should be released. */
  failed(record: ShareRecord, release: () => void): void {
    if (this.#maxMs === 0) return release();
    const id = `${partitionKey(record)}:${record.offset}`;
    this.#isOutage ||= this.#failureCount > 0 && id !== this.#lastFailed;
    this.#lastFailed = id;
    this.#failureCount++;
    if (this.isProbing) {
      this.resumeAtMs = this.#clock.monotonicMs() + backoffMs(
        { firstMs: FIRST_PAUSE_MS, maxMs: this.#maxMs / 4 },
        this.#failureCount - PROBE_AFTER_FAILURES + 1,
      );
    }
    const growth = this.#isOutage ? OUTAGE_RETRY_GROWTH : LONE_RETRY_GROWTH;
    const delayMs = FIRST_RETRY_MS * growth ** (record.deliveryCount - 1);
    const end = () => {
      cancel();
      this.#delayed.delete(end);
      release();
    };
    const cancel = this.#clock.after(Math.min(delayMs, this.#maxMs), end);
    this.#delayed.add(end);
  }

  /** Ends all retry delays. */
  releaseAll(): void {
    for (const end of this.#delayed) end();
  }
}
