// Delays between retries: three fixed ones, and exponential backoff, which doubles the
// delay after each failure up to a limit.

/** While a peer is briefly busy with an earlier change. */
export const BUSY_BACKOFF_MS = 20;
/** After a failed request. This is the default of Kafka's `retry.backoff.ms`. */
export const RETRY_BACKOFF_MS = 100;
/** After failed work that no request waits for. */
export const BACKGROUND_BACKOFF_MS = 1000;

/** The delay after the first failure, and the longest delay. */
export interface Backoff {
  readonly firstMs: number;
  readonly maxMs: number;
}

/** The fraction by which a delay varies, so that clients do not retry together. */
const JITTER = 0.2;

/**
 * The delay after `failureCount` consecutive failures.
 *
 * @param random Returns a number in [0, 1). Without it the delay has no jitter.
 */
export function backoffMs(
  backoff: Backoff,
  failureCount: number,
  random?: () => number,
): number {
  const exponent = Math.min(Math.max(failureCount - 1, 0), 30);
  const meanMs = Math.min(backoff.firstMs * 2 ** exponent, backoff.maxMs);
  if (random === undefined) return meanMs;
  return meanMs * (1 - JITTER + 2 * JITTER * random());
}

/** The delay after `previousMs`, for callers that do not count failures. */
export function nextBackoffMs(previousMs: number, maxMs: number): number {
  return Math.min(2 * previousMs, maxMs);
}
