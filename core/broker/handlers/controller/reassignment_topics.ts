// Shared code of AlterPartitionReassignments and MovePartitions: the partitions to
// reassign, and a result for each.
//
// Source: KIP-455; observed: of a partition that a request to Apache Kafka 3.9.1 names twice,
// the last word counts.

import type { PartitionImage } from "../../../replication/metadata/cluster_image.ts";
import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type { BrokerView } from "../../api/broker.ts";
import { rejectionOf } from "../../common/error_response.ts";

interface RequestTopic {
  readonly name: string;
  readonly partitions: readonly {
    readonly partitionIndex: number;
    readonly replicas: readonly number[] | null;
  }[];
}

/**
 * Starts the reassignments of a request.
 *
 * @param bytesPerSecond `null` if they are not throttled.
 * @throws {KafkaError} As `ClusterMembership.moveReplicas`.
 */
export async function moveTopics(
  topics: readonly RequestTopic[],
  bytesPerSecond: number | null,
  broker: BrokerView,
  { allowReplicationFactorChange } = { allowReplicationFactorChange: true },
) {
  const wanted = new Map<string, Map<number, readonly number[] | null>>();
  for (const { name, partitions } of topics) {
    const some = wanted.get(name) ?? new Map();
    wanted.set(name, some);
    for (const { partitionIndex, replicas } of partitions) {
      some.set(partitionIndex, replicas);
    }
  }
  const { image } = broker.cluster;
  const checked = [...wanted].map(([name, some]) => ({
    name,
    partitions: [...some].map(([index, replicas]) => ({
      index,
      replicas,
      error: allowReplicationFactorChange ? null : replicationFactorError(
        image.topics.get(name)?.partitions[index],
        replicas,
      ),
    })),
  }));
  const moves = new Map(checked.map(({ name, partitions }) => [
    name,
    partitions.filter(({ error }) => error === null),
  ]));
  const rejections = await broker.cluster.moveReplicas(moves, bytesPerSecond);
  return checked.map(({ name, partitions }) => {
    let place = 0;
    return {
      name,
      partitions: partitions.map(({ index, error }) => {
        const rejection = error ?? rejections.get(name)![place++];
        return {
          partitionIndex: index,
          ...(rejection === null
            ? { errorCode: ErrorCode.NONE, errorMessage: null }
            : rejectionOf(rejection, broker, `move ${name}-${index}`)),
        };
      }),
    };
  });
}

/** During a reassignment, the replication factor is that of its target. */
function replicationFactorError(
  partition: PartitionImage | undefined,
  target: readonly number[] | null,
): KafkaError | null {
  if (partition === undefined || target === null) return null;
  const current = partition.replicas.length - partition.removingReplicas.length;
  return current === target.length ? null : new KafkaError(
    "INVALID_REPLICATION_FACTOR",
    `The replication factor is changed from ${current} to ${target.length}`,
  );
}
