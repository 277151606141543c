// The loop of `kq queue work`: acquires no more records than it has free slots, runs a
// job for each, and acknowledges by the job's exit code.

import { errorText } from "../../core/tools/admin/connect.ts";
import type { ShareReader } from "../../core/tools/admin/share_reading.ts";
import { decodeUtf8Lossy } from "../../core/platform/base/bytes.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import { asError } from "../../core/client/client_error.ts";
import type {
  AcknowledgeType,
  ShareRecord,
} from "../../core/client/share/share_consumer.ts";
import type { Job } from "../../core/platform/host/deno/commands.ts";

const POLL_MS = 500;
/** Between SIGTERM and SIGKILL. */
const KILL_AFTER_MS = 5000;
/** How often a stopped job is checked for remaining processes. */
const EXIT_POLL_MS = 50;
/** A shell's exit codes for a command that is not executable, or not found. */
const CANNOT_RUN_CODES = [126, 127];
/** Linux limits one variable to 128 KiB. */
const VARIABLE_MAX_CHARS = 32_000;

interface WorkerOptions {
  readonly concurrency: number;
  readonly rejectCodes: readonly number[];
  readonly jobTimeoutMs: number | null;
  readonly jobsMax: number;
  readonly untilEmpty: boolean;
  /** @throws {HostError} If the job cannot be started. */
  readonly startJob: (record: ShareRecord) => Job;
}

export class Worker {
  readonly #context: CommandContext;
  readonly #reader: ShareReader;
  readonly #options: WorkerOptions;
  /** For each running job, how to stop it. */
  readonly #running = new Set<(reason: string) => void>();
  /** Jobs that run, or whose acknowledgement is in flight. */
  readonly #unfinished = new Set<Promise<void>>();
  readonly #counts = { accepted: 0, released: 0, rejected: 0, unconfirmed: 0 };
  readonly #stopped = Promise.withResolvers<void>();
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
  }

  /** The first call drains; the second also stops the running jobs. */
  stop(): void {
    if (++this.#signalCount > 1) {
      for (const stopJob of this.#running) stopJob("interrupted");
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
    await Promise.race([this.#reader.start(), this.#stopped.promise]);
    try {
      await this.#acquireAll();
      // Releasing what the last fetch brings would use up a delivery attempt.
      this.#startJobs(await this.#reader.consumer.drain());
    } finally {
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
    return this.#signalCount > 1 ? ExitCode.INTERRUPTED : ExitCode.DONE;
  }

  async #acquireAll(): Promise<void> {
    const { concurrency, jobsMax, untilEmpty } = this.#options;
    while (
      this.#signalCount === 0 && this.#failure === null &&
      this.#startedCount < jobsMax
    ) {
      const free = Math.min(
        concurrency - this.#running.size,
        jobsMax - this.#startedCount,
      );
      if (free === 0) {
        await new Promise<void>((resolve) => this.#onSlot = resolve);
        continue;
      }
      this.#startJobs(await this.#reader.poll(POLL_MS, free));
      if (
        untilEmpty && this.#unfinished.size === 0 &&
        await this.#reader.isEmpty()
      ) return;
    }
  }

  #startJobs(records: readonly ShareRecord[]): void {
    if (this.#signalCount > 1) return;
    for (const record of records) {
      const finished = this.#process(record).finally(() =>
        this.#unfinished.delete(finished)
      );
      this.#unfinished.add(finished);
    }
  }

  async #process(record: ShareRecord): Promise<void> {
    this.#startedCount++;
    const { type, reason } = await this.#runJob(record);
    const confirmed = this.#reader.consumer.acknowledge(record, type);
    this.#wake();
    const error = await confirmed;
    const place =
      `${record.topic}:${record.partition} offset ${record.offset}, attempt ${record.deliveryCount}`;
    if (error !== null) {
      this.#counts.unconfirmed++;
      this.#context.note(
        `${place}: cannot ${type} the record, so it may be delivered again: ${
          errorText(error)
        }`,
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
    const fate = await this.#reader.fateOf(record, type);
    this.#context.note(
      `${place}: ${reason}; ${outcome}${fate === null ? "" : `; ${fate}`}`,
    );
  }

  async #runJob(
    record: ShareRecord,
  ): Promise<{ type: Exclude<AcknowledgeType, "renew">; reason: string }> {
    const { clock } = this.#context.host;
    const { jobTimeoutMs, rejectCodes, startJob } = this.#options;
    let job: Job;
    try {
      job = startJob(record);
    } catch (error) {
      this.#failure ??= asError(error);
      return { type: "release", reason: "the job did not start" };
    }
    const timers: (() => void)[] = [];
    let stopReason: string | null = null;
    let isKilled = false;
    const stopJob = (reason: string) => {
      stopReason ??= reason;
      job.signal("SIGTERM");
      timers.push(clock.after(KILL_AFTER_MS, () => {
        isKilled = true;
        job.signal("SIGKILL");
      }));
    };
    if (jobTimeoutMs !== null) {
      timers.push(
        clock.after(
          jobTimeoutMs,
          () => stopJob(`timed out after ${jobTimeoutMs} ms`),
        ),
      );
    }
    this.#running.add(stopJob);
    const code = await job.ended;
    // The job's children must not work on a record that is delivered again.
    while (stopReason !== null && !isKilled && job.signal(0)) {
      await new Promise<void>((resolve) => clock.after(EXIT_POLL_MS, resolve));
    }
    this.#running.delete(stopJob);
    for (const cancel of timers) cancel();
    // A program may exit with 0 on SIGTERM although its work is not done.
    if (stopReason !== null) return { type: "release", reason: stopReason };
    const type = code === 0
      ? "accept"
      : rejectCodes.includes(code)
      ? "reject"
      : "release";
    this.#hasSucceeded ||= type === "accept";
    // A broken script would use up the delivery attempts of every record.
    if (
      type === "release" && CANNOT_RUN_CODES.includes(code) &&
      !this.#hasSucceeded
    ) {
      this.#failure ??= new ExitError(
        code,
        `stopped: a job exited with ${code} (command not found or not executable) before any job succeeded; check the command`,
      );
    }
    return { type, reason: `exit code ${code}` };
  }

  #wake(): void {
    this.#onSlot?.();
    this.#onSlot = null;
    this.#reader.consumer.wakeup();
  }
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
