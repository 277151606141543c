// The loop of `kq queue work`: acquires no more records than it has free slots, runs a
// job for each, and acknowledges by the job's exit code. It slows down while jobs keep failing.

import { race } from "../../core/platform/base/race.ts";
import { errorText } from "../../core/tools/cli/item_errors.ts";
import type { ShareReader } from "../../core/tools/queues/share_reading.ts";
import { decodeUtf8Lossy } from "../../core/platform/base/bytes.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { asError } from "../../core/client/client_error.ts";
import {
  ShareConsumer,
  type ShareRecord,
} from "../../core/client/share/share_consumer.ts";
import { FailureBackoff } from "../../core/client/share/failure_backoff.ts";
import {
  deliveryText,
  RecordFates,
} from "../../core/client/share/record_fates.ts";
import type {
  JobOutcome,
  JobRules,
} from "../../core/tools/queues/job_rules.ts";
import type { Job } from "../../core/platform/host/host.ts";

const POLL_MS = 500;
/** Linux limits one variable to 128 KiB. */
const VARIABLE_MAX_CHARS = 32_000;

interface WorkerOptions {
  readonly group: string;
  readonly rules: JobRules;
  readonly concurrency: number;
  readonly jobsMax: number;
  readonly untilEmpty: boolean;
  /** Whether the user has accepted that failed jobs are discarded. */
  readonly mayDiscard: boolean;
  /** @throws {HostError} If the job cannot be started. */
  readonly startJob: (record: ShareRecord) => Job;
}

interface RunningJob {
  /** The latest delivery of its record. */
  record: ShareRecord;
  readonly stop: (reason: string) => void;
}

interface RecordOutcome extends Pick<JobOutcome, "type" | "reason"> {
  readonly record: ShareRecord;
}

export class Worker {
  readonly #context: CommandContext;
  readonly #reader: ShareReader;
  readonly #options: WorkerOptions;
  readonly #backoff: FailureBackoff;
  readonly #fates: RecordFates;
  /** By `recordId`. */
  readonly #running = new Map<string, RunningJob>();
  /** Jobs that run, or whose acknowledgement is delayed or in flight. */
  readonly #unfinished = new Set<Promise<void>>();
  readonly #counts = { accepted: 0, released: 0, rejected: 0, unconfirmed: 0 };
  readonly #stopped = Promise.withResolvers<void>();
  /** Records whose last attempt has failed, without a confirmation; by `recordId`. */
  readonly #maybeDiscarded = new Set<string>();
  #discardedCount = 0;
  #hasUnknownFates = false;
  #isDraining = false;
  #startedCount = 0;
  #signalCount = 0;
  #hasSucceeded = false;
  #failure: Error | null = null;
  #onSlot: (() => void) | null = null;

  constructor(
    context: CommandContext,
    reader: ShareReader,
    options: WorkerOptions,
  ) {
    this.#context = context;
    this.#reader = reader;
    this.#options = options;
    this.#fates = new RecordFates(reader.consumer.cluster, options.group);
    this.#backoff = new FailureBackoff({
      clock: context.host.clock,
      maxMs: options.rules.backoffMaxMs,
      mayDiscard: options.mayDiscard,
      fates: this.#fates,
      held: ShareConsumer.heldRecordsOf(reader.consumer),
      warn: (message) => context.note(message),
      isBusy: () => this.#running.size > 0,
    });
  }

  /** The first call drains; the second also stops the running jobs. */
  stop(): void {
    if (++this.#signalCount > 1) {
      for (const job of this.#running.values()) job.stop("interrupted");
    } else if (this.#running.size > 0) {
      this.#context.note(
        `waiting for ${this.#running.size} running jobs; a second signal stops them`,
      );
    }
    this.#stopped.resolve();
    this.#wake();
  }

  /** @returns The exit code. */
  async run(): Promise<number> {
    await race([this.#reader.start(), this.#stopped.promise]);
    try {
      await this.#acquireAll();
      // Releasing what the last fetch brings would use up a delivery attempt.
      await this.#startJobs(await this.#reader.consumer.drain());
    } finally {
      this.#isDraining = true;
      this.#backoff.releaseAll();
      await Promise.all(this.#unfinished);
    }
    if (this.#failure !== null) throw this.#failure;
    const { unconfirmed, ...counts } = this.#counts;
    this.#context.note(
      Object.entries(counts).map(([name, count]) => `${count} ${name}`).join(
        ", ",
      ) +
        (unconfirmed === 0 ? "" : `, ${unconfirmed} not confirmed`),
    );
    const lostCount = this.#options.mayDiscard
      ? 0
      : this.#discardedCount + this.#maybeDiscarded.size;
    if (lostCount > 0) {
      const were = lostCount === 1 ? "was" : "were";
      const advice = this.#hasUnknownFates
        ? "to check for a dead-letter topic, this user needs DescribeConfigs"
        : "to keep such records, set errors.deadletterqueue.topic.name";
      this.#context.fail(
        `${lostCount} failed record${lostCount === 1 ? "" : "s"} ${
          this.#maybeDiscarded.size > 0 || this.#hasUnknownFates
            ? "may have been"
            : were
        } discarded; ${advice} on group ${this.#options.group}`,
      );
    }
    if (this.#signalCount > 1) return ExitCode.INTERRUPTED;
    return lostCount > 0 ? ExitCode.FAILED : ExitCode.DONE;
  }

  async #acquireAll(): Promise<void> {
    const { concurrency, jobsMax, untilEmpty } = this.#options;
    const { clock } = this.#context.host;
    while (
      this.#signalCount === 0 && this.#failure === null &&
      this.#startedCount < jobsMax
    ) {
      const free = Math.min(
        (this.#backoff.isProbing ? 1 : concurrency) - this.#running.size,
        jobsMax - this.#startedCount,
      );
      const pauseMs = this.#backoff.resumeAtMs - clock.monotonicMs();
      if (free <= 0 || pauseMs > 0) {
        const { promise, resolve } = Promise.withResolvers<void>();
        this.#onSlot = resolve;
        const cancel = pauseMs > 0 ? clock.after(pauseMs, resolve) : null;
        await promise;
        cancel?.();
        continue;
      }
      await this.#startJobs(await this.#reader.poll(POLL_MS, free));
      if (
        untilEmpty && this.#unfinished.size === 0 &&
        await this.#reader.isEmpty()
      ) return;
    }
  }

  async #startJobs(records: readonly ShareRecord[]): Promise<void> {
    if (this.#signalCount > 1) return;
    for (const record of records) {
      const running = this.#running.get(recordId(record));
      if (running !== undefined) {
        // A new leader or a lost connection: the running job takes over the new lock.
        running.record = record;
        continue;
      }
      if (this.#backoff.isProbing && await this.#backoff.defers(record)) {
        continue;
      }
      const finished = this.#process(record).finally(() =>
        this.#unfinished.delete(finished)
      );
      this.#unfinished.add(finished);
    }
  }

  async #process(delivered: ShareRecord): Promise<void> {
    this.#startedCount++;
    this.#maybeDiscarded.delete(recordId(delivered));
    // The group's settings may be unavailable by the time that the job fails.
    if (delivered.deliveryCount > 1) void this.#fates.attemptsLeft(delivered);
    const { record, type, reason } = await this.#runJob(delivered);
    const place = deliveryText(record);
    if (type === "release") await this.#delayRetry(record, reason);
    const confirmed = this.#reader.consumer.acknowledge(record, type);
    if (type === "accept") this.#backoff.succeeded();
    this.#wake();
    const error = await confirmed;
    const fate = type === "accept" ? null : await this.#fates.of(record, type);
    if (fate?.isUnknown) this.#hasUnknownFates = true;
    if (error !== null) {
      this.#counts.unconfirmed++;
      if (fate?.isDiscarded) this.#maybeDiscarded.add(recordId(record));
      this.#context.note(
        `${place}: cannot ${type} the record, so it may be ${
          fate?.isDiscarded ? "discarded or " : ""
        }delivered again: ${errorText(error)}`,
      );
      return;
    }
    const outcome = ({
      accept: "accepted",
      release: "released",
      reject: "rejected",
    } as const)[type];
    this.#counts[outcome]++;
    if (type === "accept") return;
    if (fate?.isDiscarded) this.#discardedCount++;
    this.#context.note(
      `${place}: ${reason}; ${outcome}${fate === null ? "" : `; ${fate.text}`}`,
    );
  }

  /** Resolves when a failed record should be released. Its slot is free meanwhile. */
  async #delayRetry(record: ShareRecord, reason: string): Promise<void> {
    if (this.#isDraining) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const wasProbing = this.#backoff.isProbing;
    this.#backoff.failed(record, resolve);
    if (this.#backoff.isProbing && !wasProbing) {
      this.#context.note(
        `jobs keep failing (${reason}); running one at a time, with pauses, until one succeeds`,
      );
    }
    this.#wake();
    // After the last attempt there is no retry to delay.
    await race([
      promise,
      this.#fates.of(record, "release").then((fate) =>
        fate === null ? promise : undefined
      ),
    ]);
  }

  async #runJob(record: ShareRecord): Promise<RecordOutcome> {
    const { rules, startJob } = this.#options;
    let job: Job;
    try {
      job = startJob(record);
    } catch (error) {
      this.#failure ??= asError(error);
      return { record, type: "release", reason: "the job did not start" };
    }
    const { outcome, stop } = rules.supervise(job);
    const running: RunningJob = { record, stop };
    this.#running.set(recordId(record), running);
    const { type, reason, fatal = null } = await outcome;
    this.#running.delete(recordId(record));
    this.#failure ??= fatal;
    return { record: running.record, type, reason };
  }

  #wake(): void {
    this.#onSlot?.();
    this.#onSlot = null;
    this.#reader.consumer.wakeup();
  }
}

/** The timestamp distinguishes a record from one at the same offset of a recreated topic. */
function recordId(
  { topic, partition, offset, timestampMs }: ShareRecord,
): string {
  return `${topic}:${partition}:${offset}:${timestampMs}`;
}

/** A key or headers that the environment cannot hold are passed as empty; `--format` has them. */
export function recordVariables(record: ShareRecord): Record<string, string> {
  const fitting = (text: string) =>
    text.length > VARIABLE_MAX_CHARS || text.includes("\0") ? "" : text;
  const headers = record.headers.map((
    { key, value },
  ) => [key, value && decodeUtf8Lossy(value)]);
  return {
    KQ_RECORD_TOPIC: record.topic,
    KQ_RECORD_PARTITION: `${record.partition}`,
    KQ_RECORD_OFFSET: `${record.offset}`,
    KQ_RECORD_TIMESTAMP: `${record.wideTimestampMs ?? record.timestampMs}`,
    KQ_RECORD_DELIVERY_COUNT: `${record.deliveryCount}`,
    KQ_RECORD_KEY: fitting(
      record.key === null ? "" : decodeUtf8Lossy(record.key),
    ),
    KQ_RECORD_HEADERS: fitting(JSON.stringify(Object.fromEntries(headers))),
  };
}
