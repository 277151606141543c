// InitProducerId (key 22): assigns a producer id and epoch. Without a transactional id
// no state is kept, so a producer that asks again to bump its epoch gets a new id, as
// in Kafka. With a transactional id, the epoch is bumped, which fences the previous
// producer of that id.
//
// Source: KIP-98, KIP-360.

import { CLUSTER_NAME } from "../../../platform/security/acl/rule.ts";
import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  initProducerIdRequest,
  initProducerIdResponse,
} from "../../../platform/wire/kafka/messages/init_producer_id.ts";
import { type HandlerContext, serve } from "../../api/context.ts";
import { fencingCode } from "../../transactions/producer_fencing.ts";

export const initProducerId = serve(
  initProducerIdRequest,
  initProducerIdResponse,
  {
    requires: "each",
    handle: async (
      { transactionalId, transactionTimeoutMs, producerId, producerEpoch },
      { broker, authorizer }: HandlerContext<"producerIds" | "transactions">,
    ) => {
      if (transactionalId !== null) {
        authorizer.need("Write", "TransactionalId", transactionalId);
      } else if (
        !authorizer.sees("IdempotentWrite", "Cluster", CLUSTER_NAME) &&
        !authorizer.mayToSome("Write", "Topic")
      ) authorizer.needCluster("IdempotentWrite");
      if (transactionalId === "") {
        throw new KafkaError(
          "INVALID_REQUEST",
          "A transactional id may not be empty",
        );
      }
      if ((producerId < 0) !== (producerEpoch < 0)) {
        throw new KafkaError(
          "INVALID_REQUEST",
          "The producer id and epoch must both be set, or neither",
        );
      }
      const identity = transactionalId === null
        ? { producerId: await broker.producerIds.next(), producerEpoch: 0 }
        : await broker.transactions.initProducerId({
          transactionalId,
          transactionTimeoutMs,
          producerId,
          producerEpoch,
        });
      return { throttleTimeMs: 0, errorCode: ErrorCode.NONE, ...identity };
    },
    failure: ({ errorCode }, _request, { apiVersion }) => ({
      throttleTimeMs: 0,
      errorCode: fencingCode(errorCode, "initProducerId", apiVersion),
      producerId: -1,
      producerEpoch: -1,
    }),
  },
);
