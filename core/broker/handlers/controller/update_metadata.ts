// UpdateMetadata (key 6): the controller broadcasts the leader of each partition.
// Brokers and topics are also watched in the znodes; this request delivers changes
// sooner, and announces a topic deletion as soon as it starts.
//
// Source: Kafka protocol guide; observed: Apache Kafka 3.9.1 as controller.

import type { TopicUpdate } from "../../../replication/metadata/controller_updates.ts";
import { partitionOf } from "../../../replication/metadata/cluster_image.ts";
import {
  type UpdateMetadataRequest,
  updateMetadataRequest,
  updateMetadataResponse,
} from "../../../platform/wire/kafka/messages/update_metadata.ts";
import type { BrokerView } from "../../api/broker.ts";
import { serve, topLevelFailure } from "../../api/context.ts";

type PartitionState = UpdateMetadataRequest["ungroupedPartitionStates"][number];

/** First versions that group partitions by topic, and that name its id. */
const TOPICS_SINCE = 5;
const TOPIC_IDS_SINCE = 7;
/** The leader id that marks a topic as being deleted. */
const DELETED = -2;

export const updateMetadata = serve(
  updateMetadataRequest,
  updateMetadataResponse,
  {
    requires: [["ClusterAction", "Cluster"]],
    handle: async (request, { broker, apiVersion }) => {
      await broker.cluster.hear({
        controllerEpoch: request.controllerEpoch,
        brokerEpoch: request.brokerEpoch,
        topics: newsIn(request, apiVersion, broker),
      });
      return { errorCode: 0 };
    },
    failure: topLevelFailure,
  },
);

function newsIn(
  request: UpdateMetadataRequest,
  apiVersion: number,
  broker: BrokerView,
): TopicUpdate[] {
  if (apiVersion >= TOPICS_SINCE) {
    return request.topicStates.map(({ topicName, topicId, partitionStates }) =>
      newsOf(
        broker,
        topicName,
        apiVersion >= TOPIC_IDS_SINCE ? topicId : null,
        partitionStates,
      )
    );
  }
  const states = Map.groupBy(
    request.ungroupedPartitionStates,
    ({ topicName }) => topicName,
  );
  return Array.from(
    states,
    ([name, each]) => newsOf(broker, name, null, each),
  );
}

function newsOf(
  { cluster: { image } }: BrokerView,
  name: string,
  topicId: string | null,
  states: readonly PartitionState[],
): TopicUpdate {
  return {
    name,
    topicId,
    isDeleted: states.some(({ leader }) => leader === DELETED),
    partitions: states.map((state) => {
      const known = partitionOf(image, name, state.partitionIndex);
      return {
        index: state.partitionIndex,
        replicas: state.replicas,
        addingReplicas: known?.addingReplicas ?? [],
        removingReplicas: known?.removingReplicas ?? [],
        leader: state.leader,
        leaderEpoch: state.leaderEpoch,
        isr: state.isr,
        controllerEpoch: state.controllerEpoch,
        partitionEpoch: state.zkVersion,
      };
    }),
  };
}
