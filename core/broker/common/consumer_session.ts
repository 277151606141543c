// One consumer's fetch session: what it fetches, and which of those partitions need a read.
//
// A partition is idle if the consumer is at its high watermark and has been sent that.
// It is then not read until it changes, so a fetch costs what has changed, not what the
// session holds. Some changes notify no partition: a revoked ACL, retention, a fenced
// broker. For those, all partitions are read again from time to time.

import { PartitionMap } from "../../platform/base/partition_map.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import {
  WaitList,
  type Watcher,
} from "../../replication/replicas/purgatory.ts";

/** As often as a consumer without records fetches by default. */
export const RECHECK_MS = 500;

/** One partition that a reader wants, as it last said. */
export interface WantedPartition {
  /** The topic's name, or its id where the request has ids. */
  readonly topicKey: string;
  readonly partition: number;
  readonly fetchOffset: number;
  readonly maxBytes: number;
  /** -1 if the reader does not care. */
  readonly currentLeaderEpoch: number;
  readonly lastFetchedEpoch: number;
  /** The name that the topic's id stood for when it was last found. */
  knownAs?: string;
  /** Whether this broker knew the partition at the last read. */
  wasFound?: boolean;
}

/** What a response says of a partition, as far as sessions care. */
export interface ResponsePartition {
  readonly errorCode: number;
  readonly highWatermark: number;
  readonly logStartOffset: number;
  readonly recordBytes: number;
  readonly hasDivergingEpoch: boolean;
  /** Whether the reader is sent to another replica. */
  readonly isRedirected?: boolean;
}

/** A partition of a session, with the state last read and last sent. */
class SessionPartition implements WantedPartition, Watcher {
  readonly topicKey: string;
  readonly partition: number;
  fetchOffset = -1;
  maxBytes = 0;
  currentLeaderEpoch = -1;
  lastFetchedEpoch = -1;
  knownAs: string | undefined = undefined;
  wasFound = false;
  /** Lower ranks are read first. */
  rank = 0;
  isListed = false;
  isForgotten = false;
  sentHighWatermark = -1;
  sentLogStartOffset = -1;
  /** `null` unless the last read was without error, and still holds. */
  readHighWatermark: number | null = null;
  readLogStartOffset = -1;
  #watched: WaitList | null = null;
  readonly #onChange: (partition: SessionPartition) => void;

  constructor(
    { topicKey, partition }: WantedPartition,
    onChange: (partition: SessionPartition) => void,
  ) {
    this.topicKey = topicKey;
    this.partition = partition;
    this.#onChange = onChange;
  }

  get isIdle(): boolean {
    return this.#watched !== null &&
      this.readHighWatermark === this.fetchOffset &&
      this.readHighWatermark === this.sentHighWatermark &&
      this.readLogStartOffset === this.sentLogStartOffset;
  }

  watch(watchers: WaitList | null): void {
    if (watchers === this.#watched) return;
    this.#watched?.delete(this);
    this.#watched = watchers;
    watchers?.add(this);
  }

  changed(): void {
    this.#watched = null;
    this.#onChange(this);
  }
}

export class ConsumerSession {
  readonly id: number;
  readonly usesTopicIds: boolean;
  /** The fetch that waits, if one does. */
  readonly waiting: WaitList = new WaitList();
  expectedEpoch = 1;
  usedMs: number;
  readonly #partitions = new PartitionMap<SessionPartition>();
  /** Includes all partitions that are not idle. */
  #listed: SessionPartition[] = [];
  #lastRank = 0;
  #checkedMs: number;
  #isClosed = false;

  constructor(id: number, usesTopicIds: boolean, nowMs: number) {
    this.id = id;
    this.usesTopicIds = usesTopicIds;
    this.usedMs = this.#checkedMs = nowMs;
  }

  get size(): number {
    return this.#partitions.size;
  }

  /** A closed session watches no partition, so its fetch must not wait. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Takes over what a request says of a partition. A new one is read last. */
  want(wanted: WantedPartition): void {
    const { topicKey, partition } = wanted;
    let known = this.#partitions.get(topicKey, partition);
    if (known === undefined) {
      known = new SessionPartition(wanted, this.#changed);
      known.rank = ++this.#lastRank;
      this.#partitions.set(topicKey, partition, known);
    }
    const isSameEpoch =
      known.currentLeaderEpoch === wanted.currentLeaderEpoch &&
      known.lastFetchedEpoch === wanted.lastFetchedEpoch;
    if (!isSameEpoch) known.readHighWatermark = null;
    known.fetchOffset = wanted.fetchOffset;
    known.maxBytes = wanted.maxBytes;
    known.currentLeaderEpoch = wanted.currentLeaderEpoch;
    known.lastFetchedEpoch = wanted.lastFetchedEpoch;
    this.#list(known);
  }

  forget(topicKey: string, partition: number): void {
    const known = this.#partitions.get(topicKey, partition);
    if (known === undefined) return;
    this.#partitions.delete(topicKey, partition);
    known.isForgotten = true;
    known.watch(null);
  }

  /** The partitions that are not idle, in the order in which to read them. */
  toRead(nowMs: number): readonly WantedPartition[] {
    if (nowMs - this.#checkedMs >= RECHECK_MS) {
      this.#checkedMs = nowMs;
      for (const each of this.#partitions.values()) {
        each.readHighWatermark = null;
        this.#list(each);
      }
    }
    const listed = this.#listed.filter((each) =>
      each.isListed = !each.isIdle && !each.isForgotten
    );
    if (listed.length > 1) listed.sort(byRank);
    this.#listed = listed;
    return listed.slice();
  }

  /** @param watchers Of the partition; `null` if this broker does not know it. */
  wasRead(
    wanted: WantedPartition,
    read: ResponsePartition,
    watchers: WaitList | null,
  ): void {
    const known = wanted as SessionPartition;
    known.readHighWatermark = isPlain(read) ? read.highWatermark : null;
    known.readLogStartOffset = read.logStartOffset;
    known.watch(this.#isClosed ? null : watchers);
  }

  /** Whether a read belongs in the response. If so, it counts as sent. */
  send(
    wanted: WantedPartition,
    read: ResponsePartition,
    isFull: boolean,
  ): boolean {
    const known = wanted as SessionPartition;
    const isNews = isFull || read.recordBytes > 0 || !isPlain(read) ||
      read.highWatermark !== known.sentHighWatermark ||
      read.logStartOffset !== known.sentLogStartOffset;
    if (!isNews) return false;
    // An error is reported each time until it is over, and then the recovery is reported.
    const isError = read.errorCode !== ErrorCode.NONE;
    known.sentHighWatermark = isError ? -1 : read.highWatermark;
    known.sentLogStartOffset = read.logStartOffset;
    // It goes to the end of the line, so that a full response does not starve the others.
    if (read.recordBytes > 0 && !isFull) known.rank = ++this.#lastRank;
    return true;
  }

  close(): void {
    this.#isClosed = true;
    for (const each of this.#partitions.values()) each.watch(null);
    this.waiting.wakeSoon();
  }

  #list(partition: SessionPartition): void {
    if (partition.isListed) return;
    partition.isListed = true;
    this.#listed.push(partition);
  }

  readonly #changed = (partition: SessionPartition): void => {
    this.#list(partition);
    this.waiting.wakeSoon();
  };
}

function byRank(a: SessionPartition, b: SessionPartition): number {
  return a.rank - b.rank;
}

/** Whether a read has nothing to tell but records and offsets. */
function isPlain(read: ResponsePartition): boolean {
  return read.errorCode === ErrorCode.NONE && !read.hasDivergingEpoch &&
    read.isRedirected !== true;
}
