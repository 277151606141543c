// Fetches stored batches from one leader. Requests carry the topic id and the leader epoch,
// so a recreated topic or a new leader causes an error instead of mixing logs.

import { repairAdvice } from "../../client/corruption_advice.ts";
import {
  FETCH,
  type FetchLimits,
  fetchRequestOf,
  isOnlyTiered,
  NAMES_VERSION_MAX,
  type Place,
} from "../../client/batches/fetch_batches.ts";
import type { Cluster } from "../../client/cluster.ts";
import type {
  FetchPartition,
  FetchSession,
} from "../../client/consumer/fetch_session.ts";
import { NO_TOPIC_ID } from "../../client/metadata.ts";
import { KIB } from "../../platform/base/units.ts";
import { sleep } from "../../platform/host/host.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { FetchResponse } from "../../platform/wire/kafka/messages/fetch.ts";
import { hasName } from "../inventory/read_errors.ts";

export const FETCH_MIN_BYTES = 32 * KIB;
const SLOW_MS = 2000;

export type PartitionData =
  FetchResponse["responses"][number]["partitions"][number];

/** Fetches grow while they are fast, so that a slow link causes no timeouts. */
export function nextFetchBytes(
  lastBytes: number,
  lastMs: number,
  maxBytes: number,
): number {
  const bytes = lastBytes * (lastMs < SLOW_MS ? 2 : 0.25);
  return Math.ceil(Math.min(Math.max(bytes, FETCH_MIN_BYTES), maxBytes));
}

/** @returns The results, in the order of `partitions`. A session omits those without a change. */
export async function fetchPartitions(
  cluster: Cluster,
  leader: number,
  partitions: readonly FetchPartition[],
  limits: FetchLimits,
  session?: FetchSession,
): Promise<(PartitionData | undefined)[]> {
  const hasIds = partitions.every(({ topicId }) => topicId !== NO_TOPIC_ID);
  let usesIds = false;
  const response = await cluster.callNode(leader, FETCH, (version) => {
    usesIds = version > NAMES_VERSION_MAX;
    return fetchRequestOf(
      session?.next(partitions, usesIds) ??
        { sessionId: 0, epoch: -1, partitions, forgotten: [] },
      limits,
    );
  }, {
    deadlineMs: cluster.deadline(cluster.settings.requestTimeoutMs),
    lane: "fetch",
    versionMax: hasIds ? undefined : NAMES_VERSION_MAX,
  });
  const { errorCode, sessionId, throttleTimeMs, responses } = response;
  if (errorCode !== ErrorCode.NONE) throw KafkaError.ofCode(errorCode);
  session?.onResponse(sessionId, null);
  if (responses.length === 0) {
    if (session !== undefined || throttleTimeMs === 0) return [];
    await sleep(cluster.host.clock, throttleTimeMs);
    return await fetchPartitions(cluster, leader, partitions, limits);
  }
  const results = new Map(
    responses.flatMap(({ topic, topicId, partitions }) =>
      partitions.map((data) =>
        [`${usesIds ? topicId : topic}:${data.partitionIndex}`, data] as const
      )
    ),
  );
  return partitions.map(({ topic, topicId, partition }) =>
    results.get(`${usesIds ? topicId : topic}:${partition}`)
  );
}

/**
 * Why a leader returns no records at an offset. Brokers report a failure of tiered storage
 * as that of a disk, or only with empty responses.
 *
 * @param error The partition's error in the response; `null` if it had none.
 */
export async function describeReadFailure(
  cluster: Cluster,
  place: Place,
  error: KafkaError | null,
): Promise<string> {
  const { offset } = place;
  if (error?.errorName === "CORRUPT_MESSAGE") {
    return `the records at offset ${offset} are corrupt or missing in the source cluster; ${
      repairAdvice(cluster, place) ?? "see kq doctor"
    }`;
  }
  const mayBeStore = error === null ||
    error.errorName === "KAFKA_STORAGE_ERROR";
  // If the lookup fails too, the broker's own error is all that is known.
  if (mayBeStore && await isOnlyTiered(cluster, place).catch(() => false)) {
    return `offset ${offset} is only in tiered storage, and its leader has not loaded it from there; check the store with kq doctor`;
  }
  return error === null
    ? `its leader returns no records at offset ${offset}`
    : `cannot fetch offset ${offset}: ${error.message}`;
}

/** Whether a leader has the records, but cannot read them. */
export function isUnreadable(error: unknown): error is KafkaError {
  return hasName(error, "KAFKA_STORAGE_ERROR") ||
    hasName(error, "CORRUPT_MESSAGE");
}
