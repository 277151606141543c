// Waits for stable broker responses. Loading and completing states are retried, because
// brokers differ in how long they take.

import {
  errorByCode,
  type ErrorName,
} from "../../../core/platform/wire/kafka/errors.ts";

/** Errors after which the same request may get a different response. */
const NOT_YET: ReadonlySet<ErrorName> = new Set([
  "CONCURRENT_TRANSACTIONS",
  "NOT_COORDINATOR",
  "COORDINATOR_NOT_AVAILABLE",
  "COORDINATOR_LOAD_IN_PROGRESS",
]);
const TRIES = 200;

export function nameOf(code: number): ErrorName {
  return errorByCode(code).name;
}

/** Retries until the response is stable. */
export async function settled<T>(
  send: () => Promise<T>,
  codeOf: (response: T) => number,
): Promise<T> {
  for (let tries = 0;; tries++) {
    const response = await send();
    if (!NOT_YET.has(nameOf(codeOf(response))) || tries === TRIES) {
      return response;
    }
    await new Promise((done) => setTimeout(done, 20));
  }
}
