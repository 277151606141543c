// ElectLeaders (key 43): elects the preferred leader of partitions, or any live
// replica. A request for all partitions gets results only for those that needed an
// election. Only the controller handles it (see forwarding.ts).
//
// Source: Kafka protocol guide; KIP-183, KIP-460; observed: responses of Apache
// Kafka 3.9.1 on ZooKeeper.

import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  type ElectLeadersRequest,
  electLeadersRequest,
  electLeadersResponse,
} from "../../../platform/wire/kafka/messages/elect_leaders.ts";
import type { Broker, BrokerView } from "../../api/broker.ts";
import { serve } from "../../api/context.ts";
import { type Failure } from "../../common/error_response.ts";
import { rejectionOf } from "../../common/error_response.ts";

/** `electionType` of the request. */
const PREFERRED = 0;
const UNCLEAN = 1;

export const electLeaders = serve(electLeadersRequest, electLeadersResponse, {
  requires: [["Alter", "Cluster"]],
  handle: async (request, { broker }) => ({
    throttleTimeMs: 0,
    errorCode: ErrorCode.NONE,
    replicaElectionResults: await electAll(request, broker),
  }),
  failure: ({ errorCode, errorMessage }, request, { apiVersion }) => ({
    throttleTimeMs: 0,
    // Version 0 has only per-partition errors.
    errorCode: apiVersion === 0 ? ErrorCode.NONE : errorCode,
    replicaElectionResults: (request?.topicPartitions ?? []).map((
      { topic, partitions },
    ) => ({
      topic,
      partitionResult: partitions.map((partitionId) => ({
        partitionId,
        errorCode,
        errorMessage,
      })),
    })),
  }),
});

async function electAll(request: ElectLeadersRequest, broker: BrokerView) {
  const { electionType, timeoutMs } = request;
  if (electionType !== PREFERRED && electionType !== UNCLEAN) {
    throw new KafkaError(
      "INVALID_REQUEST",
      `There is no election of type ${electionType}.`,
    );
  }
  if (!broker.cluster.isController) throw new KafkaError("NOT_CONTROLLER");
  const election = electionType === PREFERRED ? "preferred" : "unclean";
  const wanted = request.topicPartitions ?? everyPartition(broker);
  const results = await Promise.all(
    wanted.map(async ({ topic, partitions }) => ({
      topic,
      partitionResult: await Promise.all(
        partitions.map(async (partitionId) => ({
          partitionId,
          ...await electOne(broker, {
            topic,
            index: partitionId,
            election,
            timeoutMs,
          }),
        })),
      ),
    })),
  );
  if (request.topicPartitions !== null) return results;
  return results.map(({ topic, partitionResult }) => ({
    topic,
    partitionResult: partitionResult.filter(({ errorCode }) =>
      errorCode !== ErrorCode.ELECTION_NOT_NEEDED
    ),
  })).filter(({ partitionResult }) => partitionResult.length > 0);
}

function everyPartition({ cluster }: BrokerView) {
  return [...cluster.image.topics.values()].map(({ name, partitions }) => ({
    topic: name,
    partitions: partitions.map(({ index }) => index),
  }));
}

async function electOne(
  broker: BrokerView,
  options: Parameters<Broker["cluster"]["electLeader"]>[0],
): Promise<Failure | { errorCode: 0; errorMessage: null }> {
  try {
    await broker.cluster.electLeader(options);
    return { errorCode: ErrorCode.NONE, errorMessage: null };
  } catch (error) {
    const { topic, index } = options;
    return rejectionOf(error, broker, `elect a leader of ${topic}-${index}`);
  }
}
