// Reads the committed records of a copy's source, and notices if a topic is recreated.

import { repairAdvice, withAdvice } from "../../client/corruption_advice.ts";
import type { Admin } from "../../client/admin.ts";
import { committedOf, splitFetched } from "../../client/batches/batch_views.ts";
import { fetchAt } from "../../client/batches/fetch_batches.ts";
import type { MissingRange } from "../../client/range_reader.ts";
import { knownTopic, refresh, spansOf } from "../../client/topic_lookups.ts";
import { mayBeSameTopic } from "../transfer/topic_identity.ts";
import { MIB } from "../../platform/base/units.ts";
import {
  batchDecoder,
  batchLastOffset,
  readBatchHeader,
  type Record,
} from "../../platform/record/record_batch.ts";
import { type Job, RetryError, retrying } from "../transfer/retries.ts";
import { ExitCode } from "../cli/exit_code.ts";
import type { PrintedRecord } from "../cli/formats/printed_record.ts";
import { ExitError } from "../cli/usage_error.ts";
import { hasName } from "../inventory/read_errors.ts";
import type { PartitionProgress } from "./checkpoint.ts";
import {
  describeReadFailure,
  FETCH_MIN_BYTES,
  isUnreadable,
  nextFetchBytes,
} from "../transfer/fetch_partitions.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";

/** A topic, and the client of its cluster. */
export interface Side {
  readonly admin: Admin;
  readonly topic: string;
}

export type RecordFilter = (
  record: PrintedRecord,
) => boolean | Promise<boolean>;

export interface SourceOptions {
  readonly source: Side & { readonly isCompacted: boolean };
  readonly target: Side | null;
  readonly filter: RecordFilter | null;
}

/** The committed batches from one source offset up to `next`. */
export interface Chunk {
  readonly batches: readonly Uint8Array[];
  readonly next: number;
  /** The source has deleted these offsets. */
  readonly isDeleted?: true;
}

export class CopySource {
  /** What the source deleted before it was copied. */
  readonly missing: MissingRange[] = [];
  readonly #job: Job;
  readonly #options: SourceOptions;
  readonly #topicIds: Map<Side, string | undefined>;
  #fetchBytes = FETCH_MIN_BYTES;

  constructor(job: Job, options: SourceOptions) {
    this.#job = job;
    this.#options = options;
    this.#topicIds = new Map(
      [options.source, options.target].filter((side) => side !== null).map((
        side,
      ) => [side, knownTopic(side.admin, side.topic)?.topicId]),
    );
  }

  /** Fetches one chunk ahead of the caller. @param limitBytes Of a chunk, unless its first batch is larger. */
  async *chunksOf(
    { partition, next, end }: PartitionProgress,
    limitBytes: number = Infinity,
  ): AsyncGenerator<Chunk, void> {
    const fetch = (offset: number): Promise<Chunk> | null => {
      if (offset >= end) return null;
      const chunk = retrying(
        this.#job,
        () => this.#fetch(partition, offset, limitBytes),
      );
      // The caller may stop before it needs this chunk.
      chunk.catch(() => {});
      return chunk;
    };
    for (let fetching = fetch(next); fetching !== null;) {
      const chunk: Chunk = await fetching;
      this.#checkTopicIds();
      fetching = fetch(chunk.next);
      yield chunk;
    }
  }

  async #fetch(
    partition: number,
    offset: number,
    limitBytes: number,
  ): Promise<Chunk> {
    const { source: { admin, topic, isCompacted } } = this.#options;
    const { clock } = this.#job;
    const place = { topic, partition, offset };
    const startMs = clock.monotonicMs(), maxBytes = this.#fetchBytes;
    const fetched = await fetchAt(admin.cluster, place, {
      maxBytes: Math.min(maxBytes, limitBytes),
      isCommittedOnly: true,
    }).catch(async (error) => {
      if (hasName(error, "OFFSET_OUT_OF_RANGE")) return null;
      if (!isUnreadable(error)) throw error;
      throw new KafkaError(
        error.errorName,
        `${topic}:${partition}: ${await describeReadFailure(
          admin.cluster,
          place,
          error,
        )}`,
      );
    }).finally(() => {
      this.#fetchBytes = nextFetchBytes(
        maxBytes,
        clock.monotonicMs() - startMs,
        MIB,
      );
    });
    const batches = fetched === null
      ? []
      : splitFetched(unshared(fetched.bytes));
    const next = batches.length === 0
      ? offset
      : batchLastOffset(batches.at(-1)!) + 1;
    if (next > offset) {
      return { batches: committedOf(batches, fetched!.aborted), next };
    }
    if (fetched !== null && fetched.readableEnd > offset) {
      // A busy broker's response looks like that for offsets that compaction has emptied,
      // so the copy never skips them.
      const advice = isCompacted
        ? `; if compaction has deleted all later records, copy this partition separately with kq topic copy --to-offset ${offset}`
        : "";
      throw new RetryError(
        `the leader of ${topic}:${partition} returns no records at offset ${offset}${advice}`,
      );
    }
    await refresh(admin, [topic]);
    this.#checkTopicIds();
    const [{ start, end }] = await spansOf(admin, [place]);
    if (start > offset) return { batches: [], next: start, isDeleted: true };
    throw new RetryError(
      end > offset
        ? `an open transaction holds back ${topic}:${partition} from offset ${offset}: see kq txn list --state Ongoing`
        : `${topic}:${partition} now ends at offset ${end}; it may have been truncated`,
    );
  }

  /** Requests name their topic, so they would succeed on a recreated one. */
  #checkTopicIds(): void {
    for (const [{ admin, topic }, id] of this.#topicIds) {
      const current = knownTopic(admin, topic)?.topicId;
      if (!id || !current || mayBeSameTopic(id, current)) continue;
      throw new RecreatedError(
        ExitCode.FAILED,
        `topic ${topic} was deleted and recreated during the copy; start the copy again`,
      );
    }
  }

  /** How to repair a partition with a corrupt batch; `null` if it has no other replica. */
  repairAdvice(partition: number): string | null {
    const { admin, topic } = this.#options.source;
    return repairAdvice(admin.cluster, { topic, partition });
  }

  /** The records of a batch that are in the range and pass the filter. */
  async select(
    range: PartitionProgress,
    batch: Uint8Array,
  ): Promise<Record[]> {
    const { partition } = range;
    const { filter, source: { topic } } = this.#options;
    const records = [...this.#recordsOf(range, [batch])];
    if (filter === null) return records;
    const { timestampType, partitionLeaderEpoch: leaderEpoch } =
      readBatchHeader(batch);
    const selected: Record[] = [];
    for (const record of records) {
      const passes = filter({
        topic,
        partition,
        timestampType,
        leaderEpoch,
        ...record,
      });
      if (passes instanceof Promise ? await passes : passes) {
        selected.push(record);
      }
    }
    return selected;
  }

  /** As `select` for several batches. Without a filter, a record is decoded only when it is iterated. */
  async selectLazily(
    range: PartitionProgress,
    batches: readonly Uint8Array[],
  ): Promise<Iterable<Record>> {
    if (this.#options.filter === null) {
      return this.#recordsOf(range, batches);
    }
    const lists: Record[][] = [];
    for (const batch of batches) lists.push(await this.select(range, batch));
    return lists.flat();
  }

  /** The records of the batches that are in the range now. An error about a corrupt batch names the repair. */
  #recordsOf(
    { partition, next, end }: PartitionProgress,
    batches: readonly Uint8Array[],
  ): Iterable<Record> {
    return recordsBetween(
      batches,
      next,
      end,
      () => this.repairAdvice(partition),
    );
  }

  async *selectedRecords(
    progress: PartitionProgress,
  ): AsyncGenerator<Record, void> {
    for await (const { batches } of this.chunksOf(progress)) {
      for (const batch of batches) yield* await this.select(progress, batch);
    }
  }

  /** Records a chunk that the source has deleted. */
  noteIfDeleted(
    { partition, next, end }: PartitionProgress,
    chunk: Chunk,
  ): void {
    if (!chunk.isDeleted) return;
    this.missing.push({
      topic: this.#options.source.topic,
      partition,
      from: next,
      to: Math.min(chunk.next, end),
      cause: "deleted",
      reason: "records were deleted before they were copied",
    });
  }

  /** @throws {RecreatedError} */
  async confirmTopics(): Promise<void> {
    for (const { admin, topic } of this.#topicIds.keys()) {
      await retrying(this.#job, () => refresh(admin, [topic]));
    }
    this.#checkTopicIds();
  }
}

/** Small responses share a read buffer, and one that waits in a merge would keep all of it in memory. */
function unshared(bytes: Uint8Array): Uint8Array {
  return bytes.buffer.byteLength > 1.5 * bytes.length ? bytes.slice() : bytes;
}

function* recordsBetween(
  batches: readonly Uint8Array[],
  from: number,
  to: number,
  repair: () => string | null,
): Generator<Record, void> {
  try {
    for (const batch of batches) {
      const decode = batchDecoder(batch, 0, {});
      for (let record; (record = decode()) !== null;) {
        if (record.offset >= from && record.offset < to) yield record;
      }
    }
  } catch (error) {
    if (
      !(error instanceof KafkaError) || error.errorName !== "CORRUPT_MESSAGE"
    ) throw error;
    throw new KafkaError(error.errorName, withAdvice(error.message, repair()), {
      cause: error,
    });
  }
}

/** A topic is no longer the one that the checkpoint describes, so the copy cannot continue. */
export class RecreatedError extends ExitError {}
