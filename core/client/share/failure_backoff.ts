// Keeps a worker from using up the attempts of its records while its jobs fail.
//
// A broker redelivers a released record at once, and before newer ones. So a failed record
// stays locked until another job succeeds, which shows that the jobs' target is available,
// or until its retry delay has passed. After several failures in a row the worker probes:
// it runs one job at a time, with growing pauses.
//
// A worker that has only one record cannot tell a bad record from an outage. So an attempt
// whose failure would discard the record gets the longest retry delay, unless the user has
// accepted that.
//
// A probe uses a record's last attempt only if the worker gets no other record. Until then
// such a record is parked. If possible it is parked before its last delivery, so that a
// killed worker does not use up that attempt.

import { backoffMs } from "../../platform/base/backoff.ts";
import type { Clock } from "../../platform/host/host.ts";
import { partitionKey } from "../metadata.ts";
import type { ShareRecord } from "./acquired_records.ts";
import type { HeldRecords } from "./held_records.ts";
import { deliveryText, type RecordFates } from "./record_fates.ts";

const PROBE_AFTER_FAILURES = 5;
const FIRST_PAUSE_MS = 100;
const FIRST_RETRY_MS = 1000;
/** One record that keeps failing is probably bad: its retries take 15 s, unless it would be discarded. */
const LONE_RETRY_GROWTH = 2;
/** Several suggest an outage: five attempts then take at least three minutes. */
const OUTAGE_RETRY_GROWTH = 5;

/** The delay after the `attempt`th failure of a record. */
export function retryDelayMs(
  attempt: number,
  isOutage: boolean,
  maxMs: number,
): number {
  const growth = isOutage ? OUTAGE_RETRY_GROWTH : LONE_RETRY_GROWTH;
  return Math.min(FIRST_RETRY_MS * growth ** (attempt - 1), maxMs);
}

interface BackoffOptions {
  readonly clock: Clock;
  /** The longest retry delay, and four times the longest pause; 0 for no backoff. */
  readonly maxMs: number;
  readonly fates: RecordFates;
  /** Whether the user has accepted that failed records are discarded. */
  readonly mayDiscard?: boolean;
  readonly held: HeldRecords;
  /** Whether a job is running. */
  readonly isBusy: () => boolean;
  readonly warn: (message: string) => void;
}

export class FailureBackoff {
  /** No job should start before this time, on the monotonic clock. */
  resumeAtMs = 0;
  readonly #options: BackoffOptions;
  /** For each failed record that is still locked, the function that releases it. */
  readonly #delayed = new Set<() => void>();
  /** Those of `#delayed` that are parked, oldest first. */
  readonly #parked = new Set<() => void>();
  #cancelUnpark: (() => void) | null = null;
  /** Whether a parked record was released to be the next probe. */
  #allowsLastAttempt = false;
  /** Since the last success. */
  #failureCount = 0;
  #lastFailed = "";
  #isOutage = false;

  constructor(options: BackoffOptions) {
    this.#options = options;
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
    const { clock, maxMs, fates, warn, mayDiscard } = this.#options;
    if (maxMs === 0) return release();
    const id = `${partitionKey(record)}:${record.offset}`;
    this.#isOutage ||= this.#failureCount > 0 && id !== this.#lastFailed;
    this.#lastFailed = id;
    this.#failureCount++;
    this.#allowsLastAttempt = false;
    if (this.isProbing) {
      this.resumeAtMs = clock.monotonicMs() + backoffMs(
        { firstMs: FIRST_PAUSE_MS, maxMs: maxMs / 4 },
        this.#failureCount - PROBE_AFTER_FAILURES + 1,
      );
      this.#unparkWhenIdle();
    }
    const delayMs = retryDelayMs(record.deliveryCount, this.#isOutage, maxMs);
    const latestMs = clock.monotonicMs() + maxMs;
    const end = this.#hold(record, () => {
      cancel();
      release();
    });
    const endOrPark = async () => {
      if (!this.isProbing || await fates.attemptsLeft(record) !== 1) end();
      else if (this.#delayed.has(end)) this.#parked.add(end);
    };
    let cancel = clock.after(delayMs, async () => {
      const isAtRisk = !mayDiscard &&
        await fates.isDiscardedIfRetryFails(record);
      if (!this.#delayed.has(end)) return;
      const restMs = latestMs - clock.monotonicMs();
      if (!isAtRisk || restMs <= 0) return await endOrPark();
      cancel = clock.after(restMs, endOrPark);
      warn(
        `${deliveryText(record)} failed; the next attempt is delayed by ${
          Math.ceil(restMs / 1000)
        } s, ` +
          "because it is the last one and no dead-letter topic is known",
      );
    });
  }

  /**
   * Parks a record that arrives on its last attempt, as after a restart of its worker.
   *
   * @returns True if no job may run for it. It is released later, with a refund.
   */
  async defers(record: ShareRecord): Promise<boolean> {
    const { fates, held } = this.#options;
    const mayPark = () =>
      this.#cancelUnpark !== null && !this.#allowsLastAttempt;
    if (!mayPark() || !held.isRefundable(record)) return false;
    if (await fates.attemptsLeft(record) > 0 || !mayPark()) return false;
    this.#parked.add(this.#hold(record, () => held.releaseUnseen(record)));
    return true;
  }

  /** Ends all retry delays. */
  releaseAll(): void {
    this.#cancelUnpark?.();
    this.#cancelUnpark = null;
    for (const end of this.#delayed) end();
  }

  /** Keeps a record locked until the returned function is called. */
  #hold(record: ShareRecord, release: () => void): () => void {
    this.#options.held.keep(record);
    const end = () => {
      this.#parked.delete(end);
      if (this.#delayed.delete(end)) release();
    };
    this.#delayed.add(end);
    return end;
  }

  /** If the longest retry delay and a pause pass without a job, there is no other record. */
  #unparkWhenIdle(): void {
    const { clock, maxMs, isBusy } = this.#options;
    this.#cancelUnpark?.();
    this.#cancelUnpark = clock.after(maxMs + maxMs / 4, () => {
      this.#unparkWhenIdle();
      if (isBusy()) return;
      this.#allowsLastAttempt = true;
      const [oldest] = this.#parked;
      oldest?.();
    });
  }
}
