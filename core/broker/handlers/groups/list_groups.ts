// ListGroups (key 16): the groups that this broker coordinates, by state and type.

import { CLUSTER_NAME } from "../../../platform/security/acl/rule.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import {
  listGroupsRequest,
  type ListGroupsResponse,
  listGroupsResponse,
} from "../../../platform/wire/kafka/messages/list_groups.ts";
import { type HandlerContext, serve } from "../../api/context.ts";
import { longArrayEncoder } from "../long_array.ts";

const encodeGroups = longArrayEncoder(
  listGroupsResponse,
  listGroupsResponse.fields.groups,
);

export const listGroups = serve(listGroupsRequest, listGroupsResponse, {
  requires: "each",
  handle: async (
    { statesFilter, typesFilter },
    context: HandlerContext<"groups">,
  ) => {
    const { broker, authorizer } = context;
    // Kafka's filter calls the state NotReady "not_ready".
    const states = filterOf(
      statesFilter.map((name) => name.replace(/^not_ready$/i, "NotReady")),
    );
    const types = filterOf(typesFilter);
    const seesAll = authorizer.sees("Describe", "Cluster", CLUSTER_NAME);
    let errorCode: number = ErrorCode.NONE;
    const groups: ListGroupsResponse["groups"] = [];
    await broker.groups.visitShards((shard) => {
      if (shard.isLoading) errorCode = ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
      if (!shard.isActive) return;
      for (const group of shard.state.groups.values()) {
        const { groupId, protocolType, stateName, type } = group;
        if (!states(stateName) || !types(type)) continue;
        if (!seesAll && !authorizer.sees("Describe", "Group", groupId)) {
          continue;
        }
        groups.push({
          groupId,
          protocolType,
          groupState: stateName,
          groupType: type,
        });
      }
    });
    return errorCode === ErrorCode.NONE
      ? { errorCode, groups: await encodeGroups(groups, context) }
      : { errorCode, groups: [] };
  },
  failure: ({ errorCode }) => ({ errorCode, groups: [] }),
});

/** An empty list matches everything. */
function filterOf(names: readonly string[]): (name: string) => boolean {
  if (names.length === 0) return () => true;
  const wanted = new Set(names.map((name) => name.toLowerCase()));
  return (name) => wanted.has(name.toLowerCase());
}
