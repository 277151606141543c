// Encodes control requests as Kafka's LeaderAndIsr, UpdateMetadata and StopReplica
// messages, in the version that the broker supports.
//
// Source: Kafka protocol guide; KIP-380, KIP-455, KIP-516, KIP-570.

import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import type {
  LeaderAndIsrRequest,
  leaderAndIsrRequest,
  LeaderAndIsrResponse,
} from "../../../platform/wire/kafka/messages/leader_and_isr.ts";
import type { stopReplicaRequest } from "../../../platform/wire/kafka/messages/stop_replica.ts";
import type { updateMetadataRequest } from "../../../platform/wire/kafka/messages/update_metadata.ts";
import type { InferInput } from "../../../platform/wire/kafka/schema.ts";
import type {
  BrokerEndpoint,
  BrokerImage,
  ClusterImage,
  PartitionImage,
  TopicImage,
} from "../../metadata/cluster_image.ts";
import {
  type ControlRequest,
  leadersIn,
  type ReplicaStop,
  type TopicPart,
} from "./control_requests.ts";

/** The sender and the recipient of a control request. */
interface ControlHeader {
  readonly controllerId: number;
  readonly controllerEpoch: number;
  /** The broker epoch that the request is for. */
  readonly brokerEpoch: number;
}

export interface ControlContext {
  readonly header: ControlHeader;
  readonly version: number;
  readonly image: ClusterImage;
}

/** Only changes; partitions that are not listed are unchanged. */
const INCREMENTAL = 1;
/** Sent as the leader: the topic is being deleted. */
const LEADER_OF_DELETED = -2;
const SECURITY_PROTOCOLS = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"];

type LeaderState = LeaderAndIsrRequest["ungroupedPartitionStates"][number];

/** @param endpointOf Returns a broker's inter-broker endpoint. */
export function leaderAndIsrOf(
  topics: readonly TopicPart[],
  { header, version, image }: ControlContext,
  endpointOf: (broker: BrokerImage) => BrokerEndpoint | null,
): InferInput<typeof leaderAndIsrRequest> {
  const live = [...leadersIn(topics)].flatMap((id) => {
    const broker = image.brokers.get(id);
    const endpoint = broker && endpointOf(broker);
    if (endpoint == null) return [];
    return [{ brokerId: id, hostName: endpoint.host, port: endpoint.port }];
  });
  return {
    ...header,
    ...(version >= 5 && { type: INCREMENTAL }),
    ...grouped(topics, version, 2, leaderStateOf),
    liveLeaders: live,
  };
}

function leaderStateOf(topic: TopicImage, state: PartitionImage): LeaderState {
  return {
    topicName: topic.name,
    partitionIndex: state.index,
    controllerEpoch: state.controllerEpoch,
    leader: state.leader,
    leaderEpoch: state.leaderEpoch,
    isr: [...state.isr],
    partitionEpoch: state.partitionEpoch,
    replicas: [...state.replicas],
    addingReplicas: [...state.addingReplicas],
    removingReplicas: [...state.removingReplicas],
    // A partition whose state has never changed has never been on another broker.
    isNew: state.partitionEpoch === 0,
    leaderRecoveryState: Number(state.isRecovering === true),
  };
}

/** What a broker reports for one of its replicas. */
export interface ReplicaResult {
  readonly topicId: string;
  readonly index: number;
  readonly isUsable: boolean;
}

/**
 * The replica states in a response to `leaderAndIsrOf`.
 *
 * @param isKq A kq broker reads the znodes itself, so it may know a newer leader epoch than
 *   the request. It reports that only for a usable replica.
 */
export function replicaResults(
  asked: readonly TopicPart[],
  { partitionErrors, topics }: LeaderAndIsrResponse,
  isKq = false,
): ReplicaResult[] {
  const ids = new Map(asked.map(({ topic }) => [topic.name, topic.topicId]));
  const all = [
    ...partitionErrors.map((each) => ({
      ...each,
      topicId: ids.get(each.topicName) ?? "",
    })),
    ...topics.flatMap(({ topicId, partitionErrors }) =>
      partitionErrors.map((each) => ({ ...each, topicId }))
    ),
  ];
  return all.filter(({ errorCode }) =>
    errorCode === ErrorCode.NONE ||
    errorCode === ErrorCode.KAFKA_STORAGE_ERROR ||
    (isKq && errorCode === ErrorCode.STALE_CONTROLLER_EPOCH)
  ).map(({ topicId, partitionIndex, errorCode }) => ({
    topicId,
    index: partitionIndex,
    isUsable: errorCode !== ErrorCode.KAFKA_STORAGE_ERROR,
  }));
}

/** @param offlineOf The offline replicas of a partition. */
export function updateMetadataOf(
  { topics, ended }: Extract<ControlRequest, { kind: "metadata" }>,
  { header, version, image }: ControlContext,
  offlineOf: (topic: TopicImage, partition: PartitionImage) => number[],
): InferInput<typeof updateMetadataRequest> {
  const endedIds = new Set(ended.map(({ topicId }) => topicId));
  const all = [
    ...topics,
    ...ended.map((topic) => ({ topic, partitions: topic.partitions })),
  ];
  return {
    ...header,
    ...grouped(
      all,
      version,
      5,
      (topic, state) => ({
        topicName: topic.name,
        partitionIndex: state.index,
        controllerEpoch: state.controllerEpoch,
        leader: endedIds.has(topic.topicId) ? LEADER_OF_DELETED : state.leader,
        leaderEpoch: state.leaderEpoch,
        isr: state.isr,
        zkVersion: state.partitionEpoch,
        replicas: state.replicas,
        offlineReplicas: offlineOf(topic, state),
      }),
    ),
    liveBrokers: [...image.brokers.values()].map(({ id, endpoints, rack }) => ({
      id,
      v0Host: endpoints[0]?.host ?? "",
      v0Port: endpoints[0]?.port ?? -1,
      endpoints: endpoints.map((each) => ({
        port: each.port,
        host: each.host,
        listener: each.listener,
        securityProtocol: Math.max(
          0,
          SECURITY_PROTOCOLS.indexOf(each.securityProtocol),
        ),
      })),
      rack,
    })),
  };
}

export function stopReplicaOf(
  replicas: readonly ReplicaStop[],
  { header, version }: ControlContext,
): InferInput<typeof stopReplicaRequest> {
  const topics = [...Map.groupBy(replicas, ({ topic }) => topic)];
  return {
    ...header,
    ...(version < 3 && { deletePartitions: true }),
    ...(version === 0 && {
      ungroupedPartitions: replicas.map(({ topic, index }) => ({
        topicName: topic,
        partitionIndex: index,
      })),
    }),
    ...((version === 1 || version === 2) && {
      topics: topics.map(([name, stops]) => ({
        name,
        partitionIndexes: stops.map(({ index }) => index),
      })),
    }),
    ...(version >= 3 && {
      topicStates: topics.map(([topicName, stops]) => ({
        topicName,
        partitionStates: stops.map(({ index, leaderEpoch }) => ({
          partitionIndex: index,
          leaderEpoch,
          deletePartition: true,
        })),
      })),
    }),
  };
}

/** Partitions grouped by topic or, in old versions, each with its topic's name. */
function grouped<T>(
  parts: readonly TopicPart[],
  version: number,
  topicsSince: number,
  stateOf: (topic: TopicImage, partition: PartitionImage) => T,
) {
  const states = ({ topic, partitions }: TopicPart) =>
    partitions.map((partition) => stateOf(topic, partition));
  if (version < topicsSince) {
    return { ungroupedPartitionStates: parts.flatMap(states) };
  }
  return {
    topicStates: parts.map((part) => ({
      topicName: part.topic.name,
      topicId: part.topic.topicId,
      partitionStates: states(part),
    })),
  };
}
