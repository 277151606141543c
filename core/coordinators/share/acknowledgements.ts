// Validates the acknowledgement batches of one partition, and turns them into runs of
// offsets with the same type.
//
// Source: KIP-932, KIP-1222.

import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { offsetCount } from "./state_batch.ts";

export const AcknowledgeType = {
  /** The offset has no record. */
  GAP: 0,
  ACCEPT: 1,
  RELEASE: 2,
  REJECT: 3,
  RENEW: 4,
  /** Not on the wire: a release with kq's `isUnseen` flag. */
  RELEASE_UNSEEN: 5,
} as const;

/** As in a request: one type for all offsets, or one for each. */
export interface AcknowledgementBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly acknowledgeTypes: ArrayLike<number>;
  readonly isUnseen?: boolean;
}

export interface Acknowledgement {
  readonly firstOffset: number;
  lastOffset: number;
  readonly type: number;
}

/**
 * @param isRenewAck Whether the request announces renewals.
 * @throws {KafkaError} INVALID_REQUEST.
 */
export function parseAcknowledgements(
  batches: readonly AcknowledgementBatch[],
  isRenewAck: boolean,
): Acknowledgement[] {
  const runs: Acknowledgement[] = [];
  const typeMax = isRenewAck ? AcknowledgeType.RENEW : AcknowledgeType.REJECT;
  let previousOffset = -1;
  for (const batch of batches) {
    const { firstOffset, lastOffset, acknowledgeTypes: types } = batch;
    if (
      firstOffset <= previousOffset || lastOffset < firstOffset ||
      !Number.isSafeInteger(lastOffset)
    ) {
      throw invalid(batch, "batches must ascend and must not overlap");
    }
    if (types.length !== 1 && types.length !== offsetCount(batch)) {
      throw invalid(
        batch,
        `it needs one type or one per offset, not ${types.length}`,
      );
    }
    previousOffset = lastOffset;
    for (let i = 0; i < types.length; i++) {
      if (types[i] < 0 || types[i] > typeMax) {
        throw invalid(batch, `type ${types[i]} is not allowed in this request`);
      }
      const type = batch.isUnseen && types[i] === AcknowledgeType.RELEASE
        ? AcknowledgeType.RELEASE_UNSEEN
        : types[i];
      const last = types.length === 1 ? lastOffset : firstOffset + i;
      const run = runs.at(-1);
      if (run?.type === type && run.lastOffset + 1 === firstOffset + i) {
        run.lastOffset = last;
      } else {runs.push({
          firstOffset: firstOffset + i,
          lastOffset: last,
          type,
        });}
    }
  }
  return runs;
}

function invalid(
  { firstOffset, lastOffset }: AcknowledgementBatch,
  reason: string,
): KafkaError {
  return new KafkaError(
    "INVALID_REQUEST",
    `The acknowledgement of offsets ${firstOffset}-${lastOffset} is invalid: ${reason}.`,
  );
}
