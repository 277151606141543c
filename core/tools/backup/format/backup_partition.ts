// Reads one partition of a backup.

import { concatBytes } from "../../../platform/base/bytes.ts";
import { MIB } from "../../../platform/base/units.ts";
import { compressions } from "../../../platform/compress/codecs.ts";
import { splitBatches } from "../../../client/batches/batch_views.ts";
import {
  encodeEndTransactionMarker,
  readEndTransactionMarker,
} from "../../../platform/record/control_record.ts";
import {
  batchBaseOffset,
  batchLastOffset,
  decodeBatch,
  encodeBatch,
  readBatchHeader,
} from "../../../platform/record/record_batch.ts";
import type { FrameMemory } from "../../../platform/rpc/frame_memory.ts";
import { type Job, retrying } from "../../transfer/retries.ts";
import type { AbortedRange, SnapshotPartition } from "../snapshot.ts";
import { type LogErasures, overlaps } from "./erasure_epochs.ts";
import {
  abortedCountOf,
  extentsOf,
  extentsUpTo,
  hasSmallExtents,
  lastExtent,
} from "./extent_index.ts";
import {
  dataBytesOf,
  type EndedTransaction,
  type Extent,
  type IndexEntry,
  type IndexPage,
  type PartitionState,
} from "./manifest.ts";
import type { Repository } from "./repository.ts";
import { TransactionTracker } from "./transaction_tracker.ts";
import type { ReadAhead } from "./read_ahead.ts";

const READ_AHEAD_BYTES = 4 * MIB;
const READ_AHEAD_COUNT = 16;

/** What the partitions of one snapshot share. */
export interface BackupSource {
  readonly job: Job;
  readonly repository: Repository;
  readonly reader: ReadAhead;
}

export class BackupPartition implements SnapshotPartition {
  readonly startOffset: number;
  readonly sizeBytes: number;
  readonly #job: Job;
  readonly #repository: Repository;
  readonly #reader: ReadAhead;
  readonly #state: PartitionState;

  /** @param endOffset Hides the records from this offset on. */
  constructor(
    { job, repository, reader }: BackupSource,
    state: PartitionState,
    readonly endOffset = state.endOffset,
  ) {
    this.#job = job;
    this.#repository = repository;
    this.#reader = reader;
    this.#state = state;
    this.startOffset = state.startOffset;
    const share = (endOffset - state.startOffset) /
      Math.max(1, state.endOffset - state.startOffset);
    this.sizeBytes = Math.round(dataBytesOf(state) * share);
  }

  async *read(
    fromOffset: number,
    memory?: FrameMemory,
  ): AsyncGenerator<Uint8Array, void> {
    const from = Math.max(fromOffset, this.startOffset);
    if (from >= this.endOffset) return;
    for await (const [extent, bytes] of this.#download(from, memory)) {
      this.#rollBack(extent, bytes);
      if (extent.baseOffset >= from && extent.endOffset <= this.endOffset) {
        yield bytes;
        continue;
      }
      const batches = splitBatches(bytes).filter((batch) =>
        batchLastOffset(batch) >= from &&
        batchBaseOffset(batch) < this.endOffset
      );
      if (batches.length === 0) continue;
      yield concatBytes(
        batches.map((batch) => batchBefore(batch, this.endOffset)),
      );
    }
  }

  async announce(): Promise<void> {
    const isWanted = (entry: IndexEntry) =>
      hasSmallExtents(entry) && entry.baseOffset < this.endOffset;
    for await (const { blob } of this.#extents(isWanted)) {
      this.#reader.announce(blob);
    }
  }

  async cutAfter(offset: number): Promise<BackupPartition> {
    const { value } = await this.#extents(({ endOffset }) => endOffset > offset)
      .next();
    return new BackupPartition(
      { job: this.#job, repository: this.#repository, reader: this.#reader },
      this.#state,
      Math.min(value?.endOffset ?? Infinity, this.endOffset),
    );
  }

  hasErased(erasures: LogErasures): boolean {
    const spans = erasures.spansSince(this.#state.erasureEpochs);
    return overlaps(spans, this.startOffset, this.endOffset);
  }

  async aborted(): Promise<AbortedRange[]> {
    const { endOffset } = this;
    const ended: EndedTransaction[] = [...this.#state.rolledBack];
    const hasAborts = (entry: IndexEntry) =>
      abortedCountOf(entry) > 0 && entry.baseOffset < endOffset;
    for await (const { aborted } of this.#extents(hasAborts)) {
      for (const transaction of aborted) ended.push(transaction);
    }
    return [
      ...ended.filter(([, , markerOffset]) => markerOffset < endOffset),
      ...(await this.#openAtEnd()).map((open) => [...open, endOffset]),
    ].map(([producerId, firstOffset, lastOffset]) => (
      { producerId, firstOffset, lastOffset }
    ));
  }

  async seek(timestampMs: number): Promise<number> {
    const isLate = (entry: IndexEntry) => entry.maxTimestampMs >= timestampMs;
    const { value } = await this.#extents(isLate).next();
    return Math.min(value?.baseOffset ?? Infinity, this.endOffset);
  }

  readPage(page: IndexPage): Promise<IndexEntry[]> {
    return retrying(this.#job, () => this.#repository.readPage(page));
  }

  #extents(isWanted: (entry: IndexEntry) => boolean) {
    return extentsOf(this, this.#state.index, isWanted);
  }

  async *#download(
    from: number,
    memory?: FrameMemory,
  ): AsyncGenerator<[Extent, Uint8Array], void> {
    const ahead: [Extent, Promise<Uint8Array>][] = [];
    let aheadBytes = 0;
    const isInRange = ({ baseOffset, endOffset }: IndexEntry) =>
      endOffset > from && baseOffset < this.endOffset;
    for await (const extent of this.#extents(isInRange)) {
      const { blob } = extent;
      const bytes = retrying(
        this.#job,
        () => this.#reader.read(blob, memory),
      );
      // The reader may stop before it gets here.
      bytes.catch(() => {});
      ahead.push([extent, bytes]);
      aheadBytes += blob.sizeBytes;
      while (aheadBytes > READ_AHEAD_BYTES || ahead.length > READ_AHEAD_COUNT) {
        const [first, firstBytes] = ahead.shift()!;
        aheadBytes -= first.blob.sizeBytes;
        yield [first, await firstBytes];
      }
    }
    for (const [extent, bytes] of ahead) yield [extent, await bytes];
  }

  /** Replaces the commit markers of rolled back transactions with abort markers. */
  #rollBack({ baseOffset, endOffset }: Extent, bytes: Uint8Array): void {
    const offsets = this.#state.rolledBack.map(([, , offset]) => offset)
      .filter((offset) => offset >= baseOffset && offset < endOffset);
    if (offsets.length === 0) return;
    for (const batch of splitBatches(bytes)) {
      if (offsets.includes(batchBaseOffset(batch))) turnIntoAbort(batch);
    }
  }

  async #openAtEnd() {
    const before = lastExtent(
      await extentsUpTo(this, this.#state.index, this.endOffset),
    );
    const tracker = new TransactionTracker(before?.open ?? []);
    if (before !== lastExtent(this.#state.index)) {
      for await (const bytes of this.read(before?.endOffset ?? 0)) {
        for (const batch of splitBatches(bytes)) tracker.track(batch);
      }
    }
    return tracker.open;
  }
}

function turnIntoAbort(batch: Uint8Array): void {
  const [record] = decodeBatch(batch);
  // Compaction has emptied the marker, so its transaction has no records here.
  if (record === undefined) return;
  const { coordinatorEpoch } = readEndTransactionMarker(record)!;
  const offsetBytes = batch.slice(0, 8);
  batch.set(encodeEndTransactionMarker({ type: "abort", coordinatorEpoch }, {
    ...readBatchHeader(batch),
    timestampMs: record.timestampMs,
  }));
  batch.set(offsetBytes);
}

/** The batch without its records from an offset on. */
function batchBefore(batch: Uint8Array, endOffset: number): Uint8Array {
  if (batchLastOffset(batch) < endOffset) return batch;
  const header = readBatchHeader(batch);
  return encodeBatch({
    records: decodeBatch(batch).filter(({ offset }) => offset < endOffset),
    compression: compressions[header.compressionId].name,
    baseOffset: header.baseOffset,
    lastOffset: endOffset - 1,
    logAppendTimeMs: header.timestampType === "LogAppendTime"
      ? header.maxTimestampMs
      : undefined,
    partitionLeaderEpoch: header.partitionLeaderEpoch,
    producerId: header.producerId,
    producerEpoch: header.producerEpoch,
    baseSequence: header.baseSequence,
    isTransactional: header.isTransactional,
  });
}
