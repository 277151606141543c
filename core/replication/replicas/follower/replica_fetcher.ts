// Replicates partitions from one leader, with a single long poll for all of them.
//
//   follow ─► compares its last batches with the leader's, if it joins
//          ─► fetches from its log end offset, with its last leader epoch
//     records          ─► appended as they are; high watermark and log start offset follow
//     logs diverge     ─► truncates there, and fetches again
//     tombstones may be gone ─► drops its log, and fetches from the leader's start
//     out of range     ─► looks up the leader's offsets ─► truncates, or restarts there
//     moved to tiered storage ─► restarts at the leader's local start
//     other errors     ─► backs off, unless a newer leader epoch is known meanwhile
//   disk full ─► does not fetch, and only follows the log start offset
//
// A response is applied only to partitions that are still at the same offset and leader
// epoch as when the request was sent.
//
// Source: Kafka documentation, "Replication"; KIP-101, KIP-279, KIP-595.

import {
  INFO,
  type Logger,
  stackOf,
  WARN,
} from "../../../platform/base/logger.ts";
import { isLoginFailure } from "../../../client/sasl_authentication.ts";
import type { BrokerConfig } from "../../../platform/config/broker/broker_config.ts";
import {
  giveWay,
  type Host,
  HostError,
  sleep,
} from "../../../platform/host/host.ts";
import { TURN_MS } from "../../../platform/host/turns.ts";
import type { PartitionLog } from "../../../log/partition_log.ts";
import type { ReplicationMetrics } from "../../../platform/metrics/broker_metrics.ts";
import { decideTruncation } from "./truncation.ts";
import { type FetchPosition, LeaderSession } from "./leader_session.ts";
import { exchange } from "../../../platform/rpc/exchange.ts";
import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  fetchRequest,
  type FetchResponse,
  fetchResponse,
} from "../../../platform/wire/kafka/messages/fetch.ts";
import type { Partition } from "../partition.ts";
import type { PeerBrokers } from "../peer_brokers.ts";
import type { PausedPartitions } from "./paused_partitions.ts";
import type { ReplicationThrottle } from "../throttle/replication_throttle.ts";
import { requestSeed } from "./replica_seed.ts";
import { WriteBehind } from "./write_behind.ts";
import { assert } from "../../../platform/base/assert.ts";
import { ReplicaTruncator } from "../truncate_replica.ts";
import { PartitionMap } from "../../../platform/base/partition_map.ts";
import { Purgatory } from "../purgatory.ts";
import { Serial } from "../../../platform/base/serial.ts";
import { RETRY_BACKOFF_MS } from "../../../platform/base/backoff.ts";
import { MissedTombstones } from "./missed_tombstones.ts";
import { isCorruption } from "../../../log/corrupt_file_error.ts";
import type { BrokerCalls } from "../compare/requests.ts";
import { EARLIEST, LATEST, LeaderLookups } from "./leader_lookups.ts";

const FETCH = exchange(fetchRequest, fetchResponse);

/** The first version in which a follower identifies itself in `replicaState`. */
const REPLICA_STATE_SINCE = 15;

type PartitionData = FetchResponse["responses"][number]["partitions"][number];

/** Records of the last response that the log has yet to write. */
interface Unwritten {
  readonly partition: Partition;
  readonly log: PartitionLog;
  readonly asked: FetchPosition;
  readonly endOffset: number;
  readonly written: Promise<void>;
  /** Takes over the leader's offsets. @returns What else to wait for. */
  readonly follow: () => Promise<void> | null;
}

export interface ReplicaFetcherOptions {
  readonly host: Host;
  readonly config: () => BrokerConfig;
  /** Of this broker. */
  readonly brokerId: number;
  readonly brokerEpoch: () => number;
  readonly peers: Pick<PeerBrokers, "ask" | "askInVersion" | "memory">;
  /** Connections on which no long poll delays a request. */
  readonly lookups: BrokerCalls;
  readonly throttle: ReplicationThrottle;
  /** While a log directory has this much to write, nothing more is fetched. */
  readonly queuedWriteMaxBytes: number;
  /** Called for each fetch response, which shows that the leader can be reached. */
  readonly onResponse: (leaderId: number, hasRecords: boolean) => void;
  /** Sets a replica's log aside, to replicate it again. */
  readonly rebuild: (partition: Partition) => void;
  /** Shared by the fetchers of all leaders. */
  readonly holds: PausedPartitions;
  readonly metrics: ReplicationMetrics;
  readonly logger: Logger;
}

/** Fetches from one leader and appends the records to this broker's follower replicas. */
export class ReplicaFetcher {
  readonly leaderId: number;
  readonly #options: ReplicaFetcherOptions;
  readonly #session = new LeaderSession<Partition>();
  /** By topic id and partition number, as responses name them. */
  readonly #followed = new PartitionMap<Partition>();
  /** The partitions that had reached the high watermark when they were last replicated. */
  readonly #upToDate = new WeakSet<Partition>();
  /** Work on the logs of partitions that are paused meanwhile. */
  readonly #works = new Set<Promise<void>>();
  #unwritten: Unwritten[] = [];
  /** Its waits share their timers. */
  readonly #waits: Purgatory;
  /** Bound the comparisons in flight: at a start, every partition needs one. */
  readonly #lanes = Array.from({ length: COMPARISONS_MAX }, () => new Serial());
  #comparisonCount = 0;
  readonly #leader: LeaderLookups;
  readonly #behind: WriteBehind;
  readonly #truncator: ReplicaTruncator;
  readonly #tombstones: MissedTombstones;
  #isClosed = false;
  #isRunning = false;
  #waitingSinceMs = Infinity;

  constructor(leaderId: number, options: ReplicaFetcherOptions) {
    this.leaderId = leaderId;
    this.#options = options;
    this.#leader = new LeaderLookups(
      options.lookups,
      leaderId,
      options.brokerId,
    );
    this.#truncator = new ReplicaTruncator(
      options.host,
      options.metrics.losses,
      options.logger,
    );
    this.#tombstones = new MissedTombstones(
      options.host.clock,
      options.brokerEpoch,
    );
    this.#waits = new Purgatory(options.host.clock);
    this.#behind = new WriteBehind(options.host.disk);
  }

  /** Since when its requests have had no response; `Infinity` if the last one had. */
  get waitingSinceMs(): number {
    return this.#waitingSinceMs;
  }

  get size(): number {
    return this.#followed.size;
  }

  has(partition: Partition): boolean {
    return this.#followed.get(partition.topicId, partition.partition) ===
      partition;
  }

  /** Starts replicating a partition, or continues in a new leader epoch. */
  follow(partition: Partition): void {
    this.#followed.set(partition.topicId, partition.partition, partition);
    const { holds } = this.#options;
    holds.endPause(partition);
    if (holds.isBusy(partition)) return;
    this.#resume(partition);
    this.#run();
  }

  remove(partition: Partition): void {
    if (!this.has(partition)) return;
    if (partition.log !== null) this.#tombstones.forget(partition.log);
    this.#followed.delete(partition.topicId, partition.partition);
    this.#options.holds.endPause(partition);
    this.#session.leave(partition);
  }

  close(): void {
    this.#isClosed = true;
  }

  /** Fetches from a partition's log end offset. */
  #resume(partition: Partition): void {
    const { log, leadership } = partition;
    if (log === null) return this.#session.leave(partition);
    // The leader assumes that everything before the offset is as durable as the topic
    // requires.
    const durable = log.settle();
    if (durable !== null) return this.#work(partition, durable);
    if (!partition.isCompared) return this.#compare(partition, log);
    if (log.integrity.isInDoubt) return this.#resolveDoubt(partition, log);
    if (partition.disk.isOutOfSpace) return this.#waitForSpace(partition, log);
    const flushed = log.flushTruncation();
    if (flushed !== null) return this.#work(partition, flushed);
    const waitMs = this.#options.throttle.waitMs(partition);
    if (waitMs > 0 && !this.#upToDate.has(partition)) {
      return this.#pause(partition, waitMs);
    }
    this.#session.want(partition, positionOf(log, leadership.leaderEpoch));
  }

  /** Compares the log with the leader's before the first fetch, which could put it into the ISR. */
  #compare(partition: Partition, log: PartitionLog): void {
    const { holds } = this.#options;
    const { logEndOffset } = log;
    const isSameEpoch = this.#sameLeaderEpoch(partition);
    const isWanted = () =>
      !this.#isClosed && this.has(partition) && isSameEpoch() &&
      !partition.isCompared &&
      partition.log === log && log.logEndOffset === logEndOffset &&
      !holds.isBusy(partition);
    const compare = async () => {
      if (!isWanted()) return;
      const divergence = await this.#leader.findDivergence(partition, log);
      if (!isWanted()) return;
      if (divergence === null) return partition.markCompared();
      // Any replica serves checksums, also a restarted leader that has lost records and is
      // about to be replaced. ListOffsets fails unless the broker really leads.
      await this.#leader.offsetAt(partition, LATEST);
      if (!isWanted()) return;
      const reason = divergence.isEpochReused
        ? `leader ${this.leaderId} has other records there under the same leader epoch, as after a restore from snapshots`
        : this.#divergesFromLeader(partition);
      this.#truncate(
        partition,
        log,
        divergence.offset,
        reason,
        divergence.isEpochReused,
      );
    };
    const lane = this.#lanes[this.#comparisonCount++ % COMPARISONS_MAX];
    this.#session.leave(partition);
    holds.pause(
      partition,
      lane.run(compare).catch((error) =>
        // The leader is unreachable, or does not know yet that it leads.
        (error instanceof KafkaError || error instanceof HostError) &&
          !isLoginFailure(error)
          ? this.#backoff(RETRY_BACKOFF_MS)
          : this.#rest(partition, error)
      ),
    );
  }

  /** Rebuilds a log that has a doubt, or starts later than the leader's. ListOffsets also proves that the leader really leads. */
  #resolveDoubt(partition: Partition, log: PartitionLog): void {
    const { holds, logger, rebuild } = this.#options;
    const isSameEpoch = this.#sameLeaderEpoch(partition);
    const check = async () => {
      const earliest = await this.#leader.offsetAt(partition, EARLIEST).catch(
        () => null,
      );
      if (earliest === null) return await this.#backoff(RETRY_BACKOFF_MS);
      if (this.#isClosed || !isSameEpoch() || partition.log !== log) return;
      const { doubt } = log.integrity;
      if (doubt === undefined && earliest >= log.earliestOffset) {
        log.integrity.startConfirmed();
        return;
      }
      const reason = doubt?.reason ??
        `its manifest was lost, and it starts at offset ${log.earliestOffset}, but the log of leader ${this.leaderId} starts at ${earliest}`;
      logger(`Rebuilding ${log.name}: ${reason}`);
      rebuild(partition);
    };
    this.#session.leave(partition);
    holds.pause(
      partition,
      check().catch((error) => this.#rest(partition, error)),
    );
  }

  /** Requests the values of `delete.retention.ms` with which the leader has compacted the log. */
  #requestRetentions(partition: Partition, log: PartitionLog): void {
    const request = async () => {
      const retentions = await this.#leader.deleteRetentions(partition);
      if (this.has(partition)) {
        this.#tombstones.retentionsReceived(log, retentions);
      }
    };
    this.#session.leave(partition);
    this.#options.holds.pause(
      partition,
      request().catch((error) => this.#rest(partition, error)),
    );
  }

  #divergesFromLeader({ leadership }: Partition): string {
    return `it diverges from the log of leader ${this.leaderId} in leader epoch ${leadership.leaderEpoch}`;
  }

  /** Fetches nothing, but deletes what the leader has deleted: that may free the space. */
  #waitForSpace(partition: Partition, log: PartitionLog): void {
    const { host, holds } = this.#options;
    const isSameEpoch = this.#sameLeaderEpoch(partition);
    const wait = async () => {
      const earliest = await this.#leader.offsetAt(partition, EARLIEST).catch(
        () => 0,
      );
      if (isSameEpoch() && partition.log === log && !holds.isBusy(partition)) {
        log.followStart(earliest);
      }
      await sleep(host.clock, SPACE_CHECK_MS);
    };
    this.#session.leave(partition);
    holds.pause(
      partition,
      wait().catch((error) => this.#rest(partition, error)),
    );
  }

  #run(): void {
    if (this.#isRunning || this.#isClosed) return;
    this.#isRunning = true;
    void this.#fetchAll();
  }

  async #fetchAll(): Promise<void> {
    const { host, config } = this.#options;
    while (!this.#isClosed && this.#session.size > 0) {
      // A request may wait at the leader, so it should include the partitions that will
      // resume shortly.
      if (this.#works.size > 0) {
        const works = [...this.#works];
        this.#works.clear();
        await this.#briefly(works);
        continue;
      }
      try {
        await this.#fetchOnce();
      } catch (error) {
        // The leader is unreachable; a metadata update will name the next one.
        if (isLoginFailure(error)) {
          this.#options.logger(
            `Cannot replicate from broker ${this.leaderId}: ${error.message}`,
          );
        } else if (
          !(error instanceof KafkaError || error instanceof HostError)
        ) {
          this.#options.logger(
            `Cannot replicate from broker ${this.leaderId}: ${stackOf(error)}`,
          );
        }
        this.#session.lost();
        await sleep(
          host.clock,
          Math.min(config()["replica.fetch.backoff.ms"], RETRY_BACKOFF_MS),
        );
      }
      if (this.#unwritten.length > 0) await this.#awaitWrites();
    }
    // In the same step as the check that ends the loop, so that the next caller restarts
    // it.
    this.#isRunning = false;
  }

  /** Waits for work on logs, but not for long: a slow disk must not delay the others. */
  #briefly(works: readonly Promise<void>[]): Promise<void> {
    return new Promise((resolve) => {
      let leftCount = works.length;
      const wait = this.#waits.add(
        { wake: () => (resolve(), true), expire: resolve },
        [],
        WORK_WAIT_MS,
      );
      const end = () => --leftCount === 0 && wait.wake();
      for (const work of works) work.then(end, end);
    });
  }

  /** Only what is written may be reported to the leader. Partitions that take longer are left out. */
  async #awaitWrites(): Promise<void> {
    const all = this.#unwritten;
    this.#unwritten = [];
    // A log directory writes in order.
    const last = new Map<PartitionLog["writer"], Promise<void>>();
    for (const { log, written } of all) last.set(log.writer, written);
    await this.#briefly([...last.values()]);
    // Otherwise a follower that is behind queues a fetch's records for each of its partitions.
    for (const [writer, written] of last) {
      if (writer && writer.queuedBytes >= this.#options.queuedWriteMaxBytes) {
        await writer.unlessStalled(() => written).catch(() => {});
      }
    }
    for (const { partition, log, asked, endOffset, written, follow } of all) {
      const isAsked = this.#session.asked(partition) === asked;
      const isWritten = log.written === null && log.isOpen &&
        log.logEndOffset === endOffset;
      try {
        const done = isWritten
          ? follow()
          : written.then(() => follow() ?? undefined);
        // After a metadata update, `#resume` has taken care of it.
        if (!isAsked || this.#isClosed) done?.catch(() => {});
        else if (done === null) this.#resume(partition);
        else if (isWritten) this.#work(partition, done);
        else this.#longWork(partition, done);
      } catch (error) {
        if (isAsked) this.#appendFailed(partition, error);
      }
    }
  }

  async #fetchOnce(): Promise<void> {
    const { config, brokerId, brokerEpoch, peers } = this.#options;
    const now = config();
    const { sessionId, sessionEpoch, wanted, forgotten } = this.#session.next();
    this.#tombstones.beforeRequest();
    this.#waitingSinceMs = Math.min(
      this.#waitingSinceMs,
      this.#options.host.clock.monotonicMs(),
    );
    const response = await peers.askInVersion(this.leaderId, FETCH, (
      version,
    ) => ({
      replicaId: version < REPLICA_STATE_SINCE ? brokerId : undefined,
      replicaState: version < REPLICA_STATE_SINCE
        ? undefined
        : { replicaId: brokerId, replicaEpoch: brokerEpoch() },
      maxWaitMs: Math.min(
        now["replica.fetch.wait.max.ms"],
        this.#session.size < this.#followed.size ? SOON_MS : Infinity,
      ),
      minBytes: now["replica.fetch.min.bytes"],
      maxBytes: now["replica.fetch.response.max.bytes"],
      sessionId,
      sessionEpoch,
      topics: requestTopics(wanted, ([partition]) => partition, (
        [partition, position],
      ) => ({
        partition: partition.partition,
        currentLeaderEpoch: position.leaderEpoch,
        fetchOffset: position.fetchOffset,
        lastFetchedEpoch: position.lastFetchedEpoch,
        logStartOffset: position.startOffset,
        partitionMaxBytes: now["replica.fetch.max.bytes"],
      })),
      forgottenTopicsData: requestTopics(
        forgotten,
        (partition) => partition,
        ({ partition }) => partition,
      ),
    }));
    this.#waitingSinceMs = Infinity;
    if (this.#isClosed) return;
    if (response.errorCode !== ErrorCode.NONE) {
      this.#session.lost();
      return;
    }
    this.#session.onResponse(response.sessionId);
    this.#options.metrics.fetched(this.leaderId);
    this.#options.onResponse(
      this.leaderId,
      response.responses.some(({ partitions }) =>
        partitions.some(({ records }) => records?.length)
      ),
    );
    const { clock } = this.#options.host;
    let turnEndMs = clock.monotonicMs() + TURN_MS;
    let copied: Uint8Array | null = null;
    for (const { topicId, partitions } of response.responses) {
      for (const data of partitions) {
        // The first append in a leader epoch, or a truncation, takes several disk calls.
        if (clock.monotonicMs() >= turnEndMs) {
          await giveWay(clock);
          if (this.#isClosed) return;
          turnEndMs = clock.monotonicMs() + TURN_MS;
        }
        const partition = this.#followed.get(topicId, data.partitionIndex);
        if (partition !== undefined) this.#handlePartition(partition, data);
        if (data.records?.length) copied = data.records;
      }
    }
    if (copied !== null) peers.memory.give(copied);
    else peers.memory.noteUnused();
  }

  #handlePartition(partition: Partition, data: PartitionData): void {
    const { log, leadership } = partition;
    const asked = this.#session.asked(partition);
    if (asked === undefined || log === null || partition.leaderState !== null) {
      return;
    }
    if (
      asked.leaderEpoch !== leadership.leaderEpoch ||
      asked.fetchOffset !== log.logEndOffset
    ) return this.#resume(partition);
    if (data.errorCode !== ErrorCode.NONE) {
      return this.#truncateToLeader(partition, data);
    }
    const { divergingEpoch } = data;
    if (divergingEpoch.endOffset >= 0) {
      const own = log.endOffsetForEpoch(divergingEpoch.epoch);
      const offset = decideTruncation(divergingEpoch, own, log.logEndOffset);
      this.#truncate(
        partition,
        log,
        offset,
        this.#divergesFromLeader(partition),
      );
      return;
    }
    if (
      data.records?.length &&
      log.freeSpace?.admitFetch(data.records.length) === false
    ) {
      return this.#waitForSpace(partition, log);
    }
    try {
      const step = this.#tombstones.decide(
        log,
        data.records,
        data.highWatermark,
      );
      if (step === "requestRetentions") {
        return this.#requestRetentions(partition, log);
      }
      if (step === "startOver") {
        const isWanted = this.#sameLeaderEpoch(partition);
        return this.#longWork(
          partition,
          this.#truncator.startOver(
            partition,
            log,
            data.logStartOffset,
            isWanted,
          ),
        );
      }
      this.#append(partition, log, asked, data);
    } catch (error) {
      const isOutOfOrder = error instanceof KafkaError &&
        error.errorName === "OFFSET_OUT_OF_RANGE";
      if (isOutOfOrder || isCorruption(error)) {
        this.#leader.reportInvalidFetch(partition, log.logEndOffset);
      }
      this.#appendFailed(partition, error);
    }
  }

  #appendFailed(partition: Partition, error: unknown): void {
    this.#options.logger(
      `Cannot replicate ${partition.topic}-${partition.partition} from broker ${this.leaderId}: ` +
        `${error instanceof KafkaError ? error.message : stackOf(error)}`,
    );
    this.#pause(partition);
  }

  /** @throws {KafkaError} As `PartitionLog.append`. */
  #append(
    partition: Partition,
    log: PartitionLog,
    asked: FetchPosition,
    { records, highWatermark, logStartOffset }: PartitionData,
  ): void {
    const { metrics, brokerId } = this.#options;
    const isAdded = partition.leadership.adding?.includes(brokerId);
    if (records !== null && records.length > 0) {
      log.appendFollowing(records, {
        leaderEpoch: partition.leadership.leaderEpoch,
        nowMs: this.#options.host.clock.wallMs(),
        mayDefer: true,
      });
      this.#options.throttle.copied(partition, records.length);
      metrics.copied(
        "In",
        records.length,
        isAdded,
      );
    }
    metrics.lags.set(partition, highWatermark - log.logEndOffset);
    if (log.logEndOffset >= highWatermark) this.#upToDate.add(partition);
    else this.#upToDate.delete(partition);
    const flushed = isAdded && log.logEndOffset < highWatermark
      ? this.#behind.copied(log, records?.length ?? 0)
      : null;
    const follow = () => {
      const isSame = partition.log === log && partition.leaderState === null &&
        partition.leadership.leaderEpoch === asked.leaderEpoch;
      if (!isSame) return null;
      partition.followHighWatermark(highWatermark);
      log.followStart(logStartOffset);
      return flushed;
    };
    const { written, logEndOffset: endOffset } = log;
    if (written !== null) {
      this.#unwritten.push({
        partition,
        log,
        asked,
        endOffset,
        written,
        follow,
      });
      return;
    }
    const done = follow();
    if (done === null) this.#resume(partition);
    else this.#work(partition, done);
  }

  #truncateToLeader(partition: Partition, { errorCode }: PartitionData): void {
    switch (errorCode) {
      case ErrorCode.OFFSET_OUT_OF_RANGE:
        this.#resolveOffset(partition);
        return;
      case ErrorCode.OFFSET_MOVED_TO_TIERED_STORAGE:
        this.#restartAtLeader(partition, null);
        return;
      case ErrorCode.FENCED_LEADER_EPOCH:
        // There is a newer leader epoch: fetching resumes when this broker learns of it.
        this.#session.leave(partition);
        return;
      default:
        this.#pause(partition);
    }
  }

  /** The offset is outside the leader's log, which was truncated or has lost its start. */
  #resolveOffset(partition: Partition): void {
    const isSameEpoch = this.#sameLeaderEpoch(partition);
    const find = async () => {
      const latest = await this.#leader.offsetAt(partition, LATEST);
      const earliest = await this.#leader.offsetAt(partition, EARLIEST);
      const { log } = partition;
      if (!isSameEpoch() || log === null) return;
      if (latest < log.logEndOffset) {
        this.#truncate(
          partition,
          log,
          latest,
          `the log of leader ${this.leaderId} ends there`,
        );
      } else if (earliest > log.logEndOffset) {
        this.#options.logger(
          `Truncated all of ${log.name} (end offset ${log.logEndOffset}): the log of leader ${this.leaderId} starts at offset ${earliest}`,
          INFO,
        );
        log.truncateFullyTo(earliest);
      }
    };
    this.#session.leave(partition);
    this.#options.holds.pause(
      partition,
      find().catch((error) => this.#rest(partition, error)),
    );
  }

  /**
   * Drops the local log, and continues where the leader's local log starts.
   *
   * @param divergence Why the history in tiered storage is replaced too; `null` if the
   *   follower is only behind.
   */
  #restartAtLeader(partition: Partition, divergence: string | null): void {
    const { peers, holds, logger } = this.#options;
    const log = partition.log!;
    const { logEndOffset } = log;
    const isSameEpoch = this.#sameLeaderEpoch(partition);
    const isWanted = () => isSameEpoch() && partition.log === log;
    const onError = (error: unknown) => this.#rest(partition, error);
    const restart = async () => {
      const seed = await requestSeed(peers, partition);
      const isSkipping = seed.localStartOffset > logEndOffset;
      if (!isWanted() || holds.isBusy(partition)) return;
      if (log.logEndOffset !== logEndOffset) return;
      if (divergence === null && !isSkipping) return;
      this.#session.leave(partition);
      const done = log.remote.restartFrom(seed, isWanted).then(() => {
        if (log.logEndOffset !== seed.localStartOffset) return;
        partition.acks.forget();
        logger(
          `Restarted ${log.name} (end offset ${logEndOffset}) at offset ${seed.localStartOffset}: ` +
            (divergence ?? "earlier records are in tiered storage"),
          divergence === null ? INFO : WARN,
        );
      });
      holds.work(partition, done, onError);
    };
    this.#session.leave(partition);
    holds.pause(partition, restart().catch(onError));
  }

  /** Returns a test for whether a partition is still followed in the current leader epoch. */
  #sameLeaderEpoch(partition: Partition): () => boolean {
    const { leaderEpoch } = partition.leadership;
    return () =>
      partition.leaderState === null &&
      partition.leadership.leaderEpoch === leaderEpoch;
  }

  #truncate(
    partition: Partition,
    log: PartitionLog,
    offset: number,
    reason: string,
    isEpochReused = false,
  ): void {
    assert(
      partition.leaderState === null,
      "Only a follower truncates to its leader",
    );
    const isAllRemote = log.remote.startOffset !== null &&
      log.logStartOffset === log.logEndOffset;
    if (isAllRemote && offset < log.logStartOffset) {
      return this.#restartAtLeader(
        partition,
        `from offset ${offset}, ${reason}`,
      );
    }
    const isWanted = this.#sameLeaderEpoch(partition);
    const truncation = { offset, reason, isWanted, isEpochReused };
    const isKept = this.#truncator.mustKeep(partition, log, truncation);
    const done = this.#truncator.truncate(partition, log, truncation);
    if (isKept) this.#longWork(partition, done);
    else this.#work(partition, done);
  }

  #pause(partition: Partition, longestMs = Infinity): void {
    this.#session.leave(partition);
    this.#options.holds.pause(partition, this.#backoff(longestMs));
  }

  /** Pauses a partition until the work on its log is done. */
  #work(partition: Partition, done: Promise<void>): void {
    this.#works.add(done);
    const end = () => void this.#works.delete(done);
    done.then(end, end);
    this.#longWork(partition, done);
  }

  /** The same, but the other partitions do not wait for it. */
  #longWork(partition: Partition, done: Promise<void>): void {
    this.#session.leave(partition);
    this.#options.holds.work(
      partition,
      done,
      (error) => this.#rest(partition, error),
    );
  }

  #rest({ topic, partition }: Partition, error: unknown): Promise<void> {
    this.#options.logger(
      `Cannot continue replicating ${topic}-${partition} from broker ` +
        `${this.leaderId}: ` +
        `${error instanceof KafkaError ? error.message : stackOf(error)}`,
    );
    return this.#backoff();
  }

  #backoff(longestMs = Infinity): Promise<void> {
    const { host, config } = this.#options;
    const usualMs = config()["replica.fetch.backoff.ms"];
    return sleep(host.clock, Math.min(usualMs, longestMs));
  }
}

/** How long a request may wait while there are paused partitions that may resume at any time. */
const SOON_MS = 20;

/** How long a fetch waits for partitions whose records are being written or synced. */
const WORK_WAIT_MS = 100;

/** How often a replica on a full disk checks for free space. */
const SPACE_CHECK_MS = 2000;

const COMPARISONS_MAX = 32;

function positionOf(log: PartitionLog, leaderEpoch: number): FetchPosition {
  return {
    leaderEpoch,
    fetchOffset: log.logEndOffset,
    lastFetchedEpoch: log.leaderEpochs.latestEpoch,
    startOffset: log.earliestOffset,
  };
}

function requestTopics<T, R>(
  items: readonly T[],
  partitionOf: (item: T) => Partition,
  rowOf: (item: T) => R,
): { topic: string; topicId: string; partitions: R[] }[] {
  const topics = new Map<
    string,
    { topic: string; topicId: string; partitions: R[] }
  >();
  for (const item of items) {
    const { topic, topicId } = partitionOf(item);
    let found = topics.get(topicId);
    if (found === undefined) {
      topics.set(topicId, found = { topic, topicId, partitions: [] });
    }
    found.partitions.push(rowOf(item));
  }
  return [...topics.values()];
}
