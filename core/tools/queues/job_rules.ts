// The failure rules that `queue work` and the loader of `consume` share: when a job is stopped,
// and what its exit code means.

import { shareConsumerConfig } from "../../platform/config/client/share_consumer_config.ts";
import { type Clock, type Job, sleep } from "../../platform/host/host.ts";
import type { JobFlags } from "../cli/args/job_flags.ts";
import { ExitError } from "../cli/usage_error.ts";

/** EX_DATAERR of sysexits.h. */
const REJECT_CODE = 65;
/** A shell's exit codes for a command that is not executable, or not found. */
const CANNOT_RUN_CODES = [126, 127];
const BACKOFF_MAX = "share.failure.backoff.max.ms";
/** Between SIGTERM and SIGKILL. */
const KILL_AFTER_MS = 5000;
/** How often a stopped job is checked for remaining processes. */
const EXIT_POLL_MS = 50;

export interface JobOutcome {
  /** `release` asks for another attempt. */
  readonly type: "accept" | "release" | "reject";
  readonly reason: string;
  /** `null` if kq has stopped the job. */
  readonly code: number | null;
  /** Set if no job can succeed, so that further attempts would only use up records. */
  readonly fatal?: ExitError;
}

export interface SupervisedJob {
  readonly outcome: Promise<JobOutcome>;
  /** Sends SIGTERM, and later SIGKILL. The job then counts as failed. */
  stop(reason: string): void;
}

export class JobRules {
  /** The longest delay before a retry. */
  readonly backoffMaxMs: number;
  readonly #clock: Clock;
  readonly #rejectCodes: readonly number[];
  readonly #timeoutMs: number | null;
  #hasSucceeded = false;

  constructor(
    clock: Clock,
    flags: JobFlags,
    config: ReadonlyMap<string, string>,
  ) {
    this.#clock = clock;
    this.#rejectCodes = flags["reject-code"].length > 0
      ? flags["reject-code"]
      : [REJECT_CODE];
    this.#timeoutMs = flags["job-timeout"] || null;
    this.backoffMaxMs = flags["max-backoff"] ?? Number(
      config.get(BACKOFF_MAX) ?? shareConsumerConfig.rows[BACKOFF_MAX].default,
    );
  }

  /** Applies the timeout to a job that has just started, and judges its end. */
  supervise(job: Job): SupervisedJob {
    const clock = this.#clock, timeoutMs = this.#timeoutMs;
    const timers: (() => void)[] = [];
    let stopReason: string | null = null;
    let isKilled = false;
    const stop = (reason: string): void => {
      stopReason ??= reason;
      job.signal("SIGTERM");
      timers.push(clock.after(KILL_AFTER_MS, () => {
        isKilled = true;
        job.signal("SIGKILL");
      }));
    };
    if (timeoutMs !== null) {
      timers.push(
        clock.after(timeoutMs, () => stop(`timed out after ${timeoutMs} ms`)),
      );
    }
    const outcome = job.ended.then(async (code): Promise<JobOutcome> => {
      // The job's children must not work on a record that is delivered again.
      while (stopReason !== null && !isKilled && job.signal(0)) {
        await sleep(clock, EXIT_POLL_MS);
      }
      for (const cancel of timers) cancel();
      // A program may exit with 0 on SIGTERM although its work is not done.
      return stopReason === null
        ? this.#outcomeOf(code)
        : { type: "release", reason: stopReason, code: null };
    });
    return { outcome, stop };
  }

  #outcomeOf(code: number): JobOutcome {
    const type = code === 0
      ? "accept"
      : this.#rejectCodes.includes(code)
      ? "reject"
      : "release";
    this.#hasSucceeded ||= type === "accept";
    const cannotRun = type === "release" && CANNOT_RUN_CODES.includes(code) &&
      !this.#hasSucceeded;
    return {
      type,
      reason: `exit code ${code}`,
      code,
      ...cannotRun && {
        fatal: new ExitError(
          code,
          `stopped: a job exited with ${code} (command not found or not executable) before any job succeeded; check the command`,
        ),
      },
    };
  }
}
