// Reports the failed partitions of topics whose other partitions continue, and schedules
// their retries. A stopped partition is retried by opening its topic again.

import type { Clock } from "../../platform/host/host.ts";
import { ERROR } from "../../platform/logging/logger.ts";
import type { FlowLog } from "./flow_log.ts";
import type { StateStore } from "./state_store.ts";
import type { MirroredPartition } from "./partition.ts";
import { isRetriable } from "./topic_errors.ts";

/** How long a failure that may be transient lasts before it is reported. */
const REPORT_AFTER_MS = 10_000;
const BACKOFF_MIN_MS = 1000;
const BACKOFF_MAX_MS = 10_000;

interface Failure {
  /** When a partition of the topic first stopped or became unreadable. */
  readonly sinceMs: number;
  /** What the state store and the log have. */
  reported?: string;
}

export class FailedPartitions {
  readonly #clock: Clock;
  readonly #store: StateStore;
  readonly #log: FlowLog;
  /** By topic. */
  readonly #failures = new Map<string, Failure>();

  constructor(clock: Clock, store: StateStore, log: FlowLog) {
    this.#clock = clock;
    this.#store = store;
    this.#log = log;
  }

  reasonOf(topic: string): string | undefined {
    return this.#failures.get(topic)?.reported;
  }

  /** The backoff is as long as the failure has lasted, within limits. */
  isDueForRetry(
    topic: string,
    partitions: readonly MirroredPartition[],
  ): boolean {
    const failure = this.#failures.get(topic);
    const atMs = partitions.find(({ stopped }) => stopped)?.stopped?.atMs;
    if (failure === undefined || atMs === undefined) return false;
    const lastedMs = Math.max(atMs - failure.sinceMs, BACKOFF_MIN_MS);
    return this.#clock.monotonicMs() - atMs >=
      Math.min(lastedMs, BACKOFF_MAX_MS);
  }

  /** @param isOnTrial Whether a topic has a partition that has made no progress since it was opened. */
  async report(
    running: ReadonlyMap<string, readonly MirroredPartition[]>,
    isOnTrial: (topic: string) => boolean,
  ): Promise<void> {
    for (const topic of this.#failures.keys()) {
      if (!running.has(topic)) this.#failures.delete(topic);
    }
    for (const [topic, partitions] of running) {
      const failed = partitions.find(({ stopped, readFailure }) =>
        stopped ?? readFailure
      );
      if (failed !== undefined) await this.#onFailed(failed);
      else if (!isOnTrial(topic)) await this.#onRecovered(topic);
    }
  }

  async #onFailed(
    { topic, partition, stopped, readFailure }: MirroredPartition,
  ): Promise<void> {
    const failure = this.#failures.get(topic) ??
      { sinceMs: stopped?.atMs ?? readFailure!.sinceMs };
    this.#failures.set(topic, failure);
    const isEarly =
      this.#clock.monotonicMs() - failure.sinceMs < REPORT_AFTER_MS;
    if (isEarly && (stopped === undefined || isRetriable(stopped.error))) {
      return;
    }
    const reason = stopped === undefined
      ? `partition ${partition} waits, and readable partitions continue: ${
        readFailure!.reason
      }`
      : `partition ${partition} is stopped, and healthy partitions continue: ${stopped.error.message}`;
    if (reason === failure.reported) return;
    await this.#store.changeNote(topic, { stopped: reason });
    failure.reported = reason;
    this.#log.note(`${topic}: ${reason}`, ERROR);
  }

  async #onRecovered(topic: string): Promise<void> {
    if (this.reasonOf(topic) !== undefined) {
      await this.#store.changeNote(topic, { stopped: undefined });
      this.#log.note(`${topic} resumes`);
    }
    this.#failures.delete(topic);
  }
}
