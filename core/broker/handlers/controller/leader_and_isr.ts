// LeaderAndIsr (key 4): the controller sends the leader and ISR of the partitions that
// this broker hosts.
//
// The znodes that this broker watches hold the same state; whichever arrives first is
// applied. Error code 0 means that the replica exists and is usable.
//
// Source: KIP-380, KIP-455, KIP-516, KIP-704; observed: Apache Kafka 3.9.1 as
// controller.

import type { TopicUpdate } from "../../../replication/metadata/controller_updates.ts";
import { ZERO_UUID } from "../../../replication/metadata/uuid.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import {
  type LeaderAndIsrRequest,
  leaderAndIsrRequest,
  leaderAndIsrResponse,
} from "../../../platform/wire/kafka/messages/leader_and_isr.ts";
import type { InferInput } from "../../../platform/wire/kafka/schema.ts";
import type { BrokerView } from "../../api/broker.ts";
import { type HandlerContext, serve } from "../../api/context.ts";

type Uses = "logDirs" | "partitions";

type PartitionState = LeaderAndIsrRequest["ungroupedPartitionStates"][number];

/** First version that names topics by id, in responses too. */
const TOPIC_IDS_SINCE = 5;

interface TopicStates {
  readonly name: string;
  readonly topicId: string | null;
  readonly states: readonly PartitionState[];
}

export const leaderAndIsr = serve(leaderAndIsrRequest, leaderAndIsrResponse, {
  requires: [["ClusterAction", "Cluster"]],
  handle: async (request, { broker, apiVersion }: HandlerContext<Uses>) => {
    const topics = topicsOf(request, apiVersion);
    await broker.cluster.hear({
      controllerEpoch: request.controllerEpoch,
      brokerEpoch: request.brokerEpoch,
      topics: topics.map(newsOf),
    });
    await broker.partitions.creation;
    return respond(
      topics,
      apiVersion,
      (topic, state) => codeOf(broker, topic, state),
    );
  },
  failure: ({ errorCode }, request, { apiVersion }) => ({
    ...respond(
      request === null ? [] : topicsOf(request, apiVersion),
      apiVersion,
      () => errorCode,
    ),
    errorCode,
  }),
});

function topicsOf(
  request: LeaderAndIsrRequest,
  apiVersion: number,
): TopicStates[] {
  if (apiVersion >= 2) {
    return request.topicStates.map((topic) => ({
      name: topic.topicName,
      topicId: apiVersion >= TOPIC_IDS_SINCE ? topic.topicId : null,
      states: topic.partitionStates,
    }));
  }
  const states = Map.groupBy(
    request.ungroupedPartitionStates,
    ({ topicName }) => topicName,
  );
  return Array.from(
    states,
    ([name, each]) => ({ name, topicId: null, states: each }),
  );
}

function newsOf({ name, topicId, states }: TopicStates): TopicUpdate {
  return {
    name,
    topicId,
    isDeleted: false,
    partitions: states.map((state) => ({
      index: state.partitionIndex,
      replicas: state.replicas,
      addingReplicas: state.addingReplicas,
      removingReplicas: state.removingReplicas,
      leader: state.leader,
      leaderEpoch: state.leaderEpoch,
      isr: state.isr,
      controllerEpoch: state.controllerEpoch,
      partitionEpoch: state.partitionEpoch,
    })),
  };
}

function codeOf(
  { partitions, logDirs, brokerId }: BrokerView<Uses>,
  { name, topicId }: TopicStates,
  { partitionIndex, leaderEpoch }: PartitionState,
): number {
  const known = partitions.find(name, partitionIndex);
  if (known === undefined) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  if (topicId !== null && known.topicId !== topicId) {
    return ErrorCode.INCONSISTENT_TOPIC_ID;
  }
  if (!known.leadership.replicas.includes(brokerId)) {
    return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  }
  if (
    known.log === null || known.disk.isSteppingAside ||
    logDirs.isOffline(name, partitionIndex)
  ) {
    return ErrorCode.KAFKA_STORAGE_ERROR;
  }
  return leaderEpoch < known.leadership.leaderEpoch
    ? ErrorCode.STALE_CONTROLLER_EPOCH
    : ErrorCode.NONE;
}

function respond(
  topics: readonly TopicStates[],
  apiVersion: number,
  codeFor: (topic: TopicStates, state: PartitionState) => number,
): InferInput<typeof leaderAndIsrResponse> {
  const responded = topics.map((topic) => ({
    topicId: topic.topicId ?? ZERO_UUID,
    partitionErrors: topic.states.map((state) => ({
      topicName: topic.name,
      partitionIndex: state.partitionIndex,
      errorCode: codeFor(topic, state),
    })),
  }));
  return apiVersion >= TOPIC_IDS_SINCE
    ? { errorCode: ErrorCode.NONE, topics: responded }
    : {
      errorCode: ErrorCode.NONE,
      partitionErrors: responded.flatMap((each) => each.partitionErrors),
    };
}
