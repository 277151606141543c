// Shared code of requests that list topics and partition indexes: computes a result for
// each partition from its log on this broker.

import type { Operation } from "../../platform/security/acl/rule.ts";
import { topicNameProblem } from "../../replication/metadata/topic_name.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import type { Partition } from "../../replication/replicas/partition.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { HandlerContext } from "../api/context.ts";

interface NamedPartitions {
  readonly name: string;
  readonly partitionIndexes: readonly number[];
}

/** Builds a response with one result for each partition, in the order of the request. */
export function eachPartition<P>(
  topics: readonly NamedPartitions[],
  respond: (topic: string, partitionIndex: number) => P,
) {
  return {
    throttleTimeMs: 0,
    topics: topics.map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((index) => respond(name, index)),
    })),
  };
}

/**
 * The log of this broker's replica, as leader or follower, if the client is authorized.
 *
 * @throws {KafkaError} INVALID_TOPIC_EXCEPTION, TOPIC_AUTHORIZATION_FAILED, UNKNOWN_TOPIC_OR_PARTITION,
 * NOT_LEADER_OR_FOLLOWER, KAFKA_STORAGE_ERROR.
 */
export function replicaLog(
  topic: string,
  partitionIndex: number,
  context: HandlerContext<"partitions">,
  operation: Operation,
): PartitionLog {
  return authorizedPartition(topic, partitionIndex, context, operation)
    .replicaLog(-1);
}

/**
 * A partition that the client may access with `operation`, whichever broker leads it.
 *
 * @throws {KafkaError} INVALID_TOPIC_EXCEPTION, TOPIC_AUTHORIZATION_FAILED, UNKNOWN_TOPIC_OR_PARTITION.
 */
export function authorizedPartition(
  topic: string,
  partitionIndex: number,
  { broker, authorizer }: HandlerContext<"partitions">,
  operation: Operation,
): Partition {
  const problem = topicNameProblem(topic);
  if (problem !== null) {
    throw new KafkaError("INVALID_TOPIC_EXCEPTION", problem);
  }
  authorizer.need(operation, "Topic", topic);
  return broker.partitions.get(topic, partitionIndex);
}
