// The leader's side of one follower's fetch session: what it fetches, and what must be
// sent to it.
//
// A follower lists a partition only when its fetch offset has changed. Any event on a
// partition marks it, and a response considers only marked partitions. So the cost
// depends on what changed, not on how many partitions are followed.
//
//   marked   a change that can wait for the next response (a high watermark)
//   urgent   records, or an error: the waiting fetch must be completed
//
// Source: KIP-227 (fetch sessions).

import { PartitionMap } from "../../../platform/base/partition_map.ts";

/** One partition that a follower fetches, as last requested. */
export interface Followed<P> {
  /** The topic's name, or its id if requests have ids. */
  readonly topicKey: string;
  readonly index: number;
  /** `null` if this broker does not know it (yet). */
  partition: P | null;
  fetchOffset: number;
  startOffset: number;
  maxBytes: number;
  currentLeaderEpoch: number;
  lastFetchedEpoch: number;
  /** Whether the partition knows the follower's position, and has only moved its high watermark since. */
  isReported: boolean;
  /** Whether the last records that were sent filled `maxBytes`. */
  hasBacklog: boolean;
  /** Its next records that are being loaded into the page cache. */
  loadingBytes: number;
  /** The high watermark last sent to the follower. */
  sentHighWatermark: number;
  sentStartOffset: number;
}

/** The fields of one partition in a request. */
export type Wanted = Pick<
  Followed<unknown>,
  | "topicKey"
  | "index"
  | "fetchOffset"
  | "startOffset"
  | "maxBytes"
  | "currentLeaderEpoch"
  | "lastFetchedEpoch"
>;

/**
 * One follower's fetch session on this leader. `P` is the owner's handle for a
 * partition.
 */
export class FollowerSession<P> {
  readonly id: number;
  readonly brokerId: number;
  readonly usesTopicIds: boolean;
  expectedEpoch = 1;
  readonly #followed = new PartitionMap<Followed<P>>();
  readonly #byPartition = new Map<P, Followed<P>>();
  readonly #missing = new Set<Followed<P>>();
  /** In the order in which they are sent; the one that last had records comes last. */
  readonly #marked = new Set<Followed<P>>();
  #isUrgent = false;

  constructor(
    id: number,
    brokerId: number,
    { usesTopicIds }: { readonly usesTopicIds: boolean },
  ) {
    this.id = id;
    this.brokerId = brokerId;
    this.usesTopicIds = usesTopicIds;
  }

  get size(): number {
    return this.#followed.size;
  }

  /** Whether a waiting fetch must be completed now. */
  get isUrgent(): boolean {
    return this.#isUrgent;
  }

  /** The partitions that currently have something to send. */
  marked(): Followed<P>[] {
    return [...this.#marked];
  }

  /** Whether the follower fetches a partition in a leader epoch. */
  follows(partition: P, leaderEpoch: number): boolean {
    return this.#byPartition.get(partition)?.currentLeaderEpoch === leaderEpoch;
  }

  /** Applies a request's entry for a partition. */
  want(wanted: Wanted, find: (wanted: Wanted) => P | null): Followed<P> {
    const { topicKey, index } = wanted;
    let followed = this.#followed.get(topicKey, index);
    if (followed === undefined) {
      followed = {
        ...wanted,
        partition: null,
        isReported: false,
        hasBacklog: false,
        loadingBytes: 0,
        sentHighWatermark: -1,
        sentStartOffset: -1,
      };
      this.#followed.set(topicKey, index, followed);
    } else {
      // A follower that starts over, as after a move between log directories, may have
      // discarded the last response. Past this offset, a newer high watermark will follow.
      if (wanted.fetchOffset <= followed.sentHighWatermark) {
        followed.sentHighWatermark = -1;
      }
      // It has had its turn, so it goes behind the partitions that still wait.
      if (wanted.fetchOffset > followed.fetchOffset) {
        this.#marked.delete(followed);
      }
      followed.fetchOffset = wanted.fetchOffset;
      followed.startOffset = wanted.startOffset;
      followed.maxBytes = wanted.maxBytes;
      followed.currentLeaderEpoch = wanted.currentLeaderEpoch;
      followed.lastFetchedEpoch = wanted.lastFetchedEpoch;
    }
    this.#place(followed, find(wanted));
    this.#mark(followed, true);
    return followed;
  }

  forget(topicKey: string, index: number): void {
    const followed = this.#followed.get(topicKey, index);
    if (followed === undefined) return;
    this.#followed.delete(topicKey, index);
    this.#marked.delete(followed);
    this.#missing.delete(followed);
    if (followed.partition !== null) {
      this.#byPartition.delete(followed.partition);
    }
  }

  /** Marks a partition after an event. @returns Whether this follower fetches it. */
  note(partition: P, isUrgent: boolean): boolean {
    const followed = this.#byPartition.get(partition);
    if (followed === undefined) return false;
    this.#mark(followed, isUrgent);
    return true;
  }

  /** Marks all followed partitions for a recheck, although nothing has happened to them. */
  markAll(): void {
    for (const followed of this.#followed.values()) {
      followed.isReported = false;
      this.#mark(followed, false);
    }
  }

  /** Retries the lookup of unknown partitions. @returns Whether one was found. */
  findMissing(find: (wanted: Wanted) => P | null): boolean {
    let isAnyFound = false;
    for (const followed of this.#missing) {
      this.#place(followed, find(followed));
      if (followed.partition === null) continue;
      isAnyFound = true;
      this.#mark(followed, true);
    }
    return isAnyFound;
  }

  /** Records that all of a partition's changes have been sent. */
  sent(
    followed: Followed<P>,
    { highWatermark, startOffset }: {
      readonly highWatermark: number;
      readonly startOffset: number;
    },
    staysMarked = false,
  ): void {
    followed.sentHighWatermark = highWatermark;
    followed.sentStartOffset = startOffset;
    if (!staysMarked) this.#marked.delete(followed);
  }

  /** Clears the urgent flag until the next mark; called when a response is built. */
  settle(): void {
    this.#isUrgent = false;
  }

  #place(followed: Followed<P>, partition: P | null): void {
    if (partition === null) this.#missing.add(followed);
    else if (followed.partition === null) this.#missing.delete(followed);
    if (followed.partition === partition) return;
    if (followed.partition !== null) {
      this.#byPartition.delete(followed.partition);
    }
    followed.partition = partition;
    if (partition !== null) this.#byPartition.set(partition, followed);
  }

  #mark(followed: Followed<P>, isUrgent: boolean): void {
    this.#marked.add(followed);
    if (!isUrgent) return;
    this.#isUrgent = true;
    followed.isReported = false;
  }
}
