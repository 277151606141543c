// What one producer has written to one partition: its epoch, its last five
// batches, and the transaction it has open.
//
// Sequence numbers count a producer's records per partition, from 0 to 2^31 - 1 and
// then wrap around. Source: KIP-98, KIP-360.

import type { Int64 } from "../../platform/base/int64.ts";
import type { ProducerSnapshotEntry } from "./producer_snapshot.ts";

/** How many of a producer's last batches are recognized as duplicates on a retry. */
export const BATCHES_KEPT = 5;

const NONE = -1;
const SEQUENCE_MASK = 0x7fff_ffff;

/** The sequence number `delta` records after (or before) another. */
export function sequenceAfter(sequence: number, delta: number): number {
  return (sequence + delta) & SEQUENCE_MASK;
}

/** What is needed to recognize a retry of an appended batch. */
export interface AppendedSequence {
  firstSequence: number;
  lastSequence: number;
  lastOffset: number;
  /** Last offset minus first offset. */
  offsetDelta: number;
  timestampMs: Int64;
}

/** The state of one producer. */
export class ProducerEntry {
  readonly producerId: number;
  producerEpoch = NONE;
  coordinatorEpoch = NONE;
  lastTimestampMs: Int64 = NONE;
  /** -1 if no transaction is open. */
  currentTxnFirstOffset = NONE;
  /** Oldest first, at most `BATCHES_KEPT`. */
  readonly batches: AppendedSequence[] = [];
  #isFromSnapshot = false;

  constructor(producerId: number) {
    this.producerId = producerId;
  }

  static fromSnapshot(from: ProducerSnapshotEntry): ProducerEntry {
    const entry = new ProducerEntry(from.producerId);
    entry.producerEpoch = from.producerEpoch;
    entry.coordinatorEpoch = from.coordinatorEpoch;
    entry.lastTimestampMs = from.timestampMs;
    entry.currentTxnFirstOffset = from.currentTxnFirstOffset;
    if (from.lastOffset >= 0) {
      entry.batches.push({
        firstSequence: sequenceAfter(from.lastSequence, -from.offsetDelta),
        lastSequence: from.lastSequence,
        lastOffset: from.lastOffset,
        offsetDelta: from.offsetDelta,
        timestampMs: from.timestampMs,
      });
      entry.#isFromSnapshot = true;
    }
    return entry;
  }

  copy(): ProducerEntry {
    const entry = new ProducerEntry(this.producerId);
    entry.producerEpoch = this.producerEpoch;
    entry.coordinatorEpoch = this.coordinatorEpoch;
    entry.lastTimestampMs = this.lastTimestampMs;
    entry.currentTxnFirstOffset = this.currentTxnFirstOffset;
    for (const batch of this.batches) entry.batches.push({ ...batch });
    entry.#isFromSnapshot = this.#isFromSnapshot;
    return entry;
  }

  /** Whether the log may hold more of its last batches: a snapshot keeps one only. */
  get isPartlyKnown(): boolean {
    return this.#isFromSnapshot && this.batches.length < BATCHES_KEPT;
  }

  /** Adds earlier batches of its epoch from the log, oldest first, before the known ones. */
  recall(earlier: readonly AppendedSequence[]): void {
    this.#isFromSnapshot = false;
    const capacity = BATCHES_KEPT - this.batches.length;
    this.batches.unshift(
      ...earlier.slice(Math.max(0, earlier.length - capacity)),
    );
  }

  toSnapshot(): ProducerSnapshotEntry {
    const last = this.batches[this.batches.length - 1];
    return {
      producerId: this.producerId,
      producerEpoch: this.producerEpoch,
      lastSequence: last?.lastSequence ?? NONE,
      lastOffset: last?.lastOffset ?? NONE,
      offsetDelta: last?.offsetDelta ?? 0,
      timestampMs: this.lastTimestampMs,
      coordinatorEpoch: this.coordinatorEpoch,
      currentTxnFirstOffset: this.currentTxnFirstOffset,
    };
  }

  /** -1 if no batch of this epoch is known. */
  get lastSequence(): number {
    const count = this.batches.length;
    return count === 0 ? NONE : this.batches[count - 1].lastSequence;
  }

  /**
   * Whether its sequence numbers are lost, as in a log that resumed from tiered storage.
   * Any other entry has an epoch, and a batch or a transaction coordinator's marker.
   */
  get isSequenceLost(): boolean {
    return this.producerEpoch === NONE ||
      (this.batches.length === 0 && this.coordinatorEpoch === NONE);
  }

  /** The kept batch with exactly these sequence numbers. */
  find(
    firstSequence: number,
    lastSequence: number,
  ): AppendedSequence | undefined {
    for (const batch of this.batches) {
      if (
        batch.firstSequence === firstSequence &&
        batch.lastSequence === lastSequence
      ) return batch;
    }
    return undefined;
  }

  /** A new epoch starts its sequence numbers again. */
  setEpoch(epoch: number): void {
    if (epoch === this.producerEpoch) return;
    this.producerEpoch = epoch;
    this.batches.length = 0;
    this.#isFromSnapshot = false;
  }

  addBatch(
    firstSequence: number,
    batch: {
      readonly baseOffset: number;
      readonly lastOffset: number;
      readonly maxTimestampMs: Int64;
    },
  ): void {
    // The oldest object is reused, so that an append allocates nothing.
    const slot = this.batches.length === BATCHES_KEPT
      ? this.batches.shift()!
      : {
        firstSequence: 0,
        lastSequence: 0,
        lastOffset: 0,
        offsetDelta: 0,
        timestampMs: 0,
      };
    slot.offsetDelta = batch.lastOffset - batch.baseOffset;
    slot.firstSequence = firstSequence;
    slot.lastSequence = sequenceAfter(firstSequence, slot.offsetDelta);
    slot.lastOffset = batch.lastOffset;
    slot.timestampMs = batch.maxTimestampMs;
    this.batches.push(slot);
    this.lastTimestampMs = batch.maxTimestampMs;
  }
}
