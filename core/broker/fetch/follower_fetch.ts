// Serves follower fetches for the partitions that this broker leads.
//
//   request ─► its fetch offsets are recorded: the follower's position
//           ─► marked partitions are read ─► records, errors, a diverged log: respond
//                                          ─► nothing: waits for a mark, or `maxWaitMs`
//
// A partition of which the follower has everything is not read.
//
// A follower may learn of a new leader epoch before this broker does. Such a partition
// is omitted until the metadata update arrives here too, because an error would make
// the follower back off for a second.
//
// Source: Kafka protocol guide (Fetch); KIP-227, KIP-595, KIP-903.

import { LogSlice } from "../../log/log_slice.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import type { Followed } from "../../replication/replicas/leader/follower_session.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import type {
  FetchRequest,
  fetchResponse,
} from "../../platform/wire/kafka/messages/fetch.ts";
import type { InferInput } from "../../platform/wire/kafka/schema.ts";
import type { HandlerContext } from "../api/context.ts";
import { CurrentLeaders } from "./current_leaders.ts";
import { rejectionOf } from "../common/error_response.ts";
import { INITIAL_EPOCH } from "../../platform/wire/kafka/fetch_session_epoch.ts";
import type {
  FollowerId,
  OpenSession,
} from "../../replication/replicas/leader/follower_reads.ts";
import type { Partition } from "../../replication/replicas/partition.ts";
import { type PartitionRead, readPartition } from "./read_partition.ts";

type Uses =
  | "followerReads"
  | "metrics"
  | "purgatory"
  | "responseBudgetBytes"
  | "tiered";

type Response = InferInput<typeof fetchResponse>;
type TopicResponse = Response["responses"][number];
type PartitionResponse = TopicResponse["partitions"][number];

const LEADERS_SINCE = 16;
/** The longest wait while followers are expected to request more. */
const HURRIED_MS = 10;

/** Errors of a follower that is ahead of this broker's metadata. */
const AHEAD: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_LEADER_EPOCH,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
]);

interface Found {
  readonly followed: Followed<Partition>;
  readonly fields: PartitionResponse;
  readonly highWatermark: number;
  readonly startOffset: number;
  /** Whether the result justifies an immediate response. */
  readonly isNews: boolean;
  /** Whether it may be left out of the response. */
  readonly isHeld: boolean;
  /** There are records, but they do not fit in this response. */
  readonly isStarved: boolean;
  readonly bytes: number;
}

/** Handles a follower's fetch. */
export function respondToFollower(
  { brokerId, brokerEpoch }: FollowerId,
  request: FetchRequest,
  context: HandlerContext<Uses>,
): Response | Promise<Response> {
  const { followerReads, cluster } = context.broker;
  // Older followers send no broker epoch. Their offsets count for the registration that they have now.
  const follower: FollowerId = {
    brokerId,
    brokerEpoch: brokerEpoch >= 0
      ? brokerEpoch
      : cluster.image.brokers.get(brokerId)?.epoch ?? -1,
  };
  const open = followerReads.open(follower, request, context.apiVersion);
  return typeof open === "number"
    ? { errorCode: open, responses: [] }
    : new FollowerFetch(open, follower, request, context).respond();
}

/** One request, which may read its partitions several times. */
class FollowerFetch {
  readonly #open: OpenSession;
  readonly #follower: FollowerId;
  readonly #request: FetchRequest;
  readonly #context: HandlerContext<Uses>;
  readonly #maxBytes: number;
  readonly #isFull: boolean;
  #found: Found[] = [];
  /** The marked partitions that needed no read. */
  #caughtUp: Followed<Partition>[] = [];
  /** True if the response is sent before the maximum wait. */
  #isHurried = false;

  constructor(
    open: OpenSession,
    follower: FollowerId,
    request: FetchRequest,
    context: HandlerContext<Uses>,
  ) {
    this.#open = open;
    this.#follower = follower;
    this.#request = request;
    this.#context = context;
    this.#isFull = request.sessionEpoch <= INITIAL_EPOCH;
    this.#maxBytes = Math.max(
      0,
      Math.min(request.maxBytes, context.broker.responseBudgetBytes()),
    );
  }

  respond(): Response | Promise<Response> {
    if (this.#look() || this.#request.maxWaitMs <= 0) return this.#respond();
    const { connection, resources, broker: { purgatory } } = this.#context;
    const { maxWaitMs } = this.#request;
    return new Promise((done, reject) => {
      const finish = () => {
        try {
          done(this.#respond());
        } catch (error) {
          reject(error);
        }
      };
      const wait = purgatory.add(
        {
          wake: () => {
            if (!connection.isOpen) this.#caughtUp = [];
            else if (!this.#look() && !this.#hurry()) return false;
            finish();
            return true;
          },
          expire: () => {
            this.#look();
            finish();
          },
        },
        [this.#open.waiting],
        this.#hurry() ? Math.min(maxWaitMs, HURRIED_MS) : maxWaitMs,
      );
      resources?.onCancel(() => wait.wake());
    });
  }

  /** @returns Whether the wait must be short; a full response could not leave out held partitions. */
  #hurry(): boolean {
    return this.#isHurried ||= this.#context.broker.followerReads.isHurried &&
      !(this.#isFull && this.#found.some(({ isHeld }) => isHeld));
  }

  /** Reads the marked partitions. @returns Whether there is something to respond with now. */
  #look(): boolean {
    const { session } = this.#open;
    session.settle();
    const found: Found[] = [];
    let byteCount = 0;
    let hasNews = false;
    let coldBytes = 0;
    this.#caughtUp = [];
    for (const followed of session.marked()) {
      if (this.#isCaughtUp(followed)) {
        this.#caughtUp.push(followed);
        continue;
      }
      const one = this.#readOne(followed, {
        bytesLeft: Math.max(0, this.#maxBytes - byteCount - coldBytes),
        isFirst: byteCount + coldBytes === 0,
      });
      byteCount += one.bytes;
      coldBytes += followed.loadingBytes;
      hasNews ||= one.isNews;
      found.push(one);
    }
    this.#found = found;
    return hasNews || byteCount >= Math.max(1, this.#request.minBytes);
  }

  /** Whether only a high watermark can be new to the follower. If so, its position is reported. */
  #isCaughtUp(followed: Followed<Partition>): boolean {
    const { partition, lastFetchedEpoch } = followed;
    const log = partition?.log;
    const isAtEnd = log && partition.isLeader && log.isOpen &&
      followed.fetchOffset === log.writtenEndOffset &&
      followed.sentStartOffset === log.earliestOffset &&
      followed.currentLeaderEpoch === partition.leadership.leaderEpoch &&
      lastFetchedEpoch >= 0 &&
      lastFetchedEpoch === log.leaderEpochs.latestEpoch;
    if (!isAtEnd) return false;
    try {
      if (!followed.isReported) this.#report(partition, followed);
      return true;
    } catch {
      return false; // The read fails in the same way, and reports it.
    }
  }

  /** @throws {KafkaError} As `Partition.followerFetched`. */
  #report(partition: Partition, followed: Followed<Partition>): void {
    partition.followerFetched({
      brokerId: this.#follower.brokerId,
      brokerEpoch: this.#follower.brokerEpoch,
      endOffset: followed.fetchOffset,
      startOffset: followed.startOffset,
    }, followed.currentLeaderEpoch);
    followed.isReported = true;
  }

  #readOne(
    followed: Followed<Partition>,
    { bytesLeft, isFirst }: {
      readonly bytesLeft: number;
      readonly isFirst: boolean;
    },
  ): Found {
    const { partition, topicKey, index } = followed;
    const { throttle } = this.#context.broker.followerReads;
    const { usesTopicIds } = this.#open.session;
    if (partition === null) {
      return rejected(
        followed,
        usesTopicIds
          ? ErrorCode.UNKNOWN_TOPIC_ID
          : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
      );
    }
    const isInSync = partition.leadership.isr.includes(this.#follower.brokerId);
    // A file send waits for cold records by itself, but delays acks=all for the other partitions.
    const expectsCold = followed.hasBacklog && isInSync;
    // A follower that waits for the device or for its throttle still reports its position.
    const mustWait = followed.loadingBytes > 0 ||
      (throttle.waitMs(partition) > 0 &&
        !isInSync);
    try {
      const read = readPartition(partition, {
        topicKey,
        partition: index,
        fetchOffset: followed.fetchOffset,
        maxBytes: followed.maxBytes,
        currentLeaderEpoch: followed.currentLeaderEpoch,
        lastFetchedEpoch: followed.lastFetchedEpoch,
      }, {
        tiered: this.#context.broker.tiered,
        apiVersion: this.#context.apiVersion,
        maxBytes: mustWait ? 0 : Math.min(followed.maxBytes, bytesLeft),
        minOneBatch: isFirst && !mustWait,
        isCommittedOnly: false,
        isFollower: true,
        expectsCold,
        // The partition stays marked.
        onCold: expectsCold || !this.#context.connection.sendsFiles
          ? ({ loaded, sizeBytes }) => {
            followed.loadingBytes = sizeBytes;
            void loaded.then(() => {
              followed.loadingBytes = 0;
              this.#open.waiting.wake();
            });
          }
          : undefined,
      });
      if (!read.hasDivergingEpoch) this.#report(partition, followed);
      return foundOf(followed, partition, read);
    } catch (error) {
      // Why a log is offline or being rebuilt has been logged already.
      if (error instanceof KafkaError && partition.log === null) {
        return rejected(followed, error.code);
      }
      const { errorCode } = rejectionOf(
        error,
        this.#context.broker,
        `read ${topicKey}-${index} for broker ${this.#follower.brokerId}`,
      );
      if (errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) {
        partition.leaderState?.discardProgress(this.#follower.brokerId);
      }
      return rejected(followed, errorCode);
    }
  }

  #respond(): Response {
    const { session } = this.#open;
    const { broker } = this.#context;
    broker.followerReads.onResponse(this.#open);
    const leaders = new CurrentLeaders(this.#context, LEADERS_SINCE);
    const topics = new Map<string, PartitionResponse[]>();
    const add = (
      { topicKey }: Followed<Partition>,
      fields: PartitionResponse,
    ) => {
      const partitions = topics.get(topicKey);
      if (partitions === undefined) topics.set(topicKey, [fields]);
      else partitions.push(fields);
    };
    let byteCount = 0;
    for (const each of this.#found) {
      const { followed, highWatermark, startOffset, fields } = each;
      if (each.isHeld && !this.#isFull && this.#isYoung(followed)) continue;
      if (each.isStarved && !this.#isFull) continue;
      const isNews = this.#isFull || each.isNews || each.bytes > 0 ||
        highWatermark !== followed.sentHighWatermark ||
        startOffset !== followed.sentStartOffset;
      // Only the first records are sure to hold a whole batch. A follower that gets less does
      // not advance, and so does not name the partition again. It stays marked until it is first.
      const mayBePartial = each.bytes > 0 && byteCount > 0;
      byteCount += each.bytes;
      if (!each.isStarved) {
        followed.hasBacklog = each.bytes >= followed.maxBytes;
        session.sent(followed, { highWatermark, startOffset }, mayBePartial);
      }
      if (!isNews) continue;
      const { partition } = followed;
      if (partition !== null) {
        broker.followerReads.throttle.copied(partition, each.bytes);
        const isAdded = partition.leadership.adding?.includes(
          this.#follower.brokerId,
        );
        broker.metrics.replication.copied("Out", each.bytes, isAdded);
        if (isAdded && fields.records instanceof LogSlice) {
          fields.records.isReadOnce = true;
        }
      }
      add(followed, leaders.namedIn(fields, partition ?? undefined));
    }
    for (const followed of this.#caughtUp) {
      const fields = offsetsOf(followed.index, followed.partition!.log!);
      const { highWatermark, logStartOffset: startOffset } = fields;
      if (highWatermark !== followed.sentHighWatermark) add(followed, fields);
      session.sent(followed, { highWatermark, startOffset });
    }
    return {
      errorCode: ErrorCode.NONE,
      sessionId: session.id,
      responses: Array.from(
        topics,
        ([key, partitions]) =>
          session.usesTopicIds
            ? { topicId: key, partitions }
            : { topic: key, partitions },
      ),
      nodeEndpoints: leaders.endpoints(),
    };
  }

  /** Whether it is held back for the first time: the next response reports the error. */
  #isYoung(followed: Followed<Partition>): boolean {
    if (this.#isHurried) return true;
    const isFirstTime = followed.sentHighWatermark !== HELD;
    followed.sentHighWatermark = HELD;
    return isFirstTime;
  }
}

/** A placeholder for the high watermark: nothing has been sent to the follower for now. */
const HELD = -2;
const NO_RECORDS = new Uint8Array(0);

/** A response without records. */
function offsetsOf(partitionIndex: number, log: PartitionLog) {
  return {
    partitionIndex,
    errorCode: ErrorCode.NONE,
    highWatermark: log.highWatermark,
    lastStableOffset: log.lastStableOffset,
    logStartOffset: log.earliestOffset,
    divergingEpoch: undefined,
    abortedTransactions: null,
    records: NO_RECORDS,
  };
}

function foundOf(
  followed: Followed<Partition>,
  partition: Partition,
  read: PartitionRead,
): Found {
  // The read may have advanced the high watermark.
  const highWatermark = partition.log?.highWatermark ?? read.highWatermark;
  return {
    followed,
    fields: highWatermark === read.highWatermark
      ? read.fields
      : { ...read.fields, highWatermark },
    // A follower that must truncate ignores both, so they are sent again.
    highWatermark: read.hasDivergingEpoch ? -1 : highWatermark,
    startOffset: read.hasDivergingEpoch ? -1 : read.logStartOffset,
    // DeleteRecords waits until the followers have advanced their log start offsets.
    isNews: read.hasDivergingEpoch ||
      (followed.sentStartOffset >= 0 &&
        followed.sentStartOffset < read.logStartOffset),
    isHeld: false,
    isStarved: read.logBytes === 0 && !read.hasDivergingEpoch &&
      followed.fetchOffset < (partition.log?.writtenEndOffset ?? 0),
    bytes: read.logBytes,
  };
}

function rejected(followed: Followed<Partition>, errorCode: number): Found {
  const isHeld = AHEAD.has(errorCode);
  return {
    followed,
    fields: {
      partitionIndex: followed.index,
      errorCode,
      highWatermark: -1,
      abortedTransactions: null,
      records: NO_RECORDS,
    },
    highWatermark: -1,
    startOffset: -1,
    isNews: !isHeld,
    isHeld,
    isStarved: false,
    bytes: 0,
  };
}
