// ShareGroupHeartbeat (key 76): a member of a share group joins, heartbeats, receives its
// assignment, and leaves.
//
// Source: KIP-932.

import {
  shareGroupHeartbeatRequest,
  shareGroupHeartbeatResponse,
} from "../../../platform/wire/kafka/messages/share_group_heartbeat.ts";
import { type HandlerContext, serve } from "../../api/context.ts";
import { callerOf } from "../groups/group_caller.ts";

export const shareGroupHeartbeat = serve(
  shareGroupHeartbeatRequest,
  shareGroupHeartbeatResponse,
  {
    versions: [1, 1],
    requires: [["Read", "Group", ({ groupId }) => groupId]],
    handle: (request, context: HandlerContext<"groups" | "shares">) => {
      const { broker, authorizer } = context;
      broker.shares.checkEnabled();
      for (const topic of request.subscribedTopicNames ?? []) {
        authorizer.need(
          "Describe",
          "Topic",
          topic,
        );
      }
      return broker.groups.share.heartbeat(request, callerOf(context));
    },
    failure: (failure) => ({
      ...failure,
      throttleTimeMs: 0,
      memberEpoch: 0,
      heartbeatIntervalMs: 0,
    }),
  },
);
