// How a copy, a backup or a restore retries transient errors, and how it is interrupted.

import { retry } from "../../platform/host/retry.ts";
import { backoffMs } from "../../platform/base/backoff.ts";
import { MINUTE_MS } from "../../platform/base/units.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { ExitError } from "../cli/usage_error.ts";
import { asError, isRetriable } from "../../client/client_error.ts";
import type { Clock } from "../../platform/host/host.ts";
import { ObjectStoreError } from "../../platform/objects/object_store.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";

/** The cluster or the store changed during a step, which must be repeated. */
export class RetryError extends Error {}

/** Is reported at once, because even a short one needs attention. */
export class UrgentRetryError extends RetryError {}

export const BACKOFF = { firstMs: 100, maxMs: 5000 };
/** Shorter outages are not reported. */
export const REPORT_AFTER_MS = 3000;
/** A service's log drops a line that repeats sooner, even if it is about a new outage. */
const REPORT_AGAIN_MS = MINUTE_MS;

export function isTransient(error: unknown): boolean {
  if (error instanceof ObjectStoreError) return error.kind === "unavailable";
  return error instanceof RetryError || isRetriable(error) ||
    (error instanceof KafkaError && error.errorName === "FENCED_LEADER_EPOCH");
}

/** What a long operation needs from its command. */
export interface Job {
  readonly clock: Clock;
  readonly interrupted: AbortSignal;
  /** How long transient errors are retried while nothing succeeds. */
  readonly retryTimeoutMs: number;
  note(line: string): void;
}

/** @throws {ExitError} If the user has interrupted the job. */
export function checkInterrupted({ interrupted }: Job): void {
  if (interrupted.aborted) throw new ExitError(ExitCode.INTERRUPTED);
}

/** Waits for a time, or until the job is interrupted. */
export function delay(
  { clock, interrupted }: Pick<Job, "clock" | "interrupted">,
  ms: number,
): Promise<void> {
  return new Promise((resolve) => {
    if (interrupted.aborted) return resolve();
    const end = () => {
      cancel();
      interrupted.removeEventListener("abort", end);
      resolve();
    };
    const cancel = clock.after(ms, end);
    interrupted.addEventListener("abort", end);
  });
}

/**
 * Repeats `attempt` after transient errors. It calls `progressed` to restart the timeout.
 *
 * @throws The last error, once the timeout has passed.
 */
export async function retrying<T>(
  job: Job,
  attempt: (progressed: () => void) => Promise<T>,
  shouldRetry: (error: unknown) => boolean = isTransient,
): Promise<T> {
  let sinceMs = job.clock.monotonicMs(), failureCount = 0;
  let reported = { message: "", atMs: 0 };
  const progressed = () => {
    sinceMs = job.clock.monotonicMs();
    failureCount = 0;
  };
  checkInterrupted(job);
  return await retry(() => attempt(progressed), {
    isRetriable: (error) => {
      checkInterrupted(job);
      return shouldRetry(error);
    },
    wait: async (_, error) => {
      const nowMs = job.clock.monotonicMs(), stalledMs = nowMs - sinceMs;
      if (stalledMs >= job.retryTimeoutMs) return false;
      const { message } = asError(error);
      const isDue = stalledMs >= REPORT_AFTER_MS ||
        error instanceof UrgentRetryError;
      const isNews = message !== reported.message ||
        nowMs - reported.atMs >= REPORT_AGAIN_MS;
      if (isDue && isNews) {
        reported = { message, atMs: nowMs };
        job.note(`retrying: ${message}`);
      }
      await delay(job, backoffMs(BACKOFF, ++failureCount));
      checkInterrupted(job);
      return true;
    },
  });
}
