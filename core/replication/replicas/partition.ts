// One partition as this broker sees it: its leadership, this broker's role in it, and the
// requests that wait on it. `roles/transition.ts` lists the roles and their transitions,
// and `roles/leader.ts` appends and advances the high watermark.

import type { PartitionLog } from "../../log/partition_log.ts";
import type { TransactionEnd } from "../../log/producers/check_producer.ts";
import { assert } from "../../platform/base/assert.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { Acknowledgements } from "./acknowledgements.ts";
import type { FollowerFetch } from "./leader/follower_progress.ts";
import type { LeaderState } from "./leader/leader_state.ts";
import { WaitList } from "./purgatory.ts";
import { ReplicaDisk } from "./replica_disk.ts";
import type { BrokerContext, Leadership } from "./roles/context.ts";
import { Follower } from "./roles/follower.ts";
import {
  type Appended,
  Leader,
  type LeaderAppendOptions,
} from "./roles/leader.ts";
import {
  decideTransition,
  keepsHistory,
  type ReplicaUpdate,
} from "./roles/transition.ts";

export type { Appended, Leadership };

export type LeaderContext = BrokerContext<Partition>;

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

const OFFLINE = { name: "offline", log: null } as const;

type Role = typeof OFFLINE | Follower | Leader<Partition>;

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
  /** The broker that holds this replica. */
  readonly brokerId: number;
  readonly #isFenced: () => boolean;
  readonly #assertReady: LeaderCheck | undefined;
  readonly #context: LeaderContext;
  #role: Role = OFFLINE;
  #leadership!: Leadership;
  /** These two follow from `#leadership`, and every append and read needs them. */
  #leaderEpoch = -1;
  #isLeader = false;
  #leadershipId = 0;
  #leadershipStart = { leaderEpoch: -1, offset: 0, atMs: -Infinity };
  #leaderHighWatermark: number | null = null;
  readonly #leaderWallMs = () =>
    this.#context.wallMsOf(this.#leadership.leaderId);

  constructor(identity: PartitionIdentity, leadership: Leadership) {
    this.topic = identity.topic;
    this.topicId = identity.topicId;
    this.partition = identity.partition;
    this.brokerId = identity.brokerId;
    this.#isFenced = identity.isFenced ?? (() => false);
    this.#context = identity.context;
    this.#assertReady = identity.assertReady;
    this.#setLeadership(leadership);
    this.disk = new ReplicaDisk(this, identity.brokerId, identity.context);
  }

  get leadership(): Leadership {
    return this.#leadership;
  }

  /** Whether the controller has elected this broker, even if its log is offline. */
  get isLeader(): boolean {
    return this.#isLeader;
  }

  get isReplica(): boolean {
    return this.#leadership.replicas.includes(this.brokerId);
  }

  /** `null` if this broker has no log of it, or its directory has failed. */
  get log(): PartitionLog | null {
    return this.#role.log;
  }

  /** Counts how often this broker became its leader: in between, other leaders may have written. */
  get leadershipId(): number {
    return this.#leadershipId;
  }

  /** The leader epoch, the log end offset and the monotonic time when this broker last began to lead. */
  get leadershipStart(): {
    readonly leaderEpoch: number;
    readonly offset: number;
    readonly atMs: number;
  } {
    return this.#leadershipStart;
  }

  /** This broker's leader state; `null` if it is not the leader. */
  get leaderState(): LeaderState | null {
    return this.#leader?.state ?? null;
  }

  get #leader(): Leader<Partition> | null {
    return this.#role.name === "leader" ? this.#role : null;
  }

  /**
   * Applies the controller's state, and the log if this broker has one. A state that is
   * older than the known one changes nothing.
   */
  update(leadership: Leadership, log: PartitionLog | null): void {
    const before = this.#leadership;
    const after = leadership.partitionEpoch < before.partitionEpoch
      ? before
      : leadership;
    const update: ReplicaUpdate = {
      brokerId: this.brokerId,
      role: this.#role.name,
      before,
      after,
      hasLog: log !== null,
      isLogChanged: log !== this.#role.log,
    };
    this.#setLeadership(after);
    if (update.isLogChanged) {
      this.acks.logReplaced(log?.logEndOffset ?? 0);
      this.#leaderHighWatermark = null;
    }
    const transition = decideTransition(update);
    switch (transition) {
      case "becomeOffline":
        this.#setRole(OFFLINE);
        break;
      case "becomeFollower":
        this.#becomeFollower(log!, this.isCompared && keepsHistory(update));
        break;
      case "becomeLeader":
        this.#becomeLeader(log!);
        break;
      case "startLeaderEpoch":
        this.#leader!.startLeaderEpoch();
        break;
    }
    if (this.#role.name !== "offline") this.#role.update();
    this.deleters.wake();
    if (transition !== "stay") this.#announceRole();
  }

  #setLeadership(leadership: Leadership): void {
    this.#leadership = leadership;
    this.#leaderEpoch = leadership.leaderEpoch;
    this.#isLeader = leadership.leaderId === this.brokerId;
  }

  #setRole(role: Role): void {
    this.#leader?.resign();
    this.#role = role;
  }

  #becomeFollower(log: PartitionLog, isCompared: boolean): void {
    log.leaderClock = this.#leaderWallMs;
    this.#setRole(new Follower(log, isCompared));
  }

  #becomeLeader(log: PartitionLog): void {
    log.leaderClock = null;
    log.assignLeaderEpoch(this.#leaderEpoch);
    // Any use of a log can fail its directory, which updates this partition at once.
    if (!log.isOnline) return this.#setRole(OFFLINE);
    const leader = new Leader<Partition>(this, log, this.#context);
    this.#setRole(leader);
    this.#leadershipId += 1;
    this.#leadershipStart = {
      leaderEpoch: this.#leaderEpoch,
      offset: log.logEndOffset,
      atMs: this.#context.monotonicMs(),
    };
    this.acks.leadershipStarted();
    leader.settle();
  }

  /** Makes followers and waiting requests check the partition again. */
  #announceRole(): void {
    this.#context.tellFollowers(this, true);
    this.wakeAll();
  }

  /** The leader's log was truncated or replaced within its leader epoch: followers' progress no longer counts. */
  restartLeadership(): void {
    assert(this.#leader !== null, "Only a leader restarts its leadership");
    this.#becomeLeader(this.#leader.log);
    this.#leader?.update();
    this.#announceRole();
  }

  /** The partition is gone: all waiting requests recheck and find nothing. */
  close(): void {
    this.#setRole(OFFLINE);
    this.#setLeadership({ ...this.#leadership, leaderId: -1, replicas: [] });
    this.deleters.wake();
    this.#announceRole();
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
    return this.#servingLeader(currentLeaderEpoch).log;
  }

  /** @throws {KafkaError} As `leaderLog`. */
  #servingLeader(currentLeaderEpoch = -1): Leader<Partition> {
    const log = this.replicaLog(currentLeaderEpoch);
    const leader = this.#leader;
    if (leader === null || this.#isFenced() || leader.mayBeReplaced) {
      throw KafkaError.withoutStack("NOT_LEADER_OR_FOLLOWER");
    }
    this.#assertReady?.(this, log);
    return leader;
  }

  /** Whether another broker may have become leader without this one knowing. */
  get mayBeReplaced(): boolean {
    return this.#leader?.mayBeReplaced ?? this.#context.isCutOff();
  }

  /**
   * The log that this broker holds, as leader or follower.
   *
   * @throws {KafkaError} As `leaderLog`.
   */
  replicaLog(currentLeaderEpoch: number): PartitionLog {
    const { log } = this.#role;
    const leaderEpoch = this.#leaderEpoch;
    // Checked first: whichever broker leads now, this broker's replica is offline.
    if (log === null && this.isReplica) {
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
    if (log === null) {
      throw KafkaError.withoutStack("NOT_LEADER_OR_FOLLOWER");
    }
    return log;
  }

  /**
   * Appends what a client or a coordinator sent, and makes it visible to readers as soon
   * as allowed. The bytes may be modified by this call, and are not used after it
   * returns.
   *
   * @throws {KafkaError} As `leaderLog` and the log's `append` do; with
   * `needsAll`, NOT_ENOUGH_REPLICAS.
   */
  append(bytes: Uint8Array, options: LeaderAppendOptions): Appended {
    return this.#servingLeader().append(bytes, options);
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
    return this.#servingLeader().appendMarker(end, nowMs);
  }

  /**
   * Returns an empty append at the log end offset, to wait for all earlier records.
   *
   * @throws {KafkaError} As `leaderLog`.
   */
  appendNothing(): Appended {
    return this.#servingLeader().appendNothing();
  }

  /**
   * Truncates the leader's log to an offset, and makes the followers do so. Nothing may be
   * appended before all of them have: the leader epoch stays the same.
   *
   * @throws {KafkaError} As `leaderLog` and `PartitionLog.truncate`.
   */
  async truncateTo(offset: number): Promise<void> {
    const { log, state } = this.#servingLeader();
    await log.truncate(offset, () => this.leaderState === state);
    if (this.leaderState !== state) {
      throw new KafkaError("NOT_LEADER_OR_FOLLOWER");
    }
    this.restartLeadership();
  }

  /**
   * Deletes all records before an offset here, and makes the followers do so.
   *
   * @throws {KafkaError} As `leaderLog` and `PartitionLog.deleteRecordsBefore`.
   */
  deleteRecordsBefore(offset: number): void {
    this.#servingLeader().deleteRecordsBefore(offset);
  }

  /**
   * The lowest log start offset of the live replicas; -1 if one has not reported it yet.
   *
   * @throws {KafkaError} As `leaderLog`.
   */
  lowWatermark(): number {
    return this.#servingLeader().lowWatermark();
  }

  /**
   * Records a follower's progress.
   *
   * @param epoch The leader epoch in the follower's request; -1 for none.
   * @throws {KafkaError} UNKNOWN_LEADER_EPOCH if this leader does not know it as a
   * replica, or NOT_LEADER_OR_FOLLOWER if it sent no epoch; as `leaderLog`.
   */
  followerFetched(fetch: FollowerFetch, epoch: number): void {
    this.#servingLeader().followerFetched(fetch, epoch);
  }

  /** On the leader, proposes a follower that could not join the ISR when it last fetched. */
  maybeExpandIsr(): void {
    this.#leader?.maybeExpandIsr();
  }

  /** On the leader, proposes an ISR without the followers that must leave it. */
  maybeShrinkIsr(): void {
    this.#leader?.maybeShrinkIsr();
  }

  /**
   * The controller has confirmed the ISR. A confirmation from an earlier leader epoch
   * is ignored.
   */
  isrConfirmed(
    state: Pick<Leadership, "leaderEpoch" | "partitionEpoch" | "isr">,
  ): void {
    if (state.leaderEpoch !== this.#leadership.leaderEpoch) return;
    this.update({ ...this.#leadership, ...state }, this.log);
  }

  /** The controller has rejected the proposed ISR, or was unreachable. */
  isrChangeRejected(): void {
    this.#leader?.isrChangeRejected();
  }

  /** The set of live brokers has changed: no request waits for an offline one. */
  brokersChanged(): void {
    this.#leader?.brokersChanged();
    this.deleters.wake();
  }

  /** Whether this leader has accepted records with acks=1 that a member of the ISR lacks. */
  get hasUnreplicatedAcks(): boolean {
    return this.#leader?.hasUnreplicatedAcks ?? false;
  }

  /** Whether a registered broker's replica is outside the ISR, and so may be catching up. */
  get hasLaggingReplica(): boolean {
    const { replicas, isr } = this.#leadership;
    const { isLive, isSilent } = this.#context;
    return replicas.some((id) =>
      !isr.includes(id) && (isLive(id) || isSilent(id))
    );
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
    const { log } = this.#role;
    return log !== null && log.highWatermark >= endOffset;
  }

  /** Whether this replica is known to have the same history as the leader's. */
  get isCompared(): boolean {
    const role = this.#role;
    return role.name === "follower" ? role.isCompared : role.name === "leader";
  }

  /** A comparison with the current leader's log has found no difference. */
  markCompared(): void {
    if (this.#role.name === "follower") this.#role.markCompared();
  }

  /** The high watermark that a leader last sent for the current log; `null` if none has. */
  get leaderHighWatermark(): number | null {
    return this.#leaderHighWatermark;
  }

  /** Adopts the leader's high watermark, as a follower. */
  followHighWatermark(endOffset: number): void {
    if (this.#role.name !== "follower") return;
    this.#leaderHighWatermark = endOffset;
    if (this.#role.followHighWatermark(endOffset)) this.wakeReaders();
  }

  /** What a consumer would get of this partition may have changed. */
  wakeReaders(): void {
    this.sessions.wake();
    this.readers.wakeSoon();
  }

  /** The high watermark or the role has changed. */
  wakeAll(): void {
    this.writers.wake();
    this.wakeReaders();
  }
}
