// What one producer has written to one partition: its epoch, its last five batches, and the
// transaction it has open. An entry is a view of a row in a `ProducerTable`, which takes
// 64 bytes with one batch, and 24 more for each further batch.
//
// Source: KIP-98, KIP-360.

import { readWideInt64, writeInt64 } from "../../platform/base/big_endian.ts";
import type { Int64 } from "../../platform/base/int64.ts";
import { sequenceAfter } from "../../platform/record/sequence.ts";
import type { ProducerBatch, TransactionMarker } from "./producer_batch.ts";
import type { ProducerSnapshotEntry } from "./producer_snapshot.ts";

/** How many of a producer's last batches are recognized as duplicates on a retry. */
export const BATCHES_KEPT = 5;

const NONE = -1;

// Positions in a row. Ids and offsets are float64, and timestamps int64.
const PRODUCER_ID = 0;
const LAST_WRITE_OFFSET = 8;
const TXN_FIRST_OFFSET = 16;
const LAST_TIMESTAMP = 24;
const COORDINATOR_EPOCH = 32;
const PRODUCER_EPOCH = 36;
const BATCH_COUNT = 38;
const IS_FROM_SNAPSHOT = 39;
/** Newest first. */
const BATCHES = 40;

// Positions in a batch.
const LAST_OFFSET = 0;
const TIMESTAMP = 8;
const LAST_SEQUENCE = 16;
const OFFSET_DELTA = 20;
const BATCH_BYTES = 24;

/** The size of a row with space for this many batches. */
export function rowBytesFor(batchCount: number): number {
  return BATCHES + Math.min(batchCount, BATCHES_KEPT) * BATCH_BYTES;
}

/** The id in the row that starts at a position. */
export function producerIdAt(view: DataView, at: number): number {
  return view.getFloat64(at + PRODUCER_ID, true);
}

/** What is needed to recognize a retry of an appended batch. */
export interface AppendedSequence {
  readonly firstSequence: number;
  readonly lastSequence: number;
  readonly lastOffset: number;
  /** Last offset minus first offset. */
  readonly offsetDelta: number;
  readonly timestampMs: Int64;
}

/** What the producer state keeps of a batch. */
export function sequenceOf(batch: ProducerBatch): AppendedSequence {
  const offsetDelta = batch.lastOffset - batch.baseOffset;
  return {
    firstSequence: batch.baseSequence,
    lastSequence: sequenceAfter(batch.baseSequence, offsetDelta),
    lastOffset: batch.lastOffset,
    offsetDelta,
    timestampMs: batch.maxTimestampMs,
  };
}

/** A row that must not be changed, because copies of its table may share it. */
export type ProducerEntry = Omit<
  ProducerRow,
  "reset" | "load" | "recall" | "addBatch" | "addMarker"
>;

/** The state of one producer. It is valid until its table changes. */
export class ProducerRow {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  readonly #at: number;

  /** @param view Covers the same memory as `bytes`. */
  constructor(bytes: Uint8Array, view: DataView, at: number) {
    this.#bytes = bytes;
    this.#view = view;
    this.#at = at;
  }

  get producerId(): number {
    return producerIdAt(this.#view, this.#at);
  }

  get producerEpoch(): number {
    return this.#view.getInt16(this.#at + PRODUCER_EPOCH);
  }

  get coordinatorEpoch(): number {
    return this.#view.getInt32(this.#at + COORDINATOR_EPOCH);
  }

  get lastTimestampMs(): Int64 {
    return readWideInt64(this.#bytes, this.#at + LAST_TIMESTAMP);
  }

  /** -1 if no transaction is open. */
  get currentTxnFirstOffset(): number {
    return this.#number(TXN_FIRST_OFFSET);
  }

  /** The offset of its last batch or marker. Unlike timestamps, clients cannot choose it. */
  get lastWriteOffset(): number {
    return this.#number(LAST_WRITE_OFFSET);
  }

  /** At most `BATCHES_KEPT`. */
  get batchCount(): number {
    return this.#bytes[this.#at + BATCH_COUNT];
  }

  /** The last offset of its last batch; -1 if no batch of this epoch is known. */
  get lastDataOffset(): number {
    return this.batchCount === 0 ? NONE : this.#number(BATCHES + LAST_OFFSET);
  }

  /** -1 if no batch of this epoch is known. */
  get lastSequence(): number {
    return this.batchCount === 0 ? NONE : this.#lastSequenceOf(0);
  }

  /** Whether the log may hold more of its last batches: a snapshot keeps one only. */
  get isPartlyKnown(): boolean {
    return this.#bytes[this.#at + IS_FROM_SNAPSHOT] === 1 &&
      this.batchCount < BATCHES_KEPT;
  }

  /**
   * Whether its sequence numbers are lost, as in a log that resumed from tiered storage.
   * Any other entry has an epoch, and a batch or a transaction coordinator's marker.
   */
  get isSequenceLost(): boolean {
    return this.producerEpoch === NONE ||
      (this.batchCount === 0 && this.coordinatorEpoch === NONE);
  }

  /** @param index 0 is the newest batch. */
  batch(index: number): AppendedSequence {
    const start = rowBytesFor(index);
    const lastSequence = this.#lastSequenceOf(index);
    const offsetDelta = this.#view.getInt32(this.#at + start + OFFSET_DELTA);
    return {
      firstSequence: sequenceAfter(lastSequence, -offsetDelta),
      lastSequence,
      lastOffset: this.#number(start + LAST_OFFSET),
      offsetDelta,
      timestampMs: readWideInt64(this.#bytes, this.#at + start + TIMESTAMP),
    };
  }

  /** The kept batch with exactly these sequence numbers. */
  find(
    firstSequence: number,
    lastSequence: number,
  ): AppendedSequence | undefined {
    for (let index = this.batchCount - 1; index >= 0; index--) {
      if (this.#lastSequenceOf(index) !== lastSequence) continue;
      const batch = this.batch(index);
      if (batch.firstSequence === firstSequence) return batch;
    }
    return undefined;
  }

  toSnapshot(): ProducerSnapshotEntry {
    return {
      producerId: this.producerId,
      producerEpoch: this.producerEpoch,
      lastSequence: this.lastSequence,
      lastOffset: this.lastDataOffset,
      offsetDelta: this.batchCount === 0 ? 0 : this.batch(0).offsetDelta,
      timestampMs: this.lastTimestampMs,
      coordinatorEpoch: this.coordinatorEpoch,
      currentTxnFirstOffset: this.currentTxnFirstOffset,
    };
  }

  /** Makes it the row of a producer that has written nothing. */
  reset(producerId: number): void {
    this.#setNumber(PRODUCER_ID, producerId);
    this.#setNumber(TXN_FIRST_OFFSET, NONE);
    this.#view.setInt32(this.#at + COORDINATOR_EPOCH, NONE);
    this.#startEpoch(NONE);
    this.#noteWrite(NONE, NONE, NONE);
  }

  /** @param offset Stands in for the offset of a marker, which a snapshot does not have. */
  load(from: ProducerSnapshotEntry, offset: number): void {
    const { producerEpoch, lastOffset, timestampMs } = from;
    this.#noteWrite(
      producerEpoch,
      lastOffset < 0 ? offset : lastOffset,
      timestampMs,
    );
    this.#setNumber(TXN_FIRST_OFFSET, from.currentTxnFirstOffset);
    this.#view.setInt32(this.#at + COORDINATOR_EPOCH, from.coordinatorEpoch);
    if (lastOffset < 0) return;
    this.#addAt(0, from);
    this.#bytes[this.#at + IS_FROM_SNAPSHOT] = 1;
  }

  /** Adds earlier batches of its epoch from the log, oldest first, before the known ones. */
  recall(earlier: readonly AppendedSequence[]): void {
    this.#bytes[this.#at + IS_FROM_SNAPSHOT] = 0;
    for (const batch of earlier.toReversed()) {
      if (this.batchCount === BATCHES_KEPT) return;
      this.#addAt(this.batchCount, batch);
    }
  }

  addBatch(batch: ProducerBatch): void {
    this.#noteWrite(
      batch.producerEpoch,
      batch.lastOffset,
      batch.maxTimestampMs,
    );
    this.#addAt(0, sequenceOf(batch));
    if (batch.isTransactional && this.currentTxnFirstOffset < 0) {
      this.#setNumber(TXN_FIRST_OFFSET, batch.baseOffset);
    }
  }

  addMarker(
    batch: ProducerBatch,
    { coordinatorEpoch }: TransactionMarker,
  ): void {
    this.#noteWrite(
      batch.producerEpoch,
      batch.lastOffset,
      batch.maxTimestampMs,
    );
    this.#view.setInt32(this.#at + COORDINATOR_EPOCH, coordinatorEpoch);
    this.#setNumber(TXN_FIRST_OFFSET, NONE);
  }

  #noteWrite(epoch: number, offset: number, timestampMs: Int64): void {
    if (epoch !== this.producerEpoch) this.#startEpoch(epoch);
    this.#setNumber(LAST_WRITE_OFFSET, offset);
    writeInt64(this.#bytes, this.#at + LAST_TIMESTAMP, timestampMs);
  }

  /** A new epoch starts its sequence numbers again. */
  #startEpoch(epoch: number): void {
    this.#view.setInt16(this.#at + PRODUCER_EPOCH, epoch);
    this.#bytes[this.#at + BATCH_COUNT] = 0;
    this.#bytes[this.#at + IS_FROM_SNAPSHOT] = 0;
  }

  /** Inserts a batch, and drops the oldest of more than `BATCHES_KEPT`. */
  #addAt(index: number, batch: Omit<AppendedSequence, "firstSequence">): void {
    const count = Math.min(this.batchCount + 1, BATCHES_KEPT);
    const at = this.#at + rowBytesFor(index);
    const last = this.#at + rowBytesFor(count - 1);
    if (at < last) this.#bytes.copyWithin(at + BATCH_BYTES, at, last);
    this.#bytes[this.#at + BATCH_COUNT] = count;
    this.#view.setFloat64(at + LAST_OFFSET, batch.lastOffset, true);
    writeInt64(this.#bytes, at + TIMESTAMP, batch.timestampMs);
    this.#view.setInt32(at + LAST_SEQUENCE, batch.lastSequence);
    this.#view.setInt32(at + OFFSET_DELTA, batch.offsetDelta);
  }

  #lastSequenceOf(index: number): number {
    return this.#view.getInt32(this.#at + rowBytesFor(index) + LAST_SEQUENCE);
  }

  #number(position: number): number {
    return this.#view.getFloat64(this.#at + position, true);
  }

  #setNumber(position: number, value: number): void {
    this.#view.setFloat64(this.#at + position, value, true);
  }
}
