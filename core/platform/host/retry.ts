// Repeats a call that has failed.

import { type Clock, sleep } from "./host.ts";

/** Waits before the next attempt. Resolves with false if there is to be none. */
export type RetryWait = (
  failureCount: number,
  error: unknown,
) => Promise<boolean>;

export interface RetryPolicy {
  readonly isRetriable: (error: unknown) => boolean;
  readonly wait: RetryWait;
}

/**
 * Calls `attempt` with 1, 2, 3, … until it succeeds.
 *
 * @throws The last error, once it is not retriable or the policy gives up.
 */
export async function retry<T>(
  attempt: (number: number) => T | Promise<T>,
  { isRetriable, wait }: RetryPolicy,
): Promise<T> {
  for (let number = 1;; number++) {
    try {
      return await attempt(number);
    } catch (error) {
      if (!isRetriable(error) || !await wait(number, error)) throw error;
    }
  }
}

/** Backs off after each failure before `deadlineMs`, which is on the monotonic clock. */
export function backOffUntil(
  clock: Clock,
  deadlineMs: number,
  delayMs: (failureCount: number) => number,
): RetryWait {
  return async (failureCount) => {
    if (clock.monotonicMs() >= deadlineMs) return false;
    await sleep(clock, delayMs(failureCount));
    return true;
  };
}
