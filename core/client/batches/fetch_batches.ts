// Fetches that return batches as they are stored in the log, and the lookups that need
// only a single fetch.

import { repairAdvice } from "../corruption_advice.ts";
import { byTopic } from "../../platform/base/by_topic.ts";
import { NO_BYTES } from "../../platform/base/bytes.ts";
import { MIB } from "../../platform/base/units.ts";
import type { Admin } from "../admin.ts";
import { isUnsupported } from "../client_error.ts";
import type { Cluster } from "../cluster.ts";
import type {
  FetchPartition,
  SessionRequest,
} from "../consumer/fetch_session.ts";
import {
  type AbortedTransaction,
  FetchedData,
  type RecordChunk,
  sizeOfCutBatch,
} from "../consumer/fetched_data.ts";
import { askLeaders } from "../leader_calls.ts";
import { listOffsets, OffsetAt } from "../list_offsets.ts";
import { NO_TOPIC_ID, partitionKey, type TopicPartition } from "../metadata.ts";
import type { Record } from "../../platform/record/record.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  fetchRequest,
  fetchResponse,
} from "../../platform/wire/kafka/messages/fetch.ts";
import { knownTopic, spansOf } from "../topic_lookups.ts";
import { valuesOf } from "../results.ts";

export const FETCH = exchange(fetchRequest, fetchResponse);
/** The last version that names topics rather than their ids. */
export const NAMES_VERSION_MAX = 12;
const TIERED_WAIT_MS = 500;

export interface FetchLimits {
  readonly maxWaitMs: number;
  readonly maxBytes: number;
  readonly isCommittedOnly: boolean;
}

export function fetchRequestOf(session: SessionRequest, limits: FetchLimits) {
  const topicsOf = <T>(
    all: readonly FetchPartition[],
    rowOf: (each: FetchPartition) => T,
  ) =>
    [...byTopic(all)].map(([topic, own]) => ({
      topic,
      topicId: own[0].topicId,
      partitions: own.map(rowOf),
    }));
  return {
    maxWaitMs: limits.maxWaitMs,
    minBytes: 1,
    maxBytes: limits.maxBytes,
    isolationLevel: limits.isCommittedOnly ? 1 : 0,
    sessionId: session.sessionId,
    sessionEpoch: session.epoch,
    topics: topicsOf(session.partitions, (each) => ({
      partition: each.partition,
      currentLeaderEpoch: each.leaderEpoch,
      fetchOffset: each.fetchOffset,
      partitionMaxBytes: each.maxBytes,
    })),
    forgottenTopicsData: topicsOf(session.forgotten, (each) => each.partition),
  };
}

export interface Place extends TopicPartition {
  readonly offset: number;
}

export interface FetchOptions {
  readonly maxBytes?: number;
  readonly isCommittedOnly?: boolean;
  /** The broker whose replica is read. Default: the leader. */
  readonly brokerId?: number;
}

export interface Fetched {
  readonly bytes: Uint8Array;
  readonly aborted: readonly AbortedTransaction[];
  readonly readableEnd: number;
}

/**
 * Fetches a partition from an offset on: at least one whole batch, if there is one.
 * A broker responds without records while it loads them from tiered storage, so this
 * waits for them.
 */
export async function fetchAt(
  cluster: Cluster,
  place: Place,
  { maxBytes = MIB, isCommittedOnly = false, brokerId }: FetchOptions = {},
): Promise<Fetched> {
  const deadlineMs = cluster.deadline();
  for (let attempt = 1;; attempt++) {
    const fetched = await fetchOnce(cluster, place, {
      maxWaitMs: attempt === 1 ? 0 : TIERED_WAIT_MS,
      maxBytes,
      isCommittedOnly,
    }, brokerId);
    if (
      fetched.bytes.length > 0 || place.offset >= fetched.readableEnd ||
      !await isOnlyTiered(cluster, place)
    ) return fetched;
    if (attempt > 1 && !await cluster.pause(attempt, deadlineMs)) {
      throw new KafkaError(
        "REQUEST_TIMED_OUT",
        `Offset ${place.offset} of ${partitionKey(place)} was not loaded ` +
          "from tiered storage in time; check the store with kq doctor",
      );
    }
  }
}

/** Whether an offset is before the leader's first local segment. */
export async function isOnlyTiered(
  cluster: Cluster,
  { topic, partition, offset }: Place,
): Promise<boolean> {
  const [{ error, value }] = await listOffsets(
    cluster,
    [{ topic, partition, timestampMs: OffsetAt.earliestLocal }],
    { isolationLevel: "read_uncommitted", deadlineMs: cluster.deadline() },
  );
  if (error !== null && !isUnsupported(error)) throw error;
  return value !== null && offset < value.offset;
}

async function fetchOnce(
  cluster: Cluster,
  place: Place,
  limits: FetchLimits,
  brokerId: number | undefined,
): Promise<Fetched> {
  const { maxBytes, isCommittedOnly } = limits;
  const { topic, partition, offset: fetchOffset } = place;
  const request = fetchRequestOf({
    sessionId: 0,
    epoch: -1,
    partitions: [{
      topic,
      partition,
      fetchOffset,
      maxBytes,
      topicId: NO_TOPIC_ID,
      leaderEpoch: -1,
    }],
    forgotten: [],
  }, limits);
  const deadlineMs = cluster.deadline();
  const ask = async (nodeId: number) => {
    const { errorCode, throttleTimeMs, responses } = await cluster.callNode(
      nodeId,
      FETCH,
      request,
      {
        deadlineMs,
        versionMax: NAMES_VERSION_MAX,
      },
    );
    if (errorCode !== 0) throw KafkaError.ofCode(errorCode);
    if (throttleTimeMs > 0 && responses.length === 0) {
      throw new KafkaError(
        "THROTTLING_QUOTA_EXCEEDED",
        `A quota of broker ${nodeId} throttles this client's fetches; see kq quota list`,
      );
    }
    return responses.flatMap((each) => each.partitions)
      .map((value) => ({
        topic,
        partition,
        errorCode: value.errorCode,
        value,
      }));
  };
  const [data] = brokerId === undefined
    ? valuesOf(
      await askLeaders(cluster, [place], { deadlineMs, isRead: true, ask }),
    )
    : (await ask(brokerId)).map(({ value }) => value);
  if (data.errorCode !== 0) throw KafkaError.ofCode(data.errorCode);
  const bytes = data.records ?? NO_BYTES;
  const neededBytes = sizeOfCutBatch(bytes) ?? 0;
  if (neededBytes > maxBytes) {
    const larger = { ...limits, maxBytes: neededBytes };
    return fetchOnce(cluster, place, larger, brokerId);
  }
  return {
    bytes,
    aborted: data.abortedTransactions ?? [],
    readableEnd: readableEndOf(data, isCommittedOnly),
  };
}

/**
 * The committed records from an offset on and before `end`, which is not beyond an open
 * transaction. Unlike `RangeReader`, it needs no consumer, fetches only on demand, and
 * throws at the first offset that it cannot read.
 */
export async function* recordsFrom(
  cluster: Cluster,
  place: Place,
  end: number,
): AsyncGenerator<RecordChunk, void> {
  for (let { offset } = place; offset < end;) {
    const { bytes, aborted, readableEnd } = await fetchAt(cluster, {
      ...place,
      offset,
    }, { isCommittedOnly: true });
    const data = new FetchedData(place, bytes, {
      fetchOffset: offset,
      aborted,
      checksCrcs: true,
      repairAdvice: () => repairAdvice(cluster, place),
    });
    for (let chunk; (chunk = data.take(Infinity)) !== null;) {
      const records = chunk.records.filter((record) => record.offset < end);
      if (records.length > 0) yield { ...chunk, records };
    }
    if (data.nextOffset <= offset) {
      // Compaction has left nothing, unless a new leader does not yet know the readable
      // end offset.
      if (readableEnd >= end) return;
      throw new KafkaError("OFFSET_NOT_AVAILABLE");
    }
    offset = data.nextOffset;
  }
}

/** All committed records of a topic, if it exists, one partition after another. */
export async function* recordsOfTopic(
  admin: Admin,
  name: string,
): AsyncGenerator<Record, void> {
  const partitions = knownTopic(admin, name)?.partitions ?? [];
  const spans = await spansOf(admin, partitions, "read_committed");
  for (const [partition, { start, end }] of spans.entries()) {
    const place = { topic: name, partition, offset: start };
    for await (const { records } of recordsFrom(admin.cluster, place, end)) {
      yield* records;
    }
  }
}

/** The end offset up to which the fetch with this response may read. */
export function readableEndOf(
  data: { readonly highWatermark: number; readonly lastStableOffset: number },
  isCommittedOnly: boolean,
): number {
  return isCommittedOnly && data.lastStableOffset >= 0
    ? data.lastStableOffset
    : data.highWatermark;
}
