// LeaveGroup (key 13): removes members from a group: one up to version 2, a list in
// later versions.

import { leaveGroup as leave } from "../../../coordinators/groups/classic/classic_protocol.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import {
  leaveGroupRequest,
  leaveGroupResponse,
} from "../../../platform/wire/kafka/messages/leave_group.ts";
import {
  type HandlerContext,
  serve,
  topLevelFailure,
} from "../../api/context.ts";

const BATCHED_SINCE = 3;

export const leaveGroup = serve(leaveGroupRequest, leaveGroupResponse, {
  requires: [["Read", "Group", ({ groupId }) => groupId]],
  handle: (request, { broker, apiVersion }: HandlerContext<"groups">) => {
    const { groupId, memberId, members } = request;
    if (apiVersion < BATCHED_SINCE) {
      const leaving = [{ memberId, groupInstanceId: null }];
      return { errorCode: leave(broker.groups, groupId, leaving)[0] };
    }
    const codes = leave(broker.groups, groupId, members);
    return {
      errorCode: ErrorCode.NONE,
      members: members.map(({ memberId, groupInstanceId }, i) => ({
        memberId,
        groupInstanceId,
        errorCode: codes[i],
      })),
    };
  },
  failure: topLevelFailure,
});
