// What a coordinator has observed of one group: who holds each partition, the progress in
// each, and the history of its lag. It is a pure state machine.

import { crc32OfText } from "../../../platform/base/crc32.ts";
import type { ClusterEvent } from "../../../platform/logging/event_kinds.ts";
import { PartitionMap } from "../../../platform/base/partition_map.ts";
import { sum } from "../../../platform/base/sum.ts";
import { SECOND_MS } from "../../../platform/base/units.ts";
import type { ClusterImage } from "../../../replication/metadata/cluster_image.ts";
import type { Group } from "../group.ts";
import type { ShardState } from "../shard_state.ts";
import { Departures, RETURN_MS } from "./departures.ts";
import { diagnose } from "./diagnosis.ts";
import { type GroupFacts, WAIT_MS } from "./facts.ts";
import { LagHistory } from "./lag_history.ts";
import {
  clientKeyOf,
  type ConsumerIdentity,
  memberAssignments,
  Owner,
} from "./owner.ts";
import { PartitionProgress, RESTART_MS } from "./partition_progress.ts";

/** Upper bounds of the memory, which a test measures. */
const GROUP_BYTES = 3500;
const TOPIC_BYTES = 800;
const PARTITION_BYTES = 1500;
const OWNER_BYTES = 600;
/** A stall is reported once it has been diagnosed for this long, so that a consumer can recover from an outage. */
const STALL_CONFIRMATION_MS = 9 * SECOND_MS;
const REBALANCE_EVENTS: readonly ClusterEvent["kind"][] = [
  "group-started",
  "rebalance",
  "group-emptied",
  "member-removed",
  "member-replaced",
  "member-returned",
];

interface Place {
  readonly topic: string;
  readonly partition: number;
}

export interface Clocks {
  readonly monotonicMs: number;
  readonly wallMs: number;
}

export class ObservedGroup {
  readonly groupId: string;
  readonly groupKey: number;
  readonly shardState: ShardState;
  readonly partitions: PartitionMap<PartitionProgress> = new PartitionMap();
  readonly history: LagHistory = new LagHistory();
  /** Every topic that has counted in the history. */
  readonly topics: Set<string> = new Set();
  /** When it last had a consumer, and when it was last scanned. */
  activeMs: number;
  scannedMs = -Infinity;
  /** The last time at which the assignment was known; `null` if the members were there before. */
  #assignmentMs: number | null;
  #members = new Map<string, Owner>();
  /** The last consumer that committed without joining. */
  #outsider: Owner | null = null;
  readonly #departures = new Departures();
  /** When a member last joined or left, or the group was seen in a rebalance. */
  #rebalancedMs: number;
  /** Whether it has neither offsets nor a member that is about to return. It then has no lag. */
  #hasClosed = false;
  #isStandingStill = false;
  #stalledSinceMs: number | null = null;
  #reported: { progress: PartitionProgress; committed: number | null } | null =
    null;

  /** @param joinedAfterMs The members joined after this time; `null` if that is unknown. */
  constructor(
    groupId: string,
    shardState: ShardState,
    joinedAfterMs: number | null,
    nowMs: number,
  ) {
    this.groupId = groupId;
    this.groupKey = crc32OfText(groupId) >>> 0;
    this.shardState = shardState;
    this.#assignmentMs = joinedAfterMs;
    // An earlier coordinator may have seen rebalances.
    this.#rebalancedMs = nowMs;
    this.activeMs = nowMs;
  }

  get group(): Group | undefined {
    return this.shardState.groups.get(this.groupId);
  }

  get sizeBytes(): number {
    return sizeOf(this.topics.size, this.partitions.size, this.#ownerCount());
  }

  hasMember(memberId: string): boolean {
    return this.#members.has(memberId);
  }

  /**
   * Reads the group's assignment and offsets.
   *
   * @param reserve Gets the group's new size.
   * @returns `false` if `reserve` has rejected that size, or the group is deleted.
   */
  scan(
    image: Pick<ClusterImage, "topics" | "topicsById">,
    reserve: (sizeBytes: number) => boolean,
    nowMs: number,
  ): boolean {
    const { group } = this;
    if (group === undefined) return false;
    const assignments = memberAssignments(group, image);
    this.scannedMs = nowMs;
    if (!group.isEmpty) {
      this.activeMs = nowMs;
      this.#outsider = null;
    }
    if (assignments === null) {
      this.#rebalancedMs = nowMs;
      return reserve(this.sizeBytes);
    }
    const counts = new Map<string, number>();
    const count = (topic: string): void => {
      const found = image.topics.get(topic);
      if (found !== undefined) counts.set(found.name, found.partitions.length);
    };
    for (const topic of this.shardState.offsets.of(this.groupId).keys()) {
      count(topic);
    }
    // Without a commit, only its members tell which topics a group reads. The next one may begin at the same offsets.
    const { dropoutCount = 0, agoMs = Infinity } =
      this.#departures.facts(nowMs) ?? {};
    const isBetweenMembers = group.isEmpty && counts.size === 0 &&
      agoMs < RESTART_MS;
    if (isBetweenMembers) {
      for (const { topic } of this.partitions.values()) count(topic);
    }
    this.#hasClosed = isBetweenMembers &&
      (dropoutCount === 0 || agoMs >= RETURN_MS);
    const subscribed = new Set<string>();
    for (const { partitions, topics } of assignments) {
      for (const { topic } of partitions) count(topic);
      for (const topic of topics ?? []) subscribed.add(topic);
    }
    subscribed.forEach(count);
    const topicCount = this.topics.union(counts).size;
    const partitionCount = sum([...counts.values()]);
    const ownerCount = group.isEmpty
      ? this.#ownerCount()
      : Math.min(assignments.length, partitionCount);
    if (!reserve(sizeOf(topicCount, partitionCount, ownerCount))) return false;
    this.#setPartitions(counts, nowMs);
    const joinedMs = this.#assignmentMs === null ? null : nowMs;
    const members = new Map<string, Owner>();
    const owners = new Map<PartitionProgress, Owner>();
    for (const member of assignments) {
      for (const { topic, partition } of member.partitions) {
        const progress = this.partitions.get(topic, partition);
        if (progress === undefined || owners.has(progress)) continue;
        const owner = members.get(member.memberId) ??
          this.#members.get(member.memberId) ?? new Owner(member, joinedMs);
        members.set(member.memberId, owner);
        owners.set(progress, owner);
        progress.isMisassigned = member.topics?.has(topic) === false;
      }
    }
    this.#members = members;
    for (const progress of this.partitions.values()) {
      const { owner } = progress;
      if (!owners.has(progress)) {
        progress.isMisassigned = subscribed.has(progress.topic);
      }
      const isOutsider = owner?.identity.memberId === null;
      if (this.#outsider === null) {
        const member = owners.get(progress) ?? null;
        progress.assign(member, this.#assignmentMs, nowMs);
      } else if (!isOutsider) progress.assign(this.#outsider, null, nowMs);
      if (progress.hasConsumer) this.activeMs = nowMs;
      // Commits in transactions show only here.
      progress.commit(this.#offsetIn(progress), !progress.hasConsumer, nowMs);
    }
    this.#assignmentMs = nowMs;
    return true;
  }

  /** @param isByOwner Whether the client is a member, or the consumer that holds the partition. */
  noteCommit(
    { topic, partition }: Place,
    isByOwner: (owner: Owner | null) => boolean,
    nowMs: number,
  ): void {
    const progress = this.partitions.get(topic, partition);
    progress?.commit(
      this.#offsetIn(progress),
      !isByOwner(progress.owner),
      nowMs,
    );
  }

  /** Notes that a client has requested stable offsets, which fails where a transaction has pending ones. */
  noteStableFetch(clientKey: number, nowMs: number): void {
    const { groupId, shardState: { pending } } = this;
    for (const { topic, partition } of pending.of(groupId)) {
      const progress = this.partitions.get(topic, partition);
      const producerId = pending.producerOf(groupId, topic, partition);
      if (progress?.owner?.clientKey === clientKey && producerId !== null) {
        progress.noteUnstable(producerId, nowMs);
      }
    }
  }

  noteEvent(event: ClusterEvent, nowMs: number): void {
    if (!REBALANCE_EVENTS.includes(event.kind)) return;
    this.#rebalancedMs = nowMs;
    this.#departures.note(event, this.#isStandingStill, nowMs);
  }

  /** Notes a consumer that has committed in these partitions without joining. @returns Whether it is new. */
  noteOutsider(
    identity: ConsumerIdentity,
    places: readonly Place[],
    nowMs: number,
  ): boolean {
    const key = clientKeyOf(identity.clientHost, identity.clientId);
    const found = places.flatMap(({ topic, partition }) =>
      this.partitions.get(topic, partition) ?? []
    );
    const known = [this.#outsider, ...found.map(({ owner }) => owner)].find((
      each,
    ) => each?.clientKey === key && each.identity.memberId === null);
    const owner = known ?? new Owner(identity);
    this.#outsider = owner;
    this.activeMs = nowMs;
    for (const progress of found) progress.assign(owner, null, nowMs);
    return owner !== known;
  }

  facts(now: Clocks): GroupFacts {
    const { groupId, shardState: { offsets, pending } } = this;
    return {
      groupId,
      state: this.group?.stateName ?? "Dead",
      departure: this.#departures.facts(now.monotonicMs),
      partitions: Array.from(
        this.#hasClosed ? [] : this.partitions.values(),
        (progress) => {
          const { topic, partition } = progress;
          const stored = offsets.get(groupId, topic, partition);
          return progress.facts(
            stored === undefined
              ? null
              : Math.max(now.wallMs - Number(stored.commitTimestampMs), 0),
            now,
            pending.producerOf(groupId, topic, partition),
          );
        },
      ),
    };
  }

  /** Call it after a sample of all partitions. @returns The event of a stall that has just begun. */
  noteSample(now: Clocks): ClusterEvent | null {
    const byOwner = Map.groupBy(this.partitions.values(), ({ owner }) => owner);
    for (const [owner, own] of byOwner) owner?.noteSample(own, now.monotonicMs);
    if (now.monotonicMs - this.#rebalancedMs < WAIT_MS) {
      for (const progress of this.partitions.values()) progress.excuseRepeats();
    }
    const facts = this.facts(now);
    const lags = facts.partitions.flatMap(({ lag }) => lag ?? []);
    const isKnown = lags.length > 0 &&
      facts.partitions.every(({ end }) => end !== null);
    this.history.add(isKnown ? sum(lags) : null, now.monotonicMs);
    const { kind, isStalled, summary, topic, partition } = diagnose(facts);
    const at = topic === null || partition === null
      ? undefined
      : this.partitions.get(topic, partition);
    // Some applications never commit.
    this.#isStandingStill = isStalled || kind === "not-fetching" ||
      (["not-committing", "not-advancing"].includes(kind) &&
        at !== undefined && at.committed !== null);
    if (!isStalled || at === undefined) {
      this.#stalledSinceMs = null;
      const { progress, committed } = this.#reported ?? {};
      if (
        progress !== undefined &&
        (progress.committed !== committed || progress.lag === 0 ||
          this.partitions.get(progress.topic, progress.partition) !== progress)
      ) this.#reported = null;
      return null;
    }
    this.#stalledSinceMs ??= now.monotonicMs;
    if (
      this.#reported !== null ||
      now.monotonicMs - this.#stalledSinceMs < STALL_CONFIRMATION_MS
    ) return null;
    this.#reported = { progress: at, committed: at.committed };
    return {
      kind: "group-stalled",
      group: this.groupId,
      topic: at.topic,
      cause: summary,
    };
  }

  #ownerCount(): number {
    return new Set(Array.from(this.partitions.values(), ({ owner }) => owner))
      .size;
  }

  #setPartitions(counts: ReadonlyMap<string, number>, nowMs: number): void {
    for (const { topic, partition } of [...this.partitions.values()]) {
      if (partition >= (counts.get(topic) ?? 0)) {
        this.partitions.delete(topic, partition);
      }
    }
    for (const [topic, count] of counts) {
      this.topics.add(topic);
      for (let partition = 0; partition < count; partition++) {
        if (this.partitions.get(topic, partition) !== undefined) continue;
        const committed = this.#offsetIn({ topic, partition });
        this.partitions.set(
          topic,
          partition,
          new PartitionProgress(topic, partition, committed, nowMs),
        );
      }
    }
  }

  /** A client commits a negative offset to mean that it has no position. */
  #offsetIn({ topic, partition }: Place): number | null {
    const offset = this.shardState.offsets.get(this.groupId, topic, partition)
      ?.offset ?? -1;
    return offset < 0
      ? null
      : Math.min(Number(offset), Number.MAX_SAFE_INTEGER);
  }
}

function sizeOf(
  topicCount: number,
  partitionCount: number,
  ownerCount: number,
): number {
  return GROUP_BYTES + topicCount * TOPIC_BYTES +
    partitionCount * PARTITION_BYTES + ownerCount * OWNER_BYTES;
}
