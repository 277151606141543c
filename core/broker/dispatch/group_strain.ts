// Attributes new groups and rebalances to the clients whose requests cause them.

import { ReconcilingGroup } from "../../coordinators/groups/reconciliation/reconciling_group.ts";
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
  apiKeys.StreamsGroupHeartbeat,
]);

interface GroupRequest {
  readonly groupId: string;
  readonly memberEpoch?: number;
  readonly generationIdOrMemberEpoch?: number;
}

const SETTLED = ["Stable", "CompletingRebalance"];
/** A consumer or streams group's changes within this time count once, so that members that start together are not reported. */
const ONE_REBALANCE_MS = 1000;
const rebalancedMs = new WeakMap<ReconcilingGroup, number>();

/** Runs a handler, which changes its group before its first wait. */
export function watchingGroup(
  api: ServedApi,
  request: unknown,
  context: RequestContext,
  client: ClientName,
): unknown {
  const { groups, host, monitoring } = context.broker;
  const { groupId, memberEpoch, generationIdOrMemberEpoch } =
    request as GroupRequest;
  // Most are the commits and heartbeats of current members.
  if ((memberEpoch ?? generationIdOrMemberEpoch ?? 0) > 0) {
    return api.handle(request, context);
  }
  const shard = groups.findShard(groups.partitionOf(groupId));
  const find = () => shard?.state.groups.get(groupId);
  const group = find();
  const stateBefore = group?.stateName ?? "";
  const epochBefore = group instanceof ReconcilingGroup ? group.groupEpoch : 0;
  const response = api.handle(request, context);
  const { strain } = monitoring.parts;
  if (group === undefined) {
    if (find() !== undefined) strain.count("groups", client);
  } else if (group instanceof ReconcilingGroup) {
    // Compares epochs, because the state is Reconciling both during a storm and while a static member restarts.
    const affectsOthers = stateBefore !== "Empty" && group.members.size > 0;
    if (
      group.groupEpoch > epochBefore && affectsOthers &&
      isNewRebalance(group, host.clock.monotonicMs())
    ) {
      strain.count("rebalances", client);
    }
  } else if (
    SETTLED.includes(stateBefore) && group.stateName === "PreparingRebalance"
  ) {
    strain.count("rebalances", client);
  }
  return response;
}

function isNewRebalance(group: ReconcilingGroup, nowMs: number): boolean {
  if (nowMs - (rebalancedMs.get(group) ?? -Infinity) < ONE_REBALANCE_MS) {
    return false;
  }
  rebalancedMs.set(group, nowMs);
  return true;
}
