// Heartbeat (key 12): keeps a group member's session alive.

import { heartbeatGroup } from "../../../coordinators/groups/classic/classic_protocol.ts";
import {
  heartbeatRequest,
  heartbeatResponse,
} from "../../../platform/wire/kafka/messages/heartbeat.ts";
import {
  type HandlerContext,
  serve,
  topLevelFailure,
} from "../../api/context.ts";

export const heartbeat = serve(heartbeatRequest, heartbeatResponse, {
  requires: [["Read", "Group", ({ groupId }) => groupId]],
  handle: (request, { broker }: HandlerContext<"groups">) => ({
    errorCode: heartbeatGroup(broker.groups, request),
  }),
  failure: topLevelFailure,
});
