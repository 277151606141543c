// The producer: batches records and sends them to the partition leaders.
//
//   send → partition → accumulator (batches) → sender → broker → callback
//
// With a `transactional.id`, records are sent between `beginTransaction` and
// `commitTransaction` or `abortTransaction`, and read_committed consumers see all of
// them or none.
//
// Appending waits only for buffer space (`buffer.memory`) and for missing or expired
// metadata. Records for one partition keep their order, including those that had to wait.
//
// Source: Kafka documentation, "Producer API" and "Producer Configs".

import { withDeadline } from "../platform/host/deadline.ts";
import type { ClientHost } from "../platform/host/host.ts";
import { KafkaError } from "../platform/wire/kafka/errors.ts";
import { Accumulator } from "./producer/accumulator.ts";
import type { ConfigTexts } from "./client_settings.ts";
import { Cluster } from "./cluster.ts";
import { FlushWaiters } from "./producer/flush_waiters.ts";
import type { OffsetToCommit } from "./group/group_offsets.ts";
import { leaderOf } from "./leader_calls.ts";
import type { PartitionMetadata } from "./metadata.ts";
import { type Obstacle, obstacleOfBatch } from "./stall_reason.ts";
import { MetadataGate } from "./producer/metadata_gate.ts";
import { PartitionChoice } from "./producer/partition_choice.ts";
import type { PartitionLoad } from "./producer/partitioner.ts";
import { tell } from "./producer/producer_batch.ts";
import {
  closedError,
  type Draft,
  failDraft,
  noPartition,
  noSpace,
  sizeErrorOf,
  withCopiedBytes,
} from "./producer/pending_record.ts";
import { ProducerIdentity } from "./producer/producer_identity.ts";
import {
  checkRecord,
  type DeliveryCallback,
  type ProducerRecord,
  type RecordMetadata,
  recordSizeMax,
  toBytes,
  toHeaders,
} from "./producer/producer_record.ts";
import {
  type ProducerSettings,
  readProducerSettings,
} from "./producer/producer_settings.ts";
import { Sender } from "./producer/sender.ts";
import { SendPace } from "./producer/send_pace.ts";
import { stateOfTopic, TopicWatch } from "./topic_watch.ts";
import type { ConsumerGroupMetadata } from "./transactions/transaction_calls.ts";
import { Transactions } from "./transactions/transactions.ts";
import {
  AbortableTransactionError,
  FatalTransactionError,
} from "./transactions/transaction_errors.ts";
import { UnreportedFailures } from "./producer/unreported_failures.ts";
import { OpenBatches } from "./producer/open_batches.ts";
import { WaitingSends } from "./producer/waiting_sends.ts";
import { TransactionalTopics } from "./group/transactional_topics.ts";
import { type ClientMetric, clientMetrics } from "./client_metrics.ts";
import { type SendEvent, SendEvents } from "./producer/send_events.ts";

export type {
  DeliveryCallback,
  ProducerRecord,
  RecordMetadata,
} from "./producer/producer_record.ts";
export type { ConsumerGroupMetadata } from "./transactions/transaction_calls.ts";
export {
  AbortableTransactionError,
  FatalTransactionError,
} from "./transactions/transaction_errors.ts";

/**
 * Creates a producer. It connects when it sends its first record.
 *
 * ```ts
 * import { strictEqual } from "node:assert/strict";
 * import { FakeCluster } from "../testing/fakes/fake_broker.ts";
 * import { simHost } from "../testing/sim/host.ts";
 * import { createProducer } from "./producer.ts";
 *
 * const sim = simHost(1); // In a program: denoHost().
 * const cluster = new FakeCluster(sim, 1);
 * await sim.run(async () => {
 *   await cluster.start();
 *   cluster.state.createTopic("orders");
 *
 *   const producer = createProducer(sim.host, {
 *     "bootstrap.servers": cluster.bootstrap,
 *     "compression.type": "zstd",
 *   });
 *   const { offset } = await producer.send({
 *     topic: "orders",
 *     key: "customer-7",
 *     value: "two apples",
 *   });
 *   strictEqual(offset, 0);
 *   await producer.close();
 * });
 * ```
 *
 * @param config Kafka settings, such as `bootstrap.servers` and `linger.ms`.
 * @param overrides For kq's own producers.
 * @throws {ConfigError} If the configuration is invalid.
 */
export function createProducer(
  host: ClientHost,
  config: ConfigTexts,
  overrides: Pick<ProducerSettings, "mayCreateTopic" | "recordMaxBytes"> = {},
): Producer {
  const settings = { ...readProducerSettings(config), ...overrides };
  return new Producer(new Cluster(host, settings.client), settings);
}

/** For a sender of many records that paces itself. */
export interface BulkAccess {
  readonly accumulator: Accumulator;
  /** @returns A promise if the record has to wait for memory or metadata. */
  readonly submit: (draft: Draft) => Promise<void> | null;
  readonly openBatches: (topic: string) => OpenBatches;
  /** A topic's partition count; 0 if the caller must wait for `partitionsFor`. */
  readonly partitionCount: (topic: string) => number;
  /** Ends the linger time of the existing batches. */
  readonly flush: () => void;
  /** Resolves after the next response or failure. Only one caller may wait. */
  readonly progress: () => Promise<void>;
  /** Resolves when the brokers have read the records with acks=0, or that has failed. */
  readonly confirm: () => Promise<void>;
}

/** The package does not export this. */
export function bulkAccessOf(producer: Producer): BulkAccess {
  return Producer.bulkAccess(producer);
}

/** On the monotonic clock. The package does not export this either. */
export function throttledUntilMs(producer: Producer): number {
  return Producer.throttledUntilMs(producer);
}

/** Sends records. It copies their bytes, so a buffer may be reused after each call. */
export class Producer {
  readonly cluster: Cluster;
  readonly #settings: ProducerSettings;
  readonly #watch: TopicWatch;
  readonly #gate: MetadataGate;
  readonly #accumulator: Accumulator;
  readonly #sender: Sender;
  readonly #waiting: WaitingSends;
  readonly #transactions: Transactions | null;
  readonly #choice: PartitionChoice;
  readonly #pace: SendPace;
  readonly #flushes: FlushWaiters;
  readonly #unreported: UnreportedFailures;
  readonly #events: SendEvents;
  /** Records that failed before they reached a batch. */
  #rejectedCount = 0;
  #closing: Promise<void> | null = null;
  #isClosed = false;
  #onNextProgress: (() => void) | null = null;

  /** Static, so that it is not among the methods of the library's producers. */
  static bulkAccess(producer: Producer): BulkAccess {
    return {
      accumulator: producer.#accumulator,
      submit: (draft) => producer.#submit(draft),
      openBatches: (topic) =>
        new OpenBatches(topic, {
          cluster: producer.cluster,
          watch: producer.#watch,
          accumulator: producer.#accumulator,
          choice: producer.#choice,
          settings: producer.#settings,
          needsSubmit: () =>
            producer.#transactions !== null || producer.#isClosed ||
            producer.#gate.waiting !== null ||
            producer.#waiting.causeFor(topic) !== null,
        }),
      partitionCount: (topic) => {
        producer.#gate.check(topic);
        if (producer.#gate.waiting !== null) return 0;
        return producer.#watch.topic(topic)?.partitions.length ?? 0;
      },
      flush: () => {
        producer.#accumulator.flush();
        producer.#sender.wake();
      },
      progress: () =>
        new Promise((resolve) => producer.#onNextProgress = resolve),
      confirm: () => producer.#sender.unconfirmed.confirm(),
    };
  }

  static throttledUntilMs(producer: Producer): number {
    return producer.#sender.throttledUntilMs;
  }

  constructor(cluster: Cluster, settings: ProducerSettings) {
    this.cluster = cluster;
    this.#settings = settings;
    this.#unreported = new UnreportedFailures(cluster.host);
    this.#events = new SendEvents(cluster.host, cluster.settings.clientId);
    this.#accumulator = new Accumulator(settings);
    this.#flushes = new FlushWaiters(this.#accumulator);
    this.#watch = new TopicWatch(cluster, {
      onRefresh: () => this.#onMetadata(),
      idleMs: settings.metadataMaxIdleMs,
      // A refresh for another topic must not bring back a deleted one.
      mayCreate: (topic, isAwaited) =>
        (isAwaited || this.#hasRecordsFor(topic)) &&
        (settings.mayCreateTopic?.(topic) ?? true),
    });
    this.#gate = new MetadataGate({
      clock: cluster.host.clock,
      watch: this.#watch,
      metadataMaxAgeMs: cluster.settings.metadataMaxAgeMs,
      blockMaxMs: settings.blockMaxMs,
      isIdle: () => this.#accumulator.undoneCount === 0,
      onOpen: () => {
        this.#waiting.retry("memory");
        this.#onMetadata();
      },
    });
    this.#transactions = this.#transactionsOf(settings);
    const identity = this.#transactions ??
      (settings.isIdempotent
        ? new ProducerIdentity(cluster, {
          isOptional: settings.isIdempotenceOptional,
          onChange: () => this.#sender.wake(),
        })
        : null);
    this.#sender = new Sender({
      cluster,
      watch: this.#watch,
      accumulator: this.#accumulator,
      identity,
      transactions: this.#transactions,
      options: settings.sender,
      onProgress: () => this.#onProgress(),
      isUrgent: () => this.#isClosed || this.#waiting.isShortOfMemory,
    });
    this.#choice = new PartitionChoice({
      switchBytes: Math.max(settings.format.maxBytes, 1),
      partitioner: settings.partitioner,
      isAdaptive: settings.isAdaptive,
      random: cluster.host.random,
      loadOf: (topic) => this.#load(topic),
    });
    this.#pace = new SendPace(cluster.host.clock);
    this.#waiting = new WaitingSends(cluster.host.clock, {
      blockMaxMs: settings.blockMaxMs,
      append: (draft) => this.#append(draft),
      reject: (draft, error) => this.#reject(draft, error),
      errorOf: (draft, waitedMs) => this.#blockedError(draft, waitedMs),
    });
  }

  /** Bytes of records that are not acknowledged yet, as `buffer.memory` counts them. */
  get bufferedBytes(): number {
    return this.#accumulator.usedBytes;
  }

  /** The records that were acknowledged, retried and failed so far, and the free buffer memory. */
  metrics(): ClientMetric[] {
    const { written, writtenBytes, retried, failed } = this.#sender.counts;
    const { memoryBytes } = this.#settings;
    return clientMetrics(this.cluster.settings, "producer-metrics", {
      "record-send-total": written,
      "record-retry-total": retried,
      "record-error-total": failed + this.#rejectedCount,
      "byte-total": writtenBytes,
      "buffer-total-bytes": memoryBytes,
      "buffer-available-bytes": Math.max(memoryBytes - this.bufferedBytes, 0),
    });
  }

  /**
   * Sends a record.
   *
   * @param callback Also called with the result, before the promise settles.
   * @returns Where it was written.
   * @throws {TypeError} If a field of the record is missing or has the wrong type.
   * @throws {KafkaError} `MESSAGE_TOO_LARGE` if it is larger than `max.request.size`;
   *   `REQUEST_TIMED_OUT` after `delivery.timeout.ms` or, if the buffer is full,
   *   `max.block.ms`; otherwise the broker's error.
   */
  send(
    record: ProducerRecord,
    callback?: DeliveryCallback,
  ): Promise<RecordMetadata> {
    return new Promise((resolve, reject) => {
      this.#accept(record, (error, metadata) => {
        if (callback !== undefined) tell(callback, error, metadata);
        if (error === null) resolve(metadata!);
        else reject(error);
      });
    });
  }

  /**
   * Sends a record without creating a promise for its result, which is much cheaper for
   * many records. Without a callback, a failure is thrown by the next `flush` or `close`,
   * or in a transaction by `commitTransaction`.
   *
   * @returns A promise if the caller should wait before the next record, so that
   *   requests are sent or memory is freed. It never rejects.
   */
  sendNoWait(
    record: ProducerRecord,
    callback?: DeliveryCallback,
  ): Promise<void> | undefined {
    const waiting = this.#accept(record, callback);
    if (waiting !== null) return waiting;
    return this.#pace.pause(this.#accumulator.waitingBytes);
  }

  /** What prevents the oldest record from being acknowledged; empty if nothing does. */
  obstacles(): Obstacle[] {
    const [batch] = this.#accumulator.undone;
    if (batch === undefined) return [];
    const dueAtMs = batch.createdMs + this.#accumulator.lingerMs;
    const leader = leaderOf(this.cluster, batch);
    return [
      obstacleOfBatch(
        batch,
        leader instanceof Error
          ? leader
          : { id: leader, activity: this.#sender.activityOf(leader) },
        Math.max(dueAtMs, this.#accumulator.queue(batch).advancedAtMs),
        this.cluster.host.clock.monotonicMs(),
      ),
    ];
  }

  /**
   * Sends all buffered records, and resolves when every record sent so far is
   * acknowledged or has failed.
   *
   * @throws {KafkaError} If records failed that `sendNoWait` sent without a callback.
   */
  async flush(): Promise<void> {
    await this.#drain();
    this.#unreported.throwIfAny();
  }

  async #drain(): Promise<void> {
    await this.#waiting.settled();
    const serial = this.#accumulator.flush();
    this.#sender.wake();
    await this.#flushes.wait(serial);
  }

  /** The partitions of a topic. The lookup may auto-create the topic. */
  async partitionsFor(topic: string): Promise<readonly PartitionMetadata[]> {
    const deadlineMs = this.cluster.deadline(this.#settings.blockMaxMs);
    this.#gate.check(topic);
    if (this.#gate.waiting !== null) await this.#gate.waiting;
    return (await this.#watch.wait(topic, deadlineMs)).partitions;
  }

  /**
   * Obtains the producer id. Earlier producers with the same transactional id are
   * fenced, and their open transaction is aborted. Call it once.
   *
   * ```ts
   * import { deepStrictEqual } from "node:assert/strict";
   * import { FakeCluster } from "../testing/fakes/fake_broker.ts";
   * import { serveTransactions } from "../testing/fakes/fake_transactions.ts";
   * import { simHost } from "../testing/sim/host.ts";
   * import { createConsumer } from "./consumer.ts";
   * import { AbortableTransactionError, createProducer } from "./producer.ts";
   *
   * const sim = simHost(1); // In a program: denoHost().
   * const cluster = new FakeCluster(sim, 1);
   * serveTransactions(cluster, cluster.broker(1));
   * await sim.run(async () => {
   *   await cluster.start();
   *   cluster.state.createTopic("paid");
   *   const producer = createProducer(sim.host, {
   *     "bootstrap.servers": cluster.bootstrap,
   *     "transactional.id": "billing-1",
   *   });
   *   await producer.initTransactions();
   *   for (const order of ["7", "8"]) {
   *     producer.beginTransaction();
   *     try {
   *       producer.sendNoWait({ topic: "paid", value: order });
   *       producer.sendNoWait({ topic: "paid", value: `receipt of ${order}` });
   *       await producer.commitTransaction();
   *     } catch (error) {
   *       if (!(error instanceof AbortableTransactionError)) throw error;
   *       await producer.abortTransaction(); // Nobody sees any of it.
   *     }
   *   }
   *   await producer.close();
   *
   *   const consumer = createConsumer(sim.host, {
   *     "bootstrap.servers": cluster.bootstrap,
   *     "isolation.level": "read_committed",
   *     "auto.offset.reset": "earliest",
   *   });
   *   consumer.assign([{ topic: "paid", partition: 0 }]);
   *   const values: string[] = [];
   *   while (values.length < 4) {
   *     for (const { records } of await consumer.poll(1000)) {
   *       for (const { value } of records) {
   *         values.push(new TextDecoder().decode(value!));
   *       }
   *     }
   *   }
   *   deepStrictEqual(values, ["7", "receipt of 7", "8", "receipt of 8"]);
   *   consumer.close();
   * });
   * ```
   *
   * @throws {FatalTransactionError} If the coordinator rejects the request.
   * @throws {KafkaError} `REQUEST_TIMED_OUT` after `max.block.ms`, here and in the
   *   other calls: call again to keep waiting. `INVALID_TXN_STATE` if the call is not
   *   allowed in the current state.
   */
  initTransactions(): Promise<void> {
    return this.#call((transactions) => transactions.init());
  }

  /** Begins a transaction. All records sent until it ends are part of it. */
  beginTransaction(): void {
    this.#expectTransactions().begin();
  }

  /**
   * Commits offsets of a consumer's group when the transaction commits.
   *
   * @param offsets The offset of the next record to read in each partition.
   * @param group The member (`GroupConsumer.groupMetadata()`), so that a member that
   *   the group has removed is rejected.
   * @throws {AbortableTransactionError} If the group rejects the offsets, or on a
   *   timeout.
   * @throws {FatalTransactionError}
   */
  sendOffsets(
    offsets: Iterable<OffsetToCommit>,
    group: ConsumerGroupMetadata,
  ): Promise<void> {
    return this.#call((transactions) => {
      const list = [...offsets];
      TransactionalTopics.note(list, group);
      return transactions.sendOffsets(list, group);
    });
  }

  /**
   * Sends all buffered records and commits the transaction.
   *
   * @throws {AbortableTransactionError} If a record was not written: none of the
   *   transaction is committed.
   * @throws {FatalTransactionError} For example, if another producer has taken over the
   *   transactional id.
   */
  commitTransaction(): Promise<void> {
    return this.#call((transactions) => transactions.commit());
  }

  /**
   * Discards buffered records and aborts the transaction. A new one may then begin.
   *
   * @throws {FatalTransactionError}
   */
  abortTransaction(): Promise<void> {
    return this.#call((transactions) => transactions.abort());
  }

  /**
   * Sends all buffered records, aborts an open transaction, and closes all connections.
   * Records that are not acknowledged in time fail. With `acks=0`, it waits until the brokers
   * have read all records, and warns if they do not confirm that.
   *
   * @throws {KafkaError} As `flush`, after the producer is closed.
   */
  async close(options: { readonly timeoutMs?: number } = {}): Promise<void> {
    await (this.#closing ??= this.#close(options));
    this.#unreported.throwIfAny();
  }

  async #close(options: { readonly timeoutMs?: number }): Promise<void> {
    this.#isClosed = true;
    const { clock } = this.cluster.host;
    await withDeadline(
      clock,
      options.timeoutMs ?? Infinity,
      this.#end(),
      () => {},
    );
    const error = closedError();
    this.#waiting.failAll(error);
    this.#sender.close(error);
    this.#onProgress();
    this.#watch.close();
    this.cluster.close();
  }

  /** @returns `null` if the record is in a batch, or has failed; else a promise that waits for it. */
  #accept(
    record: ProducerRecord,
    callback: DeliveryCallback | undefined,
  ): Promise<void> | null {
    checkRecord(record);
    const key = toBytes(record.key, "record.key");
    const value = toBytes(record.value, "record.value");
    let headers = toHeaders(record.headers);
    const event = this.#events.sent(record, headers);
    if (event !== null) headers = toHeaders(event.headers);
    return this.#submit({
      topic: record.topic,
      partition: record.partition ?? -1,
      timestampMs: record.timestampMs ?? this.cluster.host.clock.wallMs(),
      wideTimestampMs: record.wideTimestampMs,
      key,
      value,
      headers,
      sizeMax: recordSizeMax(key, value, headers),
      callback: callback ?? this.#unreported.callback,
    }, event);
  }

  #submit(draft: Draft, event: SendEvent | null = null): Promise<void> | null {
    const transactions = this.#transactions;
    if (transactions !== null && !this.#isClosed) {
      const hasCallback = draft.callback !== this.#unreported.callback;
      const rejection = transactions.rejectionOfSend();
      if (rejection !== null) {
        // The commit reports a transaction that has failed.
        const failsCommit = rejection instanceof AbortableTransactionError ||
          rejection instanceof FatalTransactionError;
        this.#rejectedCount++;
        if (event !== null) this.#events.delivered(event, rejection, null);
        if (hasCallback || !failsCommit) failDraft(draft, rejection);
        return null;
      }
      draft.callback = transactions.noting(
        hasCallback ? draft.callback : undefined,
      );
    }
    if (event !== null) {
      draft.callback = this.#events.publishing(event, draft.callback);
    }
    const error = this.#isClosed
      ? closedError()
      : sizeErrorOf(draft, this.#settings);
    if (error !== null) {
      this.#reject(draft, error);
      return null;
    }
    this.#gate.check(draft.topic, draft.partition);
    const cause = this.#waiting.causeFor(draft.topic) ?? this.#append(draft);
    if (cause === null) return null;
    const waiting = this.#waiting.add(withCopiedBytes(draft), cause);
    if (cause === "metadata" && this.#gate.waiting === null) {
      this.#watch.requestRefresh();
    }
    return waiting;
  }

  #reject(draft: Draft, error: Error): void {
    this.#rejectedCount++;
    failDraft(draft, error);
  }

  #hasRecordsFor(topic: string): boolean {
    return this.#waiting.causeFor(topic) === "metadata" ||
      [...this.#accumulator.busy].some((queue) => queue.topic === topic);
  }

  /**
   * Puts a record into a batch, or fails it.
   *
   * @returns What it has to wait for instead.
   */
  #append(draft: Draft): "metadata" | "memory" | null {
    const topic = this.#watch.topic(draft.topic);
    const state = stateOfTopic(topic);
    if (state === "unknown" || this.#gate.waiting !== null) return "metadata";
    if (state !== "usable") {
      this.#reject(draft, state);
      return null;
    }
    const { partitions } = topic!;
    const partition = this.#choice.choose(draft, partitions.length);
    if (partition < 0 || partition >= partitions.length) {
      this.#reject(draft, noPartition(draft, partitions.length));
      return null;
    }
    const queue = this.#accumulator.queue({ topic: draft.topic, partition });
    const { clock } = this.cluster.host;
    const outcome = this.#accumulator.append(queue, draft, {
      callback: draft.callback,
      sizeMax: draft.sizeMax,
      clock,
    });
    if (outcome === null) {
      this.#sender.wake();
      return "memory";
    }
    this.#pace.appended(draft.sizeMax);
    if (outcome.filledBatch || outcome.startedBatch) {
      const { lingerMs } = this.#accumulator;
      if (outcome.filledBatch || lingerMs === 0) this.#sender.wake();
      else this.#sender.wakeAt(clock.monotonicMs() + lingerMs);
    }
    this.#choice.appended(draft, draft.sizeMax, {
      isBatchEnd: outcome.filledBatch || outcome.startedBatch,
      partitionCount: partitions.length,
    });
    return null;
  }

  #transactionsOf(settings: ProducerSettings): Transactions | null {
    if (settings.transactions === null) return null;
    return new Transactions(settings.transactions, {
      cluster: this.cluster,
      wake: () => this.#sender.wake(),
      drop: (error) => {
        this.#waiting.failAll(error);
        this.#sender.drop(error);
      },
      flush: () => this.#drain(),
      renumber: () => this.#accumulator.renumber(),
    });
  }

  #expectTransactions(): Transactions {
    if (this.#transactions !== null) return this.#transactions;
    throw new KafkaError(
      "INVALID_TXN_STATE",
      "Transactions need a transactional.id in the producer's configuration",
    );
  }

  async #call(
    call: (transactions: Transactions) => Promise<void>,
  ): Promise<void> {
    const transactions = this.#expectTransactions();
    if (this.#isClosed) throw closedError();
    await call(transactions);
  }

  async #end(): Promise<void> {
    await this.#transactions?.close();
    await this.#drain();
    await this.#sender.unconfirmed.confirm();
  }

  #load(topic: string): PartitionLoad {
    const { availabilityTimeoutMs } = this.#settings;
    const { clock } = this.cluster.host;
    const queues = this.#accumulator.queuesOf(topic);
    return {
      queueLength: (partition) => queues[partition]?.waiting.length ?? 0,
      isAvailable: (partition) => {
        if (this.#watch.leader({ topic, partition }) === undefined) {
          return false;
        }
        if (availabilityTimeoutMs === 0) return true;
        const head = queues[partition]?.waiting[0];
        return head === undefined ||
          clock.monotonicMs() - head.createdMs <= availabilityTimeoutMs;
      },
    };
  }

  #blockedError(draft: Draft, waitedMs: number): Error {
    if (this.#watch.state(draft.topic) === "unknown") {
      return this.#watch.missing(draft.topic, waitedMs);
    }
    return noSpace(draft, waitedMs, this.#settings.memoryBytes);
  }

  #onMetadata(): void {
    this.#waiting.retry("metadata");
    if (this.#waiting.isShortOfMetadata && this.#gate.waiting === null) {
      this.#watch.requestRefresh();
    }
    this.#sender.wake();
  }

  #onProgress(): void {
    this.#waiting.retry("memory");
    this.#flushes.progressed();
    this.#onNextProgress?.();
    this.#onNextProgress = null;
    this.#pace.progressed(this.#accumulator.waitingBytes);
  }
}
