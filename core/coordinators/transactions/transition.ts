// The result of a decision about a transactional id, and the steps that several
// decisions share. All are pure functions from a state and a time to the next state.

import { assert } from "../../platform/base/assert.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  EPOCH_PER_TRANSACTION,
  isExhausted,
  isPrepared,
  NO_PRODUCER_ID,
  noPartitions,
  PRODUCER_EPOCH_MAX,
  type TransactionState,
} from "./transaction_state.ts";

/** The state to store, and the response to send once that is durable. */
export interface Transition<T> {
  /** `null` leaves the state as it is. */
  readonly next: TransactionState | null;
  readonly response: T;
}

/** The decision needs an unused producer id; decide again with one. */
export const NEEDS_PRODUCER_ID = "needsProducerId";
export type NeedsProducerId = typeof NEEDS_PRODUCER_ID;

/** How an ongoing transaction is to end. */
interface End {
  readonly isCommit: boolean;
  /** From `EPOCH_PER_TRANSACTION` on, the producer continues with a new epoch. */
  readonly clientVersion: number;
  readonly nowMs: number;
  /** Used if the epochs of the current producer id run out. */
  readonly freshProducerId: number | null;
}

/**
 * Decides the end of a transaction. If the producer's epoch is bumped, the markers
 * already carry the new one, so that late writes from this transaction cannot enter the
 * next.
 */
export function prepareEnd(
  state: TransactionState,
  { isCommit, clientVersion, nowMs, freshProducerId }: End,
): TransactionState | NeedsProducerId {
  const status = isCommit ? "PrepareCommit" : "PrepareAbort";
  const ended = {
    ...state,
    status,
    updateTimeMs: nowMs,
    clientVersion,
  } as const;
  if (clientVersion < EPOCH_PER_TRANSACTION) return ended;
  const isLast = isExhausted(state.producerEpoch);
  if (isLast && freshProducerId === null) return NEEDS_PRODUCER_ID;
  return {
    ...ended,
    producerEpoch: nextEpoch(state),
    lastProducerEpoch: state.producerEpoch,
    previousProducerId: NO_PRODUCER_ID,
    nextProducerId: isLast ? freshProducerId! : NO_PRODUCER_ID,
  };
}

/**
 * Aborts the transaction of a producer that is being fenced. Client version 0 shows that
 * the producer did not request this abort, so a late request from it is not mistaken for
 * a retry.
 *
 * @param lastProducerEpoch The epoch from which the producer itself may continue; -1 if
 * another replaces it.
 */
export function prepareFence(
  state: TransactionState,
  lastProducerEpoch: number,
  nowMs: number,
): TransactionState {
  return {
    ...state,
    status: "PrepareAbort",
    producerEpoch: nextEpoch(state),
    lastProducerEpoch,
    previousProducerId: NO_PRODUCER_ID,
    nextProducerId: NO_PRODUCER_ID,
    updateTimeMs: nowMs,
    clientVersion: 0,
  };
}

/** All partitions have their marker: the transaction is over. */
export function complete(
  prepared: TransactionState,
  nowMs: number,
): TransactionState {
  assert(isPrepared(prepared), "Only a prepared transaction completes");
  const isRotated = prepared.nextProducerId !== NO_PRODUCER_ID;
  return {
    ...prepared,
    status: prepared.status === "PrepareCommit"
      ? "CompleteCommit"
      : "CompleteAbort",
    producerId: isRotated ? prepared.nextProducerId : prepared.producerId,
    producerEpoch: isRotated ? 0 : prepared.producerEpoch,
    previousProducerId: isRotated
      ? prepared.producerId
      : prepared.previousProducerId,
    nextProducerId: NO_PRODUCER_ID,
    partitions: noPartitions,
    updateTimeMs: nowMs,
  };
}

/**
 * The next state of a transaction that has timed out; `null` if it has not. A producer
 * that takes a new epoch from the response may still request the abort and continue; any
 * other continues through InitProducerId.
 */
export function timeOut(
  state: TransactionState,
  nowMs: number,
  freshProducerId: number | null,
): TransactionState | NeedsProducerId | null {
  const { status, startTimeMs, timeoutMs, clientVersion } = state;
  if (status !== "Ongoing" || startTimeMs + timeoutMs >= nowMs) return null;
  if (clientVersion < EPOCH_PER_TRANSACTION) {
    return prepareFence(state, state.producerEpoch, nowMs);
  }
  return prepareEnd(state, {
    isCommit: false,
    clientVersion,
    nowMs,
    freshProducerId,
  });
}

/** A state that a broken coordinator left at the last epoch can still be ended. */
function nextEpoch({ producerEpoch }: TransactionState): number {
  return Math.min(producerEpoch + 1, PRODUCER_EPOCH_MAX);
}

export function concurrent(state: TransactionState): KafkaError {
  return new KafkaError(
    "CONCURRENT_TRANSACTIONS",
    `The last transaction of "${state.transactionalId}" is still being ended.`,
  );
}

export function unknownId(transactionalId: string): KafkaError {
  return new KafkaError(
    "INVALID_PRODUCER_ID_MAPPING",
    `Transactional id "${transactionalId}" has no producer, or has expired.`,
  );
}

/** @throws {KafkaError} INVALID_PRODUCER_ID_MAPPING, PRODUCER_FENCED. */
export function assertOwner(
  state: TransactionState,
  producer: { readonly producerId: number; readonly producerEpoch: number },
): void {
  const { transactionalId, producerId, producerEpoch } = state;
  if (producer.producerId !== producerId) {
    throw new KafkaError(
      "INVALID_PRODUCER_ID_MAPPING",
      `Transactional id "${transactionalId}" belongs to producer ${producerId}, not ${producer.producerId}.`,
    );
  }
  if (producer.producerEpoch !== producerEpoch) {
    throw new KafkaError(
      "PRODUCER_FENCED",
      `Transactional id "${transactionalId}" is at epoch ${producerEpoch}, not ${producer.producerEpoch}.`,
    );
  }
}

/** Checks a transition that a request causes. @throws {AssertionError} */
export function assertTransition(
  before: TransactionState | undefined,
  next: TransactionState,
): void {
  if (before === undefined) {
    return assert(
      next.status === "Empty",
      "A transactional id starts as Empty",
    );
  }
  assert(
    !isPrepared(before),
    "No request changes a transaction that is decided",
  );
  assert(
    before.producerId !== next.producerId ||
      next.producerEpoch >= before.producerEpoch,
    "A producer epoch never decreases",
  );
  assert(
    before.status !== "Ongoing" || next.status === "Ongoing" ||
      isPrepared(next),
    "An ongoing transaction ends only through a prepared state",
  );
}
