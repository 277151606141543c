// Decides which records a loader's command gets next, and which records are bad.
//
//   1. A failed batch is retried with backoff.
//   2. If it keeps failing, it is halved until one record is left. Each half that succeeds is committed.
//   3. Without a dead-letter topic, that record is retried, and then stops the loader.
//   4. With one, the record must be told from an outage. So the following records are tried one
//      by one. If one succeeds, the target works, and the failed records get a last attempt.
//      If no record follows, an empty batch takes its place.
//
// If such a last attempt succeeds, the outage has ended in the middle of step 4. The record that
// was loaded early is then loaded again in its place, so that the target ends in the right state.

import { retryDelayMs } from "../../client/share/failure_backoff.ts";
import { DEFAULT_DELIVERY_LIMIT } from "../../client/share/record_fates.ts";
import { MIB } from "../../platform/base/units.ts";
import type { JobOutcome } from "../queues/job_rules.ts";

const BATCH_BYTES_MAX = 16 * MIB;
const BATCH_ATTEMPTS = 3;
/** As in a share group. */
const ATTEMPTS = DEFAULT_DELIVERY_LIMIT;
/** Each round of step 4 tries this many times more records than the round before. */
const PROBE_GROWTH = 4;
/** More failed records in a row count as an outage. */
const PROBES_MAX = 100;
/** An outage has no end, so its retries have a delay even without backoff. */
const OUTAGE_DELAY_MIN_MS = 1000;

export interface LoadRules {
  readonly countMax: number;
  readonly backoffMaxMs: number;
  readonly hasDeadLetters: boolean;
  /** Whether to stop in an outage, instead of waiting for its end. */
  readonly hasEnd: boolean;
}

/** What the queue does to the world. Any of them may throw, which ends the queue's use. */
export interface LoadEffects<T> {
  run(records: readonly T[]): Promise<JobOutcome>;
  /** Commits records that have just left the queue. */
  commit(records: readonly T[]): Promise<void>;
  writeDeadLetter(
    record: T,
    failure: JobOutcome,
    attemptCount: number,
  ): Promise<void>;
}

/** The first `count` records have failed. */
export interface Setback {
  readonly failure: JobOutcome;
  readonly count: number;
  /** When to continue; `null` if the loader must stop. */
  readonly delayMs: number | null;
  /** Whether nothing shows that the target works. */
  readonly mayBeOutage: boolean;
}

export class LoadQueue<T extends { readonly sizeBytes: number }> {
  /** Not yet loaded, in the order in which they were read. */
  readonly records: T[] = [];
  /**
   * Whether a record has become a dead letter with only an empty batch to compare it with, and no record
   * has succeeded since. A command may skip its target for an empty batch, so a second one may not follow:
   * a slow topic would be lost record by record.
   */
  isTargetInDoubt = false;
  readonly #rules: LoadRules;
  readonly #effects: LoadEffects<T>;
  #sizeBytes = 0;
  /** Failed attempts since a record has left the queue, without those that only halve a batch. */
  #failureCount = 0;
  /** Rounds of step 4 for the first record. */
  #roundCount = 0;
  /** How many records are left of a batch that has had its retries. */
  #retriedCount = 0;
  /** Whether the first record has failed alone. */
  #isIsolated = false;
  /** Whether a part of the failed batch has succeeded. */
  #hasPartSucceeded = false;

  constructor(rules: LoadRules, effects: LoadEffects<T>) {
    this.#rules = rules;
    this.#effects = effects;
  }

  add(record: T): void {
    this.records.push(record);
    this.#sizeBytes += record.sizeBytes;
  }

  /** Whether more records would be of no use for the next step. */
  get isFull(): boolean {
    const { countMax, hasDeadLetters } = this.#rules;
    return hasDeadLetters && this.#failureCount > 0
      ? this.records.length >= Math.max(countMax, PROBES_MAX + 1) ||
        this.#sizeBytes >= 2 * BATCH_BYTES_MAX
      : this.records.length >= countMax || this.#sizeBytes >= BATCH_BYTES_MAX;
  }

  /** Runs the command at least once. @returns `null` if the next step can follow at once. */
  async step(): Promise<Setback | null> {
    const count = this.#isIsolated
      ? 1
      : this.#retriedCount || this.#batchCount();
    let failure = await this.#load(count);
    if (failure === null) return null;
    this.#failureCount++;
    if (!this.#isIsolated) {
      if (this.#retriedCount === 0) {
        this.#hasPartSucceeded = false;
        if (failure.type === "release" && this.#failureCount < BATCH_ATTEMPTS) {
          return this.#setback(failure, count, this.#retryDelayMs());
        }
      }
      this.#retriedCount = count;
      failure = await this.#narrow(count, failure);
      if (failure === null) return null;
      this.#isIsolated = true;
      this.#failureCount ||= 1;
    }
    return await this.#judge(failure);
  }

  #batchCount(): number {
    const countMax = Math.min(this.records.length, this.#rules.countMax);
    let count = 0, sizeBytes = 0;
    while (count < countMax && sizeBytes < BATCH_BYTES_MAX) {
      sizeBytes += this.records[count++].sizeBytes;
    }
    return count;
  }

  /** Loads the records before the first bad one. @returns That record's failure, if there is one. */
  async #narrow(
    count: number,
    ofAll: JobOutcome,
  ): Promise<JobOutcome | null> {
    let failure: JobOutcome | null = ofAll;
    while (count > 1) {
      const half = count >> 1;
      failure = await this.#load(half);
      // If the first half succeeds, the second half need not run to show that it fails.
      count = failure === null ? count - half : half;
    }
    return failure ?? await this.#load(1);
  }

  /** Decides about the first record, which has just failed alone. */
  async #judge(failure: JobOutcome): Promise<Setback | null> {
    const { hasDeadLetters, hasEnd, backoffMaxMs } = this.#rules;
    const isAlone = this.records.length === 1;
    const isRejected = failure.type === "reject";
    const mayRetry = !isRejected && this.#failureCount < ATTEMPTS;
    if (!hasDeadLetters || isAlone && mayRetry) {
      return this.#setback(failure, 1, mayRetry ? this.#retryDelayMs() : null);
    }
    if (isRejected) {
      await this.#park(failure, this.#failureCount);
      return null;
    }
    // The last attempt is kept for the time after another record's success.
    if (this.#failureCount < ATTEMPTS - 1) return null;
    this.#roundCount++;
    if (await (isAlone ? this.#probeEmpty() : this.#probe())) return null;
    const delayMs = Math.max(
      retryDelayMs(this.#roundCount, true, backoffMaxMs),
      OUTAGE_DELAY_MIN_MS,
    );
    return {
      failure,
      count: 1,
      delayMs: hasEnd && this.#roundCount >= ATTEMPTS ? null : delayMs,
      mayBeOutage: true,
    };
  }

  /** One round of step 4. @returns Whether the target works. */
  async #probe(): Promise<boolean> {
    const lastIndex = Math.min(
      PROBE_GROWTH ** this.#roundCount,
      PROBES_MAX,
      this.records.length - 1,
    );
    for (let index = 1; index <= lastIndex; index++) {
      const failure = await this.#run([this.records[index]]);
      if (failure === null) {
        await this.#settleBefore(index);
        return true;
      }
      // Each further record would wait for the timeout too.
      if (failure.code === null && index >= this.#roundCount) break;
    }
    return false;
  }

  /** Step 4 for the only record. @returns Whether the target seems to work. */
  async #probeEmpty(): Promise<boolean> {
    if (this.isTargetInDoubt) return false;
    if ((await this.#effects.run([])).type !== "accept") return false;
    const attemptCount = this.#failureCount + 1;
    const failure = await this.#load(1);
    if (failure === null) return true;
    this.isTargetInDoubt = true;
    await this.#park(failure, attemptCount);
    return true;
  }

  /** Gives the failed records before a loaded one their last attempt. */
  async #settleBefore(loadedIndex: number): Promise<void> {
    for (let index = 0; index < loadedIndex; index++) {
      const attemptCount = (this.#failureCount || 1) + 1;
      const failure = await this.#load(1);
      if (failure === null) return;
      await this.#park(failure, attemptCount);
    }
    await this.#remove(1);
  }

  async #park(failure: JobOutcome, attemptCount: number): Promise<void> {
    await this.#effects.writeDeadLetter(this.records[0], failure, attemptCount);
    await this.#remove(1);
  }

  /** Runs the command for the first records, and removes them if it succeeds. */
  async #load(count: number): Promise<JobOutcome | null> {
    const failure = await this.#run(this.records.slice(0, count));
    if (failure === null) await this.#remove(count);
    return failure;
  }

  async #run(records: readonly T[]): Promise<JobOutcome | null> {
    const outcome = await this.#effects.run(records);
    if (outcome.type !== "accept") return outcome;
    this.isTargetInDoubt = false;
    this.#hasPartSucceeded = true;
    return null;
  }

  async #remove(count: number): Promise<void> {
    const removed = this.records.splice(0, count);
    for (const { sizeBytes } of removed) this.#sizeBytes -= sizeBytes;
    this.#retriedCount = Math.max(this.#retriedCount - count, 0);
    this.#failureCount = this.#roundCount = 0;
    this.#isIsolated = false;
    await this.#effects.commit(removed);
  }

  #retryDelayMs(): number {
    return retryDelayMs(this.#failureCount, false, this.#rules.backoffMaxMs);
  }

  #setback(
    failure: JobOutcome,
    count: number,
    delayMs: number | null,
  ): Setback {
    const mayBeOutage = failure.type !== "reject" && !this.#hasPartSucceeded;
    return { failure, count, delayMs, mayBeOutage };
  }
}
