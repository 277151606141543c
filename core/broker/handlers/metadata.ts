// Metadata (key 3): the brokers, the topics, and the partition leaders.
//
//   topics of the request   v0      v1 and later
//   null                    –       all
//   empty                   all     none
//   names                   those   those
//   ids                     –       those (v12 and later)
//
// A missing topic is auto-created if both the broker and the client allow it. The first
// response is then an error that the client retries; see `auto_create.ts`.
//
// Source: Kafka protocol guide; KIP-361 (auto-creation by the client's leave),
// KIP-430 (authorized operations), KIP-516 (topic ids).

import type {
  PartitionImage,
  TopicImage,
} from "../../replication/metadata/cluster_image.ts";
import { isInternalTopic } from "../../replication/metadata/topic_name.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  type MetadataRequest,
  metadataRequest,
  metadataResponse,
} from "../../platform/wire/kafka/messages/metadata.ts";
import {
  type InferInput,
  ZERO_UUID,
} from "../../platform/wire/kafka/schema.ts";
import {
  OPERATIONS_NOT_ASKED,
  operationsOn,
  operationsOnCluster,
} from "../auth/authorized_operations.ts";
import { OWN_NAME } from "../api/api_negotiation.ts";
import { brokersFor } from "../api/broker_endpoints.ts";
import { type HandlerContext, serve } from "../api/context.ts";
import { offlineReplicas } from "./offline_replicas.ts";
import { mayCreateTopic } from "../auth/topic_creation.ts";
import { actorOf } from "../auth/authorizer.ts";
import { takeMutationQuota } from "../quotas/client_throttle.ts";

type Uses = "autoCreation" | "logDirs" | "quotas";

type Response = InferInput<typeof metadataResponse>;
type TopicResponse = Response["topics"][number];
type PartitionResponse = TopicResponse["partitions"][number];
type TopicRequest = NonNullable<MetadataRequest["topics"]>[number];

const NULL_TOPICS_SINCE = 1;
const LISTENER_ERROR_SINCE = 6;
const TOPIC_OPERATIONS_SINCE = 8;
const CLUSTER_OPERATIONS_VERSIONS = [8, 9, 10];
const TOPIC_IDS_SINCE = 12;

export const metadata = serve(metadataRequest, metadataResponse, {
  versions: [0, 13],
  requires: "each",
  handle: (request, context: HandlerContext<Uses>) => {
    checkTopicIds(request, context.apiVersion);
    const { broker, connection, apiVersion } = context;
    const { image } = broker.cluster;
    const brokers = brokersFor(broker, connection.listenerName);
    const reachable = new Set(brokers.map(({ nodeId }) => nodeId));
    const view = { request, context, reachable };
    const topics = isAll(request, apiVersion)
      ? [...image.topics.values()].filter((topic) =>
        isReady(topic) &&
        context.authorizer.sees("Describe", "Topic", topic.name)
      )
        .map((topic) => describe(topic, view))
      : wantedTopics(request).map((wanted) => respondToOne(wanted, view));
    return {
      brokers,
      clusterId: image.clusterId,
      controllerId: reachable.has(image.controllerId) ? image.controllerId : -1,
      topics,
      ...(CLUSTER_OPERATIONS_VERSIONS.includes(apiVersion)
        ? {
          clusterAuthorizedOperations:
            request.includeClusterAuthorizedOperations
              ? operationsOnCluster(context.authorizer)
              : OPERATIONS_NOT_ASKED,
        }
        : {}),
    };
  },
  failure: ({ errorCode }, request) =>
    request === null ? null : ({
      brokers: [],
      topics: (request.topics ?? []).map(({ name, topicId }) => ({
        errorCode,
        name: name ?? "",
        topicId,
        partitions: [],
      })),
    }),
});

/** What the response for each topic needs. */
interface View {
  readonly request: MetadataRequest;
  readonly context: HandlerContext<Uses>;
  /** Brokers that have the client's listener. */
  readonly reachable: ReadonlySet<number>;
}

/** @throws {KafkaError} INVALID_REQUEST if ids are used in a version that only partly supports them. */
function checkTopicIds(request: MetadataRequest, apiVersion: number): void {
  if (apiVersion >= TOPIC_IDS_SINCE) return;
  for (const { name, topicId } of request.topics ?? []) {
    if (name !== null && topicId === ZERO_UUID) continue;
    throw new KafkaError(
      "INVALID_REQUEST",
      `Metadata finds topics by id since version ${TOPIC_IDS_SINCE}`,
    );
  }
}

function isAll(request: MetadataRequest, apiVersion: number): boolean {
  return request.topics === null ||
    (apiVersion < NULL_TOPICS_SINCE && request.topics.length === 0);
}

/** The distinct requested topics; if there are ids, names are ignored. */
function wantedTopics({ topics }: MetadataRequest): TopicRequest[] {
  const byId = new Map<string, TopicRequest>();
  const byName = new Map<string | null, TopicRequest>();
  for (const topic of topics ?? []) {
    if (topic.topicId === ZERO_UUID) byName.set(topic.name, topic);
    else byId.set(topic.topicId, topic);
  }
  return [...(byId.size > 0 ? byId : byName).values()];
}

function respondToOne(wanted: TopicRequest, view: View): TopicResponse {
  const { broker, authorizer } = view.context;
  const { image } = broker.cluster;
  if (wanted.topicId !== ZERO_UUID) {
    const topic = image.topicsById.get(wanted.topicId);
    if (topic === undefined || !isReady(topic)) {
      return missing({ ...wanted, name: null }, ErrorCode.UNKNOWN_TOPIC_ID);
    }
    return authorizer.may("Describe", "Topic", topic.name)
      ? describe(topic, view)
      : missing(
        { ...wanted, name: null },
        ErrorCode.TOPIC_AUTHORIZATION_FAILED,
      );
  }
  const name = wanted.name ?? "";
  if (!authorizer.may("Describe", "Topic", name)) {
    return {
      ...missing(wanted, ErrorCode.TOPIC_AUTHORIZATION_FAILED),
      isInternal: false,
    };
  }
  const topic = image.topics.get(name);
  const { autoCreation, config } = broker;
  const mayCreate = view.request.allowAutoTopicCreation;
  if (topic !== undefined) {
    // Some clients, such as kafka-go's Conn, do not retry their first Produce request.
    const isPending = mayCreate && autoCreation.isWaitingForLogs(name);
    if (isReady(topic) && !isPending) return describe(topic, view);
    const errorCode = mayCreate
      ? ErrorCode.LEADER_NOT_AVAILABLE
      : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    return { ...missing(wanted, errorCode), ...operations(name, view) };
  }
  if (
    mayCreate && config["auto.create.topics.enable"] &&
    !mayCreateTopic(authorizer, name)
  ) return missing(wanted, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
  return {
    ...missing(
      wanted,
      autoCreation.start(
        name,
        {
          mayCreate,
          apiVersion: view.context.apiVersion,
          isOwnClient: view.context.connection.clientSoftwareName === OWN_NAME,
        },
        actorOf(view.context.connection, view.context.clientId),
        (count) => takeMutationQuota(view.context, count),
      ),
    ),
    ...operations(name, view),
  };
}

/**
 * A topic is created before its leaders are elected. Apache Kafka's brokers learn of it
 * only together with the leaders, and some clients mistake a partition without a leader
 * for one on a broker without a name.
 */
function isReady(topic: TopicImage): boolean {
  return topic.partitions.some(({ partitionEpoch }) => partitionEpoch !== -1);
}

function missing(
  { name, topicId }: TopicRequest,
  errorCode: number,
): TopicResponse {
  return {
    errorCode,
    name,
    topicId,
    isInternal: isInternalTopic(name ?? ""),
    partitions: [],
  };
}

/** A client's authorized operations on a topic that it named, whether or not it exists. */
function operations(
  name: string,
  { context, request }: View,
): Pick<TopicResponse, "topicAuthorizedOperations"> {
  if (context.apiVersion < TOPIC_OPERATIONS_SINCE) return {};
  return {
    topicAuthorizedOperations: request.includeTopicAuthorizedOperations
      ? operationsOn(context.authorizer, "Topic", name)
      : OPERATIONS_NOT_ASKED,
  };
}

function describe(topic: TopicImage, view: View): TopicResponse {
  return {
    errorCode: ErrorCode.NONE,
    name: topic.name,
    topicId: topic.topicId,
    isInternal: isInternalTopic(topic.name),
    // Also those that await their first leader, because producers hash keys by the count.
    partitions: topic.partitions.map((partition) =>
      describePartition(topic.name, partition, view)
    ),
    ...operations(topic.name, view),
  };
}

function describePartition(
  topic: string,
  partition: PartitionImage,
  { context, reachable }: View,
): PartitionResponse {
  const { brokers } = context.broker.cluster.image;
  const { leader, replicas } = partition;
  const isAlive = (id: number) => brokers.has(id);
  let errorCode: number = ErrorCode.NONE;
  if (leader < 0 || !isAlive(leader)) {
    errorCode = ErrorCode.LEADER_NOT_AVAILABLE;
  } else if (!reachable.has(leader)) {
    errorCode = context.apiVersion >= LISTENER_ERROR_SINCE
      ? ErrorCode.LISTENER_NOT_FOUND
      : ErrorCode.LEADER_NOT_AVAILABLE;
  }
  const leaderId = errorCode === ErrorCode.NONE ? leader : -1;
  // Clients of version 0 expect an address for every replica that is listed.
  const listed = (ids: readonly number[]) =>
    context.apiVersion === 0 ? ids.filter((id) => reachable.has(id)) : ids;
  const replicaNodes = listed(replicas);
  if (leaderId >= 0 && replicaNodes.length < replicas.length) {
    errorCode = ErrorCode.REPLICA_NOT_AVAILABLE;
  }
  return {
    errorCode,
    partitionIndex: partition.index,
    leaderId,
    leaderEpoch: partition.leaderEpoch,
    replicaNodes,
    isrNodes: listed(partition.isr),
    offlineReplicas: offlineReplicas(context.broker, topic, partition),
  };
}
