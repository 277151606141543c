// SyncGroup (key 14): responds once the group leader has sent the assignment.

import { rejectedSync } from "../../../coordinators/groups/classic/classic_group.ts";
import { syncGroup as sync } from "../../../coordinators/groups/classic/classic_protocol.ts";
import {
  syncGroupRequest,
  syncGroupResponse,
} from "../../../platform/wire/kafka/messages/sync_group.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import { type HandlerContext, serve } from "../../api/context.ts";
import { whileConnected } from "./rebalance_wait.ts";

/** First version whose request names the group's protocol; it is then required. */
const PROTOCOL_SINCE = 5;

export const syncGroup = serve(syncGroupRequest, syncGroupResponse, {
  requires: [["Read", "Group", ({ groupId }) => groupId]],
  handle: (request, context: HandlerContext<"groups">) =>
    lacksProtocol(request, context)
      ? rejectedSync(ErrorCode.INCONSISTENT_GROUP_PROTOCOL)
      : whileConnected(
        sync(context.broker.groups, request),
        context,
        rejectedSync,
      ),
  failure: ({ errorCode }) => rejectedSync(errorCode),
});

function lacksProtocol(
  request: {
    readonly protocolType: string | null;
    readonly protocolName: string | null;
  },
  { apiVersion }: HandlerContext<"groups">,
): boolean {
  return apiVersion >= PROTOCOL_SINCE &&
    (request.protocolType === null || request.protocolName === null);
}
