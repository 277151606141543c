// A client's metadata cache: the brokers, and the topics that it has requested.
//
// A stale response from a lagging broker may arrive after a newer one. So a partition's
// leader is replaced only by one with the same or a higher leader epoch, unless the
// topic was recreated.
//
// Source: Kafka protocol guide, "Metadata API"; KIP-320 (leader epochs).

import type { KafkaError } from "../platform/wire/kafka/errors.ts";
import type { metadataResponse } from "../platform/wire/kafka/messages/metadata.ts";
import type { Infer } from "../platform/wire/kafka/schema.ts";
import { errorOfCode } from "./client_error.ts";
import { isUnexpected } from "./unexpected_errors.ts";

/** The topic id used with brokers that have no topic ids. */
export const NO_TOPIC_ID = "AAAAAAAAAAAAAAAAAAAAAA";

/** A partition by name. */
export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

/** A broker and where it listens. */
export interface ClusterNode {
  readonly id: number;
  readonly host: string;
  readonly port: number;
  readonly rack: string | null;
  /** The `broker.machine` of a kq broker, if it is set. Only `describeCluster` reports it. */
  readonly machine?: string;
}

export interface PartitionMetadata extends TopicPartition {
  /** Broker id; -1 if there is no leader. */
  readonly leader: number;
  /** -1 if the broker does not report it. */
  readonly leaderEpoch: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  readonly offlineReplicas: readonly number[];
  readonly error: KafkaError | null;
}

/** Both -1 if a broker does not report them. */
export interface CurrentLeader {
  readonly leaderId: number;
  readonly leaderEpoch: number;
}

export interface TopicMetadata {
  readonly name: string;
  /** `NO_TOPIC_ID` if the broker has no topic ids. */
  readonly topicId: string;
  readonly isInternal: boolean;
  /** By partition number, without gaps. */
  readonly partitions: readonly PartitionMetadata[];
  readonly error: KafkaError | null;
}

/** A snapshot of the cached metadata; a new one replaces it as a whole. */
export interface ClusterMetadata {
  readonly clusterId: string | null;
  /** -1 if it is not known. */
  readonly controllerId: number;
  readonly nodes: ReadonlyMap<number, ClusterNode>;
  readonly topics: ReadonlyMap<string, TopicMetadata>;
}

export const EMPTY_METADATA: ClusterMetadata = {
  clusterId: null,
  controllerId: -1,
  nodes: new Map(),
  topics: new Map(),
};

type MetadataResponse = Infer<typeof metadataResponse>;
type TopicResponse = MetadataResponse["topics"][number];

/** The metadata in a response, unmerged. */
export function decodeMetadata(response: MetadataResponse): ClusterMetadata {
  const topics = new Map<string, TopicMetadata>();
  for (const topic of response.topics) {
    if (topic.name !== null) topics.set(topic.name, topicMetadata(topic));
  }
  return {
    clusterId: response.clusterId,
    controllerId: response.controllerId,
    nodes: new Map(
      response.brokers.map(({ nodeId, host, port, rack }) => [
        nodeId,
        { id: nodeId, host, port, rack },
      ]),
    ),
    topics,
  };
}

/**
 * Merges a response into the cache: brokers are replaced, and topics that the response
 * omits stay if `keep` returns true.
 */
export function mergeMetadata(
  known: ClusterMetadata,
  response: ClusterMetadata,
  keep: (topic: string) => boolean,
): ClusterMetadata {
  const topics = new Map<string, TopicMetadata>();
  for (const [name, topic] of known.topics) {
    if (keep(name)) topics.set(name, topic);
  }
  for (const [name, topic] of response.topics) {
    topics.set(name, newerTopic(known.topics.get(name), topic));
  }
  return { ...response, topics };
}

/** Applies the leader that a rejection names (KIP-951), if it is newer. */
export function withLeader(
  known: ClusterMetadata,
  { topic: name, partition }: TopicPartition,
  { leaderId, leaderEpoch }: CurrentLeader,
): ClusterMetadata {
  const topic = known.topics.get(name);
  const before = topic?.partitions[partition];
  if (topic === undefined || before === undefined) return known;
  if (leaderEpoch <= before.leaderEpoch || !known.nodes.has(leaderId)) {
    return known;
  }
  const now = { ...before, leader: leaderId, leaderEpoch, error: null };
  const partitions = topic.partitions.with(partition, now);
  const topics = new Map(known.topics).set(name, { ...topic, partitions });
  return { ...known, topics };
}

function newerTopic(
  known: TopicMetadata | undefined,
  response: TopicMetadata,
): TopicMetadata {
  if (known === undefined || known.topicId !== response.topicId) {
    return response;
  }
  return {
    ...response,
    partitions: response.partitions.map((partition, index) => {
      const before = known.partitions[index];
      const isOlder = before !== undefined && partition.leaderEpoch >= 0 &&
        partition.leaderEpoch < before.leaderEpoch;
      return isOlder ? before : partition;
    }),
  };
}

function topicMetadata(topic: TopicResponse): TopicMetadata {
  const name = topic.name ?? "";
  const partitions = topic.partitions
    .map((partition): PartitionMetadata => ({
      topic: name,
      partition: partition.partitionIndex,
      leader: partition.leaderId,
      leaderEpoch: partition.leaderEpoch,
      replicas: partition.replicaNodes,
      isr: partition.isrNodes,
      offlineReplicas: partition.offlineReplicas,
      error: errorOfCode(partition.errorCode),
    }))
    .sort((a, b) => a.partition - b.partition);
  return {
    name,
    topicId: topic.topicId,
    isInternal: topic.isInternal,
    partitions,
    // Clients would wait forever for the leader of such a partition.
    error: errorOfCode(topic.errorCode) ??
      partitions.find(({ error }) => error && isUnexpected(error.code))
        ?.error ??
      null,
  };
}

/** `topic-partition`, as Kafka writes it; unique, and readable in errors. */
export function partitionKey({ topic, partition }: TopicPartition): string {
  return `${topic}-${partition}`;
}
