// InitProducerId for a transactional id: a new or restarted producer gets an epoch
// above all earlier ones, which fences the earlier producers.
//
//   no state              a new producer id, epoch 0
//   Ongoing               the open transaction is aborted first
//   Prepare…              CONCURRENT_TRANSACTIONS: the client retries
//   else                  the next epoch; a new id if the epochs run out
//
// A producer that sends its id and epoch bumps its own epoch (KIP-360). It is rejected
// if another producer has replaced it, and a retry gets the same response.

import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { InitProducerIdOf, ProducerIdAndEpoch } from "./requests.ts";
import {
  isExhausted,
  isPrepared,
  NO_PRODUCER_EPOCH,
  NO_PRODUCER_ID,
  NO_START_TIME,
  noPartitions,
  PRODUCER_EPOCH_MAX,
  type TransactionState,
} from "./transaction_state.ts";
import {
  concurrent,
  NEEDS_PRODUCER_ID,
  type NeedsProducerId,
  prepareFence,
  type Transition,
} from "./transition.ts";

/** The open transaction has to end; then the request is decided again. */
interface AbortFirst {
  readonly abortFirst: TransactionState;
}

/** @throws {KafkaError} CONCURRENT_TRANSACTIONS, PRODUCER_FENCED. */
export function initProducerId(
  state: TransactionState | undefined,
  request: InitProducerIdOf,
  nowMs: number,
  freshProducerId: number | null,
): Transition<ProducerIdAndEpoch> | AbortFirst | NeedsProducerId {
  const { transactionalId, transactionTimeoutMs: timeoutMs } = request;
  const idle = {
    transactionalId,
    timeoutMs,
    status: "Empty",
    partitions: noPartitions,
    startTimeMs: NO_START_TIME,
    updateTimeMs: nowMs,
    nextProducerId: NO_PRODUCER_ID,
    clientVersion: 0,
  } as const;
  if (state === undefined) {
    if (freshProducerId === null) return NEEDS_PRODUCER_ID;
    return respond({
      ...idle,
      producerId: freshProducerId,
      producerEpoch: 0,
      previousProducerId: NO_PRODUCER_ID,
      lastProducerEpoch: NO_PRODUCER_EPOCH,
    });
  }
  if (isPrepared(state)) throw concurrent(state);
  const known = knownEpoch(state, request);
  if (state.status === "Ongoing") {
    return { abortFirst: prepareFence(state, known, nowMs) };
  }
  const { producerId, producerEpoch, previousProducerId } = state;
  const isRepeated = known !== NO_PRODUCER_EPOCH &&
    (known !== producerEpoch || request.producerId !== producerId);
  if (isRepeated && producerEpoch < PRODUCER_EPOCH_MAX) {
    const lastProducerEpoch = known;
    const same = { producerId, producerEpoch, previousProducerId };
    return respond({ ...idle, ...same, lastProducerEpoch });
  }
  if (isExhausted(producerEpoch)) {
    if (freshProducerId === null) return NEEDS_PRODUCER_ID;
    return respond({
      ...idle,
      producerId: freshProducerId,
      producerEpoch: 0,
      previousProducerId: producerId,
      lastProducerEpoch: known,
    });
  }
  return respond({
    ...idle,
    producerId,
    producerEpoch: producerEpoch + 1,
    previousProducerId: NO_PRODUCER_ID,
    lastProducerEpoch: known,
  });
}

/**
 * The epoch from which an existing producer continues; -1 for a new producer.
 *
 * @throws {KafkaError} PRODUCER_FENCED: another producer replaced it.
 */
function knownEpoch(
  state: TransactionState,
  request: InitProducerIdOf,
): number {
  const { producerId, producerEpoch } = request;
  if (producerId === NO_PRODUCER_ID) return NO_PRODUCER_EPOCH;
  const isLatest = producerId === state.producerId &&
    producerEpoch === state.producerEpoch;
  const isBefore = producerEpoch === state.lastProducerEpoch &&
    state.status !== "Ongoing" &&
    (producerId === state.producerId ||
      producerId === state.previousProducerId);
  if (!isLatest && !isBefore) {
    throw new KafkaError(
      "PRODUCER_FENCED",
      `Transactional id "${state.transactionalId}" is at producer ${state.producerId}, epoch ${state.producerEpoch}, not at ${producerId}, epoch ${producerEpoch}.`,
    );
  }
  return producerEpoch;
}

function respond(next: TransactionState): Transition<ProducerIdAndEpoch> {
  const { producerId, producerEpoch } = next;
  return { next, response: { producerId, producerEpoch } };
}
