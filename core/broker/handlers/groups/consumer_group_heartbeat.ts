// ConsumerGroupHeartbeat (key 68): a member of a KIP-848 consumer group joins,
// heartbeats, receives its assignment, and leaves.
//
// Source: KIP-848.

import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import {
  consumerGroupHeartbeatRequest,
  consumerGroupHeartbeatResponse,
} from "../../../platform/wire/kafka/messages/consumer_group_heartbeat.ts";
import { type HandlerContext, serve } from "../../api/context.ts";
import { callerOf } from "./group_caller.ts";

export const consumerGroupHeartbeat = serve(
  consumerGroupHeartbeatRequest,
  consumerGroupHeartbeatResponse,
  {
    // As in Kafka 4: version 1 added pattern subscriptions.
    versions: [0, 1],
    requires: [["Read", "Group", ({ groupId }) => groupId]],
    handle: (request, context: HandlerContext<"groups">) => {
      const { groups, config } = context.broker;
      for (const topic of request.subscribedTopicNames ?? []) {
        context.authorizer.need("Describe", "Topic", topic);
      }
      const served = config["group.coordinator.rebalance.protocols"];
      if (!served.includes("consumer")) {
        return {
          errorCode: ErrorCode.UNSUPPORTED_VERSION,
          memberEpoch: 0,
          heartbeatIntervalMs: 0,
          throttleTimeMs: 0,
        };
      }
      const { authorizer } = context;
      return groups.consumer.heartbeat(
        request,
        callerOf(context),
        (topic) => authorizer.may("Describe", "Topic", topic),
      );
    },
    failure: ({ errorCode, errorMessage }) => ({
      throttleTimeMs: 0,
      errorCode,
      errorMessage,
      memberEpoch: 0,
      heartbeatIntervalMs: 0,
    }),
  },
);
