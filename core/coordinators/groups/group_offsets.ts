// The committed offsets of all groups of a shard: group → topic → partition.

import type { Int64 } from "../../platform/base/int64.ts";

/** How far a group has read a partition. */
export interface CommittedOffset {
  readonly offset: Int64;
  /** -1 if the committer did not send it. */
  readonly leaderEpoch: number;
  readonly metadata: string;
  readonly commitTimestampMs: Int64;
  /** When it expires, whatever the retention; -1 if the retention applies. */
  readonly expireTimestampMs: Int64;
}

/** There may be a million, long-lived and changing every second, so they are updated in place. */
type KeptOffset = {
  -readonly [K in keyof CommittedOffset]: CommittedOffset[K];
};

type TopicOffsets = Map<string, Map<number, KeptOffset>>;

/** The offsets of one topic, by group and partition. */
export type OffsetsByGroup = ReadonlyMap<
  string,
  ReadonlyMap<number, CommittedOffset>
>;

const NO_TOPICS: ReadonlyMap<string, ReadonlyMap<number, CommittedOffset>> =
  new Map();

export class GroupOffsets {
  /** By topic, group and partition. */
  readonly #topics = new Map<string, Map<string, Map<number, KeptOffset>>>();
  /** An index of `#topics` by group. Entries of a detached topic are dropped lazily. */
  readonly #groups = new Map<string, TopicOffsets>();
  readonly #commits = new Map<string, { count: number }>();
  /** The number of offsets of each topic. */
  readonly #topicSizes = new Map<string, number>();
  #size = 0;

  /** The number of offsets of all groups. */
  get size(): number {
    return this.#size;
  }

  /** How often an offset of a group was set, since it last had none. */
  commitCountOf(groupId: string): number {
    return this.#commits.get(groupId)?.count ?? 0;
  }

  /** Offsets by topic and partition; empty for a group without offsets. */
  of(
    groupId: string,
  ): ReadonlyMap<string, ReadonlyMap<number, CommittedOffset>> {
    for (const topic of this.#groups.get(groupId)?.keys() ?? []) {
      if (!this.#topics.get(topic)?.has(groupId)) this.#unindex(groupId, topic);
    }
    return this.#groups.get(groupId) ?? NO_TOPICS;
  }

  /** How many offsets a group has. */
  countOf(groupId: string): number {
    let count = 0;
    for (const partitions of this.of(groupId).values()) {
      count += partitions.size;
    }
    return count;
  }

  /** What is committed now; it changes with the next commit, so copy it to keep it. */
  get(
    groupId: string,
    topic: string,
    partition: number,
  ): CommittedOffset | undefined {
    return this.#topics.get(topic)?.get(groupId)?.get(partition);
  }

  /** Stores a copy of a committed offset; `offset` itself is not kept. */
  set(
    groupId: string,
    topic: string,
    partition: number,
    offset: CommittedOffset,
  ): void {
    const commits = this.#commits.get(groupId);
    if (commits === undefined) this.#commits.set(groupId, { count: 1 });
    else commits.count++;
    const partitions = this.#topics.get(topic)?.get(groupId) ??
      this.#addPartitions(groupId, topic);
    const kept = partitions.get(partition);
    if (kept === undefined) {
      partitions.set(partition, { ...offset });
      this.#resize(topic, 1);
      return;
    }
    kept.offset = offset.offset;
    kept.leaderEpoch = offset.leaderEpoch;
    kept.metadata = offset.metadata;
    kept.commitTimestampMs = offset.commitTimestampMs;
    kept.expireTimestampMs = offset.expireTimestampMs;
  }

  delete(groupId: string, topic: string, partition: number): void {
    const groups = this.#topics.get(topic);
    const partitions = groups?.get(groupId);
    if (partitions?.delete(partition)) this.#resize(topic, -1);
    if (partitions !== undefined && partitions.size > 0) return;
    groups?.delete(groupId);
    if (groups?.size === 0) this.#topics.delete(topic);
    this.#unindex(groupId, topic);
  }

  /** Removes all offsets of a topic in constant time, and returns them. */
  detach(topic: string): OffsetsByGroup {
    const groups = this.#topics.get(topic);
    this.#topics.delete(topic);
    this.#resize(topic, -(this.#topicSizes.get(topic) ?? 0));
    return groups ?? new Map();
  }

  hasTopic(topic: string): boolean {
    return this.#topics.has(topic);
  }

  /** Names of the topics that have offsets. */
  topics(): Iterable<string> {
    return this.#topics.keys();
  }

  /** Ids of the groups that have offsets. */
  groupIds(): Iterable<string> {
    return this.#groups.keys().filter((groupId) => this.of(groupId).size > 0);
  }

  #resize(topic: string, change: number): void {
    const size = (this.#topicSizes.get(topic) ?? 0) + change;
    if (size === 0) this.#topicSizes.delete(topic);
    else this.#topicSizes.set(topic, size);
    this.#size += change;
  }

  #addPartitions(groupId: string, topic: string): Map<number, KeptOffset> {
    const partitions = new Map<number, KeptOffset>();
    let groups = this.#topics.get(topic);
    if (groups === undefined) this.#topics.set(topic, groups = new Map());
    groups.set(groupId, partitions);
    let topics = this.#groups.get(groupId);
    if (topics === undefined) this.#groups.set(groupId, topics = new Map());
    topics.set(topic, partitions);
    return partitions;
  }

  #unindex(groupId: string, topic: string): void {
    const topics = this.#groups.get(groupId);
    if (!topics?.delete(topic)) return;
    if (topics.size > 0) return;
    this.#groups.delete(groupId);
    this.#commits.delete(groupId);
  }
}
