// One run of the cleaner over one log:
//
//   1. every key of the dirty part, with the offset of its last record, goes into a map
//      (find_superseded.ts); with very many keys, the run may end before the dirty part does
//   2. all segments up to there are read from the first on, in groups, and records with
//      an older offset than the map's are dropped (filter_batch.ts)
//   3. each group's new segment is synced and replaces the old ones. A segment in which
//      nothing changes stays, so a repeated run does not write the same again
//
// A group is no larger than the free space allows. A larger segment is skipped, and only what
// it would retain is measured. If that fits once the other groups have freed their space, the
// three steps are repeated. A closed segment's file is never changed in place: sendfile
// leaves its pages in socket buffers, where a truncation would zero them.
//
// The main thread moves chunks between the files and a cleaner thread, which does the work
// on records (cleaner_jobs.ts), and swaps the segments. The log is served from its old
// segments throughout. Truncating, deleting or stopping the log aborts the run and leaves
// the log as it is, which is correct after each completed group.
//
// Source: Kafka documentation, "Log Compaction".

import { MIB } from "../../platform/base/units.ts";
import { expiryTimeMs } from "../../platform/host/host.ts";
import type { AbortedTransaction } from "../index/transaction_index.ts";
import type { Segment } from "../segment/segment.ts";
import { BatchReader, type Chunk, rejectCorrupt } from "./batch_reader.ts";
import { buffersOf } from "./chunk_reader.ts";
import { CleanedSegment, NoWorkSpaceError } from "./cleaned_segment.ts";
import type { FilteredChunk } from "./cleaner_jobs.ts";
import {
  type CleanableLog,
  CleanerRun,
  type CleanOptions,
} from "./cleaner_run.ts";
import { bytesOf, segmentsBetween } from "./dirty_range.ts";
import { findSuperseded } from "./find_superseded.ts";
import { groupFrom } from "./group_segments.ts";
import { HASH_KEY_BYTES } from "./key_hash.ts";
import { type MaintenanceRun, RunAborted } from "./maintenance.ts";

/** Kafka's default for the whole map. */
const INITIAL_MAP_BYTES = 128 * MIB;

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
  /** How often the map was filled. */
  readonly passCount: number;
  readonly writtenBytes: number;
  /** Bytes read for the map. */
  readonly mapBytes: number;
  /** The fraction of the map that was used. */
  readonly mapUtilization: number;
  readonly elapsedMs: number;
  readonly mapElapsedMs: number;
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
  readonly #run: CleanerRun;
  readonly #options: CleanOptions;
  readonly #startMs: number;
  /** What the segments that were skipped in any round would retain. */
  readonly #retainedBytes = new Map<Segment, number>();
  /** The same sizes, for the segments that this round has skipped. */
  #skippedBytes: number[] = [];
  #result = {
    bytesBefore: 0,
    bytesAfter: 0,
    recordsBefore: 0,
    recordsAfter: 0,
    invalidRecords: 0,
    segmentsBefore: 0,
    segmentsAfter: 0,
    passCount: 0,
    mapBytes: 0,
    mapUtilization: 0,
    mapElapsedMs: 0,
  };

  constructor(log: CleanableLog, run: MaintenanceRun, options: CleanOptions) {
    this.#log = log;
    this.#run = new CleanerRun(log, run, options);
    this.#options = options;
    this.#startMs = log.clock.monotonicMs();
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
      writtenBytes: this.#run.writtenBytes,
      isDone: endOffset !== null,
      firstDirtyOffset,
      endOffset: endOffset ?? firstDirtyOffset,
      elapsedMs: this.#log.clock.monotonicMs() - this.#startMs,
    };
  }

  /** @returns The offset below which the log is clean. */
  async #cleanAll(): Promise<number> {
    const log = this.#log;
    let endOffset = await this.#cleanRound();
    const { bytesBefore, recordsBefore, segmentsBefore } = this.#result;
    for (let skippedCount = Infinity; this.#skippedBytes.length > 0;) {
      const neededBytes = Math.min(...this.#skippedBytes);
      const { maxBytes } = await log.workSpace(neededBytes);
      this.#run.assertWanted();
      const hasProgress = this.#skippedBytes.length < skippedCount;
      if (neededBytes > maxBytes || !hasProgress) {
        throw new NoWorkSpaceError(neededBytes);
      }
      skippedCount = this.#skippedBytes.length;
      await this.#options.worker.run("end", undefined);
      this.#run.assertWanted();
      endOffset = await this.#cleanRound();
    }
    Object.assign(this.#result, { bytesBefore, recordsBefore, segmentsBefore });
    await log.settle();
    this.#run.assertWanted();
    await log.noteCleaned(endOffset);
    return endOffset;
  }

  /** Maps the keys, and cleans each group that fits. @returns The offset at which the map ends. */
  async #cleanRound(): Promise<number> {
    const log = this.#log;
    const run = this.#run;
    this.#skippedBytes = [];
    this.#result.bytesAfter = this.#result.segmentsAfter = 0;
    run.phase = "map";
    const started = this.#startJobs();
    await log.settle();
    await started;
    run.assertWanted();
    const endOffset = await this.#buildMap();
    const oldHorizonMs = run.onDisk(() => this.#oldHorizonMs());
    run.phase = "clean";
    // Each group becomes one segment.
    for (
      let index = 0;
      log.segments.at(index)!.baseOffset < endOffset;
      index++
    ) {
      const { group, maxBytes } = await this.#fitGroup(index, endOffset);
      await this.#cleanGroup(group, oldHorizonMs, maxBytes);
      await run.pause();
      run.assertWanted();
    }
    return endOffset;
  }

  #startJobs(): Promise<void> {
    const log = this.#log;
    const options = this.#options;
    return options.worker.run("start", {
      map: {
        memoryBytes: options.mapBytes,
        // Growing would block the event loop for seconds.
        initialBytes: options.worker.isOnMainThread
          ? Infinity
          : INITIAL_MAP_BYTES,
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
    const { firstDirtyOffset, firstUncleanableOffset } = this.#options;
    const { segments, clock } = this.#log;
    const dirty = segmentsBetween(
      segments,
      firstDirtyOffset,
      firstUncleanableOffset,
    );
    const toClean = segmentsBetween(segments, 0, firstUncleanableOffset);
    this.#run.totalBytes = this.#run.readBytes +
      bytesOf([...dirty, ...toClean]);
    rejectCorrupt(toClean);
    const map = await findSuperseded(this.#run);
    this.#result.passCount = map.passCount;
    this.#result.mapBytes = this.#run.readBytes;
    this.#result.mapUtilization = map.utilization;
    this.#result.mapElapsedMs = clock.monotonicMs() - this.#startMs;
    return map.endOffset;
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

  /** The group that starts at a segment and fits the free space, and the most that it may write. */
  async #fitGroup(
    index: number,
    endOffset: number,
  ): Promise<{ group: Segment[]; maxBytes: number }> {
    const { segments, config } = this.#log;
    const { runCount = 1 } = this.#options;
    const groupOf = (maxBytes: number): Segment[] =>
      this.#run.onDisk(() =>
        groupFrom(segments, index, config, { endOffset, maxBytes })
      );
    const whole = groupOf(this.#log.segmentMaxBytes);
    const sizeBytes = bytesOf(whole);
    const space = await this.#log.workSpace(sizeBytes * runCount);
    this.#run.assertWanted();
    const { maxBytes } = space;
    const groupBytes = Math.min(space.preferredBytes / runCount, maxBytes);
    const group = sizeBytes <= groupBytes ? whole : groupOf(groupBytes);
    return { group, maxBytes };
  }

  /** Writes a group's retained records to `.cleaned` files, which then replace the group. */
  async #cleanGroup(
    group: readonly Segment[],
    oldHorizonMs: number,
    maxBytes: number,
  ): Promise<void> {
    const run = this.#run;
    const [first] = group;
    const bytesBefore = bytesOf(group);
    const create = (): CleanedSegment =>
      new CleanedSegment(run, first, maxBytes);
    const fits = (this.#retainedBytes.get(first) ?? bytesBefore) <= maxBytes;
    // A single segment is written only once something in it changes.
    let cleaned = group.length > 1 ? create() : null;
    let unwrittenBytes = 0;
    let isChanged = false;
    const aborted: (readonly AbortedTransaction[])[] = [];
    try {
      for await (const filtered of this.#filter(group, oldHorizonMs)) {
        const { bytes, counts, hasChanges } = filtered;
        this.#result.recordsBefore = counts.recordsRead;
        this.#result.recordsAfter = counts.recordsKept;
        this.#result.invalidRecords = counts.recordsInvalid;
        aborted.push(filtered.aborted);
        isChanged ||= hasChanges;
        if (cleaned === null && hasChanges && fits) {
          cleaned = create();
          await cleaned.copy(first, unwrittenBytes);
        }
        if (cleaned === null) {
          unwrittenBytes += bytes.length;
          run.reader.recycle(bytes);
          await run.pause();
        } else {
          cleaned.addAborted(aborted.splice(0).flat());
          await cleaned.append(bytes);
        }
      }
      await cleaned?.finish(group.at(-1)!);
      run.assertWanted();
    } catch (error) {
      if (cleaned !== null) this.#log.discard(cleaned.segment);
      throw error;
    }
    if (cleaned !== null) this.#log.replaceSegments(cleaned.segment, group);
    else if (isChanged) {
      this.#retainedBytes.set(first, unwrittenBytes);
      this.#skippedBytes.push(unwrittenBytes);
    }
    this.#result.bytesBefore += bytesBefore;
    this.#result.bytesAfter += cleaned?.segment.sizeBytes ?? bytesBefore;
    this.#result.segmentsBefore += group.length;
    this.#result.segmentsAfter++;
  }

  #filter(
    group: readonly Segment[],
    oldHorizonMs: number,
  ): AsyncIterable<FilteredChunk> {
    const log = this.#log;
    return this.#run.process(group, 0, (reads) => {
      const inputs = reads.map((read) => ({
        chunk: read.chunk,
        aborted: this.#run.abortedIn(read),
        lastOfProducers: findLastOfProducers(read.chunk, log.producers),
        keepsOldTombstones: read.hasOldFormat &&
          log.modifiedMs(read.segment) > oldHorizonMs,
        followsSkipped: this.#skippedBytes.length > 0,
      }));
      return this.#options.worker.run("filter", inputs, buffersOf(reads));
    });
  }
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
