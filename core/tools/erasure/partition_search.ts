// Finds the records to erase in one partition, also those of aborted transactions.
//
// It reads one replica whole, and the others only where that one has no record. Replicas compact
// at their own pace, and an interrupted erasure has changed only some of them.

import type { Admin } from "../../client/admin.ts";
import { splitFetched } from "../../client/batches/batch_views.ts";
import { fetchAt } from "../../client/batches/fetch_batches.ts";
import { OffsetAt } from "../../client/list_offsets.ts";
import type { TopicPartition } from "../../client/metadata.ts";
import { listOffsetsAt, type Span } from "../../client/topic_lookups.ts";
import { fingerprintOf } from "../../log/compaction/listed_records.ts";
import { ignore } from "../../platform/base/ignore.ts";
import { readControlRecordType } from "../../platform/record/control_record.ts";
import {
  batchDecoder,
  type BatchHeader,
  batchLastOffset,
  readBatchHeader,
  type Record,
} from "../../platform/record/record_batch.ts";
import type { RecordFilter } from "../copy/copy_source.ts";
import { hasName } from "../inventory/read_errors.ts";
import { type Job, RetryError, retrying } from "../transfer/retries.ts";
import { CurrentKeys } from "./current_keys.ts";

/** Gaps that are closer than this count as one, so that a compacted log has few. */
const GAP_DISTANCE = 1000;

export interface SearchOptions extends TopicPartition {
  readonly job: Job;
  readonly admin: Admin;
  /** The first is read whole. */
  readonly replicas: readonly number[];
  readonly isCompacted: boolean;
  readonly filter: RecordFilter;
  readonly startOffsetOn: (brokerId: number) => Promise<number>;
  /** Called for each new match. It may throw. */
  readonly onMatch: () => void;
  /** Called with the number of offsets that were just read of the first replica. */
  readonly onRead: (offsetCount: number) => void;
}

export class PartitionSearch {
  readonly partition: number;
  /** The fingerprints of the matching records, by offset. */
  readonly matches = new Map<number, number>();
  readonly keys: CurrentKeys;
  /** The matching tombstones of a compacted topic. Without them, older values would come back. */
  keptTombstoneCount = 0;
  /** `keys` has followed the records before this offset. */
  readEndOffset = 0;
  readonly #options: SearchOptions;

  constructor(options: SearchOptions) {
    this.#options = options;
    this.partition = options.partition;
    this.keys = new CurrentKeys(options.isCompacted);
  }

  async run(span: Span): Promise<void> {
    const [, ...others] = this.#options.replicas;
    const gaps = await this.#readFirst(span, true);
    await Promise.all(others.map((id) => this.#readGaps(id, gaps, span)));
    await this.catchUp();
  }

  /** Reads on to the high watermark if later records matter to `keys`. None of them is a match. */
  async catchUp(): Promise<void> {
    if (this.keys.isSettled) return;
    const { job, admin, topic, partition } = this.#options;
    const [end] = await retrying(
      job,
      () => listOffsetsAt(admin, [{ topic, partition }], OffsetAt.latest),
    );
    await this.#readFirst({ start: this.readEndOffset, end }, false);
  }

  /** @returns The offsets without a record. */
  async #readFirst(span: Span, selects: boolean): Promise<Span[]> {
    const { replicas: [brokerId], onRead } = this.#options;
    const gaps: Span[] = [];
    let next = this.readEndOffset = span.start;
    const skipTo = (end: number): void => {
      if (end <= next) return;
      const isNear = next - (gaps.at(-1)?.end ?? -Infinity) < GAP_DISTANCE;
      gaps.push({ start: isNear ? gaps.pop()!.start : next, end });
    };
    for await (const { batches, end } of this.#chunks(brokerId, span)) {
      for (const batch of batches) {
        const header = readBatchHeader(batch),
          decode = batchDecoder(batch, 0, {});
        const producerId = header.isTransactional ? header.producerId : null;
        for (let record; (record = decode()) !== null;) {
          if (record.offset < next || record.offset >= span.end) continue;
          skipTo(record.offset);
          next = record.offset + 1;
          if (header.isControl) {
            const isCommit = readControlRecordType(record.key) === "commit";
            this.keys.endTransaction(header.producerId, isCommit);
            continue;
          }
          let passes = selects && this.#test(header, record);
          if (passes instanceof Promise) passes = await passes;
          if (passes && this.#isKept(record)) this.keptTombstoneCount++;
          this.keys.add(record, passes && this.#select(record), producerId);
        }
      }
      const readEnd = Math.min(end, span.end);
      if (selects) onRead(readEnd - this.readEndOffset);
      this.readEndOffset = readEnd;
    }
    skipTo(span.end);
    return gaps;
  }

  async #readGaps(
    brokerId: number,
    gaps: readonly Span[],
    span: Span,
  ): Promise<void> {
    let readEnd = 0;
    for (const gap of gaps) {
      const rest = { start: Math.max(gap.start, readEnd), end: gap.end };
      for await (const { batches, end } of this.#chunks(brokerId, rest)) {
        readEnd = end;
        for (const batch of batches) {
          const header = readBatchHeader(batch);
          if (header.isControl) continue;
          const decode = batchDecoder(batch, 0, {});
          for (let record; (record = decode()) !== null;) {
            if (record.offset < span.start || record.offset >= span.end) {
              continue;
            }
            const passes = this.#test(header, record);
            if (passes instanceof Promise ? await passes : passes) {
              this.#select(record);
            }
          }
        }
      }
    }
  }

  #test(header: BatchHeader, record: Record): boolean | Promise<boolean> {
    const { topic, partition, filter } = this.#options;
    const { offset, timestampMs, wideTimestampMs, key, value, headers } =
      record;
    return filter({
      topic,
      partition,
      offset,
      timestampMs,
      wideTimestampMs,
      timestampType: header.timestampType,
      leaderEpoch: header.partitionLeaderEpoch,
      key,
      value,
      headers,
    });
  }

  /** A tombstone with headers is erased, and its key gets one without. */
  #isKept({ key, value, headers }: Record): boolean {
    return this.#options.isCompacted && key !== null && value === null &&
      headers.length === 0;
  }

  /** @returns Whether the record is to be erased. */
  #select(record: Record): boolean {
    if (this.#isKept(record)) return false;
    if (!this.matches.has(record.offset)) this.#options.onMatch();
    this.matches.set(record.offset, fingerprintOf(record));
    return true;
  }

  /** Fetches one chunk ahead of the caller. The last one may reach beyond the span. */
  async *#chunks(
    brokerId: number,
    { start, end }: Span,
  ): AsyncGenerator<Chunk, void> {
    const fetch = (offset: number): Promise<Chunk> | null => {
      if (offset >= end) return null;
      const { job } = this.#options;
      const chunk = retrying(job, () => this.#fetch(brokerId, offset));
      chunk.catch(ignore);
      return chunk;
    };
    for (let fetching = fetch(start); fetching !== null;) {
      const chunk: Chunk = await fetching;
      fetching = fetch(chunk.end);
      yield chunk;
    }
  }

  async #fetch(brokerId: number, offset: number): Promise<Chunk> {
    const { admin, topic, partition, startOffsetOn } = this.#options;
    try {
      const place = { topic, partition, offset };
      const { bytes } = await fetchAt(admin.cluster, place, { brokerId });
      const batches = splitFetched(bytes), last = batches.at(-1);
      const end = last === undefined ? offset : batchLastOffset(last) + 1;
      if (end > offset) return { batches, end };
    } catch (error) {
      if (!hasName(error, "OFFSET_OUT_OF_RANGE")) throw error;
      const end = await startOffsetOn(brokerId);
      if (end > offset) return { batches: [], end };
    }
    throw new RetryError(
      `broker ${brokerId} returns no records of ${topic}:${partition} at offset ${offset}`,
    );
  }
}

interface Chunk {
  readonly batches: readonly Uint8Array[];
  /** The offset after them. */
  readonly end: number;
}
