// ListOffsets (key 2): returns a partition's earliest or latest offset, or the offset
// for a timestamp.
//
//   timestamp   what is requested                   since version
//   -1          the end that the reader may see     0
//   -2          the start                           0
//   -3          the record with the latest time     7
//   -4          the start of what is local          8
//   -5          the end of what is in remote tiers  9
//   -6          the first offset not yet in them    11
//   0 and up    the first record not before it      0
//
// Version 0 does not use record timestamps: it lists the base offsets of the segments
// written before the given time, newest first.
//
// Source: Kafka protocol guide; KIP-79, KIP-207, KIP-734, KIP-405, KIP-1005, KIP-1023,
// KIP-1075.

import { CLUSTER_NAME } from "../../platform/security/acl/rule.ts";
import type { Int64 } from "../../platform/base/int64.ts";
import { JobTurn } from "../../platform/host/turns.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  type ListOffsetsRequest,
  listOffsetsRequest,
  listOffsetsResponse,
} from "../../platform/wire/kafka/messages/list_offsets.ts";
import type { InferInput } from "../../platform/wire/kafka/schema.ts";
import { type HandlerContext, serve } from "../api/context.ts";
import { rejectionOf } from "../common/error_response.ts";
import { isTiered } from "../common/remote_logs.ts";
import type { BrokerView } from "../api/broker.ts";
import type { Partition } from "../../replication/replicas/partition.ts";
import { recordsEndOffset } from "../common/records_end.ts";
import { addDeletionEstimates } from "./deletion_estimates.ts";

type Uses = "partitions" | "tiered";

type TopicRequest = ListOffsetsRequest["topics"][number];
type PartitionRequest = TopicRequest["partitions"][number];
type PartitionResponse = InferInput<
  typeof listOffsetsResponse
>["topics"][number]["partitions"][number];

const LATEST = -1;
const EARLIEST = -2;
const MAX_TIMESTAMP = -3;
const EARLIEST_LOCAL = -4;
const LATEST_TIERED = -5;
const EARLIEST_PENDING_UPLOAD = -6;

/** The first version that supports each special timestamp. */
const SPECIAL_SINCE: ReadonlyMap<Int64, number> = new Map([
  [LATEST, 0],
  [EARLIEST, 0],
  [MAX_TIMESTAMP, 7],
  [EARLIEST_LOCAL, 8],
  [LATEST_TIERED, 9],
  [EARLIEST_PENDING_UPLOAD, 11],
]);

const LEADER_EPOCH_SINCE = 4;

/** The replica id of a debugging client, which followers also serve. */
const ANY_REPLICA = -2;

export const listOffsets = serve(listOffsetsRequest, listOffsetsResponse, {
  versions: [0, 11],
  requires: "each",
  handle: (request, context: HandlerContext<Uses>) => {
    const repeated = context.apiVersion === 0
      ? NONE_REPEATED
      : repeatedPartitions(request.topics);
    const remote: Promise<unknown>[] = [];
    const topics = request.topics.map(({ name }) => ({
      name,
      partitions: [] as PartitionResponse[],
    }));
    const add = (topicAt: number, wanted: PartitionRequest) => {
      const { name, partitions } = topics[topicAt];
      const { partitionIndex } = wanted;
      const response = repeated.has(`${partitionIndex} ${name}`)
        ? rejected(partitionIndex, ErrorCode.INVALID_REQUEST)
        : respondToOne(request, name, wanted, context);
      if (!(response instanceof Promise)) return void partitions.push(response);
      const at = partitions.length;
      partitions.push(rejected(partitionIndex, ErrorCode.REQUEST_TIMED_OUT));
      remote.push(response.then((found) => partitions[at] = found));
    };
    const respond = () =>
      remote.length === 0
        ? { topics }
        : awaitRemote(remote, request, context.broker).then(() => ({ topics }));
    const searches = context.apiVersion > 0 &&
      request.topics.some(({ partitions }) => partitions.some(isSearch));
    if (searches || request.withLagBounds || request.isForDeletion) {
      return addInTurns(request, context, add)
        .then(() => addDeletionEstimates(request, topics, context.broker))
        .then(respond);
    }
    for (const [topicAt, { partitions }] of request.topics.entries()) {
      for (const wanted of partitions) add(topicAt, wanted);
    }
    return respond();
  },
  failure: ({ errorCode }, request) =>
    request === null ? null : {
      topics: request.topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex }) =>
          rejected(partitionIndex, errorCode)
        ),
      })),
    },
});

/** Whether it has to read the log. */
function isSearch({ timestamp }: PartitionRequest): boolean {
  return timestamp >= 0 || timestamp === MAX_TIMESTAMP;
}

/** Looks up one partition after another, each once its data is in the page cache. */
async function addInTurns(
  { topics }: ListOffsetsRequest,
  { broker, authorizer }: HandlerContext<Uses>,
  add: (topicAt: number, wanted: PartitionRequest) => void,
): Promise<void> {
  const turn = new JobTurn(broker.host.clock);
  for (const [topicAt, { name, partitions }] of topics.entries()) {
    const isAllowed = authorizer.sees("Describe", "Topic", name);
    for (const wanted of partitions) {
      const { partitionIndex, timestamp } = wanted;
      if (isAllowed && isSearch(wanted)) {
        await broker.partitions.find(name, partitionIndex)?.log
          ?.lookups.prefetchSearch(timestamp < 0 ? null : timestamp)
          .catch(ignoreKafkaError);
      }
      add(topicAt, wanted);
      if (turn.isOver()) await turn.next();
    }
  }
}

/** The lookup itself reports it. */
function ignoreKafkaError(error: unknown): void {
  if (!(error instanceof KafkaError)) throw error;
}

/** Waits for the lookups in tiered storage, or until the timeout. */
function awaitRemote(
  lookups: readonly Promise<unknown>[],
  { timeoutMs }: ListOffsetsRequest,
  { host, config }: BrokerView<Uses>,
): Promise<unknown> {
  return new Promise((done, fail) => {
    const cancel = host.clock.after(
      timeoutMs > 0
        ? timeoutMs
        : config["remote.list.offsets.request.timeout.ms"],
      () => done(null),
    );
    Promise.all(lookups).then(done, fail).finally(cancel);
  });
}

function rejected(
  partitionIndex: number,
  errorCode: number,
): PartitionResponse {
  return { partitionIndex, errorCode };
}

const NONE_REPEATED: ReadonlySet<string> = new Set();

/** Partitions that a request names twice; Kafka rejects them, except in version 0. */
function repeatedPartitions(topics: readonly TopicRequest[]): Set<string> {
  const seen = new Set<string>();
  const repeated = new Set<string>();
  for (const { name, partitions } of topics) {
    for (const { partitionIndex } of partitions) {
      const key = `${partitionIndex} ${name}`;
      (seen.has(key) ? repeated : seen).add(key);
    }
  }
  return repeated;
}

function respondToOne(
  request: ListOffsetsRequest,
  topic: string,
  wanted: PartitionRequest,
  { broker, authorizer, apiVersion }: HandlerContext<Uses>,
): PartitionResponse | Promise<PartitionResponse> {
  const { partitionIndex } = wanted;
  const respond = (found: Found): PartitionResponse => ({
    partitionIndex,
    errorCode: ErrorCode.NONE,
    timestamp: found.timestampMs,
    offset: found.offset,
    ...(apiVersion >= LEADER_EPOCH_SINCE
      ? { leaderEpoch: found.leaderEpoch }
      : {}),
  });
  const reject = (error: unknown) => {
    const action = `list offsets of ${topic}-${partitionIndex}`;
    return rejected(
      partitionIndex,
      rejectionOf(error, broker, action).errorCode,
    );
  };
  try {
    // A follower whose offset is out of range asks for the leader's offsets.
    const isFollower = request.replicaId >= 0 &&
      authorizer.sees("ClusterAction", "Cluster", CLUSTER_NAME);
    if (!isFollower) authorizer.need("Describe", "Topic", topic);
    const partition = broker.partitions.get(topic, partitionIndex);
    if (apiVersion === 0) {
      return {
        partitionIndex,
        errorCode: ErrorCode.NONE,
        oldStyleOffsets: segmentOffsets(
          partition,
          wanted,
          broker.host.clock.wallMs(),
        ),
      };
    }
    const since = SPECIAL_SINCE.get(wanted.timestamp);
    if (wanted.timestamp < 0 && (since === undefined || apiVersion < since)) {
      return rejected(partitionIndex, ErrorCode.UNSUPPORTED_VERSION);
    }
    const found = lookUp(broker, partition, wanted, {
      seesAll: request.replicaId >= 0 || request.replicaId === ANY_REPLICA,
      needsLeader: request.replicaId !== ANY_REPLICA,
      isCommittedOnly: request.isolationLevel === 1,
      isForDeletion: request.isForDeletion,
      apiVersion,
    });
    if (
      request.withLagBounds && !(found instanceof Promise) &&
      partition.log !== null
    ) {
      return {
        ...respond(found),
        logStartOffset: partition.log.earliestOffset,
        recordsEndOffset: recordsEndOffset(partition.log),
      };
    }
    return found instanceof Promise
      ? found.then(respond, reject)
      : respond(found);
  } catch (error) {
    return reject(error);
  }
}

interface Found {
  readonly offset: number;
  readonly timestampMs: Int64;
  readonly leaderEpoch: number;
}

const NOTHING: Found = { offset: -1, timestampMs: -1, leaderEpoch: -1 };

/** First version that has an error code for an end offset that is not known yet. */
const NOT_AVAILABLE_SINCE = 5;

/**
 * A new leader does not know its followers' positions at once, so it could report a lower
 * offset than a consumer has already seen. A broker that stays the leader in a new epoch cannot.
 *
 * @throws {KafkaError} OFFSET_NOT_AVAILABLE, LEADER_NOT_AVAILABLE.
 */
function checkEpochIsVisible(
  { leaderState, leadershipStart }: Partition,
  highWatermark: number,
  apiVersion: number,
): void {
  if (leaderState === null || highWatermark >= leadershipStart.offset) {
    return;
  }
  throw new KafkaError(
    apiVersion >= NOT_AVAILABLE_SINCE
      ? "OFFSET_NOT_AVAILABLE"
      : "LEADER_NOT_AVAILABLE",
  );
}

/** @throws {KafkaError} As `leaderLog` and the log's look-ups do. */
function lookUp(
  { tiered }: BrokerView<Uses>,
  partition: Partition,
  wanted: PartitionRequest,
  reader: {
    /** True for another replica, which also sees uncommitted offsets. */
    readonly seesAll: boolean;
    readonly needsLeader: boolean;
    readonly isCommittedOnly: boolean;
    readonly isForDeletion: boolean;
    readonly apiVersion: number;
  },
): Found | Promise<Found> {
  const log = reader.needsLeader
    ? partition.leaderLog(wanted.currentLeaderEpoch)
    : partition.replicaLog(wanted.currentLeaderEpoch);
  if (
    !reader.seesAll && !reader.isForDeletion && wanted.timestamp !== EARLIEST
  ) {
    checkEpochIsVisible(partition, log.highWatermark, reader.apiVersion);
  }
  const endOffset = reader.seesAll
    ? log.logEndOffset
    : reader.isCommittedOnly
    ? log.lastStableOffset
    : log.highWatermark;
  const at = (offset: number): Found => ({
    offset,
    timestampMs: -1,
    leaderEpoch: log.leaderEpochs.epochOf(offset),
  });
  const visible = (found: Found | null) =>
    found === null || found.offset >= endOffset ? NOTHING : found;
  const isAllLocal = log.remote.startOffset === null;
  switch (wanted.timestamp) {
    case LATEST:
      return {
        offset: endOffset,
        timestampMs: -1,
        leaderEpoch: partition.leadership.leaderEpoch,
      };
    case EARLIEST:
      return at(log.earliestOffset);
    case EARLIEST_LOCAL:
      return at(log.logStartOffset);
    case LATEST_TIERED:
    case EARLIEST_PENDING_UPLOAD:
      if (!isTiered(log)) return NOTHING;
      return tiered.copiedEndOffset(partition, log).then((copiedEnd) =>
        wanted.timestamp === EARLIEST_PENDING_UPLOAD
          ? visible(at(copiedEnd ?? log.earliestOffset))
          : copiedEnd === null
          ? NOTHING
          : at(copiedEnd - 1)
      );
    case MAX_TIMESTAMP:
      return isAllLocal
        ? visible(log.lookups.offsetOfMaxTimestamp())
        : tiered.offsetOfMaxTimestamp(partition, log).then(visible);
    default:
      return isAllLocal
        ? visible(log.lookups.offsetForTimestamp(wanted.timestamp))
        : tiered.offsetForTimestamp(partition, log, wanted.timestamp)
          .then(visible);
  }
}

/** @throws {KafkaError} As `leaderLog` does. */
function segmentOffsets(
  partition: Partition,
  wanted: PartitionRequest,
  nowMs: number,
): number[] {
  const log = partition.leaderLog(wanted.currentLeaderEpoch);
  const countMax = Math.max(0, wanted.maxNumOffsets);
  if (wanted.timestamp === EARLIEST) {
    return [log.earliestOffset].slice(0, countMax);
  }
  if (wanted.timestamp < LATEST) {
    throw new KafkaError(
      "UNSUPPORTED_VERSION",
      `ListOffsets version 0 does not support timestamp ${wanted.timestamp}`,
    );
  }
  const isLatest = wanted.timestamp === LATEST;
  const offsets = log.segments.all()
    .filter(({ largestTimestamp, createdMs }) =>
      isLatest ||
      (largestTimestamp.timestampMs <= wanted.timestamp &&
        createdMs <= wanted.timestamp)
    )
    .map(({ baseOffset }) => Math.max(baseOffset, log.logStartOffset));
  // The end offset counts as written now.
  if (isLatest || nowMs <= wanted.timestamp) offsets.push(log.highWatermark);
  return [...new Set(offsets)]
    .filter((offset) => offset <= log.highWatermark)
    .sort((a, b) => b - a)
    .slice(0, countMax);
}
