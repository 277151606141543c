// The consumer: reads assigned partitions from chosen positions.
//
//   assign → seek, or reset by policy → fetch ahead → poll gives records
//
// Between polls it prefetches until enough data is buffered, and no more. The
// application chooses the partitions; a group member (group_consumer.ts) makes the same
// calls to `assign` and `seek`.
//
// Source: Kafka documentation, "Consumer API" and "Consumer Configs".

import type { ClientHost } from "../platform/host/host.ts";
import type { Record } from "../platform/record/record.ts";
import { KafkaError } from "../platform/wire/kafka/errors.ts";
import { ClusterUnreachableError, errorOfCode } from "./client_error.ts";
import type { ConfigTexts } from "./client_settings.ts";
import { Cluster } from "./cluster.ts";
import {
  type ConsumerOverrides,
  type ConsumerSettings,
  readConsumerSettings,
} from "./consumer/consumer_settings.ts";
import type { RecordChunk } from "./consumer/fetched_data.ts";
import { Fetcher } from "./consumer/fetcher.ts";
import { leaderOf, type PartitionResult } from "./leader_calls.ts";
import {
  type ListedOffset,
  listOffsets,
  OffsetAt,
  type OffsetQuery,
} from "./list_offsets.ts";
import {
  decodeMetadata,
  NO_TOPIC_ID,
  partitionKey,
  type PartitionMetadata,
  type TopicPartition,
} from "./metadata.ts";
import { findPositions, validatePositions } from "./consumer/offset_finder.ts";
import type { OffsetToCommit } from "./group/group_offsets.ts";
import { type Obstacle, obstacleOf } from "./stall_reason.ts";
import { PartitionPosition } from "./consumer/position.ts";
import { takeRecords } from "./consumer/drain_records.ts";
import { RecordLoop } from "./consumer/record_loop.ts";
import { TopicWatch } from "./topic_watch.ts";
import { type ClientMetric, clientMetrics } from "./client_metrics.ts";
import { ConsumerObserver } from "./consumer/consumer_observer.ts";
import { ConsumerPace } from "./consumer/consumer_pace.ts";

export type { RecordChunk } from "./consumer/fetched_data.ts";
export type { Obstacle } from "./stall_reason.ts";
export {
  type ListedOffset,
  OffsetAt,
  type OffsetQuery,
} from "./list_offsets.ts";

/**
 * Looks up a group's committed offsets for positions, and seeks to them; a position
 * without one is reset by policy.
 */
export type CommittedFinder = (
  positions: readonly PartitionPosition[],
) => Promise<void>;

/** A record with its topic and partition, as `for await` yields it. */
export interface ConsumerRecord extends Record, TopicPartition {}

/** The timeout of each `poll` of `for await`. */
const ITERATION_POLL_MS = 1000;

/** The timeout of a call. Default: `default.api.timeout.ms`. */
export interface TimeoutOption {
  readonly timeoutMs?: number;
}

/**
 * Creates a consumer. It connects on its first call.
 *
 * ```ts
 * import { strictEqual } from "node:assert/strict";
 * import { encodeBatch } from "../platform/record/record_batch.ts";
 * import { FakeCluster } from "../testing/fakes/fake_broker.ts";
 * import { simHost } from "../testing/sim/host.ts";
 * import { createConsumer } from "./consumer.ts";
 *
 * const sim = simHost(1); // In a program: denoHost().
 * const cluster = new FakeCluster(sim, 1);
 * await sim.run(async () => {
 *   await cluster.start();
 *   const value = new TextEncoder().encode("hello");
 *   const records = [{ timestampMs: 0, key: null, value }];
 *   cluster.state.createTopic("orders").partitions[0].append(
 *     encodeBatch({ records }),
 *   );
 *
 *   const consumer = createConsumer(sim.host, {
 *     "bootstrap.servers": cluster.bootstrap,
 *   });
 *   consumer.assign([{ topic: "orders", partition: 0 }]);
 *   consumer.seekToBeginning();
 *   const [{ records: [first] }] = await consumer.poll(1000);
 *   strictEqual(new TextDecoder().decode(first.value!), "hello");
 *   consumer.close();
 * });
 * ```
 *
 * @param config Kafka settings, such as `bootstrap.servers`.
 * @throws {ConfigError} If the configuration is invalid.
 */
export function createConsumer(
  host: ClientHost,
  config: ConfigTexts,
  overrides: ConsumerOverrides = {},
): Consumer {
  const settings = readConsumerSettings(config, overrides);
  return new Consumer(new Cluster(host, settings.client), settings);
}

/** The state of an assigned partition, to observe it. The package does not export this. */
export function positionOf(
  consumer: Consumer,
  partition: TopicPartition,
): PartitionPosition {
  return Consumer.positionOf(consumer, partition);
}

/**
 * Reads assigned partitions. Calls may overlap, except that only one `poll` may run at
 * a time.
 */
export class Consumer {
  readonly cluster: Cluster;
  readonly #settings: ConsumerSettings;
  readonly #watch: TopicWatch;
  readonly #fetcher: Fetcher;
  #positions = new Map<string, PartitionPosition>();
  /** The partition whose turn it is to return records first. */
  #turn = 0;
  /** Since when the application has been processing records; `null` while it waits for some. */
  #busySinceMs: number | null = null;
  #isFinding = false;
  #hasChanged = false;
  #isWoken = false;
  #resume: (() => void) | null = null;
  #cancelTimer: (() => void) | null = null;
  #isClosed = false;
  readonly #observer: ConsumerObserver;
  readonly #loop: RecordLoop;
  readonly #pace: ConsumerPace;
  #isIterationEnded = false;
  /** The `poll` that `for await` waits for. */
  #iterationPoll: Promise<unknown> | null = null;
  /** The record that `for await` took last, until the loop asks for the next one. */
  #unfinished: ConsumerRecord | null = null;
  /** By `partitionKey`: the first offset of the last `poll` that may not be processed yet. */
  readonly #polled = new Map<string, number>();
  readonly #findCommitted: CommittedFinder | null;

  /** Static, so that it is not among the methods of the library's consumers. */
  static positionOf(
    consumer: Consumer,
    partition: TopicPartition,
  ): PartitionPosition {
    return consumer.#assigned(partition);
  }

  /** @param findCommitted Where new partitions start, before the reset policy. */
  constructor(
    cluster: Cluster,
    settings: ConsumerSettings,
    findCommitted: CommittedFinder | null = null,
  ) {
    this.cluster = cluster;
    this.#findCommitted = findCommitted;
    this.#settings = settings;
    this.#observer = new ConsumerObserver(
      cluster.host,
      cluster.settings.clientId,
      settings.group?.groupId ?? null,
    );
    this.#loop = new RecordLoop(cluster);
    this.#pace = new ConsumerPace(cluster.host.clock);
    this.#watch = new TopicWatch(cluster, { onRefresh: () => this.#changed() });
    this.#fetcher = new Fetcher({
      cluster,
      watch: this.#watch,
      settings,
      onChange: () => this.#changed(),
    });
  }

  /** The assigned partitions. */
  get assignment(): readonly TopicPartition[] {
    return [...this.#positions.values()].map(({ topic, partition }) => ({
      topic,
      partition,
    }));
  }

  /**
   * Replaces the assignment. Partitions that stay assigned keep their positions; new
   * ones start according to `auto.offset.reset`, unless you seek.
   */
  assign(partitions: Iterable<TopicPartition>): void {
    const before = this.#positions;
    this.#positions = new Map();
    const topics = new Set<string>();
    for (const { topic, partition } of partitions) {
      const key = partitionKey({ topic, partition });
      const position = before.get(key) ??
        new PartitionPosition(topic, partition);
      if (!before.has(key) && this.#findCommitted !== null) {
        position.requestCommitted();
      }
      this.#positions.set(key, position);
      topics.add(topic);
    }
    for (const [key, position] of before) {
      if (this.#positions.has(key)) continue;
      position.requestReset(null);
      if (!topics.has(position.topic)) this.#watch.forget(position.topic);
    }
    for (const topic of topics) this.#watch.topic(topic);
  }

  /** Sets the position of a partition to an offset. */
  seek(partition: TopicPartition, offset: number): void {
    this.#toSeek(partition).seek(offset);
  }

  /** Seeks to the first record, in all assigned partitions if none are given. */
  seekToBeginning(partitions?: Iterable<TopicPartition>): void {
    this.#seekTo(partitions, OffsetAt.earliest);
  }

  /** Seeks to the end, in all assigned partitions if none are given. */
  seekToEnd(partitions?: Iterable<TopicPartition>): void {
    this.#seekTo(partitions, OffsetAt.latest);
  }

  /** Seeks to the first record at or after a timestamp, or to the end if there is none. */
  seekToTimestamp(queries: Iterable<OffsetQuery>): void {
    for (const query of queries) {
      this.#toSeek(query).requestReset({ timestampMs: query.timestampMs });
    }
  }

  /** Stops returning records from these partitions until they are resumed. */
  pause(partitions: Iterable<TopicPartition>): void {
    for (const partition of partitions) {
      this.#assigned(partition).isPaused = true;
    }
  }

  /** Resumes reading from paused partitions. */
  resume(partitions: Iterable<TopicPartition>): void {
    for (const partition of partitions) {
      this.#assigned(partition).isPaused = false;
    }
    this.#changed();
  }

  /**
   * The offset of the next record that `poll` returns. It advances past records that
   * are not visible, and past offsets that no longer hold a record.
   *
   * @returns `null` while the position is still being found.
   */
  currentPosition(partition: TopicPartition): number | null {
    const { offset } = this.#assigned(partition);
    return offset < 0 ? null : offset;
  }

  /** As `currentPosition`, but waits until it is found. */
  async position(
    partition: TopicPartition,
    options: TimeoutOption = {},
  ): Promise<number> {
    const position = this.#assigned(partition);
    const deadlineMs = this.cluster.deadline(options.timeoutMs);
    for (let attempt = 1; position.offset < 0; attempt++) {
      await this.#watch.wait(partition.topic, deadlineMs);
      await this.#findWith([position]);
      this.#throwErrors([position]);
      if (position.offset >= 0) break;
      if (!await this.cluster.pause(attempt, deadlineMs)) {
        throw new KafkaError(
          "REQUEST_TIMED_OUT",
          `Cannot find the position of ${partitionKey(partition)} in time`,
        );
      }
    }
    return position.offset;
  }

  /** All known positions, in the form that a group commits. */
  positions(): OffsetToCommit[] {
    return [...this.#positions.values()]
      .filter(({ offset }) => offset >= 0)
      .map(({ topic, partition, offset, offsetEpoch }) => ({
        topic,
        partition,
        offset,
        leaderEpoch: offsetEpoch,
      }));
  }

  /** A partition's lag as of the last fetch response; `null` before the first. */
  lag(partition: TopicPartition): number | null {
    const position = this.#assigned(partition);
    const end = this.#settings.isolationLevel === "read_committed"
      ? position.lastStableOffset
      : position.highWatermark;
    if (end < 0 || position.offset < 0) return null;
    return Math.max(end - position.offset, 0);
  }

  /** The number of records returned so far, and the lag of each assigned partition. */
  metrics(): ClientMetric[] {
    const { settings } = this.cluster;
    const group = "consumer-fetch-manager-metrics";
    const lags = this.assignment.flatMap(({ topic, partition }) => {
      const lag = this.lag({ topic, partition });
      return lag === null
        ? []
        : clientMetrics(settings, group, { "records-lag": lag }, {
          topic,
          partition: String(partition),
        });
    });
    return [
      ...clientMetrics(settings, group, {
        "records-consumed-total": this.#observer.recordCount,
      }),
      ...lags,
    ];
  }

  /** What currently prevents partitions from being read; empty if nothing does. */
  obstacles(): Obstacle[] {
    this.#discountBusyTime();
    const nowMs = this.cluster.host.clock.monotonicMs();
    const respondedByMs = nowMs - this.#settings.fetchMaxWaitMs;
    return [...this.#positions.values()]
      .map((position) => obstacleOf(position, respondedByMs, nowMs))
      .filter((obstacle) => obstacle !== null);
  }

  /** A busy application delays fetches and their responses, which is not the brokers' fault. */
  #discountBusyTime(): void {
    if (this.#busySinceMs === null) return;
    const nowMs = this.cluster.host.clock.monotonicMs();
    for (const position of this.#positions.values()) {
      const isOffline = position.hindrance !== null &&
        leaderOf(this.cluster, position) instanceof Error;
      if (!isOffline) position.discountWaits(this.#busySinceMs, nowMs);
    }
    this.#busySinceMs = nowMs;
  }

  /** The first readable offset of each partition. */
  beginningOffsets(
    partitions: Iterable<TopicPartition>,
    options: TimeoutOption = {},
  ): Promise<PartitionResult<ListedOffset>[]> {
    return this.#offsetsAt(partitions, OffsetAt.earliest, options);
  }

  /** The offset after the last readable record of each partition. */
  endOffsets(
    partitions: Iterable<TopicPartition>,
    options: TimeoutOption = {},
  ): Promise<PartitionResult<ListedOffset>[]> {
    return this.#offsetsAt(partitions, OffsetAt.latest, options);
  }

  /** The offset of the first record at or after each timestamp; -1 if there is none. */
  offsetsForTimes(
    queries: readonly OffsetQuery[],
    options: TimeoutOption = {},
  ): Promise<PartitionResult<ListedOffset>[]> {
    return listOffsets(this.cluster, queries, {
      isolationLevel: this.#settings.isolationLevel,
      deadlineMs: this.cluster.deadline(options.timeoutMs),
    });
  }

  /**
   * The partitions of a topic.
   *
   * @throws {KafkaError} `UNKNOWN_TOPIC_OR_PARTITION` at once if there is no such topic;
   * it is not created.
   */
  async partitionsFor(
    topic: string,
    options: TimeoutOption = {},
  ): Promise<readonly PartitionMetadata[]> {
    const response = await this.cluster.fetchMetadata([topic], {
      deadlineMs: this.cluster.deadline(options.timeoutMs),
    });
    const found = response.topics.find(({ name }) => name === topic);
    const error = errorOfCode(found?.errorCode ?? UNKNOWN_TOPIC_CODE);
    if (error !== null) {
      throw error.errorName === "UNKNOWN_TOPIC_OR_PARTITION"
        ? new KafkaError(error.errorName, `Topic ${topic} does not exist`)
        : error;
    }
    return decodeMetadata(response).topics.get(topic)!.partitions;
  }

  /**
   * Waits at most `timeoutMs` for records, and returns at most `max.poll.records`.
   *
   * @returns An empty list if the timeout passed, `wakeup` was called, or positions
   *   advanced without records.
   * @throws {KafkaError} If a partition cannot be read: a corrupt batch, a missing
   *   permission, or an offset out of range without a reset policy.
   * @throws {ClusterUnreachableError} If no broker responds for
   *   `default.api.timeout.ms`.
   */
  async poll(timeoutMs: number): Promise<RecordChunk[]> {
    const deadlineMs = this.cluster.deadline(timeoutMs);
    this.#discountBusyTime();
    this.#busySinceMs = null;
    this.#fetcher.recycle(this.#positions.values());
    if (this.#pace.isDue) await this.#pace.giveWay();
    for (;;) {
      if (this.#isClosed) throw closedError();
      this.#hasChanged = false;
      const positions = [...this.#positions.values()];
      this.#throwErrors(positions);
      const takenAtMs = this.cluster.host.clock.monotonicMs();
      const { chunks, hasMoved } = takeRecords(positions, {
        first: this.#turn++,
        countMax: this.#loop.isRunning ? 1 : this.#settings.pollRecordsMax,
        takesWholeBatches: this.#settings.takesWholeBatches,
      });
      const nextMs = this.#pump();
      if (chunks.length > 0 || hasMoved || this.#isWoken) {
        if (chunks.length > 0) this.#busySinceMs = takenAtMs;
        this.#isWoken = false;
        if (this.#settings.group?.commitsItself) this.notePolled(chunks);
        if (!this.#loop.isRunning) this.#observer.polled(chunks);
        return chunks;
      }
      if (this.cluster.host.clock.monotonicMs() >= deadlineMs) return [];
      if (!this.#hasChanged) await this.#change(Math.min(nextMs, deadlineMs));
    }
  }

  /**
   * Yields one record at a time until the consumer is closed. The position is always
   * right behind the current record, so `commitSync()` in the loop commits exactly
   * what was seen, and `seek` and `pause` apply at once.
   *
   * A record is processed when the loop asks for the next one. After a `break` or an
   * exception, the position returns to the current record. The loop waits through an
   * outage of the cluster.
   *
   * @throws {TypeError} If there is nothing to read, or if a stream reads a consumer that
   *   commits automatically.
   */
  [Symbol.asyncIterator](): AsyncGenerator<ConsumerRecord, void> {
    return this.#loop.guard(
      this.#iterate(),
      this.#settings.group?.commitsItself && this.#findCommitted !== null
        ? "unfinished records would be committed. Use for await on the consumer itself, " +
          'or set "enable.auto.commit" to false and pass offsets to commitSync'
        : null,
    );
  }

  /** Whether the application has chosen what to read. */
  protected get hasSource(): boolean {
    return this.#positions.size > 0;
  }

  /** Whether the positions may be past records that a `for await` loop has not finished. */
  protected get readsAhead(): boolean {
    return this.#loop.readsAhead;
  }

  async *#iterate(): AsyncGenerator<ConsumerRecord, void> {
    if (!this.hasSource && !this.#isIterationEnded) {
      const calls = this.#findCommitted === null
        ? "assign"
        : "subscribe or assign";
      throw new TypeError(`for await: call ${calls} first`);
    }
    this.#loop.begin();
    try {
      while (!this.#isIterationEnded) {
        let record = await (this.#iterationPoll = this.#pollOne());
        let left = this.#settings.pollRecordsMax;
        const assignment = this.#positions;
        const position = record && assignment.get(partitionKey(record));
        while (record !== null && !this.#isIterationEnded) {
          this.#observer.received(record, record);
          yield record;
          this.#unfinished = null;
          if (this.#isIterationEnded) return;
          // The next `poll` yields to the event loop, and keeps up group membership.
          if (--left === 0 || this.#pace.isDue) break;
          if (!position || assignment !== this.#positions) break;
          record = this.#begin(
            takeRecords([position], { first: 0, countMax: 1 }).chunks,
          );
        }
      }
    } finally {
      this.#rewind();
      this.#loop.end();
    }
  }

  /** Returns to the record whose loop body has not completed. */
  #rewind(): void {
    const record = this.#unfinished;
    this.#unfinished = null;
    if (record === null) return;
    const position = this.#positions.get(partitionKey(record));
    if (position !== undefined && position.offset > record.offset) {
      position.seek(record.offset);
      // A program that loops again at once must not retry without a pause.
      const { host, settings } = this.cluster;
      position.retryAtMs = host.clock.monotonicMs() +
        settings.retryBackoff.firstMs;
    }
  }

  async #pollOne(): Promise<ConsumerRecord | null> {
    try {
      const chunks = await this.poll(ITERATION_POLL_MS);
      if (chunks.length > 0) this.#loop.noteProgress();
      return this.#begin(chunks);
    } catch (error) {
      if (!this.#isIterationEnded) await this.#loop.backOff(error);
      return null;
    } finally {
      this.#iterationPoll = null;
    }
  }

  #begin([chunk]: readonly RecordChunk[]): ConsumerRecord | null {
    if (chunk === undefined) return null;
    const { topic, partition, records: [record] } = chunk;
    // A spread takes several times as long.
    const { offset, timestampMs, key, value, headers } = record;
    return this.#unfinished = record.wideTimestampMs === undefined
      ? { topic, partition, offset, timestampMs, key, value, headers }
      : { topic, partition, ...record };
  }

  /** Notes what a `poll` returns. The records of the previous one are then finished. */
  protected notePolled(chunks: readonly RecordChunk[]): void {
    this.#polled.clear();
    if (this.#loop.isRunning) return;
    for (const chunk of chunks) {
      const key = partitionKey(chunk);
      if (!this.#polled.has(key)) {
        this.#polled.set(key, chunk.records[0].offset);
      }
    }
  }

  /** Whether the last `poll` returned records that the application has not committed. */
  protected get hasUnfinishedPoll(): boolean {
    return [...this.#polled].some(([key, offset]) =>
      offset < (this.#positions.get(key)?.offset ?? -1)
    );
  }

  /** See `TopicIdLookup`. */
  protected topicIdOf(entry: OffsetToCommit): string {
    const position = this.#positions.get(partitionKey(entry));
    if (position === undefined) return NO_TOPIC_ID;
    return position.topicIdOf(entry.offset) ??
      this.#watch.topic(entry.topic)?.topicId ?? NO_TOPIC_ID;
  }

  /** Notes that the application has committed offsets itself. */
  protected noteCommitted(offsets: readonly OffsetToCommit[]): void {
    for (const each of offsets) {
      const key = partitionKey(each);
      if (this.#polled.has(key)) this.#polled.set(key, each.offset);
    }
    const record = this.#unfinished;
    const isCovered = record !== null &&
      offsets.some((each) =>
        partitionKey(each) === partitionKey(record) &&
        each.offset > record.offset
      );
    if (isCovered) this.#unfinished = null;
  }

  /** Ends a `for await` loop, and waits at most `timeoutMs` for its body. */
  protected async endIteration(timeoutMs: number): Promise<void> {
    this.#isIterationEnded = true;
    if (this.#iterationPoll !== null) {
      this.wakeup();
      // The loop receives its error.
      await this.#iterationPoll.catch(() => {});
    }
    // `onRevoked` may commit the positions while the body still runs.
    await this.#loop.ended(timeoutMs, () => this.#rewind());
  }

  /** As `positions`, but before the records that the application may not have finished. */
  protected finishedPositions(): OffsetToCommit[] {
    const open = this.#unfinished;
    const firsts = new Map(this.#polled);
    if (open !== null) firsts.set(partitionKey(open), open.offset);
    return this.positions().map((position) => {
      const offset = firsts.get(partitionKey(position)) ?? Infinity;
      return offset < position.offset
        ? { ...position, offset, leaderEpoch: -1 }
        : position;
    });
  }

  /** Makes the current `poll`, or the next one, return at once. */
  wakeup(): void {
    this.#isWoken = true;
    this.#changed();
  }

  /** Closes all connections. A `poll` in progress throws. */
  close(): void {
    this.#isClosed = true;
    this.#isIterationEnded = true;
    this.#watch.close();
    this.cluster.close();
    this.#cancelTimer?.();
    this.#resume?.();
  }

  #assigned(partition: TopicPartition): PartitionPosition {
    const position = this.#positions.get(partitionKey(partition));
    if (position === undefined) {
      throw new KafkaError(
        "INVALID_REQUEST",
        `${partitionKey(partition)} is not assigned to this consumer`,
      );
    }
    return position;
  }

  /** An explicit seek also applies if the loop is then left. */
  #toSeek(partition: TopicPartition): PartitionPosition {
    const record = this.#unfinished;
    if (record !== null && partitionKey(record) === partitionKey(partition)) {
      this.#unfinished = null;
    }
    this.#polled.delete(partitionKey(partition));
    return this.#assigned(partition);
  }

  #seekTo(
    partitions: Iterable<TopicPartition> | undefined,
    timestampMs: number,
  ): void {
    for (const partition of partitions ?? this.assignment) {
      this.#toSeek(partition).requestReset({ timestampMs });
    }
  }

  #offsetsAt(
    partitions: Iterable<TopicPartition>,
    timestampMs: number,
    options: TimeoutOption,
  ): Promise<PartitionResult<ListedOffset>[]> {
    const queries = [...partitions].map(({ topic, partition }) => ({
      topic,
      partition,
      timestampMs,
    }));
    return this.offsetsForTimes(queries, options);
  }

  #throwErrors(positions: readonly PartitionPosition[]): void {
    for (const position of positions) {
      const { error } = position;
      if (error === null || position.isPaused) continue;
      // The records fetched before it are returned first.
      if (position.fetched.length > 0) continue;
      position.error = null;
      position.thrown = error;
      throw error;
    }
    const failure = this.#watch.takeFailure();
    if (failure instanceof ClusterUnreachableError) throw failure;
    for (const topic of new Set(positions.map(({ topic }) => topic))) {
      const state = this.#watch.state(topic);
      if (state instanceof KafkaError) throw state;
    }
  }

  /** Starts the next work. @returns When to check again. */
  #pump(): number {
    this.#watch.refreshIfOld();
    const nowMs = this.cluster.host.clock.monotonicMs();
    const active = [...this.#positions.values()].filter((position) =>
      (!position.isPaused || this.#startsWhilePaused(position)) &&
      position.error === null
    );
    const toFind: PartitionPosition[] = [];
    const toValidate: PartitionPosition[] = [];
    const toFetch: PartitionPosition[] = [];
    let nextMs = Infinity;
    for (const position of active) {
      const topicId = this.#watch.topic(position.topic)?.topicId ?? NO_TOPIC_ID;
      if (topicId !== NO_TOPIC_ID) position.noteTopic(topicId);
      const leader = leaderOf(this.cluster, position);
      if (leader instanceof Error && position.isPaused) {
        // The lookup of an offline partition would delay those of the others.
        this.#watch.requestRefresh();
        continue;
      }
      if (leader instanceof Error) position.hinder(leader, nowMs);
      const leaderEpoch = this.#watch.partition(position)?.leaderEpoch ?? -1;
      if (
        position.needsReset && this.#watch.state(position.topic) === "unknown"
      ) {
        this.#watch.requestRefresh();
        continue;
      }
      const list = position.needsReset
        ? toFind
        : position.needsValidation(leaderEpoch)
        ? toValidate
        : toFetch;
      if (position.retryAtMs > nowMs) {
        nextMs = Math.min(nextMs, position.retryAtMs);
      }
      if (list === toFetch || position.retryAtMs <= nowMs) list.push(position);
    }
    if (toFind.length > 0 || toValidate.length > 0) {
      this.#settle(toFind, toValidate);
    }
    return Math.min(nextMs, this.#fetcher.pump(toFetch));
  }

  /** If a start at the end were found only at `resume`, it would skip the records of the pause. */
  #startsWhilePaused(position: PartitionPosition): boolean {
    return position.needsReset &&
      !(this.#settings.seeksWhilePaused && position.resetTarget === null);
  }

  /** Finds and checks positions, one round at a time. */
  #settle(
    toFind: readonly PartitionPosition[],
    toValidate: readonly PartitionPosition[],
  ): void {
    if (this.#isFinding) return;
    this.#isFinding = true;
    Promise.all([
      this.#findWith(toFind),
      toValidate.length === 0
        ? undefined
        : validatePositions(this.cluster, toValidate, this.#settings),
    ]).finally(() => {
      this.#isFinding = false;
      this.#changed();
    });
  }

  async #findWith(positions: readonly PartitionPosition[]): Promise<void> {
    const stored = positions.filter((position) => position.startsAtCommitted);
    if (stored.length > 0) await this.#findCommitted?.(stored);
    const open = positions.filter((position) =>
      position.needsReset && !position.startsAtCommitted
    );
    if (open.length === 0) return;
    await findPositions(
      this.cluster,
      open,
      this.#settings,
      this.onResetToEnd?.bind(this),
    );
  }

  /** See `findPositions`. */
  protected onResetToEnd?(ends: readonly OffsetToCommit[]): Promise<void>;

  /** Signals that `poll` may have something, and sends what can be sent without waiting for it. */
  #changed(): void {
    this.#hasChanged = true;
    if (this.#resume !== null) this.#resume();
    else if (!this.#isClosed && this.#positions.size > 0) this.#pump();
  }

  /** Waits for a change, or a time of the monotonic clock. */
  #change(untilMs: number): Promise<void> {
    const { clock } = this.cluster.host;
    return new Promise((resolve) => {
      const end = () => {
        this.#cancelTimer?.();
        this.#cancelTimer = null;
        this.#resume = null;
        resolve();
      };
      this.#resume = end;
      this.#cancelTimer = clock.after(
        Math.max(untilMs - clock.monotonicMs(), 0),
        end,
      );
    });
  }
}

const UNKNOWN_TOPIC_CODE = 3;

function closedError(): KafkaError {
  return new KafkaError("NETWORK_EXCEPTION", "The consumer is closed");
}
