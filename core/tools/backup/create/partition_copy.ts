// Brings the backup of one partition up to a cut: reconciles what earlier backups hold
// with the source, and turns fetched batches into extents.

import { repairAdviceOf } from "../../../client/corruption_advice.ts";
import { isRepartitionTopic } from "../../../platform/base/repartition_topics.ts";
import { DAY_MS, MIB } from "../../../platform/base/units.ts";
import type { PartitionMetadata } from "../../../client/metadata.ts";
import {
  joinBatches,
  splitFetched,
} from "../../../client/batches/batch_views.ts";
import { checksumOf, compareLastBatch } from "../../transfer/last_batch.ts";
import {
  batchBaseOffset,
  batchCrcIsValid,
  batchIsTransactional,
  batchLastOffset,
  batchMaxTimestampMs,
  batchRecordCount,
} from "../../../platform/record/batch_header.ts";
import { mayBeSameTopic } from "../../transfer/topic_identity.ts";
import { RetryError } from "../../transfer/retries.ts";
import type { Span } from "../../../client/topic_lookups.ts";
import { type LogErasures, overlaps } from "../format/erasure_epochs.ts";
import {
  appendExtent,
  extentsUpTo,
  lastExtent,
  withoutExtentsBefore,
} from "../format/extent_index.ts";
import {
  dataBytesOf,
  type EndedTransaction,
  type Extent,
  type PartitionState,
  SMALL_BYTES,
  type TopicState,
} from "../format/manifest.ts";
import type { Repository } from "../format/repository.ts";
import { TransactionTracker } from "../format/transaction_tracker.ts";
import type { PackWriter } from "./pack_writer.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import { hasName } from "../../inventory/read_errors.ts";
import { asError } from "../../../client/client_error.ts";

/** A compacted partition is copied again when its backup has doubled, plus this much. */
const RECOPY_SLACK_BYTES = 64 * MIB;

export function emptyPartition(nowMs: number): PartitionState {
  return {
    startOffset: 0,
    endOffset: 0,
    index: [],
    rolledBack: [],
    transactionalEnd: 0,
    generation: nowMs,
    leaderEpoch: -1,
    completeMs: nowMs,
    fullCopyBytes: null,
  };
}

export function describeReupload(partition: string, problem: string): string {
  return `${partition} is uploaded again, because ${problem}; earlier backups that need it are corrupt`;
}

interface CopyContext {
  readonly repository: Repository;
  readonly packs: PackWriter;
  /** The partitions that this process has compared with the source. */
  readonly compared: WeakSet<PartitionState>;
  nowMs(): number;
  warn(message: string): void;
  onUpload(sizeBytes: number): void;
}

/** The source's offsets at the cut. */
interface CopyTarget {
  readonly startOffset: number;
  readonly endOffset: number;
  /** The offset from which a producer's commit markers count as aborts. */
  commitEnd(producerId: number): number;
  /** As read before the cut. */
  readonly erasures: LogErasures;
}

export class PartitionCopy {
  readonly name: string;
  readonly state: PartitionState;
  /** Whether compaction had removed records from what was fetched. */
  sawCompaction = false;
  /** Why this attempt cannot complete the partition. The others continue. */
  failure: Error | null = null;
  /** Where the data of earlier backups may have records that were erased since. */
  readonly erasedSpans: readonly Span[];

  constructor(
    private readonly context: CopyContext,
    readonly topic: TopicState,
    readonly source: PartitionMetadata,
    readonly target: CopyTarget,
  ) {
    this.name = `${topic.name}-${source.partition}`;
    this.state = topic.partitions[source.partition];
    this.erasedSpans = this.#findErased();
  }

  #findErased(): Span[] {
    const {
      state: { index, erasureEpochs },
      target: { erasures, startOffset },
    } = this;
    if (index.length === 0 || !erasures.haveChanged(erasureEpochs)) return [];
    const spans = [
      // An erasure also removes what its search could not see: the records before the log start offset.
      { start: 0, end: startOffset },
      // A value must not outlive its tombstone, which compaction may have removed from a later extent.
      ...erasures.spansSince(erasureEpochs).map((span) =>
        this.isCompacted ? { ...span, start: 0 } : span
      ),
    ];
    return overlaps(spans, index[0].baseOffset, index.at(-1)!.endOffset)
      ? spans
      : [];
  }

  /** Records that the partition has no record of the erasures before a cut, unless it has failed. */
  markErased(timeMs: number): void {
    const { state, target: { erasures } } = this;
    if (this.failure !== null || !erasures.haveChanged(state.erasureEpochs)) {
      return;
    }
    state.erasureEpochs = erasures.epochs;
    if (this.erasedSpans.length > 0) state.erasedMs = timeMs;
  }

  get remainingCount(): number {
    return this.target.endOffset - this.state.endOffset;
  }

  /** The offset whose batch `reconcile` compares first; `null` if it may need none. */
  get comparedOffset(): number | null {
    const end = lastExtent(this.state.index)?.endOffset ?? 0;
    const isInSource = end > this.target.startOffset &&
      end <= this.target.endOffset;
    return isInSource && this.#mayHaveDiverged ? end - 1 : null;
  }

  /**
   * Drops what the source has deleted or no longer has.
   *
   * @param fetchBatch Returns the source's first batch that ends at or after an offset, or sets
   *   `failure`. `null` leaves the comparison to the backup that has new records.
   */
  async reconcile(
    fetchBatch: ((offset: number) => Promise<Uint8Array | undefined>) | null,
  ): Promise<void> {
    const { state, target, source, context } = this;
    if (fetchBatch !== null) {
      if (this.#mayHaveDiverged) await this.#dropDiverged(fetchBatch);
      if (this.failure !== null) return;
      state.leaderEpoch = source.leaderEpoch;
      context.compared.add(state);
    }
    state.rolledBack = [];
    if (target.startOffset > state.startOffset) await this.#dropDeleted();
    const limitBytes = 2 * (state.fullCopyBytes ?? Infinity) +
      RECOPY_SLACK_BYTES;
    const isBloated = this.isCompacted && dataBytesOf(state) > limitBytes;
    if (isBloated && this.remainingCount > 0) this.#restart();
  }

  /** Adds the records of a fetch at `state.endOffset`. */
  append(bytes: Uint8Array, highWatermark: number): void {
    try {
      this.#append(bytes, highWatermark);
    } catch (error) {
      if (!hasName(error, "CORRUPT_MESSAGE")) throw error;
      this.failure = asError(error);
    }
  }

  #append(bytes: Uint8Array, highWatermark: number): void {
    const { state, target } = this;
    const fetched = splitFetched(bytes);
    const batches = fetched.filter((batch) =>
      batchLastOffset(batch) >= state.endOffset &&
      batchBaseOffset(batch) < target.endOffset
    );
    const last = batches.at(-1);
    if (last === undefined) {
      const isPastEnd = fetched.length > 0
        ? batchBaseOffset(fetched.at(-1)!) >= target.endOffset
        : this.isCompacted && highWatermark >= target.endOffset;
      // A response is also empty while the records are read from tiered storage.
      if (!isPastEnd) return;
    }
    const endOffset = last ? batchLastOffset(last) + 1 : target.endOffset;
    if (endOffset > target.endOffset) {
      throw new RetryError(`${this.name} has changed during the backup`);
    }
    let recordCount = 0;
    for (const batch of batches) recordCount += batchRecordCount(batch);
    if (
      recordCount < endOffset - state.endOffset &&
      !this.#isChangedByErasure(state.endOffset, endOffset)
    ) {
      this.sawCompaction = true;
      if (this.#mayHaveMissedTombstones()) return this.#restart();
    }
    if (last !== undefined) this.#addExtent(batches);
    state.endOffset = endOffset;
  }

  /** Drops what earlier backups hold, because it cannot be read. */
  uploadAgain(problem: string): void {
    this.context.warn(describeReupload(this.name, problem));
    this.#restart();
  }

  /**
   * Records that the partition is complete as of a cut.
   *
   * @param previous The topic of that name in the newest backup, whose data may not have been reused.
   */
  complete(timeMs: number, previous: TopicState | undefined): void {
    const { state, topic, source } = this;
    state.completeMs = timeMs;
    state.fullCopyBytes ??= dataBytesOf(state);
    const earlier = previous?.partitions[source.partition];
    if (!earlier || !mayBeSameTopic(previous.topicId, topic.topicId)) return;
    if ((state.lossCount ?? 0) > (earlier.lossCount ?? 0)) return;
    if (state.endOffset < earlier.endOffset) this.#countLoss(earlier);
    else if (earlier.lossCount) state.lossCount = earlier.lossCount;
  }

  #countLoss({ endOffset, lossCount = 0 }: PartitionState): void {
    this.state.lossCount = lossCount + 1;
    this.context.warn(
      `${this.name} has lost or replaced records below offset ${endOffset} ` +
        "since they were backed up; earlier backups still have them: " +
        "find one with kq backup list, and restore it with --backup-id",
    );
  }

  /** Adds batches to a pack. @throws {KafkaError} If one is corrupt. */
  upload(
    batches: readonly Uint8Array[],
    bytes: Uint8Array,
  ): Omit<Extent, "open" | "aborted"> {
    let maxTimestampMs = -1;
    for (const batch of batches) {
      if (!batchCrcIsValid(batch)) {
        throw new KafkaError(
          "CORRUPT_MESSAGE",
          `the batch at offset ${
            batchBaseOffset(batch)
          } is corrupt in the source cluster; ${
            repairAdviceOf(this.source) ?? "see kq doctor"
          }`,
        );
      }
      const timestampMs = Number(batchMaxTimestampMs(batch));
      maxTimestampMs = Math.max(maxTimestampMs, timestampMs);
    }
    const blob = this.context.packs.add(bytes),
      last = checksumOf(batches.at(-1)!);
    this.context.onUpload(blob.sizeBytes);
    return {
      level: 0,
      blob,
      baseOffset: batchBaseOffset(batches[0]),
      endOffset: last.lastOffset + 1,
      dataBytes: bytes.length,
      maxTimestampMs,
      lastChecksum: last.checksum,
    };
  }

  #addExtent(batches: readonly Uint8Array[]): void {
    const { state, target, context: { packs } } = this;
    const written = this.upload(batches, joinBatches(batches));
    const tracker = new TransactionTracker(lastExtent(state.index)?.open ?? []);
    const aborted: EndedTransaction[] = [];
    for (const batch of batches) {
      if (!batchIsTransactional(batch)) continue;
      state.transactionalEnd = batchLastOffset(batch) + 1;
      const ended = tracker.track(batch);
      if (ended === null) continue;
      const [producerId, , markerOffset] = ended.transaction;
      if (!ended.isCommit) aborted.push(ended.transaction);
      else if (markerOffset >= target.commitEnd(producerId)) {
        state.rolledBack.push(ended.transaction);
      }
    }
    const isIncrement = written.dataBytes < SMALL_BYTES &&
      written.endOffset >= target.endOffset;
    appendExtent(state.index, {
      ...written,
      open: tracker.open,
      aborted,
      ...isIncrement && { copiedMs: this.context.nowMs() },
    }, (page) => packs.add(page));
  }

  /** Drops extents from the end until the source has the same last batch. */
  async #dropDiverged(
    fetchBatch: (offset: number) => Promise<Uint8Array | undefined>,
  ): Promise<void> {
    const { state, target, context } = this;
    const compare = async ({ endOffset, lastChecksum }: Extent) => {
      if (endOffset > target.endOffset) return "differs";
      if (endOffset <= target.startOffset) return "same";
      const batch = await fetchBatch(endOffset - 1);
      const last = { lastOffset: endOffset - 1, checksum: lastChecksum };
      return batch ? compareLastBatch(last, batch) : "compacted";
    };
    let { index } = state, isLost = false;
    for (let last; (last = lastExtent(index)) !== undefined;) {
      const result = await compare(last);
      if (this.failure !== null) return;
      if (result === "same") break;
      if (result === "differs") isLost = true;
      else if (this.#hasSameLeader && index === state.index) break;
      else if (!this.#isChangedByErasure(last.baseOffset, last.endOffset)) {
        // Without a batch to compare, nothing shows that the new leader has the same log.
        if (!isLost) return this.#restart();
        index = [];
        break;
      }
      index = await extentsUpTo(context.repository, index, last.endOffset - 1);
    }
    if (index === state.index && this.remainingCount >= 0) return;
    if (isLost || this.remainingCount < 0) this.#countLoss(state);
    if (index.length === 0) return this.#restart();
    state.index = index;
    state.endOffset = lastExtent(index)!.endOffset;
    state.generation = this.#nextGeneration();
  }

  async #dropDeleted(): Promise<void> {
    const { state, context, target: { startOffset } } = this;
    const isNew = state.fullCopyBytes === null;
    // A restore does not need the records that a stream application has processed.
    const isRoutine = isRepartitionTopic(this.topic.name);
    if (startOffset > state.endOffset && !isNew && !isRoutine) {
      context.warn(
        `offsets ${state.endOffset} to ${startOffset - 1} of ${this.name} ` +
          "were deleted before they were backed up: back up more often",
      );
    }
    state.index = await withoutExtentsBefore(
      context.repository,
      state.index,
      startOffset,
    );
    state.startOffset = startOffset;
    state.endOffset = Math.max(state.endOffset, startOffset);
  }

  /** Whether an erasure, and not compaction, explains that these offsets lack records. */
  #isChangedByErasure(from: number, to: number): boolean {
    return !this.isCompacted &&
      overlaps(this.target.erasures.spansSince(), from, to);
  }

  /** The cleaner removes tombstones and markers `delete.retention.ms` after they were written. */
  #mayHaveMissedTombstones(): boolean {
    const retentionMs = Number(this.#setting("delete.retention.ms") ?? DAY_MS);
    const { fullCopyBytes, completeMs } = this.state;
    return fullCopyBytes !== null &&
      this.context.nowMs() - completeMs >= retentionMs;
  }

  #restart(): void {
    const { state, target: { startOffset } } = this;
    Object.assign(state, emptyPartition(this.context.nowMs()), {
      startOffset,
      endOffset: startOffset,
      generation: this.#nextGeneration(),
      leaderEpoch: state.leaderEpoch,
    });
  }

  #nextGeneration(): number {
    return Math.max(this.state.generation + 1, this.context.nowMs());
  }

  get #hasSameLeader(): boolean {
    const { leaderEpoch } = this.source;
    return leaderEpoch >= 0 && leaderEpoch === this.state.leaderEpoch;
  }

  get #mayHaveDiverged(): boolean {
    return !this.#hasSameLeader || !this.context.compared.has(this.state) ||
      this.remainingCount < 0;
  }

  get isCompacted(): boolean {
    return this.#setting("cleanup.policy")?.includes("compact") === true;
  }

  get isTiered(): boolean {
    return this.#setting("remote.storage.enable") === "true";
  }

  #setting(key: string): string | undefined {
    return this.topic.configs[key] ?? this.topic.defaults[key];
  }
}
