// The fetch position in one source partition, and how a response affects it.
//
// At the start and after every failure, the position is validated: the last accepted batch is
// fetched again and compared. Mirroring never continues from a source that has lost records or
// has been replaced. If that batch cannot be read, the validation waits for new records.

import { NO_BYTES } from "../../../platform/base/bytes.ts";
import { MIB } from "../../../platform/base/units.ts";
import type { Admin } from "../../../client/admin.ts";
import type { FetchPartition } from "../../../client/consumer/fetch_session.ts";
import { sizeOfCutBatch } from "../../../client/consumer/fetched_data.ts";
import { leaderEpochOf } from "../../../client/leader_calls.ts";
import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import { splitFetched } from "../../../client/batches/batch_views.ts";
import {
  type BatchChecksum,
  checksumOf,
  compareLastBatch,
} from "../../transfer/last_batch.ts";
import { readableEndOf } from "../../../client/batches/fetch_batches.ts";
import type { FetchedBatches, MirroredPartition } from "../partition.ts";
import { DivergedError } from "../topic_errors.ts";
import { spansOf } from "../../../client/topic_lookups.ts";
import {
  describeReadFailure,
  type PartitionData,
} from "../../transfer/fetch_partitions.ts";

/** How long a leader may return no records below its high watermark. */
const EMPTY_RESPONSES_MS = 30_000;

export class FetchPosition {
  needsValidation = true;
  /** The partition is in a request, or in a response that is not processed yet. */
  isBusy = false;
  readonly #source: Admin;
  #next: number;
  #lastBatch: BatchChecksum | null;
  /** The leader epoch of the last request. */
  #leaderEpoch = -1;
  #maxBytes = MIB;
  /** The validation waits for new records, so only its end offset is watched. */
  #isDeferred = false;
  /** The high watermark or last stable offset in the last response without an error. */
  #readableEnd = -1;
  #emptySinceMs: number | null = null;

  constructor(source: Admin, readonly partition: MirroredPartition) {
    this.#source = source;
    this.#next = partition.position;
    this.#lastBatch = partition.lastBatch;
  }

  nextFetch(): FetchPartition {
    const { topic, partition, mapping: { topicId } } = this.partition;
    const leaderEpoch = leaderEpochOf(this.#source.cluster, this.partition);
    this.needsValidation = this.#lastBatch !== null &&
      (this.needsValidation || leaderEpoch !== this.#leaderEpoch);
    this.#leaderEpoch = leaderEpoch;
    return {
      topic,
      partition,
      topicId,
      fetchOffset: this.#fetchOffset,
      leaderEpoch,
      maxBytes: this.#maxBytes,
    };
  }

  /** @throws {DivergedError} Or the leader's error. */
  onResponse(
    data: PartitionData,
    isCommittedOnly: boolean,
  ): FetchedBatches | null {
    if (data.errorCode !== ErrorCode.NONE) {
      throw KafkaError.ofCode(data.errorCode);
    }
    const { partition } = this, from = this.#next;
    const bytes = data.records ?? NO_BYTES;
    const batches = splitFetched(bytes);
    this.#readableEnd = readableEndOf(data, isCommittedOnly);
    if (bytes.length > 0) this.#emptySinceMs = null;
    const isAtEnd = this.#readableEnd <= from;
    if (isAtEnd) partition.readFailure = undefined;
    if (this.#isDeferred) {
      this.#isDeferred = isAtEnd;
      partition.sourceStart = data.logStartOffset;
      return null;
    }
    if (batches.length === 0) {
      this.#maxBytes = Math.max(this.#maxBytes, sizeOfCutBatch(bytes) ?? 0);
    } else if (this.needsValidation) {
      const result = compareLastBatch(this.#lastBatch!, batches[0]);
      if (result === "differs") throw this.#diverged();
      this.needsValidation = false;
    }
    if (this.needsValidation) return null;
    partition.sourceStart = data.logStartOffset;
    partition.sourceEnd = this.#readableEnd;
    if (batches.length === 0) return null;
    const lastBatch = checksumOf(batches.at(-1)!);
    if (lastBatch.lastOffset < from) return null;
    const next = this.#next = lastBatch.lastOffset + 1;
    this.#lastBatch = lastBatch;
    partition.readFailure = undefined;
    const aborted = data.abortedTransactions ?? [];
    return { partition, from, next, batches, lastBatch, aborted };
  }

  /** Handles a requested offset that the source does not have. */
  async handleOutOfRange(): Promise<FetchedBatches | null> {
    const { partition } = this, from = this.#next;
    const [{ start, end }] = await spansOf(this.#source, [partition]);
    if (end < from) throw this.#diverged();
    if (start < from) throw new KafkaError("OFFSET_NOT_AVAILABLE");
    this.#lastBatch = null;
    this.#isDeferred = false;
    partition.readFailure = undefined;
    const next = this.#next = start;
    partition.sourceEnd = end;
    if (next === from) return null;
    return { partition, from, next, batches: [], aborted: [], lastBatch: null };
  }

  /** Handles records that the leader has, but cannot read. */
  async onUnreadable(error: KafkaError): Promise<void> {
    const { partition } = this;
    if (this.#fetchOffset < this.#next && partition.readFailure === undefined) {
      const [{ end }] = await spansOf(this.#source, [partition]);
      if (end === this.#next) {
        this.#isDeferred = true;
        partition.sourceEnd = end;
        return;
      }
    }
    await this.recordReadFailure(error);
  }

  /**
   * Records a response without records or an error for this partition.
   *
   * @param hadSpace Whether the response had space for more records.
   * @returns Whether the leader has withheld records for too long.
   */
  noteEmptyResponse(hadSpace: boolean): boolean {
    if (!hadSpace || this.#readableEnd <= this.#next) {
      this.#emptySinceMs = null;
      return false;
    }
    const nowMs = this.#source.cluster.host.clock.monotonicMs();
    return nowMs - (this.#emptySinceMs ??= nowMs) >= EMPTY_RESPONSES_MS;
  }

  /** @param error `null` if the leader returns only empty responses. */
  async recordReadFailure(error: KafkaError | null): Promise<void> {
    const { cluster } = this.#source, { topic, partition } = this.partition;
    const place = { topic, partition, offset: this.#fetchOffset };
    this.partition.readFailure ??= {
      reason: await describeReadFailure(cluster, place, error),
      sinceMs: cluster.host.clock.monotonicMs(),
    };
  }

  get #fetchOffset(): number {
    return this.#next - (this.needsValidation && !this.#isDeferred ? 1 : 0);
  }

  #diverged(): DivergedError {
    const { partition, mapping } = this.partition, last = this.#next - 1;
    return new DivergedError(
      `offset ${last} of partition ${partition} is not what was mirrored: ` +
        "the source has lost records, or was recreated",
      mapping.copy,
    );
  }
}
