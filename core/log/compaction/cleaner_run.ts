// What the steps of a cleaner run share: its log and options, reading in chunks, progress,
// and the check that it has not been aborted.

import { KIB, MIB } from "../../platform/base/units.ts";
import type { TopicConfig } from "../../platform/config/topic/topic_config.ts";
import type { Clock } from "../../platform/host/host.ts";
import type { WorkSpace } from "../directories/free_space.ts";
import type { LogDirectoryState } from "../directories/log_directory_state.ts";
import type { AbortedTransaction } from "../index/transaction_index.ts";
import { abortedIn } from "../log_read.ts";
import type { ProducerState } from "../producers/producer_state.ts";
import type { Segment } from "../segment/segment.ts";
import type { SegmentList } from "../segment/segment_list.ts";
import { ChunkReader, type SegmentChunk } from "./chunk_reader.ts";
import type { CleanerWorker } from "./cleaner_worker.ts";
import { type MaintenanceRun, RunAborted } from "./maintenance.ts";

/** Enough jobs to keep the thread busy while the main thread serves requests. */
const IN_FLIGHT_MAX = 4;
/** Small segments share a job, and with it a message and a write. */
const JOB_CHUNKS_MAX = 16;
/** With these limits, a chunk holds the event loop for a few milliseconds at most. */
const CHUNK_BYTES_MAX = MIB;
const MAIN_THREAD_CHUNK_BYTES_MAX = 32 * KIB;

/** The options of any run that rewrites segments. */
export interface RunOptions {
  /** Used by one run at a time. */
  readonly worker: CleanerWorker;
  /** Bytes read at once. A larger batch is read whole. */
  readonly chunkBytes: number;
  /** Bytes written between two syncs, so that the final sync has little left to do; 32 MiB if omitted. */
  readonly syncBytes?: number;
  /** Called after each chunk; the run continues when it resolves. */
  readonly pause: (progress: CleanProgress) => Promise<void>;
}

/** The options of a compaction. */
export interface CleanOptions extends RunOptions {
  readonly firstDirtyOffset: number;
  /** Exclusive; the base offset of a segment, the active one at most. */
  readonly firstUncleanableOffset: number;
  /** Memory of the map: `log.cleaner.dedupe.buffer.size`, divided by `log.cleaner.threads`. */
  readonly mapBytes: number;
  /** `log.cleaner.io.buffer.load.factor`. */
  readonly loadFactor: number;
  /** How many runs may share the free space; 1 if omitted. */
  readonly runCount?: number;
}

/** The progress of a run. */
export interface CleanProgress {
  readonly phase: "map" | "clean" | "sync";
  /** Bytes read and written since the previous pause, for a throttle. */
  readonly turnBytes: number;
  readonly readBytes: number;
  readonly writtenBytes: number;
  /** What `readBytes` will reach. It grows with each further pass or copy. */
  readonly totalBytes: number;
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
  /** See `FreeSpace.compactedSegmentBytes`. */
  readonly segmentMaxBytes: number;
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
  /** Whether space should be freed soon, even if that takes more rewrites. */
  isDiskTight(): boolean;
  workSpace(wantedBytes: number): Promise<WorkSpace>;
  /** Unlinks a segment that was not swapped in. */
  discard(cleaned: Segment): void;
  /** Notes how far the log is clean. */
  noteCleaned(endOffset: number): Promise<void>;
}

export class CleanerRun<Options extends RunOptions = CleanOptions> {
  readonly log: CleanableLog;
  readonly options: Options;
  readonly reader: ChunkReader;
  phase: CleanProgress["phase"] = "map";
  readBytes = 0;
  writtenBytes = 0;
  totalBytes = 0;
  readonly #maintenance: MaintenanceRun;
  /** Bytes read and written that were already reported for a pause. */
  #reportedBytes = 0;

  constructor(
    log: CleanableLog,
    maintenance: MaintenanceRun,
    options: Options,
  ) {
    this.log = log;
    this.#maintenance = maintenance;
    this.options = options;
    const maxBytes = options.worker.isOnMainThread
      ? MAIN_THREAD_CHUNK_BYTES_MAX
      : CHUNK_BYTES_MAX;
    this.reader = new ChunkReader(Math.min(options.chunkBytes, maxBytes));
  }

  /** Reads the batches that fit into a chunk and into `maxBytes`, but at least one. */
  async read(
    segment: Segment,
    position: number,
    maxBytes: number = Infinity,
  ): Promise<SegmentChunk> {
    await this.onDisk(() => this.reader.prefetch(segment, position));
    const read = this.onDisk(() =>
      this.reader.read(segment, position, maxBytes)
    );
    this.readBytes += read.chunk.bytes.length;
    return read;
  }

  /** Waits for a sync. @throws {KafkaError} KAFKA_STORAGE_ERROR. */
  async awaitSync(sync: Promise<void> | null): Promise<void> {
    try {
      await sync;
    } catch (error) {
      throw this.log.directory.toStorageError(error);
    }
    this.assertWanted();
  }

  /** Sends each chunk of the segments to the worker, a few ahead, and yields the results in order. */
  async *process<Result>(
    segments: readonly Segment[],
    firstOffset: number,
    send: (reads: readonly SegmentChunk[]) => Promise<Result>,
  ): AsyncGenerator<Result> {
    const inFlightMax = this.options.worker.isOnMainThread ? 1 : IN_FLIGHT_MAX;
    const inFlight: Promise<Result>[] = [];
    const reads: SegmentChunk[] = [];
    let sentBytes = this.readBytes;
    for (const segment of segments) {
      let position = segment.baseOffset >= firstOffset
        ? 0
        : this.onDisk(() => segment.find(firstOffset))?.position ??
          segment.sizeBytes;
      while (position < segment.sizeBytes) {
        const read = await this.read(segment, position);
        position += read.chunk.bytes.length;
        reads.push(read);
        const isSmall = this.readBytes - sentBytes < this.reader.chunkBytes / 2;
        if (isSmall && reads.length < JOB_CHUNKS_MAX) continue;
        sentBytes = this.readBytes;
        inFlight.push(this.onDisk(() => send(reads.splice(0))));
        if (inFlight.length === inFlightMax) yield inFlight.shift()!;
      }
    }
    if (reads.length > 0) inFlight.push(this.onDisk(() => send(reads)));
    for (const result of inFlight) yield result;
  }

  abortedIn({ segment, offsets }: SegmentChunk): AbortedTransaction[] {
    const { segments } = this.log;
    return abortedIn(
      segments,
      segments.floorIndex(segment.baseOffset),
      offsets,
    );
  }

  async pause(): Promise<void> {
    const readBytes = this.readBytes;
    const movedBytes = readBytes + this.writtenBytes;
    const turnBytes = movedBytes - this.#reportedBytes;
    this.#reportedBytes = movedBytes;
    await this.options.pause({
      phase: this.phase,
      turnBytes,
      readBytes,
      writtenBytes: this.writtenBytes,
      totalBytes: this.totalBytes,
    });
    this.assertWanted();
  }

  onDisk<T>(use: () => T): T {
    this.assertWanted();
    return this.log.directory.guard(use);
  }

  /** Follows every wait: the files of a log that was deleted meanwhile may be gone. */
  assertWanted(): void {
    if (this.#maintenance.isAborted) throw new RunAborted();
  }
}
