// AlterReplicaLogDirs (key 34): moves partitions between this broker's log directories.
// The response only confirms that the move has started; DescribeLogDirs shows its
// progress. For a partition that is not here yet, the directory is remembered.
//
// Source: Kafka protocol guide; KIP-113.

import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  type AlterReplicaLogDirsRequest,
  alterReplicaLogDirsRequest,
  alterReplicaLogDirsResponse,
} from "../../platform/wire/kafka/messages/alter_replica_log_dirs.ts";
import type { BrokerView } from "../api/broker.ts";
import { type HandlerContext, serve } from "../api/context.ts";
import { failureOf, rejectionOf } from "../common/error_response.ts";

type Uses = "logDirs" | "partitions";

interface Wanted {
  readonly topic: string;
  readonly partition: number;
  readonly path: string;
}

export const alterReplicaLogDirs = serve(
  alterReplicaLogDirsRequest,
  alterReplicaLogDirsResponse,
  {
    requires: [["Alter", "Cluster"]],
    handle: (request, { broker }: HandlerContext<Uses>) =>
      respond(request, (wanted) => codeOf(broker, wanted)),
    failure: ({ errorCode }, request) =>
      request === null ? null : respond(request, () => errorCode),
  },
);

/** Each topic appears once, however many directories name it. */
function respond(
  { dirs }: AlterReplicaLogDirsRequest,
  codeOf: (wanted: Wanted) => number,
) {
  const topics = new Map<
    string,
    { partitionIndex: number; errorCode: number }[]
  >();
  for (const { path, topics: named } of dirs) {
    for (const { name: topic, partitions } of named) {
      const results = topics.get(topic) ?? [];
      topics.set(topic, results);
      for (const partition of partitions) {
        const errorCode = codeOf({ topic, partition, path });
        results.push({ partitionIndex: partition, errorCode });
      }
    }
  }
  return {
    throttleTimeMs: 0,
    results: Array.from(topics, ([topicName, partitions]) => ({
      topicName,
      partitions,
    })),
  };
}

function codeOf(broker: BrokerView<Uses>, wanted: Wanted): number {
  const { topic, partition } = wanted;
  try {
    move(broker, wanted);
    return ErrorCode.NONE;
  } catch (error) {
    const { errorCode } = error instanceof KafkaError
      ? failureOf(error)
      : rejectionOf(error, broker, `move ${topic}-${partition}`);
    return errorCode;
  }
}

/** @throws {KafkaError} LOG_DIR_NOT_FOUND, KAFKA_STORAGE_ERROR, REPLICA_NOT_AVAILABLE, UNKNOWN_TOPIC_OR_PARTITION. */
function move(
  broker: BrokerView<Uses>,
  { topic, partition, path }: Wanted,
): void {
  const { logDirs, partitions, host: { disk } } = broker;
  const named = logDirs.directories.find((each) =>
    disk.absolutePath?.(each.path) === path
  );
  logDirs.moves.move({ topic, partition }, named?.path ?? path);
  if (logDirs.isOffline(topic, partition)) {
    throw new KafkaError("KAFKA_STORAGE_ERROR");
  }
  if (logDirs.log(topic, partition) !== undefined) return;
  throw partitions.find(topic, partition) === undefined
    ? new KafkaError("UNKNOWN_TOPIC_OR_PARTITION")
    : new KafkaError("REPLICA_NOT_AVAILABLE");
}
