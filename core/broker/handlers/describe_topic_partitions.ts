// DescribeTopicPartitions (key 75): the topic information of Metadata, paginated.
//
// Topics are sorted by name. A page ends at the partition limit, possibly within a
// topic; its cursor marks where the next page starts.
//
// Source: Kafka protocol guide; KIP-966; observed: Apache Kafka 3.9.1 in KRaft.

import type { Authorizer } from "../auth/authorizer.ts";
import type {
  PartitionImage,
  TopicImage,
} from "../../replication/metadata/cluster_image.ts";
import {
  isInternalTopic,
  topicNameProblem,
} from "../../replication/metadata/topic_name.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  type DescribeTopicPartitionsRequest,
  describeTopicPartitionsRequest,
  describeTopicPartitionsResponse,
} from "../../platform/wire/kafka/messages/describe_topic_partitions.ts";
import {
  type InferInput,
  ZERO_UUID,
} from "../../platform/wire/kafka/schema.ts";
import {
  OPERATIONS_NOT_ASKED,
  operationsOn,
} from "../auth/authorized_operations.ts";
import type { BrokerView } from "../api/broker.ts";
import { brokersFor } from "../api/broker_endpoints.ts";
import { type HandlerContext, serve } from "../api/context.ts";
import { offlineReplicas } from "./offline_replicas.ts";
import { describeElr } from "../../replication/metadata/eligible_replicas.ts";

type Response = InferInput<typeof describeTopicPartitionsResponse>;
type TopicResponse = Response["topics"][number];
type PartitionResponse = TopicResponse["partitions"][number];

export const describeTopicPartitions = serve(
  describeTopicPartitionsRequest,
  describeTopicPartitionsResponse,
  {
    requires: "each",
    handle: (request, context: HandlerContext<"logDirs">) => {
      const { cursor } = request;
      const { authorizer } = context;
      const sees = (name: string) => authorizer.sees("Describe", "Topic", name);
      const all = wantedNames(request, context.broker);
      const names = all.filter(sees);
      // A name such as `*` only tests whether ACLs hide topics, so its denial is not logged.
      const isAllowed = (name: string) =>
        topicNameProblem(name) === null
          ? authorizer.may("Describe", "Topic", name)
          : sees(name);
      const rejected = request.topics.length === 0
        ? []
        : all.filter((name) => !isAllowed(name));
      const limit = Math.max(
        1,
        Math.min(
          request.responsePartitionLimit,
          context.broker.config["max.request.partition.size.limit"],
        ),
      );
      const startIndex = cursor !== null && names[0] === cursor.topicName
        ? cursor.partitionIndex
        : 0;
      const { topics, nextCursor } = page(names, {
        startIndex,
        limit,
        context,
      });
      return {
        throttleTimeMs: 0,
        topics: [
          ...topics,
          ...rejected.map((name) =>
            missing(name, ErrorCode.TOPIC_AUTHORIZATION_FAILED)
          ),
        ],
        nextCursor,
      };
    },
    failure: ({ errorCode }, request) =>
      request === null ? null : {
        throttleTimeMs: 0,
        topics: request.topics.map(({ name }) => missing(name, errorCode)),
      },
  },
);

/**
 * The names from the cursor on, in order, each once.
 *
 * @throws {KafkaError} INVALID_REQUEST if the cursor is invalid.
 */
function wantedNames(
  { topics, cursor }: DescribeTopicPartitionsRequest,
  broker: BrokerView<"logDirs">,
): string[] {
  const isAll = topics.length === 0;
  const all = isAll
    ? [...broker.cluster.image.topics.keys()]
    : [...new Set(topics.map(({ name }) => name))];
  all.sort(byCodeUnits);
  if (cursor === null) return all;
  const { topicName, partitionIndex } = cursor;
  // When all topics are listed, the cursor's topic may have been deleted since the
  // previous page.
  if (partitionIndex < 0 || (!isAll && !all.includes(topicName))) {
    throw new KafkaError(
      "INVALID_REQUEST",
      `The cursor points at partition ${partitionIndex} of "${topicName}", which was not asked for.`,
    );
  }
  return all.filter((name) => byCodeUnits(name, topicName) >= 0);
}

function byCodeUnits(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

interface PageOptions {
  /** The first partition index of the first topic. */
  readonly startIndex: number;
  /** The maximum number of partitions. */
  readonly limit: number;
  readonly context: HandlerContext<"logDirs">;
}

function page(
  names: readonly string[],
  { startIndex, limit, context }: PageOptions,
): Pick<Response, "topics" | "nextCursor"> {
  const { broker, connection, authorizer } = context;
  const reachable = new Set(
    brokersFor(broker, connection.listenerName).map(({ nodeId }) => nodeId),
  );
  const topics: TopicResponse[] = [];
  let left = limit;
  for (const [index, name] of names.entries()) {
    const topic = broker.cluster.image.topics.get(name);
    if (topic === undefined) {
      topics.push({
        ...missing(name, unknownCode(name)),
        topicAuthorizedOperations: operationsOn(
          context.authorizer,
          "Topic",
          name,
        ),
      });
      continue;
    }
    const start = index === 0 ? startIndex : 0;
    if (left === 0) {
      return { topics, nextCursor: { topicName: name, partitionIndex: start } };
    }
    const partitions = topic.partitions.slice(start, start + left);
    topics.push(show(topic, partitions, { broker, authorizer, reachable }));
    left -= partitions.length;
    const end = start + partitions.length;
    if (end < topic.partitions.length) {
      return { topics, nextCursor: { topicName: name, partitionIndex: end } };
    }
  }
  return { topics, nextCursor: null };
}

function unknownCode(name: string): number {
  return topicNameProblem(name) === null
    ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    : ErrorCode.INVALID_TOPIC_EXCEPTION;
}

function missing(name: string, errorCode: number): TopicResponse {
  return {
    errorCode,
    name,
    topicId: ZERO_UUID,
    isInternal: false,
    partitions: [],
    topicAuthorizedOperations: OPERATIONS_NOT_ASKED,
  };
}

interface View {
  readonly broker: BrokerView<"logDirs">;
  readonly authorizer: Authorizer;
  /** Brokers that have the client's listener. */
  readonly reachable: ReadonlySet<number>;
}

function show(
  topic: TopicImage,
  partitions: readonly PartitionImage[],
  view: View,
): TopicResponse {
  return {
    errorCode: ErrorCode.NONE,
    name: topic.name,
    topicId: topic.topicId,
    isInternal: isInternalTopic(topic.name),
    partitions: partitions.map((partition) =>
      showPartition(topic.name, partition, view)
    ),
    topicAuthorizedOperations: operationsOn(
      view.authorizer,
      "Topic",
      topic.name,
    ),
  };
}

function showPartition(
  topic: string,
  partition: PartitionImage,
  { broker, reachable }: View,
): PartitionResponse {
  const { brokers } = broker.cluster.image;
  const { leader, replicas } = partition;
  let errorCode: number = ErrorCode.NONE;
  if (!brokers.has(leader)) errorCode = ErrorCode.LEADER_NOT_AVAILABLE;
  else if (!reachable.has(leader)) errorCode = ErrorCode.LISTENER_NOT_FOUND;
  return {
    errorCode,
    partitionIndex: partition.index,
    leaderId: errorCode === ErrorCode.NONE ? leader : -1,
    leaderEpoch: partition.leaderEpoch,
    replicaNodes: replicas,
    isrNodes: partition.isr,
    ...describeElr(partition, brokers),
    offlineReplicas: offlineReplicas(broker, topic, partition),
  };
}
