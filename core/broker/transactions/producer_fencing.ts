// The error returned to a producer that has been fenced by another.
//
// Requests of older versions come from clients that do not know PRODUCER_FENCED, and
// expect INVALID_PRODUCER_EPOCH instead.
//
// Source: KIP-588.

import { ErrorCode } from "../../platform/wire/kafka/errors.ts";

/** First versions whose clients know PRODUCER_FENCED. */
const FENCED_SINCE = {
  addOffsetsToTxn: 2,
  addPartitionsToTxn: 2,
  endTxn: 2,
  initProducerId: 4,
} as const;

/**
 * Maps an error code to one that clients of a version know.
 *
 * @param api The API that the version belongs to.
 */
export function fencingCode(
  errorCode: number,
  api: keyof typeof FENCED_SINCE,
  apiVersion: number,
): number {
  return errorCode === ErrorCode.PRODUCER_FENCED &&
      apiVersion < FENCED_SINCE[api]
    ? ErrorCode.INVALID_PRODUCER_EPOCH
    : errorCode;
}
