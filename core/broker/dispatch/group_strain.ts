// Attributes new groups and rebalances to the clients whose requests cause them.

import { apiKeys } from "../../platform/wire/kafka/api_keys.ts";
import type { RequestContext, ServedApi } from "../api/context.ts";
import type { ClientName } from "../common/top_clients.ts";

/** The requests that can create a group or start a rebalance. */
export const GROUP_APIS: ReadonlySet<number> = new Set([
  apiKeys.OffsetCommit,
  apiKeys.JoinGroup,
  apiKeys.LeaveGroup,
  apiKeys.ConsumerGroupHeartbeat,
  apiKeys.ShareGroupHeartbeat,
]);

interface GroupRequest {
  readonly groupId: string;
  readonly memberEpoch?: number;
  readonly generationIdOrMemberEpoch?: number;
}

const SETTLED = ["Stable", "CompletingRebalance"];
const REBALANCING = ["PreparingRebalance", "Assigning", "Reconciling"];

/** Runs a handler, which changes its group before its first wait. */
export function watchingGroup(
  api: ServedApi,
  request: unknown,
  context: RequestContext,
  client: ClientName,
): unknown {
  const { groups, monitoring } = context.broker;
  const { groupId, memberEpoch, generationIdOrMemberEpoch } =
    request as GroupRequest;
  // Most are the commits and heartbeats of current members.
  if ((memberEpoch ?? generationIdOrMemberEpoch ?? 0) > 0) {
    return api.handle(request, context);
  }
  const shard = groups.findShard(groups.partitionOf(groupId));
  const stateName = () => shard?.state.groups.get(groupId)?.stateName;
  const before = stateName();
  const response = api.handle(request, context);
  const after = stateName();
  if (after === before || after === undefined) return response;
  if (before === undefined) monitoring.parts.strain.count("groups", client);
  else if (SETTLED.includes(before) && REBALANCING.includes(after)) {
    monitoring.parts.strain.count("rebalances", client);
  }
  return response;
}
