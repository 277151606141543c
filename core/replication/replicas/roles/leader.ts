// A replica that leads: it appends, advances the high watermark, and proposes ISR changes.
//
// The high watermark is the limit of what consumers may see. It follows the log end offset
// as far as all in-sync replicas have the records. The leader's own records count once
// they are written, and once all up to them that wait for the disk are durable. Followers get
// only what is written, so their progress is measured against that.

import { ignore } from "../../../platform/base/ignore.ts";
import {
  durabilityOf,
  LARGE_BYTES,
} from "../../../log/journal/journal_rules.ts";
import { type AppendResult, nothingAppended } from "../../../log/log_parts.ts";
import type { PartitionLog } from "../../../log/partition_log.ts";
import type { InspectedAppend } from "../../../log/prepare_append.ts";
import type { TransactionEnd } from "../../../log/producers/check_producer.ts";
import type { AppendOrigin } from "../../../log/producers/producer_state.ts";
import type { VerificationGuard } from "../../../log/producers/verifications.ts";
import { assert } from "../../../platform/base/assert.ts";
import { hasProducerId } from "../../../platform/record/batch_header.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type { FollowerFetch } from "../leader/follower_progress.ts";
import { LeaderState } from "../leader/leader_state.ts";
import { lowWatermark } from "../leader/low_watermark.ts";
import type { LeaderFacts } from "../leader/standing.ts";
import type { BrokerContext, LedPartition } from "./context.ts";
import { minIsrInForce } from "../../../platform/config/broker/replication_defaults.ts";

export interface LeaderAppendOptions {
  readonly nowMs: number;
  readonly produceVersion?: number;
  readonly inspected?: InspectedAppend;
  /** The producer requires all in-sync replicas. */
  readonly needsAll: boolean;
  /** The producer is acknowledged by the leader only (acks=1). */
  readonly isLeaderAck?: boolean;
  /** The producer is no broker, and repeats a write whose outcome it does not know. */
  readonly isFromClient?: boolean;
  /** A client if omitted; `replica` for batches that keep their offsets. */
  readonly origin?: AppendOrigin;
  readonly onNewProducer?: (producerId: number) => void;
  /** As for `PartitionLog.append`. */
  readonly verification?: VerificationGuard | null;
  /** The broker has just built the batch itself; it is not checked again. */
  readonly isOwnWork?: boolean;
  /** Losing the records would change no outcome, so even `needsAll` waits for no disk. */
  readonly isRedundant?: boolean;
}

export interface Appended {
  readonly baseOffset: number;
  /** One past the last record; what the high watermark has to reach for acks=all. */
  readonly endOffset: number;
  /** -1 if the records keep their own timestamps. */
  readonly logAppendTimeMs: number;
  readonly logStartOffset: number;
  /** How many records have no key; -1 if they were not counted. */
  readonly keylessCount: number;
  /**
   * To wait for before the append is acknowledged; `null` if it is already as durable
   * here as the topic requires.
   */
  readonly durable: Promise<void> | null;
}

/** Which replicas must have an append before its producer gets a response. */
type Acks = "none" | "leader" | "all";

/** The leader role, for one log. It lasts through consecutive leader epochs of this broker. */
export class Leader<P extends LedPartition> {
  readonly name = "leader";
  readonly log: PartitionLog;
  readonly #partition: P;
  readonly #brokerId: number;
  readonly #context: BrokerContext<P>;
  #state: LeaderState;
  /** These two follow from the partition's leadership, and every append needs them. */
  #leaderEpoch = -1;
  #hasFollowers = false;
  /** Set when the role ends. Writes may still complete after that. */
  #hasResigned = false;

  /** The log must have the leader epoch. Call `settle` and `update` once the partition has this role. */
  constructor(partition: P, log: PartitionLog, context: BrokerContext<P>) {
    this.log = log;
    this.#partition = partition;
    this.#brokerId = partition.leadership.leaderId;
    this.#context = context;
    this.#state = this.#newEpoch(null);
  }

  /** The followers' progress and the ISR in the current leader epoch. */
  get state(): LeaderState {
    return this.#state;
  }

  startLeaderEpoch(): void {
    this.log.assignLeaderEpoch(this.#partition.leadership.leaderEpoch);
    this.#state = this.#newEpoch(this.#state);
  }

  #newEpoch(former: LeaderState | null): LeaderState {
    return new LeaderState({
      brokerId: this.#brokerId,
      state: this.#partition.leadership,
      epochStartOffset: this.log.logEndOffset,
      nowMs: this.#context.monotonicMs(),
      former,
    });
  }

  /** The log's existing records count once they are as durable as new appends. */
  settle(): void {
    const endOffset = this.log.logEndOffset;
    this.log.settle()?.then(() => this.#onDurable(endOffset, "none"), ignore);
  }

  /** Applies the partition's leadership, which is of the current leader epoch. */
  update(): void {
    const { leadership } = this.#partition;
    assert(
      !this.#hasResigned && leadership.leaderId === this.#brokerId,
      "Only the elected broker has the leader role",
    );
    this.#leaderEpoch = leadership.leaderEpoch;
    this.#hasFollowers = leadership.replicas.length > 1;
    this.#state.update(leadership, this.#context.monotonicMs());
    this.#advanceHighWatermark();
    this.maybeExpandIsr();
  }

  resign(): void {
    this.#hasResigned = true;
  }

  /** Appends records; `Partition.append` lists the errors. */
  append(bytes: Uint8Array, options: LeaderAppendOptions): Appended {
    const { origin = "client", isLeaderAck = false } = options;
    if (options.needsAll) this.#checkReplicas();
    const isPlain = this.#hasFollowers && options.needsAll &&
      options.isFromClient === true && !hasProducerId(bytes);
    // A new leader could lack a write with acks=1, and would not recognize the retry of a plain one.
    if (
      (isPlain || isLeaderAck && this.#hasFollowers) &&
      this.#context.isHandingOver(this.#partition)
    ) {
      throw KafkaError.withoutStack("NOT_LEADER_OR_FOLLOWER");
    }
    if (isLeaderAck) this.#checkStillLeader();
    this.#growing();
    // A replay would have to set aside what follows a large append that is not synced.
    const skipsSync = !options.needsAll ||
      options.isRedundant === true && bytes.length < LARGE_BYTES;
    const appended = this.#appended(
      this.log.append(bytes, {
        leaderEpoch: this.#leaderEpoch,
        nowMs: options.nowMs,
        origin,
        produceVersion: options.produceVersion,
        inspected: options.inspected,
        onNewProducer: options.onNewProducer,
        isOwnWork: options.isOwnWork,
        verification: options.verification,
        skipsSync,
        // Batches that keep their offsets come in several parts, each after the last.
        mayDefer: origin !== "replica",
      }),
      !skipsSync ? "all" : isLeaderAck ? "leader" : "none",
    );
    if (isPlain) this.#partition.acks.acceptedPlain(appended.endOffset);
    return appended;
  }

  appendMarker(end: TransactionEnd, nowMs: number): Appended {
    this.#checkReplicas();
    this.#growing();
    const leaderEpoch = this.#leaderEpoch;
    return this.#appended(
      this.log.appendMarker(end, { leaderEpoch, nowMs, mayDefer: true }),
      "all",
    );
  }

  appendNothing(): Appended {
    const { log } = this;
    const none = nothingAppended(log.logEndOffset, log.earliestOffset);
    return this.#appended({ ...none, durable: log.settle() }, "all");
  }

  /** @throws {KafkaError} NOT_ENOUGH_REPLICAS. */
  #checkReplicas(): void {
    const { isr } = this.#partition.leadership;
    const isrMin = this.#minIsr();
    if (isr.length >= isrMin) return;
    throw new KafkaError(
      "NOT_ENOUGH_REPLICAS",
      `${this.log.name} has an ISR of ${isr.length}, smaller than min.insync.replicas=${isrMin}.`,
    );
  }

  /** A partition cannot require more replicas than it has; adding replicas do not count yet. */
  #minIsr(): number {
    const { leadership } = this.#partition;
    const count = leadership.replicas.length - (leadership.adding?.length ?? 0);
    return Math.min(minIsrInForce(this.log.config, leadership), count);
  }

  /** @throws {KafkaError} NOT_LEADER_OR_FOLLOWER if a pause or a stalled disk may have cost the leadership. */
  #checkStillLeader(): void {
    if (!this.#hasFollowers) return;
    const { wasPaused } = this.#context;
    const partition = this.#partition;
    const isInDoubt = (wasPaused() || partition.disk.hasStalledInThisEpoch) &&
      partition.leadership.isr.some((id) =>
        id !== this.#brokerId && !this.#isFollowing(id)
      );
    if (isInDoubt) throw new KafkaError("NOT_LEADER_OR_FOLLOWER");
  }

  readonly #isFollowing = (brokerId: number): boolean =>
    this.#context.isFollowing(this.#partition, brokerId);

  /** Called before an append. */
  #growing(): void {
    if (!this.#hasFollowers) return;
    this.#state.growing(this.log.writtenEndOffset, this.#context.heardMs);
  }

  /** Makes appended records visible to readers as soon as allowed. */
  #appended(result: AppendResult, acks: Acks): Appended {
    const endOffset = result.lastOffset + 1;
    if (acks === "leader") this.#partition.acks.accepted(endOffset);
    if (this.#hasFollowers) {
      const { written } = this.log;
      if (written === null) this.#wakeFollowers();
      else written.then(this.#wakeFollowers, ignore);
    }
    const { log } = this;
    const isAwaited = acks === "all" &&
      (result.sizeBytes > 0 || result.isDuplicate) &&
      durabilityOf(log.topic, log.config, false) === "awaited";
    const awaitedIn = isAwaited ? log.durableEnd.truncationCount : -1;
    let durable: Promise<void> | null = null;
    if (result.durable === null) this.#onDurable(endOffset, acks, awaitedIn);
    else {
      durable = this.#whenDurable(result.durable, endOffset, acks, awaitedIn);
    }
    return {
      baseOffset: result.baseOffset,
      endOffset,
      logAppendTimeMs: result.logAppendTimeMs,
      logStartOffset: result.logStartOffset,
      keylessCount: result.keylessCount,
      durable,
    };
  }

  readonly #wakeFollowers = (): void =>
    this.#context.tellFollowers(this.#partition, true);

  #whenDurable(
    durable: Promise<void>,
    endOffset: number,
    acks: Acks,
    awaitedIn: number,
  ): Promise<void> {
    const leaderEpoch = this.#leaderEpoch;
    return this.#partition.disk.unlessStalled(durable, (hasFailed) => {
      const isLeading = !this.#hasResigned;
      this.#onDurable(endOffset, hasFailed ? "none" : acks, awaitedIn);
      // As a follower, this broker may have truncated the records by now.
      return isLeading || leaderEpoch === this.#partition.leadership.leaderEpoch
        ? null
        : new KafkaError("NOT_LEADER_OR_FOLLOWER");
    });
  }

  /**
   * Called when the records before an offset are as durable here as the topic requires.
   *
   * @param awaitedIn For a write that waited for the disk, the log's `truncationCount` when it was appended.
   */
  #onDurable(offset: number, acks: Acks, awaitedIn = -1): void {
    const { log } = this;
    const { durableEnd } = log;
    assert(
      awaitedIn !== durableEnd.truncationCount || offset <= durableEnd.offset ||
        !log.isOpen,
      "No acks=all response passes the durable end offset",
    );
    if (this.#hasResigned) return;
    const endOffset = Math.min(offset, log.writtenEndOffset);
    if (acks === "leader") this.#partition.acks.acknowledged(endOffset);
    this.#advanceHighWatermark();
    // A write with acks=1 becomes visible only after the earlier ones that wait for the disk.
    if (log.safeEndOffset >= endOffset || !log.isOpen) return;
    log.whenDurable()?.then(() => this.#onDurable(endOffset, "none"), ignore);
  }

  /** Advances the high watermark as far as all replicas that count have the log. */
  #advanceHighWatermark(): void {
    const { log } = this;
    const safeEnd = log.safeEndOffset;
    if (safeEnd <= log.highWatermark) return;
    const offset = this.#hasFollowers
      ? this.#state.highWatermark(this.#facts(safeEnd))
      : safeEnd;
    if (offset === null || offset <= log.highWatermark) return;
    assert(!this.#hasResigned, "Only a leader advances the high watermark");
    log.advanceHighWatermark(offset);
    if (this.#hasFollowers) this.#context.tellFollowers(this.#partition, false);
    this.#partition.wakeAll();
  }

  #facts(
    leaderEnd: number,
    isFetching: LeaderFacts["isFetching"] = null,
  ): LeaderFacts {
    return {
      nowMs: this.#context.monotonicMs(),
      lagMaxMs: this.#context.lagMaxMs(),
      isrMin: this.#minIsr(),
      leaderEnd,
      highWatermark: this.log.highWatermark,
      brokers: this.#context,
      isFetching,
    };
  }

  /** Records a follower's progress; `Partition.followerFetched` lists the errors. */
  followerFetched(fetch: FollowerFetch, epoch: number): void {
    if (this.#hasRestarted(fetch)) return;
    const { log } = this;
    const { brokerId, endOffset } = fetch;
    const nowMs = this.#context.monotonicMs();
    if (!this.#state.fetched(fetch, log.writtenEndOffset, nowMs)) {
      throw new KafkaError(
        epoch >= 0 ? "UNKNOWN_LEADER_EPOCH" : "NOT_LEADER_OR_FOLLOWER",
        `Broker ${brokerId} is not a known replica of ${log.name}.`,
      );
    }
    this.#advanceHighWatermark();
    this.#partition.deleters.wake();
    if (!this.#state.isr.includes(brokerId)) {
      const facts = this.#facts(log.writtenEndOffset);
      this.#propose(this.#state.proposeExpand(brokerId, facts));
    } else if (endOffset < log.highWatermark) {
      // An ISR member that has lost committed records must leave before it can be elected.
      this.maybeShrinkIsr();
    }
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
    if (!this.#hasFollowers) return;
    const facts = this.#facts(this.log.writtenEndOffset, this.#isFollowing);
    this.#propose(this.#state.proposeAnyExpand(facts));
  }

  /** Stops waiting for replicas that have lagged for too long, and proposes an ISR without them. */
  maybeShrinkIsr(): void {
    if (!this.#hasFollowers) return;
    this.#advanceHighWatermark();
    const facts = this.#facts(this.log.writtenEndOffset);
    this.#propose(this.#state.proposeShrink(facts));
  }

  #propose(isr: readonly number[] | null): void {
    if (isr !== null) this.#context.propose(this.#partition, isr);
  }

  isrChangeRejected(): void {
    this.#state.rejected(this.#context.monotonicMs());
    this.#advanceHighWatermark();
  }

  /** Discards the progress of followers that have registered again. */
  brokersChanged(): void {
    for (const [id, follower] of this.#state.followers) {
      if (this.#hasRestarted(follower)) this.#state.discardProgress(id);
    }
    this.#advanceHighWatermark();
    this.maybeExpandIsr();
  }

  deleteRecordsBefore(offset: number): void {
    this.log.deleteRecordsBefore(offset);
    this.#partition.sessions.wake();
    if (this.#hasFollowers) this.#wakeFollowers();
  }

  lowWatermark(): number {
    const { isLive, isDiskFull } = this.#context;
    return lowWatermark(
      this.log.earliestOffset,
      this.#state.followers.values(),
      // A follower on a full disk deletes too, but sends no fetch that would show it.
      (id) => isLive(id) && (!isDiskFull(id) || this.#state.isr.includes(id)),
    );
  }

  /** Whether a member of the ISR lacks records that were accepted with acks=1. */
  get hasUnreplicatedAcks(): boolean {
    const endOffset = this.#partition.acks.acceptedEndOffset;
    const { isr, followers } = this.#state;
    return isr.some((id) =>
      (followers.get(id)?.endOffset ?? Infinity) < endOffset
    );
  }

  /** Any broker that may have become leader is in the ISR, and no longer fetches from this one. */
  get mayBeReplaced(): boolean {
    if (!this.#context.isCutOff()) return false;
    const isr = new Set(this.#state.isr).union(new Set(this.#state.proposed));
    isr.delete(this.#brokerId);
    return isr.size === 0 ||
      this.log.config["unclean.leader.election.enable"] ||
      ![...isr].every(this.#isFollowing);
  }
}
