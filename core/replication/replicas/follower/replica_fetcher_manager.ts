// Assigns the partitions that this broker follows to fetchers: the configured number
// per leader, each with its own connection. Replicas that are being added get a
// separate set of fetchers, so that records that producers wait for do not queue behind
// their bulk data.

import type { Partition } from "../partition.ts";
import type { PeerBrokers } from "../peer_brokers.ts";
import {
  ReplicaFetcher,
  type ReplicaFetcherOptions,
} from "./replica_fetcher.ts";
import { PausedPartitions } from "./paused_partitions.ts";

interface ReplicaFetcherManagerOptions
  extends Omit<ReplicaFetcherOptions, "holds" | "peers"> {
  /** Separate connections, because a waiting fetch blocks all requests behind it. */
  readonly connect: () => PeerBrokers;
}

/** One of the fetchers of a leader. */
interface Place {
  readonly leaderId: number;
  readonly number: number;
}

/** Starts and stops replica fetchers and assigns followed partitions to them. */
export class ReplicaFetcherManager {
  readonly #options: ReplicaFetcherManagerOptions;
  readonly #holds: PausedPartitions;
  /** By the number of the fetcher. */
  readonly #peers = new Map<number, PeerBrokers>();
  readonly #fetchers = new Map<string, ReplicaFetcher>();
  readonly #places = new Map<Partition, Place>();
  #isClosed = false;

  constructor(options: ReplicaFetcherManagerOptions) {
    this.#options = options;
    this.#holds = new PausedPartitions((partition) => {
      if (!this.#isClosed) this.update(partition);
    });
  }

  /** Follows a partition according to its current state: from its leader, or not at all. */
  update(partition: Partition): void {
    if (this.#isClosed) return;
    const { leaderId } = partition.leadership;
    const isFollower = partition.log !== null && partition.isReplica &&
      !partition.isLeader && leaderId >= 0;
    const place = { leaderId, number: this.#numberOf(partition) };
    const before = this.#places.get(partition);
    if (
      before !== undefined && (!isFollower || keyOf(before) !== keyOf(place))
    ) this.#leave(partition, before);
    if (!isFollower) return;
    this.#places.set(partition, place);
    this.#fetcherAt(place).follow(partition);
  }

  /** The configuration has changed: there may be more fetchers, or fewer. */
  reconfigure(): void {
    for (const [partition, { number }] of [...this.#places]) {
      if (number !== this.#numberOf(partition)) this.update(partition);
    }
  }

  /** Stops following a partition, until `update`. */
  leave(partition: Partition): void {
    const place = this.#places.get(partition);
    if (place !== undefined) this.#leave(partition, place);
  }

  /** Since when a fetch from a broker has had no response; `Infinity` if none waits. */
  waitingSinceMs(leaderId: number): number {
    return this.#fetchers.values().filter((each) => each.leaderId === leaderId)
      .reduce(
        (oldest, each) => Math.min(oldest, each.waitingSinceMs),
        Infinity,
      );
  }

  close(): void {
    this.#isClosed = true;
    for (const fetcher of this.#fetchers.values()) fetcher.close();
    for (const peers of this.#peers.values()) peers.close();
    this.#fetchers.clear();
    this.#places.clear();
  }

  /** Partitions of a topic get consecutive numbers, and therefore different fetchers. */
  #numberOf({ topic, partition, leadership }: Partition): number {
    const { config, brokerId } = this.#options;
    let hash = 0;
    for (let i = 0; i < topic.length; i++) {
      hash = (hash * 31 + topic.charCodeAt(i)) % HASH_LIMIT;
    }
    const count = config()["num.replica.fetchers"];
    const first = leadership.adding?.includes(brokerId) ? count : 0;
    return first + (hash + partition) % count;
  }

  #fetcherAt(place: Place): ReplicaFetcher {
    const key = keyOf(place);
    const known = this.#fetchers.get(key);
    if (known !== undefined) return known;
    const { connect, ...options } = this.#options;
    let peers = this.#peers.get(place.number);
    if (peers === undefined) this.#peers.set(place.number, peers = connect());
    const fetcher = new ReplicaFetcher(place.leaderId, {
      ...options,
      peers,
      holds: this.#holds,
    });
    this.#fetchers.set(key, fetcher);
    return fetcher;
  }

  #leave(partition: Partition, place: Place): void {
    this.#places.delete(partition);
    const fetcher = this.#fetchers.get(keyOf(place));
    fetcher?.remove(partition);
    if (fetcher?.size === 0) {
      fetcher.close();
      this.#fetchers.delete(keyOf(place));
    }
  }
}

/** Far below the range in which sums are inexact. */
const HASH_LIMIT = 1e9 + 7;

function keyOf({ leaderId, number }: Place): string {
  return `${leaderId}/${number}`;
}
