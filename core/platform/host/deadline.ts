// Limits how long a caller waits for a promise.

import type { Clock } from "./host.ts";

/**
 * The outcome of `work`, or that of `onTimeout` if the time passes first. Late work keeps
 * running, and its outcome is ignored.
 *
 * @param timeoutMs `Infinity` for no limit.
 * @param onTimeout Returns a substitute for the result, or throws.
 */
export function withDeadline<T, U>(
  clock: Clock,
  timeoutMs: number,
  work: Promise<T>,
  onTimeout: () => U,
): Promise<T | U> {
  if (timeoutMs === Infinity) return work;
  return new Promise((resolve, reject) => {
    const cancel = clock.after(Math.max(0, timeoutMs), () => {
      try {
        resolve(onTimeout());
      } catch (error) {
        reject(error);
      }
    });
    work.then((value) => {
      cancel();
      resolve(value);
    }, (error) => {
      cancel();
      reject(error);
    });
  });
}
