// One partition as this broker sees it: its leader, its log, and the requests that wait
// on it.
//
// The high watermark is the limit of what consumers may see. On the leader it follows
// the log end offset as far as all in-sync replicas have the records. The leader's own
// records count once they are written, and with `flush.messages=1` once they are synced.
// Followers get only what is written, so their progress is measured against that.

import { canSpareFollower } from "../metadata/link_faults.ts";
import type { TransactionEnd } from "../../log/producers/check_producer.ts";
import { isInternalTopic } from "../metadata/topic_name.ts";
import { type AppendResult, nothingAppended } from "../../log/log_parts.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import type { InspectedAppend } from "../../log/prepare_append.ts";
import type { AppendOrigin } from "../../log/producers/producer_state.ts";
import type { VerificationGuard } from "../../log/producers/verifications.ts";
import { LeaderState } from "./leader/leader_state.ts";
import { lowWatermark } from "./leader/low_watermark.ts";
import type { FollowerFetch } from "./leader/follower_progress.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { type DiskContext, ReplicaDisk } from "./replica_disk.ts";
import { Acknowledgements } from "./acknowledgements.ts";
import { WaitList } from "./purgatory.ts";
import { assert } from "../../platform/base/assert.ts";
import type { RecoveryState } from "../metadata/cluster_image.ts";

/** A partition's leadership, as last received from the controller. */
export interface Leadership extends Omit<RecoveryState, "elr"> {
  /** -1 if there is no leader. */
  readonly leaderId: number;
  readonly leaderEpoch: number;
  /** Version of this state; a lower one is older. */
  readonly partitionEpoch: number;
  readonly replicas: readonly number[];
  /** The replicas that are being added; none if omitted. */
  readonly adding?: readonly number[];
  readonly isr: readonly number[];
}

/** What a leader needs of its broker, for partitions with followers. */
export interface LeaderContext extends DiskContext {
  readonly monotonicMs: () => number;
  /** `replica.lag.time.max.ms`. */
  readonly lagMaxMs: () => number;
  /** The epoch of a broker's registration; -1 if it has none. */
  readonly brokerEpochOf: (brokerId: number) => number;
  /** Whether a registered broker has stopped responding to heartbeats, or cannot reach this one. */
  readonly isSilent: (brokerId: number) => boolean;
  /** Whether a broker has not responded to this one since it registered. */
  readonly isUnreached: (brokerId: number) => boolean;
  /** Whether the link to a broker loses packets. */
  readonly isLossy: (brokerId: number) => boolean;
  /** Whether a planned change of a partition's leader is in progress. */
  readonly isHandingOver: (partition: Partition) => boolean;
  /** Whether this broker was just paused for so long that it may have been replaced. */
  readonly wasPaused: () => boolean;
  /** The time on another broker's clock; `null` if it is not known. */
  readonly wallMsOf: (brokerId: number) => number | null;
  /** When a broker last fetched anything as a follower; -Infinity for never. */
  readonly heardMs: (brokerId: number) => number;
  /** Whether another broker may have taken over as leader without this one knowing. */
  readonly isCutOff: () => boolean;
  /** Whether a broker replicates a partition from this one now, and so follows no other. */
  readonly isFollowing: (partition: Partition, brokerId: number) => boolean;
  /** Proposes a new ISR of a partition to the controller. */
  readonly propose: (partition: Partition, isr: readonly number[]) => void;
  /**
   * Notifies followers of new records or state; `isRecords` for changes that must not
   * wait.
   */
  readonly tellFollowers: (partition: Partition, isRecords: boolean) => void;
}

export interface Appended {
  readonly baseOffset: number;
  /** One past the last record; what the high watermark has to reach for acks=all. */
  readonly endOffset: number;
  /** -1 if the records keep their own timestamps. */
  readonly logAppendTimeMs: number;
  readonly logStartOffset: number;
  /**
   * To wait for before the append is acknowledged; `null` if it is already as durable
   * here as the topic requires.
   */
  readonly durable: Promise<void> | null;
}

interface PartitionIdentity {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  readonly brokerId: number;
  /** Whether this broker must not lead any partition; never if omitted. */
  readonly isFenced?: () => boolean;
  readonly assertReady?: LeaderCheck;
  readonly context: LeaderContext;
}

/** @throws {KafkaError} If a leader must not serve its log yet. */
export type LeaderCheck = (partition: Partition, log: PartitionLog) => void;

export class Partition {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  /** Fetches that wait for records. */
  readonly readers = new WaitList();
  /** Fetch sessions that need not read this partition until it changes. */
  readonly sessions = new WaitList();
  /** Appends that wait for the high watermark. */
  readonly writers = new WaitList();
  /** Deletions that wait until followers have advanced their log start offsets. */
  readonly deleters = new WaitList();
  readonly acks: Acknowledgements = new Acknowledgements(this);
  readonly disk: ReplicaDisk;
  readonly #brokerId: number;
  readonly #isFenced: () => boolean;
  readonly #assertReady: LeaderCheck | undefined;
  readonly #context: LeaderContext;
  #leadership!: Leadership;
  /** These three follow from `#leadership`, and every append and read needs them. */
  #leaderEpoch = -1;
  #isLeader = false;
  #hasFollowers = false;
  #log: PartitionLog | null = null;
  /** `null` if this broker does not lead. */
  #leaderState: LeaderState | null = null;
  /** This broker's log end offset, as far as it counts for the high watermark. */
  #safeEnd = 0;
  #leadershipId = 0;
  #leadershipStart = { leaderEpoch: -1, offset: 0 };
  #isCompared = false;
  #leaderHighWatermark: number | null = null;
  /** No write waits for a follower outside the ISR that loses packets, unless the ISR needs it. */
  readonly #isCandidate = (id: number): boolean =>
    this.#context.isLive(id) &&
    !(this.#context.isLossy(id) &&
      canSpareFollower(this.#leadership.isr.length, this.#minIsr(this.#log!)));
  /** An ISR member may become leader at any time, so other brokers must be able to reach it. */
  readonly #joinRules = {
    isLive: (id: number) =>
      this.#isCandidate(id) && !this.#context.isUnreached(id),
  };
  readonly #leaderWallMs = () =>
    this.#context.wallMsOf(this.#leadership.leaderId);

  constructor(identity: PartitionIdentity, leadership: Leadership) {
    this.topic = identity.topic;
    this.topicId = identity.topicId;
    this.partition = identity.partition;
    this.#brokerId = identity.brokerId;
    this.#isFenced = identity.isFenced ?? (() => false);
    this.#context = identity.context;
    this.#assertReady = identity.assertReady;
    this.#setLeadership(leadership);
    this.disk = new ReplicaDisk(this, identity.brokerId, identity.context);
  }

  get leadership(): Leadership {
    return this.#leadership;
  }

  get isLeader(): boolean {
    return this.#isLeader;
  }

  get isReplica(): boolean {
    return this.#leadership.replicas.includes(this.#brokerId);
  }

  /** `null` if this broker has no log of it, or its directory has failed. */
  get log(): PartitionLog | null {
    return this.#log;
  }

  /** Counts how often this broker became its leader: in between, other leaders may have written. */
  get leadershipId(): number {
    return this.#leadershipId;
  }

  /** The leader epoch and the log end offset when this broker last began to lead. */
  get leadershipStart(): {
    readonly leaderEpoch: number;
    readonly offset: number;
  } {
    return this.#leadershipStart;
  }

  /** This broker's leader state; `null` if it is not the leader. */
  get leaderState(): LeaderState | null {
    return this.#leaderState;
  }

  /**
   * Applies the controller's state, and the log if this broker has one. A state that is
   * older than the known one changes nothing.
   */
  update(leadership: Leadership, log: PartitionLog | null): void {
    const before = this.#leadership;
    const state = leadership.partitionEpoch < before.partitionEpoch
      ? before
      : leadership;
    const isNews = state.leaderEpoch !== before.leaderEpoch ||
      state.leaderId !== before.leaderId || log !== this.#log;
    this.#setLeadership(state);
    // Two members of an ISR have one history, because the later one was compared when it joined.
    this.#isCompared = this.isLeader ||
      (this.#isCompared && log === this.#log &&
        (!isNews || state.isr.includes(this.#brokerId))) ||
      (log !== null && log.logStartOffset === log.logEndOffset);
    if (log !== this.#log || !this.isLeader) this.#leaderState = null;
    if (log !== this.#log) {
      this.acks.logReplaced(log?.logEndOffset ?? 0);
      this.#leaderHighWatermark = null;
    }
    this.#log = log;
    if (log !== null) {
      log.leaderClock = this.isLeader ? null : this.#leaderWallMs;
    }
    if (log !== null && this.isLeader) {
      if (isNews || this.#leaderState === null) this.#becomeLeader(log);
      else this.#leaderState.update(state, this.#context.monotonicMs());
    }
    if (log !== null && this.#leaderState !== null) {
      this.#advanceHighWatermark(log);
      this.maybeExpandIsr();
    }
    this.deleters.wake();
    if (!isNews) return;
    this.#context.tellFollowers(this, true);
    this.#wakeAll();
  }

  /** Whether this replica is known to have the same history as the leader's. */
  get isCompared(): boolean {
    return this.#isCompared;
  }

  /** A comparison with the current leader's log has found no difference. */
  markCompared(): void {
    this.#isCompared = true;
  }

  /** Whether this leader has accepted records with acks=1 that a member of the ISR lacks. */
  get hasUnreplicatedAcks(): boolean {
    const endOffset = this.acks.acceptedEndOffset;
    const followers = this.#leaderState?.followers;
    return this.#leadership.isr.some((id) =>
      (followers?.get(id)?.endOffset ?? Infinity) < endOffset
    );
  }

  /** Whether a registered broker's replica is outside the ISR, and so may be catching up. */
  get hasLaggingReplica(): boolean {
    const { replicas, isr } = this.#leadership;
    const { isLive, isSilent } = this.#context;
    return replicas.some((id) =>
      !isr.includes(id) && (isLive(id) || isSilent(id))
    );
  }

  /** @throws {KafkaError} NOT_LEADER_OR_FOLLOWER during a handover, or if a pause or a stalled disk may have cost the leadership. */
  #checkStillLeader(): void {
    if (!this.#hasFollowers) return;
    const { isHandingOver, wasPaused, isFollowing } = this.#context;
    if (isHandingOver(this)) {
      throw KafkaError.withoutStack("NOT_LEADER_OR_FOLLOWER");
    }
    const isInDoubt = (wasPaused() || this.disk.hasStalledInThisEpoch) &&
      this.#leadership.isr.some((id) =>
        id !== this.#brokerId && !isFollowing(this, id)
      );
    if (isInDoubt) throw new KafkaError("NOT_LEADER_OR_FOLLOWER");
  }

  #becomeLeader(log: PartitionLog): void {
    const { leaderEpoch } = this.#leadership;
    log.assignLeaderEpoch(leaderEpoch);
    if (this.#leaderState === null) {
      this.#leadershipId += 1;
      this.acks.leadershipStarted();
      this.#leadershipStart = { leaderEpoch, offset: log.logEndOffset };
      this.#settle(log);
    }
    this.#leaderState = new LeaderState({
      brokerId: this.#brokerId,
      state: this.#leadership,
      epochStartOffset: log.logEndOffset,
      nowMs: this.#context.monotonicMs(),
      former: this.#leaderState,
    });
  }

  /** The log's existing records count once they are as durable as new appends. */
  #settle(log: PartitionLog): void {
    const endOffset = log.logEndOffset;
    const durable = log.settle();
    this.#safeEnd = durable === null ? endOffset : log.recoveryPoint;
    const leadershipId = this.#leadershipId;
    durable?.then(() => {
      if (leadershipId === this.#leadershipId) this.#onDurable(log, endOffset);
    }, () => {});
  }

  /** The partition is gone: all waiting requests recheck and find nothing. */
  close(): void {
    this.#log = null;
    this.#leaderState = null;
    this.#setLeadership({ ...this.#leadership, leaderId: -1, replicas: [] });
    this.#context.tellFollowers(this, true);
    this.deleters.wake();
    this.#wakeAll();
  }

  /**
   * The log that this broker leads.
   *
   * @param currentLeaderEpoch The leader epoch that the client knows; -1 skips the
   *   check.
   * @throws {KafkaError} NOT_LEADER_OR_FOLLOWER, FENCED_LEADER_EPOCH,
   * UNKNOWN_LEADER_EPOCH, KAFKA_STORAGE_ERROR.
   */
  leaderLog(currentLeaderEpoch: number): PartitionLog {
    const log = this.replicaLog(currentLeaderEpoch);
    if (!this.isLeader || this.#isFenced() || this.mayBeReplaced(log)) {
      throw KafkaError.withoutStack("NOT_LEADER_OR_FOLLOWER");
    }
    this.#assertReady?.(this, log);
    return log;
  }

  /** The leader's log was cut or replaced within its leader epoch: followers' progress no longer counts. */
  restartLeadership(): void {
    assert(this.#leaderState !== null, "Only a leader restarts its leadership");
    this.#leaderState = null;
    this.#becomeLeader(this.#log!);
    this.#advanceHighWatermark(this.#log!);
    this.#context.tellFollowers(this, true);
    this.#wakeAll();
  }

  /**
   * Whether another broker may have become leader without this one knowing. Any such
   * broker is in the ISR and no longer fetches from this one.
   */
  mayBeReplaced(log: PartitionLog): boolean {
    const { isCutOff, isFollowing } = this.#context;
    if (!isCutOff()) return false;
    const isr = new Set(this.#leadership.isr)
      .union(new Set(this.#leaderState?.proposed));
    isr.delete(this.#brokerId);
    return isr.size === 0 || log.config["unclean.leader.election.enable"] ||
      ![...isr].every((id) => isFollowing(this, id));
  }

  /**
   * The log that this broker holds, as leader or follower.
   *
   * @throws {KafkaError} As `leaderLog`.
   */
  replicaLog(currentLeaderEpoch: number): PartitionLog {
    const leaderEpoch = this.#leaderEpoch;
    // Checked first: whichever broker leads now, this broker's replica is offline.
    if (this.#log === null && this.isReplica) {
      throw KafkaError.withoutStack(
        "KAFKA_STORAGE_ERROR",
        `The log of ${this.topic}-${this.partition} is not available on this broker.`,
      );
    }
    if (currentLeaderEpoch !== -1 && currentLeaderEpoch < leaderEpoch) {
      throw KafkaError.withoutStack(
        "FENCED_LEADER_EPOCH",
        `The leader epoch of ${this.topic}-${this.partition} is ${leaderEpoch}, not ${currentLeaderEpoch} any more.`,
      );
    }
    if (currentLeaderEpoch > leaderEpoch) {
      throw KafkaError.withoutStack(
        "UNKNOWN_LEADER_EPOCH",
        `The leader epoch of ${this.topic}-${this.partition} is ${leaderEpoch} here, not yet ${currentLeaderEpoch}.`,
      );
    }
    if (this.#log === null) {
      throw KafkaError.withoutStack("NOT_LEADER_OR_FOLLOWER");
    }
    return this.#log;
  }

  /**
   * Appends what a client or a coordinator sent, and makes it visible to readers as soon
   * as allowed. The bytes may be modified by this call, and are not used after it
   * returns.
   *
   * @throws {KafkaError} As `leaderLog` and the log's `append` do; with
   * `needsAll`, NOT_ENOUGH_REPLICAS.
   */
  append(
    bytes: Uint8Array,
    options: {
      readonly nowMs: number;
      readonly produceVersion?: number;
      readonly inspected?: InspectedAppend;
      /** The producer requires all in-sync replicas. */
      readonly needsAll: boolean;
      /** The producer is acknowledged by the leader only (acks=1). */
      readonly isLeaderAck?: boolean;
      /** A client if omitted; a mirror's batches are appended like a replica's. */
      readonly origin?: AppendOrigin;
      readonly onNewProducer?: (producerId: number) => void;
      /** As for `PartitionLog.append`. */
      readonly verification?: VerificationGuard | null;
      /** The broker has just built the batch itself; it is not checked again. */
      readonly isOwnWork?: boolean;
    },
  ): Appended {
    const log = this.leaderLog(-1);
    const { origin = "client" } = options;
    if (options.needsAll) this.#checkReplicas(log);
    if (options.isLeaderAck) this.#checkStillLeader();
    this.#growing(log);
    return this.#appended(
      log,
      log.append(bytes, {
        leaderEpoch: this.#leaderEpoch,
        nowMs: options.nowMs,
        origin,
        produceVersion: options.produceVersion,
        inspected: options.inspected,
        onNewProducer: options.onNewProducer,
        isOwnWork: options.isOwnWork,
        verification: options.verification,
        // A mirror appends several parts in a row, and relies on their offsets.
        mayDefer: origin !== "replica",
      }),
      options.isLeaderAck,
    );
  }

  /**
   * Ends a producer's transaction as its coordinator requests, so that read_committed
   * consumers can continue. If it has already ended, the caller waits for the log end
   * offset, since the marker is before that.
   *
   * @throws {KafkaError} As `leaderLog` and `PartitionLog.appendMarker`;
   * NOT_ENOUGH_REPLICAS.
   */
  appendMarker(end: TransactionEnd, nowMs: number): Appended {
    const log = this.leaderLog(-1);
    if (log.config["mirror.state"] === "copy" && !isInternalTopic(this.topic)) {
      // A mirror topic's source decides how transactions end, and every offset is the
      // source's.
      const none = nothingAppended(log.logEndOffset, log.earliestOffset);
      return this.#appended(log, { ...none, durable: log.settle() });
    }
    this.#checkReplicas(log);
    this.#growing(log);
    const { leaderEpoch } = this.#leadership;
    return this.#appended(
      log,
      log.appendMarker(end, { leaderEpoch, nowMs, mayDefer: true }),
    );
  }

  /**
   * Truncates a mirror topic's partition to an offset, and makes the followers do so.
   * Nothing may be appended before all of them have: the leader epoch stays the same.
   *
   * @throws {KafkaError} As `leaderLog` and `PartitionLog.truncate`.
   */
  async truncateTo(offset: number): Promise<void> {
    const log = this.leaderLog(-1);
    // Remote segments are told apart by leader epoch, which does not change here.
    if (log.remote.isInUse && offset < log.segments.active.baseOffset) {
      throw new KafkaError(
        "POLICY_VIOLATION",
        `Cannot truncate ${log.name} to offset ${offset}: those records may be in tiered storage. ` +
          "To fail back, save the records that only the source has, delete the topic on the source, " +
          "run kq mirror return again, and enable tiering again.",
      );
    }
    const leaderState = this.#leaderState;
    await log.truncate(offset, () => this.#leaderState === leaderState);
    if (this.#leaderState !== leaderState) {
      throw new KafkaError("NOT_LEADER_OR_FOLLOWER");
    }
    this.restartLeadership();
  }

  /** @throws {KafkaError} NOT_ENOUGH_REPLICAS. */
  #checkReplicas(log: PartitionLog): void {
    const { isr } = this.#leadership;
    const isrMin = this.#minIsr(log);
    if (isr.length >= isrMin) return;
    throw new KafkaError(
      "NOT_ENOUGH_REPLICAS",
      `${this.topic}-${this.partition} has ${isr.length} replicas in sync, fewer than min.insync.replicas=${isrMin}.`,
    );
  }

  /** A partition cannot require more replicas than it has; adding replicas do not count yet. */
  #minIsr(log: PartitionLog): number {
    const { replicas, adding } = this.#leadership;
    const count = replicas.length - (adding?.length ?? 0);
    return Math.min(log.config["min.insync.replicas"], count);
  }

  #setLeadership(leadership: Leadership): void {
    this.#leadership = leadership;
    this.#leaderEpoch = leadership.leaderEpoch;
    this.#isLeader = leadership.leaderId === this.#brokerId;
    this.#hasFollowers = leadership.replicas.length > 1;
  }

  /** Called before an append. */
  #growing(log: PartitionLog): void {
    if (!this.#hasFollowers) return;
    this.#leaderState?.growing(
      log.writtenEndOffset,
      this.#context.heardMs,
    );
  }

  /**
   * Records a follower's progress.
   *
   * @param epoch The leader epoch in the follower's request; -1 for none.
   * @throws {KafkaError} UNKNOWN_LEADER_EPOCH if this leader does not know it as a
   * replica, or NOT_LEADER_OR_FOLLOWER if it sent no epoch; as `leaderLog`.
   */
  followerFetched(fetch: FollowerFetch, epoch: number): void {
    const log = this.leaderLog(-1);
    if (this.#hasRestarted(fetch)) return;
    const leaderState = this.#leaderState;
    const nowMs = this.#context.monotonicMs();
    if (leaderState?.fetched(fetch, log.writtenEndOffset, nowMs) !== true) {
      throw new KafkaError(
        epoch >= 0 ? "UNKNOWN_LEADER_EPOCH" : "NOT_LEADER_OR_FOLLOWER",
        `Broker ${fetch.brokerId} is not a known replica of ` +
          `${this.topic}-${this.partition}.`,
      );
    }
    this.#advanceHighWatermark(log);
    this.deleters.wake();
    const { brokerId, endOffset } = fetch;
    // An ISR member that has lost committed records must leave before it can be elected.
    if (
      endOffset < log.highWatermark && this.#leadership.isr.includes(brokerId)
    ) {
      return this.maybeShrinkIsr();
    }
    this.#proposeIsr(
      leaderState.proposeExpand(
        brokerId,
        log.highWatermark,
        this.#joinRules,
      ),
    );
  }

  /** Whether a follower has registered again since it sent a fetch. */
  #hasRestarted({ brokerId, brokerEpoch }: FollowerFetch): boolean {
    return brokerEpoch < this.#context.brokerEpochOf(brokerId);
  }

  /**
   * Proposes a follower that could not join when it last fetched, and is still fetching.
   * With nothing new to report, its requests do not name this partition.
   */
  maybeExpandIsr(): void {
    if (
      this.#leaderState === null || this.#log === null || !this.#hasFollowers
    ) {
      return;
    }
    const { highWatermark } = this.#log;
    const { isFollowing } = this.#context;
    this.#proposeIsr(
      this.#leaderState.proposeAnyExpand(highWatermark, {
        isLive: (id) => this.#joinRules.isLive(id) && isFollowing(this, id),
      }),
    );
  }

  /**
   * Deletes all records before an offset here, and makes the followers do so.
   *
   * @throws {KafkaError} As `leaderLog` and `PartitionLog.deleteRecordsBefore`.
   */
  deleteRecordsBefore(offset: number): void {
    this.leaderLog(-1).deleteRecordsBefore(offset);
    this.sessions.wake();
    if (this.#hasFollowers) this.#context.tellFollowers(this, true);
  }

  /**
   * The lowest log start offset of the live replicas; -1 if one has not reported it yet.
   *
   * @throws {KafkaError} As `leaderLog`.
   */
  lowWatermark(): number {
    const { isLive, isDiskFull } = this.#context;
    return lowWatermark(
      this.leaderLog(-1).earliestOffset,
      this.#leaderState?.followers.values() ?? [],
      // A follower on a full disk deletes too, but sends no fetch that would show it.
      (id) =>
        isLive(id) && (!isDiskFull(id) || this.#leadership.isr.includes(id)),
    );
  }

  /** The set of live brokers has changed: no request waits for an offline one. */
  brokersChanged(): void {
    if (this.#leaderState !== null && this.#log !== null) {
      for (const [id, follower] of this.#leaderState.followers) {
        if (this.#hasRestarted(follower)) this.#leaderState.discardProgress(id);
      }
      this.#advanceHighWatermark(this.#log);
    }
    this.maybeExpandIsr();
    this.deleters.wake();
  }

  /** Stops waiting for replicas that have lagged for too long, and proposes an ISR without them. */
  maybeShrinkIsr(): void {
    if (
      this.#leaderState === null || this.#log === null || !this.#hasFollowers
    ) {
      return;
    }
    this.#advanceHighWatermark(this.#log);
    this.#proposeIsr(
      this.#leaderState.proposeShrink(
        this.#log.writtenEndOffset,
        this.#rules(),
      ),
    );
  }

  /**
   * The controller has confirmed the ISR. A confirmation from an earlier leader epoch
   * is ignored.
   */
  isrConfirmed(
    state: Pick<Leadership, "leaderEpoch" | "partitionEpoch" | "isr">,
  ): void {
    if (state.leaderEpoch !== this.#leadership.leaderEpoch) return;
    this.update({ ...this.#leadership, ...state }, this.#log);
  }

  /** The controller has rejected the proposed ISR, or was unreachable. */
  isrChangeRejected(): void {
    this.#leaderState?.rejected(this.#context.monotonicMs());
    if (this.#log !== null) this.#advanceHighWatermark(this.#log);
  }

  #proposeIsr(isr: readonly number[] | null): void {
    if (isr !== null) this.#context.propose(this, isr);
  }

  #rules() {
    const { monotonicMs, lagMaxMs, isSilent } = this.#context;
    const isLive = this.#isCandidate;
    return { nowMs: monotonicMs(), lagMaxMs: lagMaxMs(), isLive, isSilent };
  }

  /** Advances the high watermark as far as all replicas that count have the log. */
  #advanceHighWatermark(log: PartitionLog): void {
    if (this.#safeEnd <= log.highWatermark) return;
    const end = this.#hasFollowers
      ? this.#leaderState?.highWatermark(
        this.#safeEnd,
        this.#minIsr(log),
        this.#rules(),
      ) ?? null
      : this.#safeEnd;
    if (end !== null) this.#advance(log, end);
  }

  /** Makes appended records visible to readers as soon as allowed. */
  #appended(
    log: PartitionLog,
    result: AppendResult,
    isLeaderAck = false,
  ): Appended {
    const endOffset = result.lastOffset + 1;
    if (isLeaderAck) this.acks.accepted(endOffset);
    if (this.#hasFollowers) this.#tellFollowersWhenWritten(log);
    let durable: Promise<void> | null = null;
    if (result.durable === null) {
      this.#onDurable(log, endOffset, isLeaderAck);
    } else {
      durable = this.#whenDurable(log, result.durable, endOffset, isLeaderAck);
    }
    return {
      baseOffset: result.baseOffset,
      endOffset,
      logAppendTimeMs: result.logAppendTimeMs,
      logStartOffset: result.logStartOffset,
      durable,
    };
  }

  #tellFollowersWhenWritten(log: PartitionLog): void {
    const tell = () => this.#context.tellFollowers(this, true);
    const { written } = log;
    if (written === null) tell();
    else written.then(tell, () => {});
  }

  #whenDurable(
    log: PartitionLog,
    durable: Promise<void>,
    endOffset: number,
    isLeaderAck: boolean,
  ): Promise<void> {
    const leadershipId = this.#leadershipId;
    const { leaderEpoch } = this.#leadership;
    return this.disk.unlessStalled(durable, (hasFailed) => {
      const hasLed = leadershipId === this.#leadershipId &&
        this.#leaderState !== null;
      if (hasLed) this.#onDurable(log, endOffset, isLeaderAck && !hasFailed);
      // As a follower, this broker may have truncated the records by now.
      return hasLed || leaderEpoch === this.#leadership.leaderEpoch
        ? null
        : new KafkaError("NOT_LEADER_OR_FOLLOWER");
    });
  }

  /**
   * Whether the high watermark has reached an offset, so that all replicas have the
   * records before it; for callers that wait for that.
   *
   * @throws {KafkaError} As `leaderLog`: it never will.
   */
  isVisibleYet(endOffset: number): boolean {
    return this.leaderLog(-1).highWatermark >= endOffset;
  }

  /** Whether the high watermark has reached an offset, so that all replicas have the records before it. */
  isVisible(endOffset: number): boolean {
    return this.#log !== null && this.#log.highWatermark >= endOffset;
  }

  /** Called when the records before an offset are as durable here as the topic requires. */
  #onDurable(log: PartitionLog, offset: number, isLeaderAck = false): void {
    if (log !== this.#log || this.#leaderState === null) return;
    const endOffset = Math.min(offset, log.writtenEndOffset);
    if (isLeaderAck) this.acks.acknowledged(endOffset);
    if (endOffset > this.#safeEnd) this.#safeEnd = endOffset;
    this.#advanceHighWatermark(log);
  }

  /** Advances the high watermark, never lowers it, and wakes the waiting requests. */
  #advance(log: PartitionLog, endOffset: number): void {
    if (endOffset <= log.highWatermark) return;
    assert(
      this.#leaderState !== null,
      "Only a leader advances the high watermark",
    );
    log.highWatermark = endOffset;
    if (this.#hasFollowers) this.#context.tellFollowers(this, false);
    this.#wakeAll();
  }

  /** The high watermark that a leader last sent for the current log; `null` if none has. */
  get leaderHighWatermark(): number | null {
    return this.#leaderHighWatermark;
  }

  /** Adopts the leader's high watermark, as a follower. */
  followHighWatermark(endOffset: number): void {
    if (this.#log === null || this.#leaderState !== null) return;
    this.#leaderHighWatermark = endOffset;
    const offset = Math.min(endOffset, this.#log.writtenEndOffset);
    if (offset <= this.#log.highWatermark) return;
    this.#log.highWatermark = offset;
    this.wakeReaders();
  }

  /** What a consumer would get of this partition may have changed. */
  wakeReaders(): void {
    this.sessions.wake();
    this.readers.wakeSoon();
  }

  #wakeAll(): void {
    this.writers.wake();
    this.wakeReaders();
  }
}
