// The steps of a ShareGroupHeartbeat, each a pure function from the group to records:
// admit the member, note changed topics, compute the target assignment, hand it out.
//
// Source: KIP-932, KIP-1263.

import { encodeUtf8 } from "../../../platform/base/bytes.ts";
import { crc32c } from "../../../platform/base/crc32c.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type { ShareGroupHeartbeatRequest } from "../../../platform/wire/kafka/messages/share_group_heartbeat.ts";
import type { Caller } from "../caller.ts";
import type { TopicsView } from "../consumer/topics_view.ts";
import type { CoordinatorRecord } from "../coordinator_record.ts";
import type { ShareGroup, ShareMember } from "./share_group.ts";
import { type AssignableTopic, assignSimple } from "./simple_assignor.ts";

export const JOIN_EPOCH = 0;
export const LEAVE_EPOCH = -1;
/** The only state that a member of a share group has. */
const STABLE = 0;

/** @throws {KafkaError} INVALID_REQUEST. */
export function checkShareHeartbeat(request: ShareGroupHeartbeatRequest): void {
  const { groupId, memberId, memberEpoch, rackId, subscribedTopicNames } =
    request;
  const problem = memberId.trim() === ""
    ? "MemberId can't be empty."
    : groupId.trim() === ""
    ? "GroupId can't be empty."
    : rackId?.trim() === ""
    ? "RackId can't be empty."
    : memberEpoch < LEAVE_EPOCH
    ? "MemberEpoch is invalid."
    : memberEpoch === JOIN_EPOCH && !subscribedTopicNames?.length
    ? "SubscribedTopicNames must be set in first request."
    : null;
  if (problem !== null) throw new KafkaError("INVALID_REQUEST", problem);
}

/** @throws {KafkaError} UNKNOWN_MEMBER_ID. */
export function knownMember(group: ShareGroup, memberId: string): ShareMember {
  const member = group.members.get(memberId);
  if (member !== undefined) return member;
  throw new KafkaError(
    "UNKNOWN_MEMBER_ID",
    `Member ${memberId} is not a member of group ${group.groupId}.`,
  );
}

/**
 * Adds a member, or updates the metadata of a known one.
 *
 * @throws {KafkaError} GROUP_MAX_SIZE_REACHED, UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH.
 */
export function admitMember(
  group: ShareGroup,
  request: ShareGroupHeartbeatRequest,
  caller: Caller,
  sizeMax: number,
): CoordinatorRecord[] {
  const { groupId, memberId, memberEpoch } = request;
  const old = memberEpoch === JOIN_EPOCH
    ? group.members.get(memberId)
    : knownMember(group, memberId);
  if (old === undefined && group.members.size >= sizeMax) {
    throw new KafkaError(
      "GROUP_MAX_SIZE_REACHED",
      `Share group ${groupId} has ${sizeMax} members, the limit of group.share.max.size.`,
    );
  }
  const current = group.assignments.get(memberId);
  // The previous epoch means that the last response was lost.
  if (
    ![JOIN_EPOCH, current?.memberEpoch, current?.previousMemberEpoch].includes(
      memberEpoch,
    )
  ) {
    throw new KafkaError(
      "FENCED_MEMBER_EPOCH",
      `The member's epoch is ${
        current?.memberEpoch ?? JOIN_EPOCH
      }, not ${memberEpoch}; it must rejoin.`,
    );
  }
  const member: ShareMember = {
    rackId: request.rackId ?? old?.rackId ?? null,
    clientId: caller.clientId ?? "",
    clientHost: caller.clientHost,
    subscribedTopicNames: [
      ...new Set(request.subscribedTopicNames ?? old?.subscribedTopicNames),
    ].sort(),
  };
  if (isSame(member, old)) return [];
  const record: CoordinatorRecord = {
    kind: "shareGroupMemberMetadata",
    key: { groupId, memberId },
    value: member,
  };
  return isSame(member.subscribedTopicNames, old?.subscribedTopicNames)
    ? [record]
    : [record, group.nextEpoch()];
}

export function removeMembers(
  group: ShareGroup,
  memberIds: readonly string[],
): CoordinatorRecord[] {
  return [
    ...memberIds.flatMap((memberId) => group.memberTombstones(memberId)),
    group.nextEpoch(),
  ];
}

/** How long the next target assignment must wait; 0 if it may be computed now or is not needed. */
export function assignmentWaitMs(
  group: ShareGroup,
  intervalMs: number,
  wallMs: number,
): number {
  // An interval would only delay the first member of an idle group.
  if (group.assignmentEpoch >= group.groupEpoch || group.targets.size === 0) {
    return 0;
  }
  const elapsedMs = wallMs - group.assignmentTimestampMs;
  return elapsedMs < 0 ? 0 : Math.max(0, intervalMs - elapsedMs);
}

/** Computes a new target assignment if members or assignable partitions have changed. */
export function updateTarget(
  group: ShareGroup,
  view: TopicsView,
  intervalMs: number,
  wallMs: number,
): CoordinatorRecord[] {
  const { groupId } = group;
  const subscribed = group.subscribedTopics();
  const topics = group.statePartitions.initializedTopics
    .filter(({ topicId, topicName }) =>
      subscribed.has(topicName) && view.topicsById.has(topicId)
    );
  const hash = crc32c(encodeUtf8(JSON.stringify(topics))) | 0;
  const hasNewTopics = hash !== group.metadataHash;
  const isDue = group.assignmentEpoch < group.groupEpoch &&
    assignmentWaitMs(group, intervalMs, wallMs) === 0;
  if (!hasNewTopics && !isDue) return [];
  const memberIds = [...group.members.keys()].sort();
  const assignable = topics.map((
    { topicId, topicName, partitions },
  ): AssignableTopic => ({
    topicId,
    partitions,
    memberIds: memberIds.filter((id) =>
      group.members.get(id)!.subscribedTopicNames.includes(topicName)
    ),
  }));
  const targets = assignSimple(assignable, group.targets);
  const records: CoordinatorRecord[] = hasNewTopics
    ? [group.nextEpoch(hash)]
    : [];
  for (const memberId of memberIds) {
    const topicPartitions = targets.get(memberId) ?? [];
    if (isSame(topicPartitions, group.targets.get(memberId))) continue;
    records.push({
      kind: "shareGroupTargetAssignmentMember",
      key: { groupId, memberId },
      value: { topicPartitions },
    });
  }
  const assignmentEpoch = group.groupEpoch + (hasNewTopics ? 1 : 0);
  records.push({
    kind: "shareGroupTargetAssignmentMetadata",
    key: { groupId },
    value: { assignmentEpoch, assignmentTimestamp: wallMs },
  });
  return records;
}

/** Moves a member to its target assignment, without topics that it no longer subscribes to. */
export function reconcileMember(
  group: ShareGroup,
  memberId: string,
  view: TopicsView,
): CoordinatorRecord[] {
  const { subscribedTopicNames } = knownMember(group, memberId);
  const current = group.assignments.get(memberId);
  const assignedPartitions = (group.targets.get(memberId) ?? [])
    .filter(({ topicId }) =>
      subscribedTopicNames.includes(view.topicsById.get(topicId)?.name ?? "")
    );
  const memberEpoch = group.assignmentEpoch;
  if (
    current?.memberEpoch === memberEpoch &&
    isSame(assignedPartitions, current.assignedPartitions)
  ) return [];
  return [{
    kind: "shareGroupCurrentMemberAssignment",
    key: { groupId: group.groupId, memberId },
    value: {
      memberEpoch,
      previousMemberEpoch: current?.memberEpoch ?? JOIN_EPOCH,
      state: STABLE,
      assignedPartitions,
    },
  }];
}

/** Compares plain values whose fields are in the same order. */
export function isSame<T>(a: T, b: T | undefined): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}
