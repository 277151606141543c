// Admin calls for groups, which go to each group's coordinator.
//
// Source: Kafka protocol guide, "ListGroups", "DescribeGroups", "DeleteGroups",
// "LeaveGroup"; KIP-518 and KIP-848 (states and types), KIP-571 (removing members).

import { exchange } from "../../platform/rpc/exchange.ts";
import {
  ErrorCode,
  type KafkaError,
} from "../../platform/wire/kafka/errors.ts";
import {
  deleteGroupsRequest,
  deleteGroupsResponse,
} from "../../platform/wire/kafka/messages/delete_groups.ts";
import {
  leaveGroupRequest,
  leaveGroupResponse,
} from "../../platform/wire/kafka/messages/leave_group.ts";
import {
  listGroupsRequest,
  listGroupsResponse,
} from "../../platform/wire/kafka/messages/list_groups.ts";
import { describeClassic } from "./describe_groups.ts";
import type { GroupListing, RemovedMember } from "./types.ts";
import { asError, errorOfCode } from "../client_error.ts";
import type { Cluster } from "../cluster.ts";
import { askCoordinators, type GroupResult } from "../coordinator_calls.ts";
import type { ClusterNode } from "../metadata.ts";

const LIST_GROUPS = exchange(listGroupsRequest, listGroupsResponse);
const DELETE_GROUPS = exchange(deleteGroupsRequest, deleteGroupsResponse);
const LEAVE_GROUP = exchange(leaveGroupRequest, leaveGroupResponse);
const MEMBERS_VERSION_MIN = 3;
/** The first version of ListGroups that reports states. */
const STATES_VERSION_MIN = 4;

interface Timed {
  readonly deadlineMs: number;
}

/**
 * Groups of all brokers, by name.
 *
 * @throws The error of the first broker that did not respond, since the list would be
 * incomplete.
 */
export async function listGroups(
  cluster: Cluster,
  options: Timed & {
    readonly states: readonly string[];
    readonly types: readonly string[];
  },
): Promise<GroupListing[]> {
  const { deadlineMs, states, types } = options;
  await cluster.refreshNodes(deadlineMs);
  const nodes = [...cluster.metadata.nodes.values()];
  const lists = await Promise.all(
    nodes.map((node) => listOn(cluster, node, options)),
  );
  const byId = new Map(
    lists.flat().map((listing) => [listing.group, listing]),
  );
  const isAsked = (filter: readonly string[], value: string) =>
    filter.length === 0 ||
    filter.some((item) => item.toLowerCase() === value.toLowerCase());
  // Older brokers do not filter.
  return [...byId.values()]
    .filter(({ state, type }) => isAsked(states, state) && isAsked(types, type))
    .sort((a, b) => a.group < b.group ? -1 : 1);
}

async function listOn(
  cluster: Cluster,
  node: ClusterNode,
  options: Timed & {
    readonly states: readonly string[];
    readonly types: readonly string[];
  },
): Promise<GroupListing[]> {
  for (let attempt = 1;; attempt++) {
    let tellsStates = true;
    const response = await cluster.callNode(node.id, LIST_GROUPS, (version) => {
      tellsStates = version >= STATES_VERSION_MIN;
      return {
        statesFilter: tellsStates ? options.states : [],
        typesFilter: version >= 5 ? options.types : [],
      };
    }, options);
    const error = errorOfCode(response.errorCode);
    if (error === null && !tellsStates) {
      const asked = response.groups.map(({ groupId }) => groupId);
      const call = { nodeId: node.id, asked, deadlineMs: options.deadlineMs };
      return (await describeClassic(cluster, call))
        .filter(({ errorCode }) => errorCode === 0)
        .map(({ value: { group, protocolType, state, type } }) => ({
          group,
          protocolType,
          state,
          type,
          coordinator: node.id,
        }));
    }
    if (error === null) {
      return response.groups.map((group) => ({
        group: group.groupId,
        protocolType: group.protocolType,
        state: group.groupState,
        type: group.groupType.toLowerCase() || "classic",
        coordinator: node.id,
      }));
    }
    const isPassing = error.errorName === "COORDINATOR_LOAD_IN_PROGRESS" ||
      error.errorName === "COORDINATOR_NOT_AVAILABLE";
    if (!isPassing || !await cluster.pause(attempt, options.deadlineMs)) {
      throw error;
    }
  }
}

/** Deletes groups without members, with their offsets. */
export async function deleteGroups(
  cluster: Cluster,
  groups: readonly string[],
  options: Timed,
): Promise<GroupResult<null>[]> {
  return await askCoordinators(cluster, groups, {
    deadlineMs: options.deadlineMs,
    doneCode: ErrorCode.GROUP_ID_NOT_FOUND,
    whenDone: null,
    ask: async (nodeId, asked) => {
      const response = await cluster.callNode(nodeId, DELETE_GROUPS, {
        groupsNames: asked,
      }, options);
      return response.results.map(({ groupId, errorCode }) => ({
        group: groupId,
        errorCode,
        value: null,
      }));
    },
  });
}

/**
 * Removes members from a group; those that are still running rejoin.
 *
 * @throws {KafkaError} If the coordinator rejects the whole request.
 */
export async function removeMembers(
  cluster: Cluster,
  group: string,
  members: readonly RemovedMember[],
  options: Timed & { readonly reason: string },
): Promise<(RemovedMember & { readonly error: KafkaError | null })[]> {
  const [{ error, value }] = await askCoordinators(cluster, [group], {
    deadlineMs: options.deadlineMs,
    ask: async (nodeId) => {
      const connection = await cluster.connectionTo(nodeId, options);
      const version = connection.versionOf(leaveGroupRequest);
      const isBatched = version >= MEMBERS_VERSION_MIN;
      const batches = isBatched ? [members] : members.map((one) => [one]);
      const responses = await Promise.all(
        batches.map((batch) =>
          cluster.callNode(nodeId, LEAVE_GROUP, {
            groupId: group,
            memberId: isBatched ? "" : batch[0].memberId,
            members: isBatched
              ? batch.map(({ memberId, instanceId }) => ({
                // A static member is removed by its instance id only.
                memberId: instanceId === null ? memberId : "",
                groupInstanceId: instanceId,
                reason: version >= 5 ? options.reason : null,
              }))
              : [],
          }, options)
        ),
      );
      return [{
        group,
        errorCode: isBatched ? responses[0].errorCode : 0,
        value: members.map((member, index) => ({
          ...member,
          error: errorOfCode(
            isBatched
              ? responses[0].members[index]?.errorCode ?? 0
              : responses[index].errorCode,
          ),
        })),
      }];
    },
  });
  if (error !== null) throw asError(error);
  return value!;
}
