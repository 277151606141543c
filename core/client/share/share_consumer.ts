// The share consumer: reads topics as a queue. Members of a share group read the same
// partitions; each record is locked for one member until it is acknowledged.
//
//   subscribe → poll acquires records → acknowledge → the broker confirms
//
// It fetches only while a poll waits, because locks run from the fetch on.
//
// Source: KIP-932; Kafka documentation, "Share Consumer API".

import type { ClientHost } from "../../platform/host/host.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { ConfigTexts } from "../client_settings.ts";
import { Cluster } from "../cluster.ts";
import type { TopicPartition } from "../metadata.ts";
import { TopicWatch } from "../topic_watch.ts";
import {
  type AcknowledgeType,
  type SharePartition,
  sharePartitionKey,
} from "./acknowledgements.ts";
import type { ShareRecord } from "./acquired_records.ts";
import { planFetches } from "./fetch_plan.ts";
import { HeldRecords } from "./held_records.ts";
import { ShareMember } from "./share_member.ts";
import { ShareSession } from "./share_session.ts";
import { readShareSettings, type ShareSettings } from "./share_settings.ts";

export type { AcknowledgeType, ShareRecord };

/** Acknowledgements wait this long for a fetch to carry them. */
const LINGER_MS = 5;
/** A waiting poll looks again this often, for backoffs and leaders that take turns. */
const RECHECK_MS = 50;
const LEAVE_TIMEOUT_MS = 3000;

/**
 * Creates a share consumer. It connects when it subscribes.
 *
 * @throws {ConfigError} If the configuration is wrong.
 */
export function createShareConsumer(
  host: ClientHost,
  config: ConfigTexts,
): ShareConsumer {
  const settings = readShareSettings(config);
  return new ShareConsumer(new Cluster(host, settings.client), settings);
}

/** Reads topics as a member of a share group. Only one `poll` may run at a time. */
export class ShareConsumer {
  readonly cluster: Cluster;
  readonly #settings: ShareSettings;
  readonly #member: ShareMember;
  readonly #watch: TopicWatch;
  readonly #held: HeldRecords;
  readonly #sessions = new Map<number, ShareSession>();
  /** Acquired, and not returned by a poll yet. */
  #buffered: ShareRecord[] = [];
  /** In implicit mode: the records of the last poll. */
  #polled: readonly ShareRecord[] = [];
  /** The record limit of the poll that waits; 0 without one. */
  #wantedCount = 0;
  #lockTimeoutMs: number | null = null;
  #failure: Error | null = null;
  readonly #waiters = new Set<() => void>();
  #cancelLinger: (() => void) | null = null;
  #isWoken = false;
  #isDrained = false;
  #closing: Promise<void> | null = null;

  constructor(cluster: Cluster, settings: ShareSettings) {
    this.cluster = cluster;
    this.#settings = settings;
    const { clock } = cluster.host;
    this.#watch = new TopicWatch(cluster, { onRefresh: () => this.#changed() });
    this.#member = new ShareMember(cluster, settings, {
      onAssignment: () => this.#changed(),
      onFailure: (error) => this.#fail(error),
    });
    this.#held = new HeldRecords(clock, settings.renewForMs, () => {
      this.#cancelLinger ??= clock.after(LINGER_MS, () => {
        this.#cancelLinger = null;
        this.#send();
      });
    });
  }

  /** The subscribed topics. */
  get subscription(): readonly string[] {
    return this.#member.topics;
  }

  /** The partitions that this member reads. Other members may read them too. */
  get assignment(): readonly TopicPartition[] {
    return this.#assigned().map(({ topic, partition }) => ({
      topic,
      partition,
    }));
  }

  /** How long an acquired record stays locked; `null` before the first record. */
  get acquisitionLockTimeoutMs(): number | null {
    return this.#lockTimeoutMs;
  }

  /** Replaces the subscription, and joins the group. */
  subscribe(topics: Iterable<string>): void {
    this.#checkOpen();
    const names = [...new Set(topics)];
    if (names.length === 0) {
      throw new TypeError("subscribe: expected at least one topic");
    }
    for (const name of this.#member.topics) this.#watch.forget(name);
    for (const name of names) this.#watch.topic(name);
    this.#watch.requestRefresh();
    this.#member.subscribe(names);
  }

  /**
   * Acquires records, waiting up to `timeoutMs` for the first. In implicit mode it first
   * accepts the records of the last poll. In explicit mode earlier records may still be in
   * progress.
   *
   * @param options `maxRecords` replaces `max.poll.records` for this call. It is a strict
   *   limit only with `share.acquire.mode=record_limit`.
   * @throws {KafkaError} If the group or a topic cannot be read. You may poll again.
   */
  async poll(
    timeoutMs: number,
    options: { readonly maxRecords?: number } = {},
  ): Promise<ShareRecord[]> {
    const records = await this.#acquire(timeoutMs, options.maxRecords);
    if (!this.#settings.isExplicit) this.#polled = [...records];
    return records;
  }

  /**
   * Acknowledges a record that `poll` returned. It is sent in the background.
   *
   * @returns `null` once the broker has confirmed it; otherwise the error, and the record
   *   may be delivered again. The promise never rejects, so it need not be awaited.
   */
  acknowledge(
    record: ShareRecord,
    type: AcknowledgeType = "accept",
  ): Promise<Error | null> {
    return this.#held.acknowledge(record, type);
  }

  /**
   * Waits until the broker has confirmed all acknowledgements so far. In implicit mode it
   * first accepts the records of the last poll.
   *
   * @throws {KafkaError} The first acknowledgement that failed since the last commit.
   */
  async commitSync(): Promise<void> {
    this.#checkOpen();
    this.#acceptPolled();
    this.#send();
    const failure = await this.#held.settled();
    if (failure !== null) throw failure;
  }

  /**
   * Yields records until the consumer is closed. A record is accepted when the loop asks
   * for the next one, unless you have acknowledged it. If the loop is left, by `break` or
   * an exception, its current record is released.
   */
  async *[Symbol.asyncIterator](): AsyncGenerator<
    ShareRecord,
    void,
    undefined
  > {
    while (this.#closing === null && !this.#isDrained) {
      const records = await this.#acquire(Infinity);
      let index = 0;
      try {
        for (; index < records.length && this.#closing === null; index++) {
          const record = records[index];
          if (!this.#held.isLocked(record, this.#nowMs())) continue;
          yield record;
          if (this.#held.has(record)) this.#held.acknowledge(record, "accept");
        }
      } finally {
        if (this.#held.has(records[index])) {
          this.#held.acknowledge(records[index], "release");
        }
        this.#buffered = records.slice(index + 1).concat(this.#buffered);
      }
    }
  }

  /**
   * Leaves the group for good, so that other members take over the partitions. Records that
   * you hold stay locked and can still be acknowledged. Use it before a long shutdown.
   *
   * @returns Records that were acquired but not polled; `close` would release them.
   */
  async drain(): Promise<ShareRecord[]> {
    this.#checkOpen();
    if (this.#wantedCount > 0) {
      throw new TypeError("drain: a poll is in progress");
    }
    this.#isDrained = true;
    const deadlineMs = this.cluster.deadline(
      LEAVE_TIMEOUT_MS + this.#settings.fetchMaxWaitMs,
    );
    await this.#member.leave(deadlineMs);
    const sessions = [...this.#sessions.values()];
    while (
      sessions.some(({ requestedCount }) => requestedCount > 0) &&
      this.#nowMs() < deadlineMs
    ) {
      await this.#change(deadlineMs);
    }
    return this.#buffered.splice(0).filter((record) =>
      this.#held.isLocked(record, this.#nowMs())
    );
  }

  /** Makes the current or next `poll` return at once. */
  wakeup(): void {
    this.#isWoken = true;
    this.#wake();
  }

  /**
   * Sends the remaining acknowledgements, releases all other records, and leaves the
   * group. Call `commitSync` first to accept the last poll in implicit mode, and to see
   * failures.
   */
  close(options: { readonly timeoutMs?: number } = {}): Promise<void> {
    return this.#closing ??= this.#close(
      this.cluster.deadline(options.timeoutMs),
    );
  }

  async #close(deadlineMs: number): Promise<void> {
    this.#wantedCount = 0;
    this.#held.close();
    this.#watch.close();
    this.#changed();
    const sessions = [...this.#sessions.values()];
    while (
      sessions.some(({ isBusy }) => isBusy) && this.#nowMs() < deadlineMs
    ) {
      await this.#change(deadlineMs);
    }
    this.#cancelLinger?.();
    await Promise.all([
      ...sessions.map((session) => session.close(deadlineMs)),
      this.#member.leave(deadlineMs),
    ]);
    this.cluster.close();
  }

  async #acquire(
    timeoutMs: number,
    maxRecords = this.#settings.pollRecordsMax,
  ): Promise<ShareRecord[]> {
    this.#checkOpen();
    if (this.subscription.length === 0) {
      throw new TypeError("poll: call subscribe first");
    }
    if (this.#isDrained) throw new TypeError("poll: the consumer was drained");
    if (this.#wantedCount > 0) {
      throw new TypeError("poll: another poll is in progress");
    }
    if (!(maxRecords >= 1)) {
      throw new TypeError("poll: maxRecords must be at least 1");
    }
    this.#acceptPolled();
    const deadlineMs = this.#nowMs() + timeoutMs;
    this.#wantedCount = maxRecords;
    try {
      while (this.#closing === null) {
        const nowMs = this.#nowMs();
        const locked = this.#buffered.filter((record) =>
          this.#held.isLocked(record, nowMs)
        );
        this.#buffered = this.#settings.isRecordLimit
          ? locked.splice(maxRecords)
          : [];
        if (locked.length > 0) return locked;
        this.#throwFailure();
        if (this.#isWoken) break;
        this.#send();
        if (nowMs >= deadlineMs) break;
        await this.#change(Math.min(deadlineMs, nowMs + RECHECK_MS));
      }
      this.#isWoken = false;
      return [];
    } finally {
      this.#wantedCount = 0;
    }
  }

  #acceptPolled(): void {
    const polled = this.#polled;
    this.#polled = [];
    for (const record of polled) {
      if (this.#held.has(record)) this.#held.acknowledge(record, "accept");
    }
  }

  #throwFailure(): void {
    const failure = this.#failure ??
      this.subscription.map((name) => this.#watch.state(name)).find((state) =>
        state instanceof KafkaError
      );
    this.#failure = null;
    if (!failure) return;
    this.#watch.requestRefresh();
    throw failure;
  }

  /** Sends what can be sent now: fetches for a waiting poll, and acknowledgements. */
  #send(): void {
    if (this.#wantedCount > 0 && this.#buffered.length === 0) this.#fetch();
    for (const session of this.#sessions.values()) {
      if (!session.isBusy && session.hasAcknowledgements) {
        session.sendAcknowledgements();
      }
    }
  }

  #fetch(): void {
    this.#watch.refreshIfOld();
    const byLeader = new Map<number, Map<string, SharePartition>>();
    let ledCount = 0;
    for (const place of this.#assigned()) {
      const leader = this.#watch.leader(place);
      if (leader === undefined) continue;
      if (!byLeader.has(leader.id)) byLeader.set(leader.id, new Map());
      byLeader.get(leader.id)!.set(sharePartitionKey(place), place);
      ledCount++;
    }
    const assignedCount = this.#member.assignment.reduce(
      (count, { partitions }) => count + partitions.length,
      0,
    );
    if (ledCount < assignedCount) this.#watch.requestRefresh();
    const nowMs = this.#nowMs();
    const leaders = [...byLeader].map(([nodeId, partitions]) => {
      const session = this.#session(nodeId);
      const { requestedCount, hadRecords, lastFetchMs } = session;
      const isReady = session.retryAtMs <= nowMs &&
        session.canFetch(partitions);
      return {
        session,
        partitions,
        isReady,
        requestedCount,
        hadRecords,
        lastFetchMs,
      };
    });
    const fetches = planFetches(leaders, {
      isRecordLimit: this.#settings.isRecordLimit,
      maxRecords: this.#wantedCount,
      maxWaitMs: this.#settings.fetchMaxWaitMs,
      nowMs,
    });
    for (const { leader, maxRecords, maxWaitMs } of fetches) {
      leader.session.fetch(leader.partitions, maxRecords, maxWaitMs);
    }
  }

  /** The assigned partitions of topics whose ids the metadata knows. */
  #assigned(): SharePartition[] {
    const names = new Map(
      this.subscription.map((name) => [this.#watch.topic(name)?.topicId, name]),
    );
    return this.#member.assignment.flatMap(({ topicId, partitions }) => {
      const topic = names.get(topicId);
      return topic === undefined
        ? []
        : partitions.map((partition) => ({ topic, topicId, partition }));
    });
  }

  #session(nodeId: number): ShareSession {
    let session = this.#sessions.get(nodeId);
    if (session !== undefined) return session;
    session = new ShareSession(nodeId, {
      cluster: this.cluster,
      settings: this.#settings,
      memberId: this.#member.memberId,
      listener: {
        onRecords: (records, lease) => {
          if (this.#closing !== null) return;
          this.#lockTimeoutMs = lease.durationMs;
          this.#held.add(records, lease);
          this.#buffered = this.#buffered.concat(records);
        },
        onFailure: (error) => this.#fail(error),
        onStaleMetadata: () => this.#watch.requestRefresh(),
        onIdle: () => this.#changed(),
      },
    });
    this.#sessions.set(nodeId, session);
    return session;
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    this.#wake();
  }

  #changed(): void {
    this.#send();
    this.#wake();
  }

  #wake(): void {
    for (const resume of [...this.#waiters]) resume();
  }

  /** Waits for a change, or until a time of the monotonic clock. */
  #change(untilMs: number): Promise<void> {
    return new Promise((resolve) => {
      const resume = () => {
        cancel();
        this.#waiters.delete(resume);
        resolve();
      };
      const cancel = this.cluster.host.clock.after(
        Math.max(untilMs - this.#nowMs(), 0),
        resume,
      );
      this.#waiters.add(resume);
    });
  }

  #checkOpen(): void {
    if (this.#closing === null) return;
    throw new KafkaError("NETWORK_EXCEPTION", "The consumer is closed");
  }

  #nowMs(): number {
    return this.cluster.host.clock.monotonicMs();
  }
}
