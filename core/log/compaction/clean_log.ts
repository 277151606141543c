// One run of the cleaner over one log:
//
//   1. every key of the dirty part, with the offset of its last record, goes into a map
//      (map_keys.ts); if the map fills up, the run ends there
//   2. all segments up to there are read from the first on, in groups, and records with
//      an older offset than the map's are dropped (filter_batch.ts)
//   3. each group's new segment is synced and replaces the old ones
//
// The main thread moves chunks between the files and a cleaner thread, which does the work
// on records (cleaner_jobs.ts), and swaps the segments. The log is served from its old
// segments throughout. Truncating, deleting or stopping the log aborts the run and leaves
// the log as it is, which is correct after each completed group.
//
// Source: Kafka documentation, "Log Compaction".

import { KIB, MIB } from "../../platform/base/units.ts";
import type { TopicConfig } from "../../platform/config/topic/topic_config.ts";
import { type Clock, expiryTimeMs } from "../../platform/host/host.ts";
import type { LogDirectoryState } from "../directories/log_directory_state.ts";
import type { AbortedTransaction } from "../index/transaction_index.ts";
import { abortedIn } from "../log_read.ts";
import type { ProducerState } from "../producers/producer_state.ts";
import type { Segment } from "../segment/segment.ts";
import type { SegmentList } from "../segment/segment_list.ts";
import { BatchReader, type Chunk, faultIn } from "./batch_reader.ts";
import { ChunkReader, type SegmentChunk } from "./chunk_reader.ts";
import { appendCleaned } from "./cleaned_segment.ts";
import type { FilteredChunk } from "./cleaner_jobs.ts";
import type { CleanerWorker } from "./cleaner_worker.ts";
import { bytesOf, segmentsBetween } from "./dirty_range.ts";
import { groupFrom } from "./group_segments.ts";
import { HASH_KEY_BYTES } from "./key_hash.ts";
import { type MaintenanceRun, RunAborted } from "./maintenance.ts";

/** The options of a run. */
export interface CleanOptions {
  /** Used by one run at a time. */
  readonly worker: CleanerWorker;
  readonly firstDirtyOffset: number;
  /** Exclusive; the base offset of a segment, the active one at most. */
  readonly firstUncleanableOffset: number;
  /** Memory of the map: `log.cleaner.dedupe.buffer.size`, divided by `log.cleaner.threads`. */
  readonly mapBytes: number;
  /** `log.cleaner.io.buffer.load.factor`. */
  readonly loadFactor: number;
  /** Bytes read at once. A larger batch is read whole. */
  readonly chunkBytes: number;
  /** Bytes written between two syncs, so that the final sync has little left to do; 32 MiB if omitted. */
  readonly syncBytes?: number;
  /** Called after each chunk; the run continues when it resolves. */
  readonly pause: (progress: CleanProgress) => Promise<void>;
}

/** The progress of a run. */
export interface CleanProgress {
  readonly phase: "map" | "clean" | "sync";
  /** Bytes read and written since the previous pause, for a throttle. */
  readonly turnBytes: number;
  readonly readBytes: number;
  readonly writtenBytes: number;
  /** The most that `readBytes` will reach in the whole run. */
  readonly totalBytes: number;
}

/** What a run did. */
export interface CleanResult {
  /** False if the run was aborted; groups that were done stay done. */
  readonly isDone: boolean;
  readonly firstDirtyOffset: number;
  /** The log is clean below this offset; `firstDirtyOffset` if aborted. */
  readonly endOffset: number;
  /** Bytes and records of the segments that were cleaned, before and after. */
  readonly bytesBefore: number;
  readonly bytesAfter: number;
  readonly recordsBefore: number;
  readonly recordsAfter: number;
  /** Records without a key, which were dropped. */
  readonly invalidRecords: number;
  readonly segmentsBefore: number;
  readonly segmentsAfter: number;
  /** Bytes read for the map. */
  readonly mapBytes: number;
  /** The fraction of the map that was used. */
  readonly mapUtilization: number;
  readonly elapsedMs: number;
  readonly mapElapsedMs: number;
}

/** The log of a run, with the operations that the run needs. */
export interface CleanableLog {
  readonly config: TopicConfig;
  readonly segments: SegmentList;
  readonly producers: Pick<ProducerState, "count" | "isLastBatch">;
  readonly logEndOffset: number;
  readonly name: string;
  readonly directory: LogDirectoryState;
  readonly clock: Clock;
  /** How long tombstones and markers are kept beyond `delete.retention.ms`. */
  readonly holdMs: number;
  randomBytes(count: number): Uint8Array;
  modifiedMs(segment: Segment): number;
  /** Preserves the modification time, which old message formats depend on. */
  setModified(segment: Segment, modifiedMs: number): void;
  /** Creates the segment that will replace a group. */
  createCleaned(first: Segment): Segment;
  /** Makes the log's content durable, and records that it is. */
  settle(): Promise<void>;
  /** Replaces segments with a synced one, in one step. */
  replaceSegments(cleaned: Segment, replaced: readonly Segment[]): void;
  /** Unlinks a segment that was not swapped in. */
  discard(cleaned: Segment): void;
  /** Notes how far the log is clean. */
  noteCleaned(endOffset: number): Promise<void>;
}

/**
 * Cleans a log.
 *
 * @param run Aborted from outside if the log must not be changed.
 * @throws {CorruptFileError} If a batch is corrupt: the log cannot be cleaned.
 * @throws {KafkaError} KAFKA_STORAGE_ERROR if the disk failed, or is full.
 */
export async function cleanLog(
  log: CleanableLog,
  run: MaintenanceRun,
  options: CleanOptions,
): Promise<CleanResult> {
  options.worker.startRun();
  try {
    return await new Cleaning(log, run, options).clean();
  } finally {
    options.worker.endRun();
  }
}

class Cleaning {
  readonly #log: CleanableLog;
  readonly #run: MaintenanceRun;
  readonly #options: CleanOptions;
  readonly #startMs: number;
  readonly #reader: ChunkReader;
  #phase: CleanProgress["phase"] = "map";
  #readBytes = 0;
  #writtenBytes = 0;
  /** A sync of what was written so far, in progress. */
  #earlySync: Promise<void> | null = null;
  #earlySyncedBytes = 0;
  /** Bytes read and written that were already reported for a pause. */
  #reportedBytes = 0;
  #totalBytes = 0;
  #result = {
    bytesBefore: 0,
    bytesAfter: 0,
    recordsBefore: 0,
    recordsAfter: 0,
    invalidRecords: 0,
    segmentsBefore: 0,
    segmentsAfter: 0,
    mapBytes: 0,
    mapUtilization: 0,
    mapElapsedMs: 0,
  };

  constructor(log: CleanableLog, run: MaintenanceRun, options: CleanOptions) {
    this.#log = log;
    this.#run = run;
    this.#options = options;
    this.#startMs = log.clock.monotonicMs();
    const maxBytes = options.worker.isOnMainThread
      ? MAIN_THREAD_CHUNK_BYTES_MAX
      : CHUNK_BYTES_MAX;
    this.#reader = new ChunkReader(Math.min(options.chunkBytes, maxBytes));
  }

  async clean(): Promise<CleanResult> {
    const { firstDirtyOffset } = this.#options;
    let endOffset: number | null = null;
    try {
      endOffset = await this.#cleanAll();
    } catch (error) {
      if (!(error instanceof RunAborted)) throw error;
    }
    return {
      ...this.#result,
      isDone: endOffset !== null,
      firstDirtyOffset,
      endOffset: endOffset ?? firstDirtyOffset,
      elapsedMs: this.#log.clock.monotonicMs() - this.#startMs,
    };
  }

  /** @returns The offset below which the log is clean. */
  async #cleanAll(): Promise<number> {
    const log = this.#log;
    const { firstUncleanableOffset } = this.#options;
    const started = this.#startJobs();
    await log.settle();
    await started;
    this.#assertWanted();
    const endOffset = await this.#buildMap();
    const oldHorizonMs = this.#onDisk(() => this.#oldHorizonMs());
    this.#phase = "clean";
    const segments = segmentsBetween(log.segments, 0, endOffset);
    for (let first = 0; first < segments.length;) {
      const group = this.#onDisk(() =>
        groupFrom(segments, first, log.config, firstUncleanableOffset)
      );
      await this.#cleanGroup(group, oldHorizonMs);
      await this.#pause();
      first += group.length;
    }
    await log.settle();
    this.#assertWanted();
    await log.noteCleaned(endOffset);
    return endOffset;
  }

  #startJobs(): Promise<void> {
    const log = this.#log;
    const options = this.#options;
    return options.worker.run("start", {
      map: {
        memoryBytes: options.mapBytes,
        loadFactor: options.loadFactor,
        firstOffset: options.firstDirtyOffset,
        endOffset: options.firstUncleanableOffset,
        hashKey: log.randomBytes(HASH_KEY_BYTES),
      },
      rules: {
        mappedFrom: options.firstDirtyOffset,
        nowMs: log.clock.wallMs(),
        expiredMs: expiryTimeMs(log.clock) - log.holdMs,
        deleteRetentionMs: log.config["delete.retention.ms"],
        lastOffset: log.logEndOffset - 1,
      },
    });
  }

  /** @returns The offset at which the map ends. */
  async #buildMap(): Promise<number> {
    const { firstDirtyOffset, firstUncleanableOffset, worker } = this.#options;
    const { segments, clock } = this.#log;
    const dirty = segmentsBetween(
      segments,
      firstDirtyOffset,
      firstUncleanableOffset,
    );
    const toClean = segmentsBetween(segments, 0, firstUncleanableOffset);
    this.#totalBytes = bytesOf([...dirty, ...toClean]);
    this.#rejectCorrupt(toClean);
    const results = this.#process(dirty, firstDirtyOffset, (reads) => {
      const inputs = reads.map((read) => ({
        chunk: read.chunk,
        aborted: this.#abortedIn(read),
        segmentOffset: read.segment.baseOffset,
      }));
      return worker.run("map", inputs, buffersOf(reads));
    });
    for await (const { bytes, isFull } of results) {
      this.#reader.recycle(bytes);
      await this.#pause();
      if (isFull) break;
    }
    const map = await worker.run("endMap", undefined);
    this.#result.mapBytes = this.#readBytes;
    this.#result.mapUtilization = map.utilization;
    this.#result.mapElapsedMs = clock.monotonicMs() - this.#startMs;
    return map.endOffset;
  }

  /** Sends each chunk of the segments to the worker, a few ahead, and yields the results in order. */
  async *#process<Result>(
    segments: readonly Segment[],
    firstOffset: number,
    send: (reads: readonly SegmentChunk[]) => Promise<Result>,
  ): AsyncGenerator<Result> {
    const inFlightMax = this.#options.worker.isOnMainThread ? 1 : IN_FLIGHT_MAX;
    const inFlight: Promise<Result>[] = [];
    const reads: SegmentChunk[] = [];
    let sentBytes = this.#readBytes;
    for (const segment of segments) {
      let position = segment.baseOffset >= firstOffset
        ? 0
        : this.#onDisk(() => segment.find(firstOffset))?.position ??
          segment.sizeBytes;
      while (position < segment.sizeBytes) {
        await this.#onDisk(() => this.#reader.prefetch(segment, position));
        const read = this.#onDisk(() => this.#reader.read(segment, position));
        position += read.chunk.bytes.length;
        this.#readBytes += read.chunk.bytes.length;
        reads.push(read);
        const isSmall =
          this.#readBytes - sentBytes < this.#reader.chunkBytes / 2;
        if (isSmall && reads.length < JOB_CHUNKS_MAX) continue;
        sentBytes = this.#readBytes;
        inFlight.push(this.#onDisk(() => send(reads.splice(0))));
        if (inFlight.length === inFlightMax) yield inFlight.shift()!;
      }
    }
    if (reads.length > 0) inFlight.push(this.#onDisk(() => send(reads)));
    for (const result of inFlight) yield result;
  }

  #abortedIn({ segment, offsets }: SegmentChunk): AbortedTransaction[] {
    const { segments } = this.#log;
    return abortedIn(
      segments,
      segments.floorIndex(segment.baseOffset),
      offsets,
    );
  }

  /** Readers skip corrupt ranges; a new segment would hide them. */
  #rejectCorrupt(segments: readonly Segment[]): void {
    for (const segment of segments) {
      const [range] = segment.corruptRanges;
      if (range !== undefined) {
        throw faultIn(segment.log.path, range.start, "it is corrupt");
      }
    }
  }

  /** Old formats keep tombstones for a while after the last segment that was clean before. */
  #oldHorizonMs(): number {
    const log = this.#log;
    const { firstDirtyOffset } = this.#options;
    const last = segmentsBetween(log.segments, 0, firstDirtyOffset).at(-1);
    return last === undefined
      ? 0
      : log.modifiedMs(last) - log.config["delete.retention.ms"] - log.holdMs;
  }

  /** Writes a group's retained records to `.cleaned` files, which then replace the group. */
  async #cleanGroup(
    group: readonly Segment[],
    oldHorizonMs: number,
  ): Promise<void> {
    const log = this.#log;
    const cleaned = this.#onDisk(() => log.createCleaned(group[0]));
    try {
      const results = this.#process(group, 0, (reads) => {
        const inputs = reads.map((read) => ({
          chunk: read.chunk,
          aborted: this.#abortedIn(read),
          lastOfProducers: findLastOfProducers(read.chunk, log.producers),
          keepsOldTombstones: read.hasOldFormat &&
            log.modifiedMs(read.segment) > oldHorizonMs,
        }));
        return this.#options.worker.run("filter", inputs, buffersOf(reads));
      });
      for await (const filtered of results) {
        this.#append(cleaned, filtered);
        await this.#pause();
        await this.#syncEarly(cleaned);
      }
      this.#onDisk(() => cleaned.finish());
      await this.#sync(cleaned);
      const last = group[group.length - 1];
      this.#onDisk(() => log.setModified(cleaned, log.modifiedMs(last)));
    } catch (error) {
      log.discard(cleaned);
      throw error;
    }
    const bytesBefore = bytesOf(group);
    log.replaceSegments(cleaned, group);
    this.#result.bytesBefore += bytesBefore;
    this.#result.bytesAfter += cleaned.sizeBytes;
    this.#result.segmentsBefore += group.length;
    this.#result.segmentsAfter++;
  }

  #append(cleaned: Segment, filtered: FilteredChunk): void {
    const { bytes, counts } = filtered;
    this.#onDisk(() => appendCleaned(cleaned, filtered, this.#log.config));
    this.#writtenBytes += bytes.length;
    this.#reader.recycle(bytes);
    this.#result.recordsBefore = counts.recordsRead;
    this.#result.recordsAfter = counts.recordsKept;
    this.#result.invalidRecords = counts.recordsInvalid;
  }

  /**
   * Flushes the page cache early: if too much accumulates, the kernel blocks the next
   * write, and with it the whole broker.
   */
  async #syncEarly(cleaned: Segment): Promise<void> {
    const unsynced = this.#writtenBytes - this.#earlySyncedBytes;
    if (unsynced < (this.#options.syncBytes ?? SYNC_BYTES)) return;
    this.#earlySyncedBytes = this.#writtenBytes;
    await this.#awaitEarlySync();
    this.#earlySync = cleaned.log.sync();
    this.#earlySync.catch(() => {});
  }

  async #awaitEarlySync(): Promise<void> {
    const sync = this.#earlySync;
    this.#earlySync = null;
    try {
      await sync;
    } catch (error) {
      throw this.#log.directory.toStorageError(error);
    }
    this.#assertWanted();
  }

  async #sync(cleaned: Segment): Promise<void> {
    this.#phase = "sync";
    await this.#awaitEarlySync();
    try {
      await cleaned.sync();
    } catch (error) {
      throw this.#log.directory.toStorageError(error);
    }
    this.#phase = "clean";
    this.#assertWanted();
  }

  async #pause(): Promise<void> {
    const readBytes = this.#readBytes;
    const movedBytes = readBytes + this.#writtenBytes;
    const turnBytes = movedBytes - this.#reportedBytes;
    this.#reportedBytes = movedBytes;
    await this.#options.pause({
      phase: this.#phase,
      turnBytes,
      readBytes,
      writtenBytes: this.#writtenBytes,
      totalBytes: this.#totalBytes,
    });
    this.#assertWanted();
  }

  #onDisk<T>(use: () => T): T {
    this.#assertWanted();
    return this.#log.directory.guard(use);
  }

  /** Follows every wait: the files of a log that was deleted meanwhile may be gone. */
  #assertWanted(): void {
    if (this.#run.isAborted) throw new RunAborted();
  }
}

function buffersOf(reads: readonly SegmentChunk[]): ArrayBuffer[] {
  return reads.map(({ chunk }) => chunk.bytes.buffer);
}

function findLastOfProducers(
  chunk: Chunk,
  producers: CleanableLog["producers"],
): Int32Array {
  const positions: number[] = [];
  const reader = new BatchReader(chunk);
  while (producers.count > 0 && reader.next()) {
    const { bytes, start } = reader;
    if (producers.isLastBatch(bytes, start)) positions.push(start);
  }
  return new Int32Array(positions);
}

/** Enough jobs to keep the thread busy while the main thread serves requests. */
const IN_FLIGHT_MAX = 4;
/** Small segments share a job, and with it a message and a write. */
const JOB_CHUNKS_MAX = 16;
/** With these limits, a chunk holds the event loop for a few milliseconds at most. */
const CHUNK_BYTES_MAX = MIB;
const MAIN_THREAD_CHUNK_BYTES_MAX = 32 * KIB;
const SYNC_BYTES = 32 * MIB;
