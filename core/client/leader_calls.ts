// Sends requests to partition leaders: groups them by leader, and retries if the leader
// has changed.
//
// Source: Kafka protocol guide, "Metadata API".

import { KafkaError } from "../platform/wire/kafka/errors.ts";
import {
  asError,
  errorOfCode,
  isCutShort,
  isNetworkFailure,
  isRetriable,
  isTransient,
} from "./client_error.ts";
import type { Cluster } from "./cluster.ts";
import type { ClusterWait } from "./cluster_waits.ts";
import { partitionKey, type TopicPartition } from "./metadata.ts";

/** A leader's result for one partition. */
export interface LeaderResult<T> extends TopicPartition {
  readonly errorCode: number;
  readonly errorMessage?: string | null;
  readonly value: T;
}

/** One partition's outcome: either `error` or `value` is `null`. */
export interface PartitionResult<T> extends TopicPartition {
  readonly error: Error | null;
  readonly value: T | null;
}

/** A call to the leaders of some partitions. */
export interface LeaderCall<P extends TopicPartition, T> {
  readonly deadlineMs: number;
  /** True for a read-only request, so that failures without an error code are retried. */
  readonly isRead?: boolean;
  /** Sends one leader the request for its partitions. */
  readonly ask: (
    nodeId: number,
    partitions: readonly P[],
  ) => Promise<readonly LeaderResult<T>[]>;
}

/** Missing topics may be new ones that this broker does not know yet. */
const UNKNOWN_TOPIC_ATTEMPTS = 4;

/**
 * Sends requests to partition leaders, and follows them if they move.
 *
 * @returns One result per partition, in the order given.
 * @throws {ClusterUnreachableError} If no broker responds to the leader lookup.
 */
export function askLeaders<P extends TopicPartition, T>(
  cluster: Cluster,
  partitions: readonly P[],
  call: LeaderCall<P, T>,
): Promise<PartitionResult<T>[]> {
  return cluster.waits.during(
    "the leaders have not responded yet",
    (wait) => askUntilDone(cluster, partitions, call, wait),
  );
}

async function askUntilDone<P extends TopicPartition, T>(
  cluster: Cluster,
  partitions: readonly P[],
  call: LeaderCall<P, T>,
  wait: ClusterWait,
): Promise<PartitionResult<T>[]> {
  const results = new Map<string, PartitionResult<T>>();
  let open = [...partitions];
  await refreshUnknown(cluster, open, call.deadlineMs);
  for (let attempt = 1;; attempt++) {
    const failures = await askOnce(cluster, open, call, results);
    open = open.filter((partition) => {
      const error = failures.get(partitionKey(partition));
      if (error === undefined) return false;
      const isFinal = !(isWorthAsking(error) ||
        (call.isRead === true && isTransient(error))) ||
        (isUnknownTopic(error) && attempt >= UNKNOWN_TOPIC_ATTEMPTS);
      if (isFinal) {
        results.set(partitionKey(partition), failed(partition, error));
      }
      return !isFinal;
    });
    if (open.length === 0) break;
    wait.text = failures.get(partitionKey(open[0]))!.message;
    const canRetry = await cluster.pause(attempt, call.deadlineMs) &&
      await refreshInTime(cluster, open, call.deadlineMs);
    if (!canRetry) {
      for (const partition of open) {
        const error = failures.get(partitionKey(partition))!;
        results.set(partitionKey(partition), failed(partition, error));
      }
      break;
    }
  }
  return partitions.map((partition) => results.get(partitionKey(partition))!);
}

/** Looks up the leaders again. @returns False if the deadline was too near for that. */
async function refreshInTime(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  deadlineMs: number,
): Promise<boolean> {
  const topics = [...new Set(partitions.map(({ topic }) => topic))];
  try {
    await cluster.fetchMetadata(topics, { deadlineMs });
    return true;
  } catch (error) {
    if (isCutShort(error)) return false;
    throw error;
  }
}

/** One round over all leaders at once; failures by partition. */
async function askOnce<P extends TopicPartition, T>(
  cluster: Cluster,
  partitions: readonly P[],
  call: LeaderCall<P, T>,
  results: Map<string, PartitionResult<T>>,
): Promise<Map<string, Error>> {
  const failures = new Map<string, Error>();
  const byLeader = new Map<number, P[]>();
  for (const partition of partitions) {
    const leader = leaderOf(cluster, partition);
    if (leader instanceof Error) {
      failures.set(partitionKey(partition), leader);
      continue;
    }
    const list = byLeader.get(leader);
    if (list === undefined) byLeader.set(leader, [partition]);
    else list.push(partition);
  }
  await Promise.all([...byLeader].map(async ([nodeId, asked]) => {
    try {
      for (const result of await call.ask(nodeId, asked)) {
        const { topic, partition, errorCode, errorMessage, value } = result;
        const error = errorOfCode(errorCode, errorMessage);
        const key = partitionKey(result);
        if (error !== null) failures.set(key, error);
        else results.set(key, { topic, partition, error: null, value });
      }
      for (const partition of asked) {
        const key = partitionKey(partition);
        if (results.has(key) || failures.has(key)) continue;
        failures.set(
          key,
          new KafkaError(
            "UNKNOWN_SERVER_ERROR",
            `The response of broker ${nodeId} is missing ${key}`,
          ),
        );
      }
    } catch (error) {
      for (const partition of asked) {
        failures.set(partitionKey(partition), asError(error));
      }
    }
  }));
  return failures;
}

/** The id of a partition's leader, or why there is none. */
export function leaderOf(
  cluster: Cluster,
  { topic, partition }: TopicPartition,
): number | KafkaError {
  const known = cluster.metadata.topics.get(topic);
  if (known === undefined) {
    return new KafkaError(
      "UNKNOWN_TOPIC_OR_PARTITION",
      `No metadata for topic ${topic} yet`,
    );
  }
  if (known.error !== null) {
    return known.error.errorName === "UNKNOWN_TOPIC_OR_PARTITION"
      ? new KafkaError(known.error.errorName, `Topic ${topic} does not exist`)
      : known.error;
  }
  const entry = known.partitions[partition];
  if (entry === undefined) {
    return new KafkaError(
      "UNKNOWN_TOPIC_OR_PARTITION",
      `Topic ${topic} has no partition ${partition}: it has ${known.partitions.length}`,
    );
  }
  if (entry.leader < 0 || !cluster.metadata.nodes.has(entry.leader)) {
    return new KafkaError(
      "LEADER_NOT_AVAILABLE",
      `Partition ${partition} of topic ${topic} has no leader at the moment`,
    );
  }
  return entry.leader;
}

/** The leader epoch to send with a request; -1 if none is known. */
export function leaderEpochOf(
  cluster: Cluster,
  { topic, partition }: TopicPartition,
): number {
  return cluster.metadata.topics.get(topic)?.partitions[partition]
    ?.leaderEpoch ?? -1;
}

async function refreshUnknown(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  deadlineMs: number,
): Promise<void> {
  const unknown = partitions.filter((partition) =>
    leaderOf(cluster, partition) instanceof Error
  );
  if (unknown.length === 0) return;
  const topics = [...new Set(unknown.map((partition) => partition.topic))];
  await cluster.fetchMetadata(topics, { deadlineMs });
}

function failed<T>(
  { topic, partition }: TopicPartition,
  error: Error,
): PartitionResult<T> {
  return { topic, partition, error, value: null };
}

function isUnknownTopic(error: Error): boolean {
  return error instanceof KafkaError &&
    error.errorName === "UNKNOWN_TOPIC_OR_PARTITION";
}

function isWorthAsking(error: Error): boolean {
  if (error instanceof KafkaError) {
    return isRetriable(error) ||
      error.errorName === "FENCED_LEADER_EPOCH";
  }
  return isNetworkFailure(error);
}
