// DeleteGroups (key 42): deletes empty groups and their offsets.

import { deleteGroup } from "../../../coordinators/groups/delete_offsets.ts";
import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  deleteGroupsRequest,
  deleteGroupsResponse,
} from "../../../platform/wire/kafka/messages/delete_groups.ts";
import { type HandlerContext, serve } from "../../api/context.ts";
import { rejectionOf } from "../../common/error_response.ts";

export const deleteGroups = serve(deleteGroupsRequest, deleteGroupsResponse, {
  versions: [0, 3],
  requires: "each",
  handle: async (
    { groupsNames },
    { broker, authorizer }: HandlerContext<"groups">,
  ) => {
    const remove = async (groupId: string) => {
      try {
        authorizer.need("Delete", "Group", groupId);
        const shard = broker.groups.shardOf(groupId);
        if (shard.state.groups.get(groupId)?.type === "share") {
          await broker.groups.share.delete(groupId);
        } else await shard.run((state) => deleteGroup(state, groupId));
        return { groupId, errorCode: ErrorCode.NONE };
      } catch (error) {
        const action = `delete the group "${groupId}"`;
        const { errorCode, errorMessage } = rejectionOf(error, broker, action);
        // As in Kafka, a message is sent only if it says more than the code.
        return errorMessage === KafkaError.ofCode(errorCode).message
          ? { groupId, errorCode }
          : { groupId, errorCode, errorMessage };
      }
    };
    const names = [...new Set(groupsNames)];
    return { throttleTimeMs: 0, results: await Promise.all(names.map(remove)) };
  },
  failure: ({ errorCode }, request) => ({
    throttleTimeMs: 0,
    results: (request?.groupsNames ?? []).map((groupId) => ({
      groupId,
      errorCode,
    })),
  }),
});
