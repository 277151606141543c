// The producer state of one partition: rejects out-of-sequence and fenced batches,
// detects duplicates, and tracks open transactions, which determine the last stable
// offset.
//
// A batch is checked before it is written (`check`, which changes nothing) and applied
// afterwards (`apply`); recovery and followers only apply. Both happen in one step with
// the append, so no other append comes between them.
//
// Source: KIP-98, KIP-360, KIP-890.

import type { Int64 } from "../../platform/base/int64.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  checkCoordinatorEpoch,
  checkEpoch,
  checkSequence,
  lastSequenceOf,
  needsMarker,
  type TransactionEnd,
} from "./check_producer.ts";
import type {
  AppendedSequence,
  ProducerEntry,
  ProducerRow,
} from "./producer_entry.ts";
import { PIECE_ENTRIES, type ProducerSnapshot } from "./producer_snapshot.ts";
import {
  type FirstBatch,
  type VerificationGuard,
  Verifications,
} from "./verifications.ts";
import { ProducerBatch, TransactionMarker } from "./producer_batch.ts";
import { ProducerTable } from "./producer_table.ts";
import {
  batchIsControl,
  batchLastOffset,
  batchMagic,
  batchProducerEpoch,
  batchProducerId,
} from "../../platform/record/batch_header.ts";

/** How many producers `offsetOfNewest` looks at. */
const SAMPLE_COUNT = 2000;

/** The origin of an append: only a client's sequence numbers are checked. */
export type AppendOrigin = "client" | "coordinator" | "replica";

/** A transaction that a marker has ended. */
export interface CompletedTransaction {
  readonly producerId: number;
  readonly firstOffset: number;
  /** The marker's offset. */
  readonly lastOffset: number;
  readonly isAborted: boolean;
  /** First offset that is not yet decided after this. */
  readonly lastStableOffset: number;
}

/** One producer, as DescribeProducers shows it. */
export interface ActiveProducer {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly lastSequence: number;
  readonly lastTimestampMs: Int64;
  readonly coordinatorEpoch: number;
  /** -1 if no transaction is open. */
  readonly currentTxnStartOffset: number;
}

/** The state at one moment. It never changes. */
export interface SavedProducers {
  readonly entries: ProducerTable;
  readonly openTransactions: ReadonlyMap<number, number>;
}

/** The state of all producers of a partition. */
export class ProducerState {
  readonly #name: string;
  #entries = new ProducerTable();
  /** Producer id → first offset; insertion order is offset order. */
  #openTransactions = new Map<number, number>();
  /** Ended, but their marker is not yet below the high watermark. */
  #unreplicated: { firstOffset: number; lastOffset: number }[] = [];
  /** A replay finds transactions that ended below it. */
  #highWatermark = 0;
  /** Both are `null` until a transaction needs them, which spares other appends the lookups. */
  #usedVerifications: Verifications | null = null;
  #held: Set<number> | null = null;

  /** @param name The partition, for messages. */
  constructor(name: string) {
    this.#name = name;
  }

  get #verifications(): Verifications {
    return this.#usedVerifications ??= new Verifications(this.#name);
  }

  get count(): number {
    return this.#entries.count;
  }

  has(producerId: number): boolean {
    return this.#entries.get(producerId) !== undefined;
  }

  /** A producer's entry, if a snapshot may have omitted some of its batches. */
  findPartlyKnown(producerId: number): ProducerEntry | null {
    const entry = this.#entries.get(producerId);
    return entry?.isPartlyKnown === true ? entry : null;
  }

  /** Completes an entry of `findPartlyKnown` with earlier batches from the log, oldest first. */
  recall(producerId: number, earlier: readonly AppendedSequence[]): void {
    this.#entries.edit(producerId, earlier.length).recall(earlier);
  }

  /** The last reported high watermark. */
  get highWatermark(): number {
    return this.#highWatermark;
  }

  /** Resets the state from a snapshot. @param offset As for `restore`. */
  load(snapshot: ProducerSnapshot, offset = 0): void {
    for (const _ of this.loadInSteps(snapshot, offset));
  }

  /** As `load`, but it yields after every few thousand producers. The last step changes the state. */
  *loadInSteps(snapshot: ProducerSnapshot, offset = 0): Generator<void> {
    const entries = new ProducerTable();
    const open: [producerId: number, firstOffset: number][] = [];
    let index = 0;
    for (const entry of snapshot) {
      const { producerId, currentTxnFirstOffset } = entry;
      entries.edit(producerId, 1).load(
        entry,
        offset - snapshot.length + index++,
      );
      if (currentTxnFirstOffset >= 0) {
        open.push([producerId, currentTxnFirstOffset]);
      }
      if (index % PIECE_ENTRIES === 0) yield;
    }
    const openTransactions = new Map(open.sort((a, b) => a[1] - b[1]));
    this.restore({ entries, openTransactions }, offset);
  }

  /** Copies no rows, so it is cheap with any number of producers. */
  save(): SavedProducers {
    return {
      entries: this.#entries.copy(),
      openTransactions: new Map(this.#openTransactions),
    };
  }

  /**
   * Resets the state to a saved one.
   *
   * @param offset Where it was saved, if the log below is unchanged. It does not record
   *   which ended transactions are unreplicated, so those below the offset are kept.
   */
  restore(saved: SavedProducers, offset: number): void {
    this.#entries = saved.entries.copy();
    this.#openTransactions = new Map(saved.openTransactions);
    this.#unreplicated = this.#unreplicated.filter(({ lastOffset }) =>
      lastOffset < offset
    );
    this.#usedVerifications?.clear();
  }

  /** Resets the state to all of another state, of which a snapshot keeps only a part. */
  takeOver(other: ProducerState): void {
    this.restore(other.save(), 0);
    this.#unreplicated = [...other.#unreplicated];
    this.#verifications.takeOver(other.#verifications);
  }

  /** The current state, which later appends do not change. Its entries are built as they are read. */
  snapshot(): ProducerSnapshot {
    const table = this.#entries.copy();
    return {
      length: table.count,
      *[Symbol.iterator]() {
        for (const entry of table.entries()) yield entry.toSnapshot();
      },
    };
  }

  /**
   * Checks a batch before it is written.
   *
   * @param verification Proof that the coordinator knows of the transaction; `null` if
   * the batch has to belong to one that is open here, omitted if no verification is
   * required.
   * @returns The batch that this one repeats; `null` for a new one.
   * @throws {KafkaError} INVALID_PRODUCER_EPOCH if a newer epoch was seen,
   * OUT_OF_ORDER_SEQUENCE_NUMBER if it is neither the next batch nor one of the last
   * five, INVALID_TXN_STATE if it is outside the open transaction, or its own transaction
   * was not verified, TRANSACTION_COORDINATOR_FENCED for a marker of an older
   * coordinator.
   */
  check(
    batch: ProducerBatch,
    origin: AppendOrigin,
    verification?: VerificationGuard | null,
  ): AppendedSequence | null {
    if (origin === "replica") return null;
    const entry = this.#entries.get(batch.producerId);
    this.#checkNotHeld(batch.producerId);
    if (entry === undefined) {
      if (batch.isTransactional && verification !== undefined) {
        this.#checkVerified(entry, batch, verification);
      }
      return null;
    }
    const isRecords = batch.marker === null;
    if (
      isRecords && origin === "client" &&
      batch.producerEpoch === entry.producerEpoch
    ) {
      const repeated = entry.find(batch.baseSequence, lastSequenceOf(batch));
      if (repeated !== undefined) return repeated;
    }
    if (batch.isTransactional && verification !== undefined) {
      this.#checkVerified(entry, batch, verification);
    }
    checkEpoch(entry, batch.producerEpoch, this.#name);
    if (batch.marker !== null) {
      checkCoordinatorEpoch(entry, batch.marker, this.#name);
      return null;
    }
    if (origin === "client") checkSequence(entry, batch, this.#name);
    if (entry.currentTxnFirstOffset >= 0 && !batch.isTransactional) {
      throw new KafkaError(
        "INVALID_TXN_STATE",
        `Producer ${batch.producerId} has a transaction open in ${this.#name}, but sent a batch outside of it.`,
      );
    }
    return null;
  }

  /**
   * Applies a batch that is in the log.
   *
   * @returns The transaction that it ended, if any.
   */
  apply(batch: ProducerBatch): CompletedTransaction | null {
    const { producerId, marker } = batch;
    const entry = this.#entries.edit(producerId, marker === null ? 1 : 0);
    this.#usedVerifications?.end(producerId);
    if (marker !== null) return this.#end(entry, batch, marker);
    entry.addBatch(batch);
    if (batch.isTransactional) {
      this.#openTransactions.set(producerId, entry.currentTxnFirstOffset);
    }
    return null;
  }

  /** Whether a producer has records of this epoch here in a transaction that has not ended. */
  hasOpenTransaction(producerId: number, producerEpoch: number): boolean {
    const entry = this.#entries.get(producerId);
    return entry !== undefined && isOpenAt(entry, producerEpoch);
  }

  /**
   * Call this before a transactional batch is appended.
   *
   * @returns The guard that the append must present once the coordinator has confirmed
   * that the partition belongs to the transaction; `null` if it is open here already.
   */
  startVerification(
    first: FirstBatch,
    nowMs: number,
  ): VerificationGuard | null {
    return this.hasOpenTransaction(first.producerId, first.producerEpoch)
      ? null
      : this.#verifications.start(first, nowMs);
  }

  /** Whether a guard is still valid: no record or marker has invalidated it. */
  isVerificationCurrent(guard: VerificationGuard): boolean {
    return this.#verifications.isCurrent(guard);
  }

  /**
   * The coordinator has rejected a producer with this epoch.
   *
   * @param isMissing Whether the producer is valid, and only the partition is missing
   * from its transaction: the first batch that it sent here must still come first.
   */
  cancelVerification(
    guard: VerificationGuard,
    { producerEpoch, isMissing }: {
      readonly producerEpoch: number;
      readonly isMissing: boolean;
    },
  ): void {
    if (isMissing && !this.#knowsSequence(guard)) return;
    this.#verifications.cancel(guard, producerEpoch);
  }

  /**
   * Whether a transaction still has to be ended here.
   *
   * @throws {KafkaError} TRANSACTION_COORDINATOR_FENCED, INVALID_PRODUCER_EPOCH.
   */
  needsMarker(end: TransactionEnd): boolean {
    this.#checkNotHeld(end.producerId);
    return needsMarker(this.#entries.get(end.producerId), end, this.#name);
  }

  /**
   * First offset of a transaction that is open, or whose end is at or above the high
   * watermark; `null` if none is.
   */
  get firstUnstableOffset(): number | null {
    let first: number | null = null;
    for (const offset of this.#openTransactions.values()) {
      first = offset;
      break;
    }
    for (const { firstOffset } of this.#unreplicated) {
      if (first === null || firstOffset < first) first = firstOffset;
    }
    return first;
  }

  /** Forgets ended transactions whose marker is below the high watermark. */
  highWatermarkMoved(highWatermark: number): void {
    this.#highWatermark = highWatermark;
    if (this.#unreplicated.length === 0) return;
    this.#unreplicated = this.#unreplicated.filter((transaction) =>
      transaction.lastOffset >= highWatermark
    );
  }

  /**
   * Expires producers that have been inactive for long and have no open transaction. One
   * call visits a few thousand of them.
   *
   * @returns The `fromId` of the next call; `null` if all were visited.
   */
  expire(
    nowMs: number,
    expirationMs: number,
    fromId: number = 0,
  ): number | null {
    if (fromId === 0) this.#usedVerifications?.expire(nowMs, expirationMs);
    return this.#entries.removeSome(
      fromId,
      (entry) =>
        nowMs - Number(entry.lastTimestampMs) >= expirationMs &&
        entry.currentTxnFirstOffset < 0,
    );
  }

  /** As `expire`, for the producers that have written nothing from an offset on. */
  expireBefore(offset: number, fromId: number): number | null {
    return this.#entries.removeSome(
      fromId,
      (entry) =>
        entry.lastWriteOffset < offset && entry.currentTxnFirstOffset < 0,
    );
  }

  /** The offset from which about `count` producers have written. There are more than that. */
  offsetOfNewest(count: number): number {
    const step = Math.ceil(this.count / SAMPLE_COUNT);
    const offsets = Float64Array.from(
      this.#entries.entries(step),
      (entry) => entry.lastWriteOffset,
    );
    return offsets.sort().at(-Math.ceil(count / step))!;
  }

  /** Rejects a producer's batches and markers with a retriable error, until `release`. */
  hold(producerId: number): void {
    (this.#held ??= new Set()).add(producerId);
  }

  isHeld(producerId: number): boolean {
    return this.#held?.has(producerId) ?? false;
  }

  release(producerId: number): void {
    this.#held?.delete(producerId);
  }

  #checkNotHeld(producerId: number): void {
    if (!this.isHeld(producerId)) return;
    throw new KafkaError(
      "NOT_ENOUGH_REPLICAS",
      `The open transaction of producer ${producerId} in ${this.#name} is being reconciled with its coordinator.`,
    );
  }

  /** The current producers, ascending by id, which later appends do not change. There may be millions. */
  activeProducers(): Iterable<ActiveProducer> {
    return this.#entries.copy().entries().map(describe);
  }

  /** The producers with an open transaction, in the order of its first offset. */
  openProducers(): ActiveProducer[] {
    return Array.from(
      this.#openTransactions.keys(),
      (id) => describe(this.#entries.get(id)!),
    );
  }

  /** Whether a producer's sequence numbers or epoch depend on a batch, so that compaction must keep its header. */
  isLastBatch(bytes: Uint8Array, at: number): boolean {
    if (batchMagic(bytes, at) < 2) return false;
    const entry = this.#entries.get(batchProducerId(bytes, at));
    if (entry === undefined) return false;
    const { lastDataOffset } = entry;
    return lastDataOffset >= 0
      ? batchLastOffset(bytes, at) === lastDataOffset
      : batchIsControl(bytes, at) &&
        batchProducerEpoch(bytes, at) === entry.producerEpoch;
  }

  /** Every transactional batch of a client belongs to a transaction that its coordinator knows of. */
  #checkVerified(
    entry: ProducerEntry | undefined,
    batch: ProducerBatch,
    guard: VerificationGuard | null,
  ): void {
    if (batch.marker !== null) return;
    if (entry !== undefined && isOpenAt(entry, batch.producerEpoch)) return;
    this.#verifications.check(batch, guard, this.#knowsSequence(batch));
  }

  #knowsSequence({ producerId }: { readonly producerId: number }): boolean {
    return this.#entries.get(producerId)?.isSequenceLost === false;
  }

  #end(
    entry: ProducerRow,
    batch: ProducerBatch,
    marker: TransactionMarker,
  ): CompletedTransaction | null {
    const firstOffset = entry.currentTxnFirstOffset;
    entry.addMarker(batch, marker);
    this.#openTransactions.delete(batch.producerId);
    // A marker without records before it holds nothing back.
    if (firstOffset < 0) return null;
    const lastOffset = batch.lastOffset;
    if (lastOffset >= this.#highWatermark) {
      this.#unreplicated.push({ firstOffset, lastOffset });
    }
    let lastStableOffset = lastOffset + 1;
    for (const offset of this.#openTransactions.values()) {
      lastStableOffset = offset;
      break;
    }
    return {
      producerId: batch.producerId,
      firstOffset,
      lastOffset,
      isAborted: !marker.isCommit,
      lastStableOffset,
    };
  }
}

function describe(entry: ProducerEntry): ActiveProducer {
  return {
    producerId: entry.producerId,
    producerEpoch: entry.producerEpoch,
    lastSequence: entry.lastSequence,
    lastTimestampMs: entry.lastTimestampMs,
    coordinatorEpoch: entry.coordinatorEpoch,
    currentTxnStartOffset: entry.currentTxnFirstOffset,
  };
}

function isOpenAt(entry: ProducerEntry, producerEpoch: number): boolean {
  return entry.currentTxnFirstOffset >= 0 &&
    entry.producerEpoch === producerEpoch;
}
