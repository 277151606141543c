// Serves reads of records that are only in the object store.
//
// A fetch never waits for the store. It gets records from a cache of verified blocks, or
// none; the missing block is then loaded, and the partition's waiting fetches are woken. A
// load that outlasts its fetch serves the next one. The blocks that follow are read ahead:
// a whole object per request, which costs both sides less, if the cache has room for that.

import { NO_BYTES } from "../../../platform/base/bytes.ts";
import { type Int64, toInt64 } from "../../../platform/base/int64.ts";
import { MINUTE_MS } from "../../../platform/base/units.ts";
import { Throttle } from "../../../log/compaction/throttle.ts";
import type { TimestampedOffset } from "../../../log/log_search.ts";
import {
  type LogRead,
  NO_BATCHES,
  type ReadOptions,
} from "../../../log/log_slice.ts";
import { withoutEmpty } from "../../../log/empty_batches.ts";
import type { PartitionLog } from "../../../log/partition_log.ts";
import {
  readMessages,
  recordsOfMessage,
} from "../../../platform/record/message_set.ts";
import { timeOf } from "../../../platform/record/record.ts";
import { decodeBatch } from "../../../platform/record/record_batch.ts";
import type { Partition } from "../../../replication/replicas/partition.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import { BlockCache } from "./block_cache.ts";
import {
  blockAt,
  type BlockRun,
  planRun,
  READ_AHEAD_RUNS,
} from "./block_run.ts";
import type { Catalog } from "./catalog.ts";
import { isExpected, type TieredContext } from "./context.ts";
import { cover, spansAt, validEndOf } from "./coverage.ts";
import {
  OBJECT_BYTES,
  type RemoteSegment,
  type SegmentIndex,
} from "./layout.ts";
import {
  batchesIn,
  isLost,
  readBlocks,
  readIndex,
  trimBatches,
} from "./segment_objects.ts";
import { BACKGROUND_BACKOFF_MS } from "../../../platform/base/backoff.ts";

const INDEXES_MAX = 128;
/** A block that is not read for this long leaves the cache. */
const IDLE_MS = MINUTE_MS;

/** One partition's side of the reader. */
export interface ReadTarget {
  readonly partition: Partition;
  readonly catalog: Catalog;
  /** Called when a read finds no usable object, or fails. */
  readonly onError: (error: Error, offset: number) => void;
}

/** What to load from an offset on; by default, one block. */
interface LoadOptions {
  /** Also loads the following blocks of the same object. */
  readonly isToObjectEnd?: boolean;
  /** If the block has only earlier records, it is returned without bytes. */
  readonly timestampMs?: Int64;
}

interface TargetState {
  readonly runs: Set<BlockRun>;
  /** The offsets that are being loaded. */
  readonly loading: Set<number>;
  /** By offset. `error` is `null` once a fetch has reported a retriable one. */
  readonly failures: Map<number, { error: KafkaError | null; untilMs: number }>;
}

export class RemoteReader {
  readonly #context: TieredContext;
  readonly #throttle: Throttle;
  readonly #states = new WeakMap<ReadTarget, TargetState>();
  readonly #cache: BlockCache;
  readonly #indexes = new Map<string, Promise<SegmentIndex>>();
  /** Partitions whose read found all loaders busy. */
  readonly #starved = new Set<Partition>();
  #loadCount = 0;

  constructor(context: TieredContext) {
    this.#context = context;
    this.#cache = new BlockCache(context.memory);
    this.#throttle = new Throttle(
      context.host.clock,
      () => context.config()["remote.log.manager.fetch.max.bytes.per.second"],
    );
  }

  /**
   * As `PartitionLog.read`, for an offset below the local start offset.
   *
   * @throws {KafkaError} KAFKA_STORAGE_ERROR if the store is unavailable or not the cluster's
   *   own, CORRUPT_MESSAGE if the object is missing or corrupt.
   */
  read(
    target: ReadTarget,
    log: PartitionLog,
    offset: number,
    options: ReadOptions,
  ): LogRead {
    const state = this.#stateOf(target);
    // Offsets without records, as in a mirror topic, are skipped.
    for (let from = offset; from < options.upToOffset;) {
      if (from >= log.logStartOffset) return log.read(from, options);
      const run = this.#cached(state, log, from);
      if (run === undefined) {
        this.#throwFailure(state, from);
        if (!this.#request(target, log, from)) {
          this.#starved.add(target.partition);
        }
        break;
      }
      this.#cache.touch(run, this.#context.host.clock.monotonicMs());
      if (this.#starved.size === 0) this.#readAhead(target, log, run);
      const block = blockAt(run, from);
      const end = Math.min(
        block.endOffset,
        endOf(run, log),
        options.upToOffset,
      );
      const bytes = withoutEmpty(
        trimBatches(block.bytes, from, end),
        options,
        end >= options.upToOffset,
      );
      if (bytes.length > 0) {
        return readOf(this.#cache, run, bytes, [from, end], options);
      }
      from = end;
    }
    return {
      source: NO_BATCHES,
      baseOffset: offset,
      isFirstBatchCut: false,
      isInOlderSegment: false,
      abortedTransactions: options.withAborted === true ? [] : null,
    };
  }

  /**
   * The first record in a range whose timestamp is at or after another.
   *
   * @throws {KafkaError} As `read`.
   */
  async findByTimestamp(
    target: ReadTarget,
    log: PartitionLog,
    timestampMs: Int64,
  ): Promise<TimestampedOffset | null> {
    for (const span of await this.spans(target, log)) {
      const { segment, endOffset } = span;
      if (segment !== null && segment.maxTimestampMs < timestampMs) continue;
      for (let from = span.startOffset; from < endOffset;) {
        const run = await this.#load(target, log, from, { timestampMs });
        const end = endOf(run, log);
        const found = findIn(trimBatches(run.bytes, from, end), {
          startOffset: from,
          timestampMs,
        });
        if (found !== null) return found;
        from = end;
      }
    }
    return null;
  }

  /** Loads the block of an offset, and discards it. @returns Whether that has succeeded. */
  canRead(
    target: ReadTarget,
    log: PartitionLog,
    offset: number,
  ): Promise<boolean> {
    return this.#load(target, log, offset, {}).then(
      () => true,
      (error) => error instanceof KafkaError ? false : Promise.reject(error),
    );
  }

  /** What is only in the store, from a new listing if the last one has gaps. */
  async spans({ catalog, onError }: ReadTarget, log: PartitionLog) {
    const spansOf = ({ segments }: { segments: readonly RemoteSegment[] }) =>
      cover(segments, log.leaderEpochs.entries, {
        startOffset: log.earliestOffset,
        endOffset: log.logStartOffset,
      });
    try {
      const spans = spansOf(await catalog.load());
      const hasGap = spans.some(({ segment }) => segment === null);
      return hasGap ? spansOf(await catalog.refresh()) : spans;
    } catch (error) {
      if (!isExpected(error)) throw error;
      onError(error, log.earliestOffset);
      throw new KafkaError("KAFKA_STORAGE_ERROR", error.message);
    }
  }

  /** Evicts the blocks that no consumer reads any more. @returns Whether none is left. */
  evictIdle(): boolean {
    const idleMs = this.#context.host.clock.monotonicMs() - IDLE_MS;
    this.#cache.evictUnusedSince(idleMs);
    if (this.#cache.isEmpty) this.#indexes.clear();
    return this.#cache.isEmpty;
  }

  /** Stops serving a partition's cached blocks. */
  forget(target: ReadTarget): void {
    this.#states.delete(target);
  }

  #stateOf(target: ReadTarget): TargetState {
    if (!this.#states.has(target)) {
      this.#states.set(target, {
        runs: new Set(),
        loading: new Set(),
        failures: new Map(),
      });
    }
    return this.#states.get(target)!;
  }

  #cached(state: TargetState, log: PartitionLog, offset: number) {
    return state.runs.values().find((run) =>
      run.startOffset <= offset && offset < endOf(run, log)
    );
  }

  #readAhead(target: ReadTarget, log: PartitionLog, run: BlockRun): void {
    const isToObjectEnd =
      this.#cache.ownerCount * (READ_AHEAD_RUNS + 2) * OBJECT_BYTES <=
        this.#context.config()["remote.log.reader.cache.bytes"];
    const state = this.#stateOf(target);
    for (
      const next of isToObjectEnd ? run.nextRunOffsets : run.nextBlockOffsets
    ) {
      if (next >= log.logStartOffset || this.#cached(state, log, next)) {
        continue;
      }
      this.#request(target, log, next, { isToObjectEnd });
    }
  }

  /** A retriable error is reported once per backoff, so that clients do not spin. */
  #throwFailure({ failures }: TargetState, offset: number): void {
    const nowMs = this.#context.host.clock.monotonicMs();
    for (const [key, { untilMs }] of failures) {
      if (untilMs <= nowMs) failures.delete(key);
    }
    const failure = failures.get(offset);
    if (!failure?.error) return;
    const { error } = failure;
    if (error.errorName === "KAFKA_STORAGE_ERROR") failure.error = null;
    throw error;
  }

  /** Starts to load the block of an offset. @returns False if all loaders are busy. */
  #request(
    target: ReadTarget,
    log: PartitionLog,
    offset: number,
    options: LoadOptions = {},
  ): boolean {
    const { host, config } = this.#context;
    const state = this.#stateOf(target);
    if (state.loading.has(offset) || state.failures.has(offset)) return true;
    if (this.#throttle.delayMs >= 1) return true;
    if (this.#loadCount >= config()["remote.log.reader.threads"]) return false;
    state.loading.add(offset);
    this.#loadCount++;
    this.#load(target, log, offset, options).then(
      (run) =>
        this.#cache.insert(run, state.runs, {
          maxBytes: config()["remote.log.reader.cache.bytes"],
          nowMs: host.clock.monotonicMs(),
        }),
      (error) => {
        if (!(error instanceof KafkaError)) throw error;
        const untilMs = host.clock.monotonicMs() + BACKGROUND_BACKOFF_MS;
        state.failures.set(offset, { error, untilMs });
      },
    ).finally(() => {
      state.loading.delete(offset);
      this.#loadCount--;
      const waiting = new Set([...this.#starved, target.partition]);
      this.#starved.clear();
      for (const partition of waiting) partition.wakeReaders();
    });
    return true;
  }

  /**
   * Loads the block of an offset from any segment that has it intact.
   *
   * @throws {KafkaError} As `read`.
   */
  async #load(
    { partition, catalog, onError }: ReadTarget,
    log: PartitionLog,
    offset: number,
    options: LoadOptions,
  ): Promise<BlockRun> {
    const { store, ownership, metrics } = this.#context;
    let reason = `${store.url}/${catalog.folder} has no segment with it`;
    let isPermanent = true;
    try {
      // An empty mount point or an old copy lacks objects that still exist. The store is
      // checked before and after the second attempt, because it may be swapped meanwhile.
      const refresh = () => ownership.verify().then(() => catalog.refresh());
      for (const list of [() => catalog.load(), refresh]) {
        const { segments } = await list();
        const epochs = log.leaderEpochs.entries;
        for (const { segment } of spansAt(segments, epochs, offset)) {
          try {
            return await this.#loadFrom(segment, offset, options);
          } catch (error) {
            if (!isLost(error)) throw error;
            reason = error.message;
            // A corrupt block must not hide the intact ones before it.
            options = { ...options, isToObjectEnd: false };
          }
        }
      }
      await ownership.verify();
    } catch (error) {
      if (!isExpected(error)) throw error;
      [reason, isPermanent] = [error.message, false];
    }
    // Retention may have deleted it just now, perhaps on another broker.
    const isDeleted = offset < log.earliestOffset ||
      catalog.listing?.markers.some((marker) => offset < marker.offset);
    const error = new KafkaError(
      isPermanent && !isDeleted && partition.isLeader
        ? "CORRUPT_MESSAGE"
        : "KAFKA_STORAGE_ERROR",
      `Cannot read offset ${offset} of ${log.name} from tiered storage: ${reason}`,
    );
    metrics.fetchErrors.count++;
    if (offset >= log.earliestOffset) onError(error, offset);
    throw error;
  }

  async #loadFrom(
    segment: RemoteSegment,
    offset: number,
    { isToObjectEnd = false, timestampMs }: LoadOptions,
  ): Promise<BlockRun> {
    const { store, memory, metrics } = this.#context;
    const index = await this.#indexOf(segment);
    const run = planRun(segment, index, offset, isToObjectEnd);
    const isSkipped = timestampMs !== undefined &&
      toInt64(BigInt(run.blocks[0].maxTimestampMs)) < timestampMs;
    if (isSkipped) return { ...run, bytes: NO_BYTES };
    for (const { sizeBytes } of run.blocks) this.#throttle.add(sizeBytes);
    metrics.fetchRequests.count++;
    const bytes = await readBlocks(store, segment, run.blocks, memory);
    metrics.fetchBytes.count += bytes.length;
    return { ...run, bytes };
  }

  #indexOf(segment: RemoteSegment): Promise<SegmentIndex> {
    const key = segment.folder + segment.id;
    let index = this.#indexes.get(key);
    if (index === undefined) {
      index = readIndex(this.#context.store, segment);
      index.catch(() => this.#indexes.delete(key));
    }
    this.#indexes.delete(key);
    this.#indexes.set(key, index);
    if (this.#indexes.size > INDEXES_MAX) {
      this.#indexes.delete(this.#indexes.keys().next().value!);
    }
    return index;
  }
}

/** Where a run stops being part of a log. */
function endOf({ segment, endOffset }: BlockRun, log: PartitionLog): number {
  return Math.min(endOffset, validEndOf(segment, log.leaderEpochs.entries));
}

function readOf(
  cache: BlockCache,
  run: BlockRun,
  bytes: Uint8Array,
  [startOffset, endOffset]: [number, number],
  { maxBytes, minOneBatch, withAborted }: ReadOptions,
): LogRead {
  const [first] = batchesIn(bytes);
  const sizeBytes = Math.min(
    bytes.length,
    minOneBatch ? Math.max(maxBytes, first.sizeBytes) : maxBytes,
  );
  return {
    source: cache.slice(run, bytes.subarray(0, sizeBytes)),
    baseOffset: first.baseOffset,
    isFirstBatchCut: sizeBytes < first.sizeBytes,
    isInOlderSegment: true,
    abortedTransactions: withAborted !== true ? null : run.aborted
      .filter((each) =>
        each.lastOffset >= startOffset && each.firstOffset < endOffset
      ).map((each) => ({ ...each, lastStableOffset: each.firstOffset })),
  };
}

function findIn(
  bytes: Uint8Array,
  { startOffset, timestampMs }: { startOffset: number; timestampMs: Int64 },
): TimestampedOffset | null {
  for (const batch of batchesIn(bytes)) {
    if (batch.maxTimestampMs < timestampMs) continue;
    const { position, sizeBytes, partitionLeaderEpoch: leaderEpoch } = batch;
    const records = batch.magic < 2
      ? readMessages(bytes.subarray(position, position + sizeBytes))
        .flatMap((message) => recordsOfMessage(message))
      : decodeBatch(bytes, position, { checkCrc: false });
    const record = records.find((each) =>
      each.offset >= startOffset && timeOf(each) >= timestampMs
    );
    if (record === undefined) continue;
    return { offset: record.offset, timestampMs: timeOf(record), leaderEpoch };
  }
  return null;
}
