// The raw subscriptions and assignments of a group's members, for callers that
// understand their assignor's format.
//
// Source: Kafka protocol guide, "DescribeGroups".

import { exchange } from "../../platform/rpc/exchange.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import {
  describeGroupsRequest,
  describeGroupsResponse,
} from "../../platform/wire/kafka/messages/describe_groups.ts";
import { asError } from "../client_error.ts";
import type { Cluster } from "../cluster.ts";
import { askCoordinators } from "../coordinator_calls.ts";

const DESCRIBE_GROUPS = exchange(describeGroupsRequest, describeGroupsResponse);

/** A member of a group of the classic protocol. */
export interface RawMember {
  readonly memberId: string;
  /** The static member's `group.instance.id`; `null` for none. */
  readonly instanceId: string | null;
  readonly clientId: string;
  readonly host: string;
  /** The member's subscription, and its assignment from the leader. */
  readonly subscription: Uint8Array;
  readonly assignment: Uint8Array;
}

export interface RawGroup {
  /** As Kafka writes it; `Dead` if there is no such group. */
  readonly state: string;
  readonly members: readonly RawMember[];
}

/** The members of a group, with their raw protocol data. */
export async function describeMembers(
  cluster: Cluster,
  group: string,
  options: { readonly deadlineMs: number },
): Promise<RawGroup> {
  const [{ error, value }] = await askCoordinators(cluster, [group], {
    deadlineMs: options.deadlineMs,
    ask: async (nodeId, groups) => {
      const response = await cluster.callNode(nodeId, DESCRIBE_GROUPS, {
        groups,
        includeAuthorizedOperations: false,
      }, options);
      return response.groups.map((found) => ({
        group: found.groupId,
        // From version 6 on, an unknown group is an error as well as "Dead".
        errorCode: found.errorCode === ErrorCode.GROUP_ID_NOT_FOUND
          ? ErrorCode.NONE
          : found.errorCode,
        value: found,
      }));
    },
  });
  if (error !== null) throw asError(error);
  return {
    state: value!.groupState,
    members: value!.members.map((member) => ({
      memberId: member.memberId,
      instanceId: member.groupInstanceId,
      clientId: member.clientId,
      host: member.clientHost.replace(/^\//, ""),
      subscription: member.memberMetadata,
      assignment: member.memberAssignment,
    })),
  };
}
