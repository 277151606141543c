// The log of one partition: records in order, by offset, in segments on disk.
//
//   logStartOffset ≤ … lastStableOffset ≤ highWatermark ≤ logEndOffset
//   │  deleted before │ committed │ open transactions │ not yet replicated
//
// On a tiered topic, `logStartOffset` is the start of the local segments, and clients see
// `earliestOffset` (see `remote/remote_part.ts`).
//
// An append is one synchronous step: validate and stamp, check the producer state, roll
// if needed, write once, then update the indexes, epochs and producers. Nothing can
// interleave, so there are no locks. The write itself may be left to the directory's
// writer thread; `writtenEndOffset` follows it. A failed write is truncated away; if that
// fails too, the whole directory goes offline.
//
// Source: Kafka documentation, "Implementation: Log"; KIP-98, KIP-101.

import { assert } from "../platform/base/assert.ts";
import type { TopicConfig } from "../platform/config/topic/topic_config.ts";
import { LogCompaction } from "./compaction/log_compaction.ts";
import type { LogMaintenance } from "./compaction/maintenance.ts";
import { batchBaseOffset } from "../platform/record/batch_header.ts";
import { KafkaError } from "../platform/wire/kafka/errors.ts";
import { BATCH_PREFIX_BYTES } from "./segment/batch_summary.ts";
import type { DurableEnd } from "./durable_end.ts";
import { assertUsable, LogGuard } from "./log_guard.ts";
import type { TransactionEnd } from "./producers/check_producer.ts";
import type { Place } from "./segment/file_pool.ts";
import type { EpochEnd, LeaderEpochs } from "./leader_epochs.ts";
import {
  alreadyAppended,
  type AppendResult,
  type LogEnvironment,
  type LogIdentity,
  type LogParts,
  nothingAppended,
} from "./log_parts.ts";
import { readLog } from "./log_read.ts";
import type { LogRead, ReadOptions } from "./log_slice.ts";
import { LogIntegrity } from "./manifest/log_integrity.ts";
import { LogStorage } from "./log_storage.ts";
import {
  type DeletedSegments,
  deleteOldSegments,
} from "./retention/expired_segments.ts";
import { LogTrimmer } from "./retention/log_trimmer.ts";
import { judgeAppend } from "./validate_append.ts";
import { partitionName } from "./partition_files.ts";
import {
  type AppendOptions,
  prepareLeaderAppend,
  prepareReplicaAppend,
} from "./prepare_append.ts";
import type { AppendedSequence } from "./producers/producer_entry.ts";
import { markerBatch } from "./producers/marker_batch.ts";
import type {
  ActiveProducer,
  ProducerState,
} from "./producers/producer_state.ts";
import { RemotePart } from "./remote/remote_part.ts";
import type { SegmentList } from "./segment/segment_list.ts";
import { NO_TIMESTAMP } from "./index/time_index.ts";
import type { DirectoryWriter } from "./writer/directory_writer.ts";
import type { FreeSpace } from "./directories/free_space.ts";
import { stalledError } from "./directories/log_directory_state.ts";
import { LogLookups } from "./log_lookups.ts";

const CLOCK_LEAD_MAX_MS = 60_000;

/** The log of one partition. */
export class PartitionLog {
  readonly topic: string;
  readonly partition: number;
  /** `topic-partition`. */
  readonly name: string;
  /**
   * On a follower: returns the time on the leader's clock, or `null` if that is not known.
   * A follower expires nothing that its leader would keep.
   */
  leaderClock: (() => number | null) | null = null;
  /** On the leader of a mirror topic: the source's log start offset, as last reported. */
  sourceStartOffset = 0;
  /** What is only in the object store. */
  readonly remote: RemotePart;
  readonly lookups: LogLookups;
  readonly compaction: LogCompaction;
  readonly trimmer: LogTrimmer;
  readonly integrity: LogIntegrity;
  readonly #environment: LogEnvironment;
  readonly #guard: LogGuard;
  readonly #storage: LogStorage;
  #logStartOffset: number;
  #highWatermark: number;

  constructor(
    environment: LogEnvironment,
    identity: LogIdentity,
    parts: LogParts,
  ) {
    this.topic = identity.topic;
    this.partition = identity.partition;
    this.name = partitionName(this.topic, this.partition);
    this.#environment = environment;
    this.#storage = new LogStorage(environment, identity, parts);
    this.#guard = new LogGuard(this.name, this.#storage, environment.directory);
    this.lookups = new LogLookups(this, this.#guard, environment.host.clock);
    this.compaction = new LogCompaction(
      this,
      this.#storage,
      environment,
      this.#guard,
    );
    this.trimmer = new LogTrimmer(
      this,
      this.#storage,
      environment,
      this.#guard,
    );
    this.#logStartOffset = parts.logStartOffset;
    this.#highWatermark = parts.highWatermark;
    this.integrity = new LogIntegrity(
      this,
      () => environment.directory.onSuspicion(),
      parts.findings,
    );
    this.#storage.producers.highWatermarkMoved(this.#highWatermark);
    this.remote = new RemotePart({
      log: this,
      storage: this.#storage,
      environment,
      setLocalStart: (offset) => this.#logStartOffset = offset,
      history: parts.remote ?? null,
    });
  }

  /** Base64url; `null` if the folder has none. */
  get topicId(): string | null {
    return this.#storage.stateFiles.topicId;
  }

  get config(): TopicConfig {
    return this.#storage.config;
  }

  /** The first offset that `read` serves. */
  get logStartOffset(): number {
    return this.#logStartOffset;
  }

  /** The first offset in either tier: the log start offset of the Kafka protocol. */
  get earliestOffset(): number {
    return this.remote.startOffset ?? this.#logStartOffset;
  }

  /** The offset that the next record gets. */
  get logEndOffset(): number {
    return this.#storage.endOffset;
  }

  /** Records below are written: they survive the end of the process. */
  get writtenEndOffset(): number {
    const { unwritten, endOffset } = this.#storage;
    return Math.min(unwritten.firstOffset ?? endOffset, endOffset);
  }

  /**
   * Resolves when `writtenEndOffset` reaches the current log end offset; `null` if it
   * has.
   *
   * @throws {KafkaError} KAFKA_STORAGE_ERROR: those records are not in the log any more.
   */
  get written(): Promise<void> | null {
    return this.#storage.unwritten.written;
  }

  /** The free space of the log directory, if it is tracked. */
  get freeSpace(): FreeSpace | null {
    return this.#environment.freeSpace ?? null;
  }

  /** The queue of the log directory's disk calls, if it has one. */
  get writer(): DirectoryWriter | null {
    return this.#environment.writer ?? null;
  }

  get segments(): SegmentList {
    return this.#storage.segments;
  }

  get leaderEpochs(): LeaderEpochs {
    return this.#storage.epochs;
  }

  /** Where the log's folder is; its path changes when the log is deleted. */
  get place(): Place {
    return this.#storage.place;
  }

  /** Records below are on all in-sync replicas: consumers may see them. */
  get highWatermark(): number {
    return this.#highWatermark;
  }

  /** Only a truncation lowers the high watermark, and it never passes the log end offset. */
  advanceHighWatermark(offset: number): void {
    assert(offset >= this.#highWatermark, "The high watermark only advances");
    this.#setHighWatermark(offset);
  }

  #setHighWatermark(offset: number): void {
    assert(
      offset >= this.#logStartOffset && offset <= this.logEndOffset,
      "The high watermark is between the log start offset and the log end offset",
    );
    this.#highWatermark = offset;
    this.#storage.producers.highWatermarkMoved(offset);
  }

  /** Takes the high watermark of the log that this one is a copy of, as far as this one has the records. */
  copyHighWatermark(other: Pick<PartitionLog, "highWatermark">): void {
    const offset = Math.min(other.highWatermark, this.logEndOffset);
    this.#setHighWatermark(Math.max(offset, this.#logStartOffset));
  }

  /** Records below belong to no open transaction. */
  get lastStableOffset(): number {
    const unstable = this.#storage.producers.firstUnstableOffset ?? Infinity;
    // A transaction's first records may have been deleted.
    return Math.min(
      Math.max(unstable, this.earliestOffset),
      this.#highWatermark,
    );
  }

  /** Records below survive a crash. */
  get recoveryPoint(): number {
    return this.#storage.recoveryPoint;
  }

  /** Where the last run of the cleaner ended; `null` before the first. */
  get cleanedOffset(): number | null {
    return this.#storage.cleanedOffset;
  }

  set cleanedOffset(offset: number | null) {
    this.#storage.cleanedOffset = offset;
  }

  /** Grants exclusive access for compaction and segment deletion. */
  get maintenance(): LogMaintenance {
    return this.#storage.maintenance;
  }

  /** Size of all segments, in bytes. */
  get sizeBytes(): number {
    return this.segments.sizeBytes;
  }

  /** Whether startup may find earlier segments, and so needs the log start offset. */
  get mayHoldEarlier(): boolean {
    return this.#storage.mayHoldEarlier;
  }

  get isDeleted(): boolean {
    return this.#storage.isDeleted;
  }

  /**
   * Whether corruption was found below the recovery point: those records are not
   * served.
   */
  get isCorrupt(): boolean {
    return this.integrity.unreadableOffset !== undefined;
  }

  /** Whether its log directory is online. */
  get isOnline(): boolean {
    return this.#environment.directory.isOnline;
  }

  /** Whether it is online, and neither closed nor deleted. */
  get isOpen(): boolean {
    return this.isOnline && !this.#storage.isDeleted && !this.#storage.isClosed;
  }

  /** The log directory that holds it. */
  get directoryPath(): string {
    return this.#environment.directory.path;
  }

  /** Whether this is a follower whose clock is far ahead of its leader's. */
  isClockAhead(nowMs: number): boolean {
    return nowMs - (this.leaderClock?.() ?? nowMs) > CLOCK_LEAD_MAX_MS;
  }

  /** The time by which records expire: on a follower, no later than on its leader. */
  retentionTimeMs(nowMs: number): number {
    return this.leaderClock === null
      ? nowMs
      : Math.min(nowMs, this.leaderClock() ?? 0);
  }

  updateConfig(config: TopicConfig): void {
    this.#storage.config = config;
  }

  /** Records which topic the folder belongs to. @param topicId Base64url. */
  assignTopicId(topicId: string): void {
    this.#storage.setTopicId(topicId);
  }

  /** Takes over the state of the log that this one is a copy of, so that it can replace it. */
  takeStateOf(other: PartitionLog): void {
    this.#storage.producers.takeOver(other.#storage.producers);
    // Epochs that have no records, or none left.
    for (const { epoch, startOffset } of other.leaderEpochs.entries) {
      this.leaderEpochs.assign(epoch, startOffset);
    }
    this.copyHighWatermark(other);
    this.#moveStart(Math.min(other.earliestOffset, this.#highWatermark));
    this.settle();
  }

  /** Continues at an offset beyond the log end offset: the records in between no longer exist. */
  skipTo(offset: number): void {
    assertUsable(this.#storage, this.name);
    this.#storage.skipTo(offset);
  }

  /** Starts a leader epoch at the log end offset: this broker leads now. */
  assignLeaderEpoch(epoch: number): void {
    this.#storage.unwritten.check();
    this.#storage.unwritten.pin();
    this.leaderEpochs.assign(epoch, this.logEndOffset);
  }

  /**
   * Appends one partition's records of a request, or what a leader sent.
   *
   * `bytes` belongs to the log until this returns; offsets and more are stamped into it.
   * The caller awaits `durable`, if set, before it acknowledges.
   *
   * @throws {KafkaError} As `validateProduced` and `ProducerState.check`;
   * RECORD_LIST_TOO_LARGE above `segment.bytes`; KAFKA_STORAGE_ERROR if the disk failed,
   * or is too full for clients' records, and then nothing was appended.
   */
  append(bytes: Uint8Array, options: AppendOptions): AppendResult {
    assertUsable(this.#storage, this.name);
    if (this.remote.isRestarting) {
      throw new KafkaError("NOT_LEADER_OR_FOLLOWER");
    }
    const { origin } = options;
    const { freeSpace, writer } = this.#environment;
    if (origin === "client") freeSpace?.assertEnough();
    if (writer) assertTakesAppends(writer, origin !== "replica");
    const prepared = origin === "replica"
      ? prepareReplicaAppend(bytes, this.logEndOffset, options.leaderEpochMax)
      : prepareLeaderAppend(bytes, this.logEndOffset, this.config, options);
    const { batches } = prepared;
    if (batches.length === 0) {
      return nothingAppended(this.logEndOffset, this.earliestOffset);
    }
    const repeated = judgeAppend(prepared, this, options, freeSpace);
    if (repeated !== null) return this.#duplicate(repeated);
    const isDeferred = options.mayDefer === true;
    if (isDeferred) writer?.start();
    const durable = this.#storage.write(
      prepared.bytes,
      batches,
      { nowMs: options.nowMs, isDeferred },
      options.skipsSync === true,
    );
    this.integrity.appended();
    // With `acks=1`, the append does not wait for this flush. After a transient error, the next one retries it.
    if (this.hasUnflushedTruncation) void this.flush();
    freeSpace?.appended(prepared.bytes.length);
    const isStamped = origin !== "replica" &&
      this.config["message.timestamp.type"] === "LogAppendTime";
    return {
      baseOffset: batches[0].baseOffset,
      lastOffset: batches[batches.length - 1].lastOffset,
      logAppendTimeMs: isStamped ? options.nowMs : NO_TIMESTAMP,
      logStartOffset: this.earliestOffset,
      isDuplicate: false,
      sizeBytes: prepared.bytes.length,
      keylessCount: prepared.keylessCount,
      durable,
    };
  }

  /**
   * Appends what the leader sent. For an empty log the batches may begin before its log
   * end offset: the leader's log then starts within a batch, which is sent whole.
   *
   * @throws {KafkaError} As `append`.
   */
  appendFollowing(
    bytes: Uint8Array,
    options: Pick<
      AppendOptions,
      "leaderEpoch" | "nowMs" | "mayDefer" | "skipsSync"
    >,
  ): AppendResult {
    const isEmpty = this.earliestOffset === this.logEndOffset;
    if (isEmpty && bytes.length >= BATCH_PREFIX_BYTES) {
      const first = batchBaseOffset(bytes);
      if (first < this.logEndOffset) this.truncateFullyTo(first);
    }
    this.writer?.directWrites?.noteReplication();
    return this.append(bytes, {
      leaderEpoch: options.leaderEpoch,
      nowMs: options.nowMs,
      origin: "replica",
      mayDefer: options.mayDefer,
      skipsSync: options.skipsSync,
      leaderEpochMax: options.leaderEpoch,
    });
  }

  /** @throws {KafkaError} KAFKA_STORAGE_ERROR if the disk is too full for clients' records. */
  assertSpace(): void {
    this.#environment.freeSpace?.assertEnough();
  }

  /** Advances the log start offset to the leader's, as far as this replica has the records. */
  followStart(offset: number): void {
    const start = Math.min(offset, this.#highWatermark);
    if (start > this.earliestOffset) this.#moveStart(start);
  }

  /**
   * Ends a producer's transaction, as its transaction coordinator decided.
   *
   * @returns If it has already ended: as for a duplicate batch, up to the log end offset.
   * @throws {KafkaError} As `ProducerState.needsMarker`; KAFKA_STORAGE_ERROR.
   */
  appendMarker(
    end: TransactionEnd,
    options: Pick<AppendOptions, "leaderEpoch" | "nowMs" | "mayDefer">,
  ): AppendResult {
    assertUsable(this.#storage, this.name);
    if (!this.producers.needsMarker(end)) {
      return {
        ...nothingAppended(this.logEndOffset, this.earliestOffset),
        isDuplicate: true,
        durable: this.settle(),
      };
    }
    return this.append(markerBatch(end, options.nowMs, this.config), {
      ...options,
      origin: "coordinator",
      isOwnWork: true,
    });
  }

  /**
   * Finds the batches from an offset on.
   *
   * @throws {KafkaError} OFFSET_OUT_OF_RANGE before the start or after the end,
   * CORRUPT_MESSAGE if the log is corrupt there, KAFKA_STORAGE_ERROR if the disk failed.
   */
  read(offset: number, options: ReadOptions): LogRead {
    assertUsable(this.#storage, this.name);
    if (offset < this.#logStartOffset || offset > this.logEndOffset) {
      throw new KafkaError(
        "OFFSET_OUT_OF_RANGE",
        `Offset ${offset} is not in ${this.name}, which has ${this.#logStartOffset} to ${this.logEndOffset}.`,
      );
    }
    if (
      Math.min(options.upToOffset, this.logEndOffset) > this.writtenEndOffset
    ) {
      this.#storage.unwritten.pin();
    }
    return this.#guard.onDisk(() =>
      readLog(this, {
        maxBytes: options.maxBytes,
        minOneBatch: options.minOneBatch,
        upToOffset: options.upToOffset,
        withAborted: options.withAborted,
        skipsEmpty: options.skipsEmpty,
        onCold: options.onCold,
        expectsCold: options.expectsCold,
        skipsColdHeaders: options.skipsColdHeaders,
        offset,
        logEndOffset: this.logEndOffset,
        directory: this.#environment.directory,
      })
    );
  }

  /** The largest epoch at or below the requested one, and where it ends; (-1, -1) if that is not known. */
  endOffsetForEpoch(epoch: number): EpochEnd {
    return this.leaderEpochs.endOf(epoch, this.logEndOffset);
  }

  /** The log's producers and their open transactions. */
  get producers(): ProducerState {
    return this.#storage.producers;
  }

  /** Frees the memory of producers that have just expired. */
  releaseExpiredProducers(): void {
    this.#storage.releaseExpiredProducers();
  }

  activeProducers(): ActiveProducer[] {
    return [...this.producers.activeProducers()];
  }

  /**
   * Makes all that was appended survive a crash.
   *
   * @throws {KafkaError} KAFKA_STORAGE_ERROR if an fsync failed.
   */
  flush(): Promise<void> {
    return this.#storage.flush();
  }

  /**
   * Advances the log start offset: records before an offset are gone, and whole
   * segments of them are deleted.
   *
   * @returns The new log start offset.
   * @throws {KafkaError} OFFSET_OUT_OF_RANGE above the high watermark.
   */
  deleteRecordsBefore(offset: number): number {
    assertUsable(this.#storage, this.name);
    if (offset > this.#highWatermark) {
      throw new KafkaError(
        "OFFSET_OUT_OF_RANGE",
        `Cannot delete up to ${offset} in ${this.name}: its high watermark is ${this.#highWatermark}.`,
      );
    }
    this.#moveStart(offset);
    return this.earliestOffset;
  }

  /** See `LogStorage.unlinkReplaced`. */
  unlinkReplaced(): Promise<void> {
    return this.#storage.unlinkReplaced();
  }

  /** Resolves when a crash can no longer lower the log start offset. @throws If the disk is full or has failed. */
  async saveStart(): Promise<void> {
    await this.#environment.checkpoint?.("logStart");
  }

  /**
   * Makes the log's content as durable as a write with `acks=all`: a killed process, or writes
   * with `acks=1`, may have left records that are not synced.
   *
   * @returns What to wait for before they count; `null` if they may at once.
   */
  settle(): Promise<void> | null {
    return this.#storage.settle();
  }

  /**
   * Resolves when all appends are written, and those that wait for the disk are durable.
   *
   * @returns `null` if they are.
   * @throws {KafkaError} KAFKA_STORAGE_ERROR.
   */
  whenDurable(): Promise<void> | null {
    return this.#storage.whenDurable();
  }

  /** What is durable, and what acknowledgements wait for. */
  get durableEnd(): Pick<
    DurableEnd<never>,
    "offset" | "awaitedOffset" | "truncationCount"
  > {
    return this.#storage.durability.end;
  }

  /**
   * Records below count for the high watermark: they are written, and no append among them still
   * waits for the disk.
   */
  get safeEndOffset(): number {
    const { offset, awaitedOffset } = this.durableEnd;
    const { writtenEndOffset } = this;
    return offset >= awaitedOffset
      ? writtenEndOffset
      : Math.min(offset, writtenEndOffset);
  }

  /** Called once the folder of a moved log durably has its final name. */
  useJournal(): void {
    this.#storage.useJournal();
  }

  /** Whether the log was truncated to a lower offset since its last flush. */
  get hasUnflushedTruncation(): boolean {
    return this.#storage.durability.end.hasUnflushedTruncation &&
      !this.isDeleted;
  }

  /**
   * Deletes the segments that are past `retention.ms`, `retention.bytes` or the log start
   * offset.
   *
   * @returns The deleted segments; none while the log is being compacted, or maintenance
   * is paused.
   * @throws {KafkaError} KAFKA_STORAGE_ERROR if the disk failed.
   */
  deleteOldSegments(nowMs: number): DeletedSegments[] {
    assertUsable(this.#storage, this.name);
    return this.#guard.onDisk(() =>
      deleteOldSegments(
        this,
        this.#storage,
        this.retentionTimeMs(nowMs),
        (offset) => this.#moveStart(offset),
      )
    );
  }

  /**
   * Drops the records from an offset on, as `truncateTo` does, after durably lowering the
   * recovery point: otherwise a power failure could tear the next append in a range that
   * startup treats as synced, which it would report as corruption. Nothing may be
   * appended until this resolves. `flush` makes it durable.
   *
   * @param isWanted Checked again just before the truncation: if false, nothing is
   * dropped.
   * @throws {KafkaError} KAFKA_STORAGE_ERROR if the disk failed.
   */
  async truncate(
    offset: number,
    isWanted: () => boolean = () => true,
  ): Promise<void> {
    if (!this.remote.isInUse) return await this.#truncate(offset, isWanted);
    await this.remote.exclusively(async () => {
      // The remote part is never truncated: the follower restarts from its leader's state.
      const floor = this.remote.startOffset === null ? 0 : this.#logStartOffset;
      if (isWanted()) await this.#truncate(Math.max(offset, floor), isWanted);
    });
  }

  async #truncate(offset: number, isWanted: () => boolean): Promise<void> {
    assertUsable(this.#storage, this.name);
    if (offset < this.recoveryPoint) {
      await this.#storage.lowerRecoveryPoint(offset);
      assertUsable(this.#storage, this.name);
      if (!isWanted()) {
        this.#storage.restoreRecoveryPoint();
        return;
      }
    }
    this.truncateTo(offset);
  }

  /**
   * Drops the records from an offset on; a batch that holds it is dropped as a whole.
   * Below the recovery point, call `truncate` instead.
   *
   * @throws {KafkaError} KAFKA_STORAGE_ERROR if the disk failed.
   */
  truncateTo(offset: number): void {
    assertUsable(this.#storage, this.name);
    if (offset >= this.logEndOffset) {
      // A leader that wrote nothing still leaves an epoch.
      this.leaderEpochs.truncateEnd(this.logEndOffset);
      return;
    }
    if (offset < this.segments.first.baseOffset) {
      this.truncateFullyTo(offset);
      return;
    }
    this.#storage.truncateTo(offset);
    this.integrity.truncated();
    this.#logStartOffset = Math.min(this.#logStartOffset, this.logEndOffset);
    this.#setHighWatermark(Math.min(this.#highWatermark, this.logEndOffset));
  }

  /**
   * Drops all records; the log is empty and continues at another offset.
   *
   * @throws {KafkaError} KAFKA_STORAGE_ERROR if the disk failed.
   */
  truncateFullyTo(offset: number): void {
    assertUsable(this.#storage, this.name);
    this.#storage.restartAt(offset);
    this.integrity.truncated();
    this.remote.forget();
    this.#logStartOffset = offset;
    this.#setHighWatermark(offset);
    this.#environment.onStartMoved?.();
  }

  /**
   * Closes the active segment, unless it is empty, and starts another.
   *
   * @throws {KafkaError} KAFKA_STORAGE_ERROR if the disk failed.
   */
  roll(): void {
    assertUsable(this.#storage, this.name);
    this.#storage.roll();
  }

  /**
   * Closes the log so that startup can trust its files: all synced, indexes truncated to
   * their size, producer state saved.
   *
   * @throws {KafkaError} KAFKA_STORAGE_ERROR if the disk failed.
   */
  async close(): Promise<void> {
    if (this.#storage.isClosed) return;
    if (this.#environment.directory.isOnline) await this.#storage.finish();
    this.integrity.compactionEnded();
    this.abandon();
  }

  /** Releases all handles and timers, and writes nothing: the log counts as crashed. */
  abandon(): void {
    this.#storage.abandon();
  }

  /** Called once its folder was renamed: files stay readable, nothing more is written. @param isKept Whether it is only set aside. */
  markDeleted(isKept = false): void {
    this.#storage.markDeleted(isKept);
  }

  /** Deletes what is before an offset, or before the log start offset if that is later. */
  #moveStart(offset: number): void {
    this.remote.startMoved(offset);
    const hasMoved = offset > this.#logStartOffset;
    if (hasMoved) {
      this.#logStartOffset = offset;
      this.leaderEpochs.truncateStart(offset);
    }
    // If segments are deleted, the checkpoint is written before their files are removed.
    const isSaved = this.#storage.deleteSegmentsBelow(this.#logStartOffset);
    if (hasMoved && !isSaved) this.#environment.onStartMoved?.();
  }

  #duplicate(repeated: AppendedSequence): AppendResult {
    const isDurable = repeated.lastOffset < this.recoveryPoint;
    return alreadyAppended(repeated, {
      logStartOffset: this.earliestOffset,
      durable: isDurable ? null : this.settle(),
    });
  }
}

/** A follower waits for each of its writes, so it may continue while the disk is stalled. */
function assertTakesAppends(writer: DirectoryWriter, isLeader: boolean): void {
  if (!writer.isFull && !(isLeader && writer.isStalled)) return;
  throw stalledError(writer);
}
