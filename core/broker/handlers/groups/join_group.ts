// JoinGroup (key 11): responds once all members of the group have joined.

import { rejectedJoin } from "../../../coordinators/groups/classic/classic_group.ts";
import { joinGroup as join } from "../../../coordinators/groups/classic/classic_protocol.ts";
import {
  joinGroupRequest,
  joinGroupResponse,
} from "../../../platform/wire/kafka/messages/join_group.ts";
import { type HandlerContext, serve } from "../../api/context.ts";
import { callerOf } from "./group_caller.ts";
import { whileConnected } from "./rebalance_wait.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";

/** First version that may leave the protocol's name out. */
const NO_PROTOCOL_NAME_SINCE = 7;

/** Of the failures outside a classic group, only these repeat the member id, as in Kafka. */
const ECHOES_MEMBER_ID: ReadonlySet<number> = new Set([
  ErrorCode.INVALID_GROUP_ID,
  ErrorCode.INVALID_SESSION_TIMEOUT,
]);

export const joinGroup = serve(joinGroupRequest, joinGroupResponse, {
  requires: [["Read", "Group", ({ groupId }) => groupId]],
  handle: async (request, context: HandlerContext<"groups">) =>
    named(
      await whileConnected(
        join(context.broker.groups, request, callerOf(context)),
        context,
        (errorCode) => rejectedJoin(errorCode, ""),
      ),
      context,
    ),
  failure: ({ errorCode }, request, context) =>
    named(
      rejectedJoin(
        errorCode,
        ECHOES_MEMBER_ID.has(errorCode) ? request?.memberId ?? "" : "",
      ),
      context,
    ),
});

/** Old versions use `""` for no name. */
function named<T extends { readonly protocolName: string | null }>(
  response: T,
  { apiVersion }: HandlerContext<"groups">,
): T {
  return response.protocolName === null && apiVersion < NO_PROTOCOL_NAME_SINCE
    ? { ...response, protocolName: "" }
    : response;
}
