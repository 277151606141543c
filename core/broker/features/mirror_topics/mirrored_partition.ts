// A partition of a mirror topic. Like a follower, it accepts batches with their
// original offsets; its own followers replicate them as usual.
//
// Each append carries the expected log end offset, so that a duplicate, or an append
// from a mirror that was replaced, has no effect. Two batch fields belong to this
// cluster: the leader epoch, and the producer id, which is shifted into a range that
// this cluster does not use. Otherwise a local producer could be mistaken for one of
// the source cluster.

import { writeInt64 } from "../../../platform/base/big_endian.ts";
import { NO_BYTES } from "../../../platform/base/bytes.ts";
import { isInternalTopic } from "../../../replication/metadata/topic_name.ts";
import { sleep } from "../../../platform/host/host.ts";
import type { PartitionLog } from "../../../log/partition_log.ts";
import { prepareReplicaAppend } from "../../../log/prepare_append.ts";
import type { BatchSummary } from "../../../log/segment/batch_summary.ts";
import {
  PRODUCER_ID_POSITION,
  sealBatch,
  setPartitionLeaderEpoch,
} from "../../../platform/record/batch_header.ts";
import {
  DECOMPRESSED_BYTES_MAX,
  decompressRecords,
} from "../../../platform/record/decompress.ts";
import type { Operation } from "../../../platform/security/acl/rule.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  MirrorAction,
  type MirrorPartitionsRequest,
} from "../../../platform/wire/kafka/messages/mirror_partitions.ts";
import type { BrokerView } from "../../api/broker.ts";
import type { HandlerContext } from "../../api/context.ts";
import { countAppended } from "../../monitor/traffic.ts";
import type { Partition } from "../../../replication/replicas/partition.ts";
import { reachAllReplicas } from "../../../replication/replicas/leader/await_replication.ts";
import { assert } from "../../../platform/base/assert.ts";
import { keepTruncated } from "../../../replication/replicas/truncate_replica.ts";

type Uses = "admission" | "metrics" | "partitions" | "purgatory";

type AskedTopic = MirrorPartitionsRequest["topics"][number];
type Asked = AskedTopic["partitions"][number];

/** Producers of other clusters have ids from here on, so that a local producer's first batch is not mistaken for a duplicate. */
const FOREIGN_ID_MIN = 2 ** 52;
/** The maximum offset span of one segment. */
const SEGMENT_SPAN_MAX = 2 ** 31 - 1;
const CUT_LOOK_MS = 20;

interface Work {
  readonly broker: BrokerView<Uses>;
  readonly partition: Partition;
  readonly log: PartitionLog;
  readonly asked: Asked;
  readonly timeoutMs: number;
}

interface Action {
  /** Records are not validated, so Write permission alone is not enough. */
  readonly operations: readonly Operation[];
  /** The required `mirror.state`; any if omitted. */
  readonly state?: string;
  readonly run?: (work: Work) => void | Promise<void>;
}

const ACTIONS: ReadonlyMap<number, Action> = new Map<number, Action>([
  [MirrorAction.describe, { operations: ["Describe"] }],
  [MirrorAction.append, {
    operations: ["Write", "Alter"],
    state: "copy",
    run: append,
  }],
  [MirrorAction.cut, {
    operations: ["Delete", "Alter"],
    state: "copy",
    run: cut,
  }],
  [MirrorAction.abort, {
    operations: ["Write", "Alter"],
    state: "closed",
    run: abort,
  }],
]);

/**
 * Performs the requested operation on one partition, and returns the resulting log
 * position.
 *
 * @throws {KafkaError} POLICY_VIOLATION if the topic is not what the mirror expects,
 * OFFSET_OUT_OF_RANGE if the log end offset differs; as `Partition.append`.
 */
export async function serveMirror(
  request: MirrorPartitionsRequest,
  topic: AskedTopic,
  asked: Asked,
  context: HandlerContext<Uses>,
) {
  const { broker, authorizer } = context;
  const action = ACTIONS.get(request.action);
  if (action === undefined) {
    throw new KafkaError(
      "INVALID_REQUEST",
      `A mirror has no action ${request.action}.`,
    );
  }
  for (const right of action.operations) {
    authorizer.need(right, "Topic", topic.name);
  }
  const partition = broker.partitions.get(topic.name, asked.partitionIndex);
  const log = partition.leaderLog(-1);
  checkState(log, topic, action);
  if (request.action === MirrorAction.append) {
    broker.admission.admit(topic.name, asked.partitionIndex, asked.records, {
      client: context,
      isMirror: true,
      reviews: null,
    });
  }
  if (
    request.action === MirrorAction.describe &&
    authorizer.sees("Alter", "Topic", topic.name)
  ) {
    followSourceStart(partition, log, asked.startOffset);
  }
  const timeoutMs = Math.max(0, request.timeoutMs);
  const work = { broker, partition, log, asked, timeoutMs };
  await action.run?.(work);
  const ends = {
    startOffset: log.earliestOffset,
    endOffset: log.logEndOffset,
    openTransactions: log.producers.openProducers().length,
  };
  await replicated(work);
  return ends;
}

/** Lets retention delete up to the source's log start offset. */
function followSourceStart(
  partition: Partition,
  log: PartitionLog,
  offset: number,
): void {
  log.sourceStartOffset = offset < 0 ? Infinity : offset;
  // The followers of an idle partition would not learn what has expired.
  if (partition.lowWatermark() < log.earliestOffset) {
    partition.deleteRecordsBefore(log.earliestOffset);
  }
}

function checkState(
  { config }: PartitionLog,
  topic: AskedTopic,
  action: Action,
): void {
  const state = config["mirror.state"], source = config["mirror.source"];
  const isRight = state === topic.state && source === topic.source &&
    state === (action.state ?? state);
  if (isRight && !isInternalTopic(topic.name)) return;
  throw new KafkaError(
    "POLICY_VIOLATION",
    `Topic ${topic.name} is not in the state that the mirror expects: it has ` +
      `mirror.state=${state}, mirror.source=${source}.`,
  );
}

function replicated(
  { partition, log, broker, timeoutMs }: Work,
): Promise<void> {
  const end = { durable: log.written, endOffset: log.logEndOffset };
  return reachAllReplicas(partition, end, {
    purgatory: broker.purgatory,
    timeoutMs,
  });
}

async function append(work: Work): Promise<void> {
  const { broker, partition, log, asked } = work;
  if (asked.offset !== log.logEndOffset) {
    throw new KafkaError(
      "OFFSET_OUT_OF_RANGE",
      `${log.name} ends at ${log.logEndOffset}, not at ${asked.offset}.`,
    );
  }
  const wasEmpty = log.earliestOffset === log.logEndOffset;
  const { bytes, batches } = checkedBatches(asked);
  stamp(bytes, batches, work);
  const nowMs = broker.host.clock.wallMs();
  for (const part of partsOf(bytes, batches, log.config["segment.bytes"])) {
    const appended = partition.append(part, {
      nowMs,
      needsAll: true,
      origin: "replica",
    });
    countAppended(broker.metrics, log.topic, part, appended);
  }
  assert(
    batches.length === 0 || log.logEndOffset === batches.at(-1)!.lastOffset + 1,
    "A mirror topic keeps the offsets of its source",
  );
  if (!wasEmpty || asked.startOffset <= log.earliestOffset) return;
  await replicated(work);
  partition.deleteRecordsBefore(asked.startOffset);
}

function checkedBatches({ records, compression, offset }: Asked) {
  const sent = records ?? NO_BYTES;
  const bytes = compression === 0
    ? sent
    : decompressRecords(compression, sent, DECOMPRESSED_BYTES_MAX);
  const prepared = prepareReplicaAppend(bytes, offset);
  const isRight = prepared.bytes.length === bytes.length &&
    prepared.batches.every((batch) =>
      batch.magic === 2 && Number.isSafeInteger(batch.lastOffset + 1) &&
      Number.isSafeInteger(batch.producerId)
    );
  if (isRight) return prepared;
  throw new KafkaError(
    "INVALID_RECORD",
    "A mirror sends whole batches of magic 2, with offsets and producer ids below 2^53.",
  );
}

/** Stamps batches with this cluster's leader epoch, and with producer ids outside its own range. */
function stamp(
  bytes: Uint8Array,
  batches: readonly BatchSummary[],
  { partition, log }: Work,
): void {
  // A transaction that began here before a failover comes back under the producer id that
  // it had on the other cluster.
  const open = new Set(
    log.producers.openProducers().map((each) => each.producerId),
  );
  for (const { position, producerId, marker } of batches) {
    setPartitionLeaderEpoch(bytes, position, partition.leadership.leaderEpoch);
    if (producerId < 0) continue;
    const ownId = producerId - FOREIGN_ID_MIN;
    if (ownId >= 0 && !open.has(ownId)) continue;
    if (marker !== null) open.delete(ownId);
    const id = ownId >= 0 ? ownId : producerId + FOREIGN_ID_MIN;
    writeInt64(bytes, position + PRODUCER_ID_POSITION, id);
    sealBatch(bytes, position);
  }
}

/** Runs of batches that fit a segment each. */
function* partsOf(
  bytes: Uint8Array,
  batches: readonly BatchSummary[],
  maxBytes: number,
): Generator<Uint8Array> {
  let first = batches[0];
  for (const batch of batches) {
    const fits =
      batch.position + batch.sizeBytes - first.position <= maxBytes &&
      batch.lastOffset - first.baseOffset <= SEGMENT_SPAN_MAX;
    if (fits || batch === first) continue;
    yield bytes.subarray(first.position, batch.position);
    first = batch;
  }
  if (first !== undefined) yield bytes.subarray(first.position);
}

/** Waits for every replica, in sync or not, because no leader epoch would reveal a missed truncation later. */
async function cut(
  { broker, partition, log, asked, timeoutMs }: Work,
): Promise<void> {
  if (asked.offset < 0) throw new KafkaError("OFFSET_OUT_OF_RANGE");
  const { offset } = asked;
  if (offset < log.logEndOffset) {
    const note =
      `Truncated ${log.name} from offset ${log.logEndOffset} to ${offset}: the mirror found that it diverges from its source`;
    const path = offset < log.highWatermark
      ? await keepTruncated(broker.host, log, { offset, note })
      : null;
    await truncateMirror(partition, offset);
    assert(
      log.logEndOffset <= offset,
      "A truncated mirror topic ends where it diverged",
    );
    broker.logger(
      path === null ? note : `${note}. The records are kept in "${path}"`,
    );
  }
  if (log.hasUnflushedTruncation) await log.flush();
  const { clock } = broker.host;
  const deadlineMs = clock.monotonicMs() + timeoutMs;
  for (;;) {
    const { logEndOffset } = partition.leaderLog(-1);
    const late = [...partition.leaderState?.followers.values() ?? []]
      .find(({ endOffset }) => endOffset < 0 || endOffset > logEndOffset);
    if (late === undefined) return;
    if (clock.monotonicMs() >= deadlineMs) {
      throw new KafkaError(
        "NOT_ENOUGH_REPLICAS",
        `Broker ${late.brokerId} has not truncated its replica of ` +
          `${log.name}: start it, or reassign the replica.`,
      );
    }
    await sleep(clock, CUT_LOOK_MS);
  }
}

/** @throws {KafkaError} POLICY_VIOLATION if the records may be in tiered storage; as `Partition.truncateTo`. */
export async function truncateMirror(
  partition: Partition,
  offset: number,
): Promise<void> {
  const log = partition.leaderLog(-1);
  // Remote segments are told apart by leader epoch, which does not change here.
  if (log.remote.isInUse && offset < log.segments.active.baseOffset) {
    throw new KafkaError(
      "POLICY_VIOLATION",
      `Cannot truncate ${log.name} to offset ${offset}: those records may be in tiered storage. ` +
        "To fail back, save the records that only the source has, delete the topic on the source, " +
        "run kq mirror return again, and enable tiering again.",
    );
  }
  await partition.truncateTo(offset);
}

function abort({ broker, partition, log }: Work): void {
  for (const open of log.producers.openProducers()) {
    const { producerId, producerEpoch } = open;
    if (producerId < FOREIGN_ID_MIN) continue;
    const coordinatorEpoch = Math.max(0, open.coordinatorEpoch);
    partition.appendMarker({
      producerId,
      producerEpoch,
      coordinatorEpoch,
      isCommit: false,
    }, broker.host.clock.wallMs());
  }
}
