// CreateTopics (key 19): creates topics, from a partition count or a replica
// assignment.
//
//   assignments   numPartitions, replicationFactor
//   none          at least 1, or -1 for the broker's default
//   given         both -1: the assignment determines them
//
// Topics are independent: one that is rejected does not affect the others.
//
// Source: Kafka protocol guide; KIP-464 (defaults), KIP-525 (configuration in
// the response); observed: errors and their order in Apache Kafka 3.9.1.

import { startInTurns } from "../../platform/host/turns.ts";
import { describeTopicConfig } from "../../platform/config/describe.ts";
import type { CreateTopicOptions } from "../../replication/controller/cluster.ts";
import { checkNewTopicName } from "../../replication/controller/topics/topic_checks.ts";
import { collidingNames } from "../../replication/metadata/topic_name.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  type CreateTopicsRequest,
  createTopicsRequest,
  createTopicsResponse,
} from "../../platform/wire/kafka/messages/create_topics.ts";
import type { InferInput } from "../../platform/wire/kafka/schema.ts";
import type { BrokerView } from "../api/broker.ts";
import { checkTopicConfig, repeated } from "./configs/config_changes.ts";
import { type HandlerContext, serve } from "../api/context.ts";
import { countMutations } from "../quotas/client_throttle.ts";
import { type Failure } from "../common/error_response.ts";
import { rejectionOf } from "../common/error_response.ts";
import { mayCreateTopic } from "../auth/topic_creation.ts";
import { configuredReplicationFactor } from "../../platform/config/broker/replication_defaults.ts";
import { automaticReplicationFactor } from "../../replication/metadata/default_replicas.ts";

export type Uses =
  | "configLayers"
  | "listenerTls"
  | "log"
  | "logDirs"
  | "partitions"
  | "quotas"
  | "tiered";

type TopicRequest = CreateTopicsRequest["topics"][number];
type TopicResponse = InferInput<typeof createTopicsResponse>["topics"][number];

const DEFAULT = -1;
/** The limit per topic. A million would keep brokers busy for minutes. */
export const PARTITION_COUNT_MAX = 10_000;
/** First version whose clients know THROTTLING_QUOTA_EXCEEDED. */
const QUOTA_KNOWN_SINCE = 6;
/** First version whose response describes the created topic. */
const DETAILS_SINCE = 5;

export const createTopics = serve(createTopicsRequest, createTopicsResponse, {
  requires: "each",
  handle: async (request, context: HandlerContext<Uses>) => {
    const twice = repeated(request.topics.map(({ name }) => name));
    // The names that this request claims, so that two of them cannot collide.
    const taken = new Set<string>();
    const topics = await startInTurns(
      context.broker.host.clock,
      distinctTopics(request),
      (topic) =>
        twice.has(topic.name)
          ? rejected(topic, {
            errorCode: ErrorCode.INVALID_REQUEST,
            errorMessage: "Each topic may be named once only.",
          })
          : createOne(topic, { request, context, taken }),
    );
    return { topics };
  },
  failure: (failure, request) =>
    request === null ? null : {
      topics: distinctTopics(request).map((topic) => rejected(topic, failure)),
    },
});

/** One entry per name: librdkafka rejects a response that repeats a topic. */
function distinctTopics({ topics }: CreateTopicsRequest): TopicRequest[] {
  return [...new Map(topics.map((topic) => [topic.name, topic])).values()];
}

interface Call {
  readonly request: CreateTopicsRequest;
  readonly context: HandlerContext<Uses>;
  readonly taken: Set<string>;
}

function rejected({ name }: TopicRequest, failure: Failure): TopicResponse {
  return { name, ...failure, configs: [] };
}

async function createOne(
  topic: TopicRequest,
  { request, context, taken }: Call,
): Promise<TopicResponse> {
  const { broker, authorizer, apiVersion } = context;
  try {
    if (!mayCreateTopic(authorizer, topic.name)) {
      throw new KafkaError("TOPIC_AUTHORIZATION_FAILED");
    }
    const { config, ...shape } = checkedTopic(topic, context, taken);
    if (!request.validateOnly) {
      countMutations(
        context,
        shape.assignments?.size ?? shape.partitionCount ?? 1,
        QUOTA_KNOWN_SINCE,
      );
    }
    const created = await broker.cluster.createTopic({
      ...shape,
      config,
      validateOnly: request.validateOnly,
      timeoutMs: Math.max(0, request.timeoutMs),
    });
    await broker.partitions.creation;
    const { name, topicId } = created;
    const response = { name, topicId, errorCode: ErrorCode.NONE };
    if (apiVersion < DETAILS_SINCE) return { ...response, errorMessage: null };
    if (!authorizer.sees("DescribeConfigs", "Topic", name)) {
      return {
        ...response,
        errorMessage: null,
        topicConfigErrorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED,
      };
    }
    return {
      ...response,
      errorMessage: null,
      numPartitions: created.partitionCount,
      replicationFactor: created.replicationFactor,
      configs: describeTopicConfig(
        config,
        broker.configLayers,
        created.replicationFactor,
      ).map((
        entry,
      ) => ({
        name: entry.name,
        value: entry.value,
        readOnly: entry.readOnly,
        configSource: entry.source,
        isSensitive: entry.isSensitive,
      })),
    };
  } catch (error) {
    const action = `create the topic "${topic.name}"`;
    const failure = rejectionOf(error, broker, action);
    const isHidden =
      failure.errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED &&
      !authorizer.sees("DescribeConfigs", "Topic", topic.name);
    return {
      ...rejected(topic, failure),
      ...isHidden && { topicConfigErrorCode: failure.errorCode },
    };
  }
}

/**
 * Validates a topic to create, and fills in the broker's defaults.
 *
 * @param taken The names that are created together with it; its own is added.
 * @throws {KafkaError} If its name, settings or shape are invalid.
 */
export function checkedTopic(
  topic: TopicRequest,
  context: HandlerContext<Uses>,
  taken: Set<string>,
): CreateTopicOptions & { readonly config: Map<string, string> } {
  checkName(topic.name, context, taken);
  const config = configOf(topic, context.broker);
  return { name: topic.name, config, ...shapeOf(topic, context) };
}

/**
 * Errors in the name take precedence over all others, as in Kafka.
 *
 * @throws {KafkaError} INVALID_TOPIC_EXCEPTION, TOPIC_ALREADY_EXISTS.
 */
function checkName(
  name: string,
  { broker }: HandlerContext<Uses>,
  taken: Set<string>,
): void {
  const { ignoresCase } = broker.logDirs;
  checkNewTopicName(name, broker.cluster.image, broker.logDirs);
  const collisions = collidingNames(name, taken, ignoresCase);
  if (collisions.length > 0) {
    throw new KafkaError(
      "INVALID_TOPIC_EXCEPTION",
      `Topic '${name}' collides with existing topic: ${collisions.join(", ")}`,
    );
  }
  taken.add(name);
}

/** @throws {KafkaError} INVALID_CONFIG. */
function configOf(
  { name: topic, configs }: TopicRequest,
  broker: BrokerView<Uses>,
): Map<string, string> {
  const config = new Map<string, string>();
  for (const { name, value } of configs) {
    if (value === null) {
      throw new KafkaError(
        "INVALID_CONFIG",
        `Null value not supported for topic configs: ${name}`,
      );
    }
    config.set(name, value);
  }
  checkTopicConfig(broker, topic, config);
  return config;
}

type Shape = Pick<
  CreateTopicOptions,
  "partitionCount" | "replicationFactor" | "assignments"
>;

/**
 * The partition and replica counts, or the explicit assignment.
 *
 * @throws {KafkaError} INVALID_PARTITIONS, INVALID_REPLICATION_FACTOR,
 * INVALID_REPLICA_ASSIGNMENT, INVALID_REQUEST.
 */
function shapeOf(topic: TopicRequest, { broker }: HandlerContext<Uses>): Shape {
  if (topic.assignments.length > 0) return { assignments: assigned(topic) };
  const { config } = broker;
  const partitionCount = topic.numPartitions === DEFAULT
    ? config["num.partitions"]
    : topic.numPartitions;
  if (partitionCount < 1 || partitionCount > PARTITION_COUNT_MAX) {
    throw new KafkaError(
      "INVALID_PARTITIONS",
      `Number of partitions must be from 1 to ${PARTITION_COUNT_MAX}, or -1 ` +
        `for the default (${config["num.partitions"]}), not ${partitionCount}.`,
    );
  }
  const replicationFactor = topic.replicationFactor === DEFAULT
    ? configuredReplicationFactor(config)
    : topic.replicationFactor;
  const { image } = broker.cluster;
  if (replicationFactor !== undefined && replicationFactor < 1) {
    throw new KafkaError(
      "INVALID_REPLICATION_FACTOR",
      `Replication factor must be from 1 to ${image.brokers.size}, or -1 for the ` +
        `default (${
          configuredReplicationFactor(config) ??
            automaticReplicationFactor(image)
        }), not ${replicationFactor}.`,
    );
  }
  return { partitionCount, replicationFactor };
}

function assigned(topic: TopicRequest): Map<number, readonly number[]> {
  if (topic.numPartitions !== DEFAULT || topic.replicationFactor !== DEFAULT) {
    throw new KafkaError(
      "INVALID_REQUEST",
      "A topic has either an assignment or a number of partitions and " +
        "replicas: with an assignment both numbers have to be -1.",
    );
  }
  const assignments = new Map<number, readonly number[]>();
  for (const { partitionIndex, brokerIds } of topic.assignments) {
    if (assignments.has(partitionIndex)) {
      throw new KafkaError(
        "INVALID_REPLICA_ASSIGNMENT",
        `Partition ${partitionIndex} is assigned more than once.`,
      );
    }
    assignments.set(partitionIndex, brokerIds);
  }
  if (assignments.size > PARTITION_COUNT_MAX) {
    throw new KafkaError(
      "INVALID_PARTITIONS",
      `At most ${PARTITION_COUNT_MAX} partitions can be assigned, not ${assignments.size}.`,
    );
  }
  return assignments;
}
