// Checks a batch or a transaction marker against the partition's state for its
// producer. These checks change nothing.
//
// Source: KIP-98, KIP-360, KIP-890; observed on Kafka 3.9. A batch that is not the
// next one is out of order, however old its number is: it may be a new record of a
// producer whose broker has lost its disk, and clients take a duplicate for stored.

import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { ProducerEntry } from "./producer_entry.ts";
import type { ProducerBatch, TransactionMarker } from "./producer_batch.ts";
import { sequenceAfter } from "../../platform/record/sequence.ts";

/** How a producer's transaction is to end, as its coordinator decided. */
export interface TransactionEnd {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly isCommit: boolean;
  /** The coordinator epoch: a marker with an older one is rejected. */
  readonly coordinatorEpoch: number;
  /**
   * Whether the epoch is above that of the transaction's records, as it is if every
   * transaction has its own epoch. A late marker then cannot be mistaken for that of the
   * next transaction.
   */
  readonly isEpochRaised?: boolean;
}

/** The sequence number of a batch's last record. */
export function lastSequenceOf(batch: ProducerBatch): number {
  return sequenceAfter(batch.baseSequence, batch.lastOffset - batch.baseOffset);
}

/** @throws {KafkaError} INVALID_PRODUCER_EPOCH if a newer epoch was seen. */
export function checkEpoch(
  entry: ProducerEntry,
  producerEpoch: number,
  name: string,
): void {
  if (producerEpoch >= entry.producerEpoch) return;
  throw new KafkaError(
    "INVALID_PRODUCER_EPOCH",
    `Epoch ${producerEpoch} of producer ${entry.producerId} in ${name} is older than the last seen epoch ${entry.producerEpoch}.`,
  );
}

/** @throws {KafkaError} TRANSACTION_COORDINATOR_FENCED for an older coordinator epoch. */
export function checkCoordinatorEpoch(
  entry: ProducerEntry,
  marker: Pick<TransactionMarker, "coordinatorEpoch">,
  name: string,
): void {
  if (marker.coordinatorEpoch >= entry.coordinatorEpoch) return;
  throw new KafkaError(
    "TRANSACTION_COORDINATOR_FENCED",
    `Coordinator epoch ${marker.coordinatorEpoch} of producer ${entry.producerId} in ${name} is older than the last seen epoch ${entry.coordinatorEpoch}.`,
  );
}

/**
 * Whether a transaction still has to be ended in a partition. A coordinator resends its
 * markers until they are acknowledged, so some arrive twice, and late.
 *
 * If a marker has the epoch of its records, a duplicate looks like the marker of a
 * transaction without records here: it is then written again, which consumers do not
 * notice.
 *
 * @param entry The producer's state; `undefined` if it is unknown.
 * @throws {KafkaError} TRANSACTION_COORDINATOR_FENCED; INVALID_PRODUCER_EPOCH if the open
 * transaction is a later one.
 */
export function needsMarker(
  entry: ProducerEntry | undefined,
  end: TransactionEnd,
  name: string,
): boolean {
  if (entry === undefined) return true;
  checkCoordinatorEpoch(entry, end, name);
  const isRaised = end.isEpochRaised === true;
  const isLate = isRaised
    ? end.producerEpoch <= entry.producerEpoch
    : end.producerEpoch < entry.producerEpoch;
  if (!isLate) return true;
  if (entry.currentTxnFirstOffset < 0) return false;
  throw new KafkaError(
    "INVALID_PRODUCER_EPOCH",
    `A transaction of producer ${end.producerId} with epoch ${entry.producerEpoch} is open in ${name}; a marker of epoch ${end.producerEpoch} does not end it.`,
  );
}

/** @throws {KafkaError} OUT_OF_ORDER_SEQUENCE_NUMBER if this is not the next batch. */
export function checkSequence(
  entry: ProducerEntry,
  batch: ProducerBatch,
  name: string,
): void {
  if (entry.isSequenceLost) return;
  const first = batch.baseSequence;
  const isNewEpoch = batch.producerEpoch !== entry.producerEpoch;
  const expected = isNewEpoch || entry.lastSequence < 0
    ? 0
    : sequenceAfter(entry.lastSequence, 1);
  if (first === expected) return;
  throw new KafkaError(
    "OUT_OF_ORDER_SEQUENCE_NUMBER",
    `Producer ${batch.producerId} at epoch ${batch.producerEpoch} sent sequence number ${first} to ${name}, expected ${expected}.`,
  );
}
