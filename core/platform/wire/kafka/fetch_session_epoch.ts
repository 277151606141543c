// Fetch session epochs, as used by consumers, followers and leaders.
//
// Source: KIP-227 (fetch sessions).

/** The epoch of a full fetch request that opens a session. */
export const INITIAL_EPOCH = 0;

/** The epoch of a full fetch request that closes its session or has none. */
export const FINAL_EPOCH = -1;

const EPOCH_MAX = 2 ** 31 - 1;

/** The epoch that follows `epoch`. It wraps to 1, because 0 opens a session. */
export function nextSessionEpoch(epoch: number): number {
  return epoch === EPOCH_MAX ? 1 : epoch + 1;
}

/**
 * The epoch of a fetcher's next request after a successful response.
 *
 * @param sessionId From the response. If it is 0, the broker keeps no session and
 * the next request is a full fetch.
 */
export function epochAfterResponse(sessionId: number, epoch: number): number {
  return sessionId === 0 ? INITIAL_EPOCH : nextSessionEpoch(epoch);
}
