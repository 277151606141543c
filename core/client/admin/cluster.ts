// Admin calls that describe the cluster and its brokers.
//
// Source: Kafka protocol guide, "DescribeCluster" (KIP-700), "DescribeLogDirs"
// (KIP-113, KIP-827), "ApiVersions".

import { byTopic } from "../../platform/base/by_topic.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  alterReplicaLogDirsRequest,
  alterReplicaLogDirsResponse,
} from "../../platform/wire/kafka/messages/alter_replica_log_dirs.ts";
import {
  describeClusterRequest,
  describeClusterResponse,
} from "../../platform/wire/kafka/messages/describe_cluster.ts";
import {
  describeLogDirsRequest,
  describeLogDirsResponse,
} from "../../platform/wire/kafka/messages/describe_log_dirs.ts";
import type { Infer } from "../../platform/wire/kafka/schema.ts";
import type {
  BrokerApis,
  BrokerLogDirs,
  ClusterDescription,
  LogDirDescription,
  ReplicaDirectory,
} from "./types.ts";
import { asError, errorOfCode } from "../client_error.ts";
import type { Cluster } from "../cluster.ts";
import { partitionKey, type TopicPartition } from "../metadata.ts";

const ALTER_REPLICA_LOG_DIRS = exchange(
  alterReplicaLogDirsRequest,
  alterReplicaLogDirsResponse,
);

const DESCRIBE_CLUSTER = exchange(
  describeClusterRequest,
  describeClusterResponse,
);
const DESCRIBE_LOG_DIRS = exchange(
  describeLogDirsRequest,
  describeLogDirsResponse,
);

/** What brokers send if the authorized operations were not requested. */
const NO_OPERATIONS = -(2 ** 31);

/** Uses DescribeCluster, or Metadata on brokers that lack it. */
export async function describeCluster(
  cluster: Cluster,
  options: {
    readonly deadlineMs: number;
    readonly includeAuthorizedOperations?: boolean;
  },
): Promise<ClusterDescription> {
  try {
    const response = await cluster.callAny(DESCRIBE_CLUSTER, {
      includeClusterAuthorizedOperations: options.includeAuthorizedOperations ??
        false,
      includeMachines: true,
    }, options);
    const error = errorOfCode(response.errorCode, response.errorMessage);
    if (error !== null) throw error;
    const bits = response.clusterAuthorizedOperations;
    return {
      clusterId: response.clusterId,
      controllerId: response.controllerId,
      nodes: response.brokers
        .map(({ brokerId, host, port, rack, machine }) => ({
          id: brokerId,
          host,
          port,
          rack,
          ...machine !== "" && { machine },
        }))
        .sort((a, b) => a.id - b.id),
      authorizedOperations: bits === NO_OPERATIONS ? null : bits,
    };
  } catch (error) {
    if (
      !(error instanceof KafkaError) ||
      error.errorName !== "UNSUPPORTED_VERSION"
    ) throw error;
    await cluster.refreshNodes(options.deadlineMs);
    const { clusterId, controllerId, nodes } = cluster.metadata;
    return {
      clusterId,
      controllerId,
      nodes: [...nodes.values()].sort((a, b) => a.id - b.id),
      authorizedOperations: null,
    };
  }
}

/**
 * @param options `brokers`: the ids to query, all online brokers if omitted;
 * `partitions`: the partitions to describe, all if omitted.
 */
export async function describeLogDirs(
  cluster: Cluster,
  options: {
    readonly deadlineMs: number;
    readonly brokers?: readonly number[];
    readonly partitions?: readonly TopicPartition[];
  },
): Promise<BrokerLogDirs[]> {
  await cluster.refreshNodes(options.deadlineMs);
  const brokers = options.brokers ?? [...cluster.metadata.nodes.keys()];
  const topics = options.partitions === undefined
    ? null
    : [...byTopic(options.partitions)].map(([topic, partitions]) => ({
      topic,
      partitions: partitions.map(({ partition }) => partition),
    }));
  const results = await Promise.all(brokers.map(async (brokerId) => {
    try {
      const response = await cluster.callNode(
        brokerId,
        DESCRIBE_LOG_DIRS,
        { topics },
        options,
      );
      return {
        brokerId,
        error: errorOfCode(response.errorCode),
        directories: response.results.map(logDir),
      };
    } catch (error) {
      return { brokerId, error: asError(error), directories: [] };
    }
  }));
  return results.sort((a, b) => a.brokerId - b.brokerId);
}

function logDir(
  directory: Infer<typeof describeLogDirsResponse>["results"][number],
): LogDirDescription {
  return {
    path: directory.logDir,
    error: errorOfCode(directory.errorCode),
    replicas: directory.topics.flatMap(({ name, partitions }) =>
      partitions.map((partition) => ({
        topic: name,
        partition: partition.partitionIndex,
        sizeBytes: partition.partitionSize,
        offsetLag: partition.offsetLag,
        isFuture: partition.isFutureKey,
      }))
    ),
    totalBytes: directory.totalBytes,
    usableBytes: directory.usableBytes,
    isCordoned: directory.isCordoned,
  };
}

/** Requests each broker to move its own replicas. */
export async function alterReplicaLogDirs(
  cluster: Cluster,
  replicas: readonly ReplicaDirectory[],
  options: { readonly deadlineMs: number },
): Promise<(ReplicaDirectory & { readonly error: Error | null })[]> {
  await cluster.ensureNodes(options.deadlineMs);
  const errors = new Map<ReplicaDirectory, Error | null>();
  const byBroker = Map.groupBy(replicas, ({ brokerId }) => brokerId);
  await Promise.all([...byBroker].map(async ([brokerId, own]) => {
    try {
      const response = await cluster.callNode(
        brokerId,
        ALTER_REPLICA_LOG_DIRS,
        {
          dirs: [...Map.groupBy(own, ({ path }) => path)].map((
            [path, inside],
          ) => ({
            path,
            topics: [...byTopic(inside)].map(([name, partitions]) => ({
              name,
              partitions: partitions.map(({ partition }) => partition),
            })),
          })),
        },
        options,
      );
      const codes = new Map(response.results.flatMap((
        { topicName: topic, partitions },
      ) =>
        partitions.map(({ partitionIndex: partition, errorCode }) =>
          [partitionKey({ topic, partition }), errorCode] as const
        )
      ));
      for (const replica of own) {
        errors.set(replica, errorOfCode(codes.get(partitionKey(replica)) ?? 0));
      }
    } catch (error) {
      for (const replica of own) errors.set(replica, asError(error));
    }
  }));
  return replicas.map((each) => ({ ...each, error: errors.get(each) ?? null }));
}

/** Which versions each broker of the cluster serves. */
export async function apiVersions(
  cluster: Cluster,
  options: { readonly deadlineMs: number },
): Promise<BrokerApis[]> {
  await cluster.refreshNodes(options.deadlineMs);
  const nodes = [...cluster.metadata.nodes.values()].sort((a, b) =>
    a.id - b.id
  );
  return await Promise.all(nodes.map(async (node): Promise<BrokerApis> => {
    try {
      const connection = await cluster.connectionTo(node.id, options);
      const apis = [...connection.apis]
        .map(([key, range]) => ({ key, ...range }))
        .sort((a, b) => a.key - b.key);
      return { node, error: null, apis };
    } catch (error) {
      return { node, error: asError(error), apis: [] };
    }
  }));
}
