// Handles the requests of the classic protocol: finds the group, runs a step, stores
// the step's records, and maintains the group's deadlines.
//
// Source: Kafka protocol guide; observed on Kafka 3.9.

import { encodeHex } from "../../../platform/base/bytes.ts";
import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type { JoinGroupRequest } from "../../../platform/wire/kafka/messages/join_group.ts";
import type { LeaveGroupRequest } from "../../../platform/wire/kafka/messages/leave_group.ts";
import type { SyncGroupRequest } from "../../../platform/wire/kafka/messages/sync_group.ts";
import type { HeartbeatRequest } from "../../../platform/wire/kafka/messages/heartbeat.ts";
import type { GroupCoordinator } from "../group_coordinator.ts";
import { ConsumerGroup } from "../consumer/consumer_group.ts";
import type { GroupShard } from "../group_content.ts";
import { ClassicGroup, rejectedJoin, rejectedSync } from "./classic_group.ts";
import type { JoinResponse, SyncResponse } from "./classic_member.ts";
import { join } from "./join.ts";
import { heartbeat, leave } from "./membership.ts";
import { sync } from "./sync.ts";
import { takeStep } from "./take_step.ts";
import { Caller } from "../caller.ts";
import { StreamsGroup } from "../streams/streams_group.ts";

/** First version of JoinGroup in which a new member gets its id and joins again. */
const MEMBER_ID_SINCE = 4;
/** First version of JoinGroup that may tell a leader that there is nothing to assign. */
const SKIP_ASSIGNMENT_SINCE = 9;

/**
 * Responds to a JoinGroup, when the join phase is complete.
 *
 * @throws {KafkaError} INVALID_GROUP_ID, INVALID_SESSION_TIMEOUT, and if the group is not
 * coordinated here: as `GroupCoordinator.shardOf`.
 */
export function joinGroup(
  coordinator: GroupCoordinator,
  request: JoinGroupRequest,
  caller: Caller,
): JoinResponse | Promise<JoinResponse> {
  checkGroupId(request.groupId);
  checkSessionTimeout(coordinator, request.sessionTimeoutMs);
  const shard = coordinator.shardOf(request.groupId);
  const newer = newerGroup(shard, request.groupId);
  if (newer !== null) {
    return coordinator.consumer.classicMembers.join(
      shard,
      newer,
      request,
      caller,
    );
  }
  const { memberId, groupInstanceId } = request;
  const found = shard.state.groups.get(request.groupId);
  if (
    found?.type === "share" || (found?.type === "streams" && !found.isEmpty)
  ) {
    return rejectedJoin(ErrorCode.INCONSISTENT_GROUP_PROTOCOL, memberId);
  }
  const group = groupToJoin(shard, request.groupId, memberId === "");
  if (group === null) {
    const code = ErrorCode.UNKNOWN_MEMBER_ID;
    return Promise.resolve(rejectedJoin(code, memberId));
  }
  const clientId = caller.clientId ?? "";
  const { promise, resolve } = Promise.withResolvers<JoinResponse>();
  const event = {
    member: {
      memberId,
      groupInstanceId,
      clientId,
      clientHost: caller.clientHost,
      rebalanceTimeoutMs: request.rebalanceTimeoutMs < 0
        ? request.sessionTimeoutMs
        : request.rebalanceTimeoutMs,
      sessionTimeoutMs: request.sessionTimeoutMs,
      protocolType: request.protocolType,
      // Shared, so that a waiting request holds no more than its member does.
      protocols: request.protocols,
    },
    newMemberId: `${groupInstanceId ?? clientId}-${newUuid(coordinator)}`,
    reason: request.reason,
    needsKnownId: caller.apiVersion >= MEMBER_ID_SINCE,
    canSkipAssignment: caller.apiVersion >= SKIP_ASSIGNMENT_SINCE,
    reply: (response: JoinResponse) =>
      shard.whenDurable((error) =>
        resolve(error === null ? response : rejectedJoin(error.code, memberId))
      ),
  };
  takeStep(coordinator, shard, group, (step) => join(group, event, step));
  return promise;
}

/**
 * Responds to a SyncGroup, when the leader has sent the assignment.
 *
 * @throws {KafkaError} INVALID_GROUP_ID, and as `GroupCoordinator.shardOf`.
 */
export function syncGroup(
  coordinator: GroupCoordinator,
  request: SyncGroupRequest,
): SyncResponse | Promise<SyncResponse> {
  checkGroupId(request.groupId);
  // A rebalance in progress is not stored, so the member has to rejoin anyway.
  if (coordinator.isLoading(request.groupId)) {
    return rejectedSync(ErrorCode.REBALANCE_IN_PROGRESS);
  }
  const shard = coordinator.shardOf(request.groupId);
  const newer = newerGroup(shard, request.groupId);
  if (newer !== null) {
    return coordinator.consumer.classicMembers.sync(shard, newer, request);
  }
  const group = classicGroup(shard, request.groupId);
  if (group === null) {
    return Promise.resolve(rejectedSync(ErrorCode.UNKNOWN_MEMBER_ID));
  }
  const { promise, resolve } = Promise.withResolvers<SyncResponse>();
  const event = {
    memberId: request.memberId,
    groupInstanceId: request.groupInstanceId,
    generation: request.generationId,
    protocolType: request.protocolType,
    protocolName: request.protocolName,
    assignments: new Map(
      request.assignments.map(({ memberId, assignment }) =>
        [memberId, assignment] as const
      ),
    ),
    reply: (response: SyncResponse) =>
      shard.whenDurable((error) =>
        resolve(error === null ? response : rejectedSync(error.code))
      ),
  };
  takeStep(coordinator, shard, group, (step) => sync(group, event, step));
  return promise;
}

/**
 * Responds to a Heartbeat with its error code.
 *
 * @throws {KafkaError} INVALID_GROUP_ID, and as `GroupCoordinator.shardOf`.
 */
export function heartbeatGroup(
  coordinator: GroupCoordinator,
  request: HeartbeatRequest,
): number {
  checkGroupId(request.groupId);
  // Clients do not expect COORDINATOR_LOAD_IN_PROGRESS here. Sessions start after the load.
  if (coordinator.isLoading(request.groupId)) return ErrorCode.NONE;
  const shard = coordinator.shardOf(request.groupId);
  const newer = newerGroup(shard, request.groupId);
  if (newer !== null) {
    return coordinator.consumer.classicMembers.heartbeat(shard, newer, request);
  }
  const group = classicGroup(shard, request.groupId);
  if (group === null) return ErrorCode.UNKNOWN_MEMBER_ID;
  const { memberId, groupInstanceId, generationId: generation } = request;
  return heartbeat(
    group,
    { memberId, groupInstanceId, generation },
    shard.now(),
  );
}

/** A member that leaves, as the request names it. */
type Leaving =
  & Pick<
    LeaveGroupRequest["members"][number],
    "memberId" | "groupInstanceId"
  >
  & { readonly reason?: string | null };

/**
 * Removes members; returns the error code of each, in order.
 *
 * @throws {KafkaError} INVALID_GROUP_ID, and as `GroupCoordinator.shardOf`.
 */
export function leaveGroup(
  coordinator: GroupCoordinator,
  groupId: string,
  leaving: readonly Leaving[],
): number[] {
  checkGroupId(groupId);
  const shard = coordinator.shardOf(groupId);
  const newer = newerGroup(shard, groupId);
  if (newer !== null) {
    return coordinator.consumer.classicMembers.leave(shard, newer, leaving);
  }
  const found = shard.state.groups.get(groupId);
  if (found instanceof StreamsGroup) {
    return coordinator.streams.removeMembers(shard, found, leaving);
  }
  const group = classicGroup(shard, groupId);
  if (group === null) return leaving.map(() => ErrorCode.UNKNOWN_MEMBER_ID);
  let codes: number[] = [];
  takeStep(coordinator, shard, group, (step) => {
    codes = leaving.map((member) => leave(group, member, step));
  });
  return codes;
}

/** `null` if a member names a group that does not exist. An empty consumer or streams group is removed. */
function groupToJoin(
  shard: GroupShard,
  groupId: string,
  mayCreate: boolean,
): ClassicGroup | null {
  const group = classicGroup(shard, groupId);
  if (group !== null || !mayCreate) return group;
  shard.append([...shard.state.groups.get(groupId)?.tombstones() ?? [], {
    kind: "groupMetadata",
    key: { group: groupId },
    value: {
      protocolType: "",
      generation: 0,
      protocol: null,
      leader: null,
      currentStateTimestamp: shard.now().wallMs,
      members: [],
    },
  }]);
  return classicGroup(shard, groupId);
}

/** `null` if there is none, or it has another type. */
function classicGroup(shard: GroupShard, groupId: string): ClassicGroup | null {
  const group = shard.state.groups.get(groupId);
  return group instanceof ClassicGroup ? group : null;
}

/** A KIP-848 consumer group with members in it; `null` if there is none. */
function newerGroup(shard: GroupShard, groupId: string): ConsumerGroup | null {
  const group = shard.state.groups.get(groupId);
  return group instanceof ConsumerGroup && !group.isEmpty ? group : null;
}

function checkGroupId(groupId: string): void {
  if (groupId === "") {
    throw new KafkaError("INVALID_GROUP_ID", "The group id is empty.");
  }
}

function checkSessionTimeout(
  { config }: GroupCoordinator,
  sessionTimeoutMs: number,
): void {
  const minMs = config["group.min.session.timeout.ms"];
  const maxMs = config["group.max.session.timeout.ms"];
  if (sessionTimeoutMs >= minMs && sessionTimeoutMs <= maxMs) return;
  throw new KafkaError(
    "INVALID_SESSION_TIMEOUT",
    `A session timeout of ${sessionTimeoutMs} ms is not within ${minMs} and ${maxMs} ms.`,
  );
}

/** A random UUID in its usual form. */
function newUuid({ host }: GroupCoordinator): string {
  const bytes = host.randomBytes(16);
  bytes[6] = bytes[6] & 0x0f | 0x40;
  bytes[8] = bytes[8] & 0x3f | 0x80;
  const hex = encodeHex(bytes);
  return [
    hex.slice(0, 8),
    hex.slice(8, 12),
    hex.slice(12, 16),
    hex.slice(16, 20),
    hex.slice(20),
  ].join("-");
}
