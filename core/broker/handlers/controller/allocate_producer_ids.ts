// AllocateProducerIds (key 67): the controller gives another broker a block of
// producer ids.
//
// Source: KIP-730.

import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  allocateProducerIdsRequest,
  allocateProducerIdsResponse,
} from "../../../platform/wire/kafka/messages/allocate_producer_ids.ts";
import { serve } from "../../api/context.ts";
import { checkAsController } from "../../api/controller_requests.ts";

export const allocateProducerIds = serve(
  allocateProducerIdsRequest,
  allocateProducerIdsResponse,
  {
    requires: [["ClusterAction", "Cluster"]],
    handle: async (request, { broker }) => {
      const { cluster } = broker;
      if (
        cluster.isController && !cluster.image.brokers.has(request.brokerId)
      ) throw new KafkaError("BROKER_ID_NOT_REGISTERED");
      checkAsController(cluster, request);
      const { firstId, count } = await broker.cluster.allocateProducerIds(
        request.brokerId,
      );
      return respond(ErrorCode.NONE, firstId, count);
    },
    failure: ({ errorCode }) => respond(errorCode, 0, 0),
  },
);

function respond(errorCode: number, firstId: number, count: number) {
  return {
    throttleTimeMs: 0,
    errorCode,
    producerIdStart: firstId,
    producerIdLen: count,
  };
}
