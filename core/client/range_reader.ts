// Reads offset ranges of partitions with a consumer, and reports what it could not read.
//
// A range is complete when the consumer's position reaches its end. Positions pass
// transaction markers, aborted records and the gaps of compaction; a count of records
// would not. Every other way for a range to end is listed in `missing`.
//
// A range without an end follows its partition: it has no stall limit, and continues
// from the start of a recreated topic. It also outlasts an unreachable cluster, if the limit for
// the cluster is infinite.

import { KafkaError } from "../platform/wire/kafka/errors.ts";
import { ClusterUnreachableError } from "./client_error.ts";
import { type Consumer, positionOf, type RecordChunk } from "./consumer.ts";
import type { PartitionPosition } from "./consumer/position.ts";
import { OffsetAt } from "./list_offsets.ts";
import { NO_TOPIC_ID, partitionKey, type TopicPartition } from "./metadata.ts";
import type { Obstacle } from "./stall_reason.ts";

/** The offsets of one partition from `from` up to, but not including, `to`. */
export interface OffsetRange extends TopicPartition {
  readonly from: number;
  /** `Infinity` follows the partition. */
  readonly to: number;
  /** Where fetching starts, if `from` is not in the log. */
  readonly position?: number;
  /** The topic that the offsets belong to. Default: the first id that the consumer sees. */
  readonly topicId?: string;
}

/** Offsets that were requested and not read. */
export interface MissingRange extends TopicPartition {
  readonly from: number;
  readonly to: number;
  readonly cause:
    | "stalled"
    | "deleted"
    | "truncated"
    | "recreated"
    | "deadline"
    | "interrupted";
  readonly reason: string;
  /** For a stalled range: what it was waiting for. */
  readonly error?: Error;
}

/** How long a partition may be blocked. */
export interface StallLimits {
  /** By a failure of the cluster, such as an offline partition. */
  readonly clusterMs: number;
  /** By other clients, such as an open transaction. */
  readonly othersMs: number;
}

export interface RangeReaderOptions {
  /** Interrupts the read. */
  readonly signal?: AbortSignal;
  /** When the whole read ends, on the monotonic clock. */
  readonly deadlineMs?: number;
  /** Default: `default.api.timeout.ms` for both. */
  readonly stallLimits?: StallLimits;
  /** Called after each poll with what blocks the open ranges. It may throw. */
  readonly onObstacles?: (obstacles: readonly Obstacle[]) => void;
}

interface OpenRange extends TopicPartition {
  from: number;
  readonly to: number;
  readonly topicId: string;
  readonly position: PartitionPosition;
  /** The position after the last poll. */
  next: number;
  /** Set between polls, when the consumer finds that the range cannot continue. */
  failure: Pick<MissingRange, "cause" | "reason"> | null;
  /** Since when the position is at a high watermark that is below `to`. */
  shortSinceMs: number | null;
}

/** The longest that one poll waits, so that stalls are noticed. */
const POLL_MS = 1000;

/**
 * Takes over the assignment of a consumer, and does not close it. Read with `for await`
 * or `poll` until `isDone`, then check `missing`.
 */
export class RangeReader {
  readonly #consumer: Consumer;
  readonly #options: RangeReaderOptions;
  readonly #open = new Map<string, OpenRange>();
  readonly #missing: MissingRange[] = [];
  /** Ranges that are paused until a metadata refresh succeeds; `null` before the first poll. */
  #stale: OpenRange[] | null = null;

  constructor(
    consumer: Consumer,
    ranges: readonly OffsetRange[],
    options: RangeReaderOptions = {},
  ) {
    this.#consumer = consumer;
    this.#options = options;
    // Positions of an earlier read would bring their topic ids and watermarks along.
    consumer.assign([]);
    this.add(ranges);
  }

  /** True if no range is left to read, whether or not all were complete. */
  get isDone(): boolean {
    return this.#open.size === 0;
  }

  /** The partitions that are still being read. */
  get open(): TopicPartition[] {
    return [...this.#open.values()].map(({ topic, partition }) => ({
      topic,
      partition,
    }));
  }

  /** The number of offsets that are still to be read; `Infinity` if a range has no end. */
  get leftCount(): number {
    let count = 0;
    for (const { next, to } of this.#open.values()) count += to - next;
    return count;
  }

  /** What was given up so far. The read is complete if it is done and this is empty. */
  get missing(): readonly MissingRange[] {
    return this.#missing;
  }

  /** Adds ranges of partitions that are not open. */
  add(ranges: readonly OffsetRange[]): void {
    const added = ranges.filter(({ from, position = from, to }) =>
      position < to
    );
    this.#consumer.assign([...this.#open.values(), ...added]);
    for (const range of added) {
      const { topic, partition, from, to, topicId = NO_TOPIC_ID } = range;
      const position = positionOf(this.#consumer, range);
      const open: OpenRange = {
        topic,
        partition,
        from,
        to,
        topicId,
        position,
        next: range.position ?? from,
        failure: null,
        shortSinceMs: null,
      };
      if (topicId !== NO_TOPIC_ID) position.noteTopic(topicId);
      position.seek(open.next);
      position.observer = {
        onRecreated: () => this.#onRecreated(open),
        onJump: (before, after) => this.#onJump(open, before, after),
      };
      this.#open.set(partitionKey(range), open);
    }
  }

  /** Stops reading partitions whose remaining records the caller does not need. */
  remove(partitions: readonly TopicPartition[]): void {
    if (partitions.length === 0) return;
    for (const place of partitions) this.#open.delete(partitionKey(place));
    this.#consumer.assign(this.#open.values());
  }

  /**
   * Waits at most `timeoutMs` for records within the ranges. No chunk is empty.
   *
   * @throws {KafkaError} If waiting cannot help: a corrupt batch, a missing permission.
   */
  async poll(timeoutMs: number = POLL_MS): Promise<RecordChunk[]> {
    const { signal, deadlineMs = Infinity } = this.#options;
    this.#closeEnded();
    if (this.#stopIfDue()) return [];
    const wake = () => this.#consumer.wakeup();
    signal?.addEventListener("abort", wake);
    let chunks: RecordChunk[] = [];
    try {
      if (this.#stale?.length !== 0) await this.#refreshStaleMetadata();
      const waitMs = Math.min(timeoutMs, POLL_MS, deadlineMs - this.#nowMs());
      chunks = this.#clip(await this.#consumer.poll(Math.max(waitMs, 0)));
    } catch (error) {
      // An interrupt may close the consumer.
      if (!signal?.aborted) this.#recover(error);
    } finally {
      signal?.removeEventListener("abort", wake);
    }
    this.#closeEnded();
    if (!this.#stopIfDue()) this.#checkStalls();
    return chunks;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<RecordChunk, void> {
    while (!this.isDone) yield* await this.poll();
  }

  /** A reused consumer may have cached the id of a topic that was recreated since. */
  async #refreshStaleMetadata(): Promise<void> {
    const { cluster } = this.#consumer;
    const stale = this.#stale ??= [...this.#open.values()].filter((
      { topic, topicId },
    ) =>
      topicId !== NO_TOPIC_ID &&
      topicId !== (cluster.metadata.topics.get(topic)?.topicId ?? topicId)
    );
    if (stale.length === 0) return;
    // A paused position does not compare topic ids.
    for (const { position } of stale) position.isPaused = true;
    await cluster.fetchMetadata([...new Set(stale.map(({ topic }) => topic))], {
      deadlineMs: cluster.deadline(),
    });
    this.#stale = [];
    this.#consumer.resume(
      stale.filter((range) => this.#open.has(partitionKey(range))),
    );
  }

  #clip(chunks: readonly RecordChunk[]): RecordChunk[] {
    const clipped: RecordChunk[] = [];
    for (const chunk of chunks) {
      const range = this.#open.get(partitionKey(chunk));
      if (range === undefined) continue;
      const { from, to } = range;
      const all = chunk.records;
      if (all[0].offset >= from && all[all.length - 1].offset < to) {
        clipped.push(chunk);
        continue;
      }
      const records = all.filter(({ offset }) => offset >= from && offset < to);
      if (records.length > 0) clipped.push({ ...chunk, records });
    }
    return clipped;
  }

  /** Handles the errors of a poll that end or move ranges, and throws the others. */
  #recover(error: unknown): void {
    const ranges = [...this.#open.values()];
    if (ranges.some(({ to }) => to === Infinity)) {
      const isPatient = this.#options.stallLimits?.clusterMs === Infinity;
      if (isPatient && error instanceof ClusterUnreachableError) return;
      throw error;
    }
    if (error instanceof ClusterUnreachableError) {
      const reason = error.message;
      return this.#giveUp(ranges, { cause: "stalled", reason, error });
    }
    const range = ranges.find(({ position }) => position.thrown === error);
    const isOutOfRange = error instanceof KafkaError &&
      error.errorName === "OFFSET_OUT_OF_RANGE";
    if (range === undefined || !isOutOfRange) throw error;
    // `#onJump` then distinguishes deletion from truncation by the log start offset.
    range.position.requestReset({ timestampMs: OffsetAt.earliest });
  }

  #onRecreated(range: OpenRange): void {
    if (range.to === Infinity) range.from = 0;
    else this.#fail(range, "recreated", "the topic was deleted and recreated");
  }

  #onJump(range: OpenRange, before: number, after: number): void {
    if (range.to === Infinity || range.failure !== null) return;
    if (after < before) {
      return this.#fail(range, "truncated", "the log was truncated");
    }
    this.#noteMissing({ ...range, to: Math.min(after, range.to) }, before, {
      cause: "deleted",
      reason: "records were deleted before they were read",
    });
  }

  #fail(range: OpenRange, cause: MissingRange["cause"], reason: string): void {
    range.failure ??= { cause, reason };
    // The records at the new position are not those of the range.
    range.position.isPaused = true;
    this.#consumer.wakeup();
  }

  #closeEnded(): void {
    const ended: OpenRange[] = [];
    for (const range of this.#open.values()) {
      const { failure, position } = range;
      if (failure !== null) this.#noteMissing(range, range.next, failure);
      else if (position.offset >= 0) range.next = position.offset;
      if (failure !== null || range.next >= range.to) ended.push(range);
    }
    this.remove(ended);
  }

  /** Gives up all ranges after an interrupt or the deadline. Returns `isDone`. */
  #stopIfDue(): boolean {
    const { signal, deadlineMs = Infinity } = this.#options;
    if (signal?.aborted) {
      this.#giveUp([...this.#open.values()], {
        cause: "interrupted",
        reason: "interrupted",
      });
    } else if (this.#nowMs() >= deadlineMs) {
      this.#giveUp([...this.#open.values()], {
        cause: "deadline",
        reason: "timed out",
      });
    }
    return this.isDone;
  }

  #checkStalls(): void {
    const { apiTimeoutMs } = this.#consumer.cluster.settings;
    const { clusterMs = apiTimeoutMs, othersMs = apiTimeoutMs } =
      this.#options.stallLimits ?? {};
    const nowMs = this.#nowMs();
    const waiting: Obstacle[] = [];
    const obstacles = this.#consumer.obstacles().concat(this.#shortLogs(nowMs));
    for (const obstacle of obstacles) {
      const { partition, kind, sinceMs, reason: error } = obstacle;
      const range = partition && this.#open.get(partitionKey(partition));
      if (!range) continue;
      const limitMs = kind === "cluster" ? clusterMs : othersMs;
      if (range.to === Infinity || nowMs - sinceMs < limitMs) {
        waiting.push(obstacle);
        continue;
      }
      const reason = `gave up after ${limitMs} ms: ${error.message}`;
      this.#giveUp([range], { cause: "stalled", reason, error });
    }
    this.#options.onObstacles?.(waiting);
  }

  /**
   * The ranges whose log now ends too early. A new leader's high watermark may lag for a
   * moment; after a truncation it stays.
   */
  #shortLogs(nowMs: number): Obstacle[] {
    const obstacles: Obstacle[] = [];
    for (const range of this.#open.values()) {
      const { highWatermark, offset, isPaused } = range.position;
      const isShort = range.to < Infinity && !isPaused && highWatermark >= 0 &&
        offset >= highWatermark;
      range.shortSinceMs = isShort ? range.shortSinceMs ?? nowMs : null;
      if (range.shortSinceMs === null) continue;
      obstacles.push({
        partition: { topic: range.topic, partition: range.partition },
        kind: "cluster",
        reason: new KafkaError(
          "OFFSET_NOT_AVAILABLE",
          `the log now ends at offset ${highWatermark}; it may have been truncated`,
        ),
        sinceMs: range.shortSinceMs,
      });
    }
    return obstacles;
  }

  #giveUp(ranges: readonly OpenRange[], why: Why): void {
    for (const range of ranges) this.#noteMissing(range, range.next, why);
    this.remove(ranges);
  }

  #noteMissing(range: OpenRange, next: number, why: Why): void {
    const { topic, partition, to } = range;
    const from = Math.max(next, range.from);
    if (from < to) this.#missing.push({ topic, partition, from, to, ...why });
  }

  #nowMs(): number {
    return this.#consumer.cluster.host.clock.monotonicMs();
  }
}

type Why = Pick<MissingRange, "cause" | "reason" | "error">;
