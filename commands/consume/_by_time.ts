// `consume --by-time`: merges the partitions, and tells where a later read can continue.
//
// Records are searched as they arrive, and only copies of the matches wait for their turn. So a
// page of results needs each batch unpacked at most once, and none stays in memory.
//
// The value of `--resume` is TOPIC:PARTITION:OFFSET,PARTITION:OFFSET,… An item without a topic
// belongs to the topic before it.

import {
  type Consumer,
  positionOf,
  type RecordChunk,
} from "../../core/client/consumer.ts";
import type { PartitionPosition } from "../../core/client/consumer/position.ts";
import {
  partitionKey,
  type TopicPartition,
} from "../../core/client/metadata.ts";
import type { RangeReader } from "../../core/client/range_reader.ts";
import { KIB, MIB } from "../../core/platform/base/units.ts";
import {
  detached,
  type PrintedRecord,
} from "../../core/tools/cli/formats/printed_record.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import {
  BoundedMerge,
  type Lane,
} from "../../core/tools/records/bounded_merge.ts";
import type { Reading } from "../../core/tools/records/read_plan.ts";
import type { RecordSearch } from "../../core/tools/registry/record_search.ts";
import { ChunkCursor } from "./_chunk_cursor.ts";
import { isWithin, type TimeRange } from "./_time_range.ts";

/** The memory for the records that wait. */
const HELD_BYTES = 24 * MIB;
/** What the objects of a record or a header take beside its bytes. */
const RECORD_OVERHEAD_BYTES = 400;
const HEADER_OVERHEAD_BYTES = 200;
/** The merge needs the next records of every partition, so their fetches share this size. */
const FETCHES_BYTES = 2 * MIB;
const FETCH_MIN_BYTES = 4 * KIB;
/** A partition's fetches grow up to this size, by the records that did not match. */
const FETCH_GROWN_BYTES = 64 * KIB;
/** In place of the size of a record that is outside the range of time. */
const SKIPPED = -1;

/** What selects the records of a read. */
interface Selection {
  readonly readings: readonly Reading[];
  readonly times: TimeRange | null;
  readonly search?: RecordSearch | null;
}

/** What must be known to read a partition again. */
interface Source {
  readonly reading: Reading;
  readonly lane: Lane<PrintedRecord>;
  /** That of its last fetched batch. */
  leaderEpoch: number;
  /** The reading's end, or where the reader has given it up. */
  to: number;
  /** The consumer's, since the partition was opened last. */
  position?: PartitionPosition;
}

export class ByTime {
  readonly #consumer: Consumer;
  readonly #reader: RangeReader;
  readonly #selection: Selection;
  readonly #merge: BoundedMerge<PrintedRecord>;
  readonly #sources: readonly Source[];
  /** The partitions that the reader has, by `partitionKey`. */
  readonly #open = new Map<string, Source>();
  /** These look ahead, and so their counts are not reported. */
  #search: RecordSearch | null;

  constructor(consumer: Consumer, reader: RangeReader, selection: Selection) {
    const { readings, search } = selection;
    this.#consumer = consumer;
    this.#reader = reader;
    this.#selection = selection;
    this.#search = search?.copy() ?? null;
    this.#merge = new BoundedMerge(readings.length);
    this.#sources = this.#merge.lanes.map((lane) => {
      const reading = readings[lane.rank];
      return { reading, lane, leaderEpoch: -1, to: reading.to };
    });
    this.#noteOpened(this.#sources);
  }

  /** True if records wait that the reader has returned. */
  get isHolding(): boolean {
    return !this.#merge.isEmpty;
  }

  /**
   * Takes the result of the reader's poll.
   *
   * @returns The next records in timestamp order, at most `countMax`. The search has counted those
   * between them, and must still test these.
   */
  async merge(
    polled: readonly RecordChunk[],
    countMax: number,
  ): Promise<RecordChunk[]> {
    for (const chunk of polled) await this.#scan(chunk);
    this.#noteEnded();
    const { search } = this.#selection;
    const limitsAfter = (count: number) => ({
      recordCount: (search?.leftCount ?? Infinity) - count,
      matchCount: countMax - count,
      memoryBytes: HELD_BYTES,
    });
    const taken = this.#merge.take(
      { ...limitsAfter(0), memoryBytes: Infinity },
      (size) => size === SKIPPED ? search?.skip() : search!.countMiss(size),
    );
    const left = limitsAfter(taken.length);
    if (left.recordCount > 0 && left.matchCount > 0) {
      // Records that were held untested may not match.
      if (search && !this.#search) left.matchCount = Infinity;
      this.#merge.trim(left);
    }
    this.#followCuts();
    return chunksOf(taken);
  }

  async #scan(chunk: RecordChunk): Promise<void> {
    const source = this.#open.get(partitionKey(chunk))!;
    const { lane } = source, { times } = this.#selection;
    const { records } = chunk, cursor = new ChunkCursor(chunk);
    source.leaderEpoch = chunk.leaderEpoch;
    let missedBytes = 0;
    for (let index = 0; index < records.length; index++) {
      const { offset, timestampMs } = records[index];
      if (!this.#merge.admits(lane, offset, timestampMs)) return;
      if (times !== null && !isWithin(times, timestampMs)) {
        lane.add(offset, SKIPPED);
        continue;
      }
      const record = cursor.at(index);
      const search = this.#search;
      if (search !== null) {
        try {
          const found = search.finds(record);
          const isMiss = found === false || found !== true && !await found;
          // An unread record counts only if the read reaches it, as below.
          if (search.unreadCount > 0) this.#search = null;
          else if (isMiss) {
            lane.add(offset, search.lastSizeBytes);
            missedBytes += search.lastSizeBytes;
            continue;
          }
        } catch {
          // The read may end before this record. From now on, each is tested only at its turn.
          this.#search = null;
        }
      }
      lane.addMatch(offset, detached(record), memoryBytesOf(record));
    }
    const position = source.position!;
    if (position.fetchLimitBytes < FETCH_GROWN_BYTES) {
      position.fetchLimitBytes = Math.min(
        position.fetchLimitBytes + missedBytes,
        FETCH_GROWN_BYTES,
      );
    }
  }

  #noteOpened(sources: readonly Source[]): void {
    const maxBytes = Math.max(
      Math.floor(FETCHES_BYTES / sources.length),
      FETCH_MIN_BYTES,
    );
    const open = new Set(this.#reader.open.map(partitionKey));
    for (const source of sources) {
      const key = partitionKey(source.reading);
      source.lane.isRead = !open.has(key);
      if (source.lane.isRead) continue;
      this.#open.set(key, source);
      const position = positionOf(this.#consumer, source.reading);
      source.position = position;
      position.fetchLimitBytes = maxBytes;
      // The epoch lets the consumer notice a truncation by the next leader.
      position.advance(position.offset, source.leaderEpoch);
    }
  }

  #noteEnded(): void {
    const { open, missing } = this.#reader;
    if (open.length === this.#open.size) return;
    for (const range of missing) {
      const source = this.#open.get(partitionKey(range));
      if (source && range.to === source.to) source.to = range.from;
    }
    const keys = new Set(open.map(partitionKey));
    for (const [key, { lane }] of this.#open) {
      if (keys.has(key)) continue;
      lane.isRead = true;
      this.#open.delete(key);
    }
  }

  /** Stops reading the partitions that are too far ahead, and continues when their turn has come. */
  #followCuts(): void {
    const cut: Reading[] = [];
    for (const { lane, reading } of this.#open.values()) {
      if (lane.cutOffset !== null) cut.push(reading);
    }
    for (const reading of cut) this.#open.delete(partitionKey(reading));
    this.#reader.remove(cut);
    const reopened = this.#merge.reopen();
    if (reopened.length === 0) return;
    this.#reader.add(reopened.map(([{ rank }, from]) => {
      const { reading, to } = this.#sources[rank];
      return { ...reading, from, position: from, to };
    }));
    this.#noteOpened(reopened.map(([{ rank }]) => this.#sources[rank]));
  }

  /** The value of `--resume` that continues after the merged records; `null` if none is left. */
  get resumeValue(): string | null {
    if (this.#reader.isDone && !this.isHolding) return null;
    return this.#sources.map(({ reading, lane }, index, all) => {
      const { topic, partition, position } = reading;
      const prefix = topic === all[index - 1]?.reading.topic ? "" : `${topic}:`;
      return `${prefix}${partition}:${lane.takenOffset ?? position}`;
    }).join(",");
  }
}

function memoryBytesOf({ key, value, headers }: PrintedRecord): number {
  let sum = RECORD_OVERHEAD_BYTES + (key?.length ?? 0) + (value?.length ?? 0);
  for (const { key, value } of headers) {
    sum += HEADER_OVERHEAD_BYTES + key.length + (value?.length ?? 0);
  }
  return sum;
}

function chunksOf(records: readonly PrintedRecord[]): RecordChunk[] {
  return records.map((record) => ({
    topic: record.topic,
    partition: record.partition,
    leaderEpoch: record.leaderEpoch,
    timestampType: record.timestampType === "LogAppendTime"
      ? "LogAppendTime"
      : "CreateTime",
    records: [record],
  }));
}

/**
 * @returns The offsets in a value of `--resume`, by `partitionKey`.
 * @throws {UsageError} If it is not such a value, or is of other topics.
 */
export function parseResume(
  text: string,
  partitions: readonly TopicPartition[],
): Map<string, number> {
  const offsets = new Map<string, number>();
  let topic: string | undefined;
  for (const item of text.split(",")) {
    const [, name, partition, offset] =
      /^(?:([^:]+):)?(\d{1,9}):(\d{1,15})$/.exec(item) ?? [];
    topic = name ?? topic;
    if (offset === undefined || topic === undefined) {
      throw new UsageError(
        "--resume: expected the value that a read with --by-time printed, got " +
          JSON.stringify(item),
      );
    }
    offsets.set(
      partitionKey({ topic, partition: Number(partition) }),
      Number(offset),
    );
  }
  if (partitions.some((each) => offsets.has(partitionKey(each)))) {
    return offsets;
  }
  throw new UsageError(
    `--resume: the value is from a read of other partitions, of topic ${topic}`,
  );
}
