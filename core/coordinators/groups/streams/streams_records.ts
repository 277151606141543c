// Builds the records that persist a streams group.
//
// Source: Kafka's message schemas; observed on Kafka 4.4.

import { bytesEqual } from "../../../platform/base/bytes.ts";
import type { StreamsGroupMetadataValue } from "../../../platform/wire/kafka/messages/streams_group_records.ts";
import { NO_ASSIGNMENT_TIMESTAMP } from "../assignment_interval.ts";
import { type CoordinatorRecord, encodeRecord } from "../coordinator_record.ts";
import type { Assignment } from "../reconciliation/assignment.ts";
import { assignmentEpochOf } from "../reconciliation/member.ts";
import type { StreamsMember } from "./streams_member.ts";
import { type TaskIds, taskKey, type TaskLists, taskListsOf } from "./tasks.ts";
import type { Topology } from "./topology.ts";

/** What the group epoch stands for, besides the members. */
export type GroupMetadata = Omit<StreamsGroupMetadataValue, "epoch">;

export const NO_TOPOLOGY_EPOCH = -1;

/** Streams groups number their member states from 1, and `MemberState` from 0. */
export const STORED_STATE_OFFSET = 1;

export function groupRecord(
  groupId: string,
  epoch: number,
  metadata: GroupMetadata,
): CoordinatorRecord {
  return {
    kind: "streamsGroupMetadata",
    key: { groupId },
    value: { ...metadata, epoch },
  };
}

export function topologyRecord(
  groupId: string,
  topology: Topology,
): CoordinatorRecord {
  return { kind: "streamsGroupTopology", key: { groupId }, value: topology };
}

export function memberRecord(
  groupId: string,
  member: StreamsMember,
): CoordinatorRecord {
  return {
    kind: "streamsGroupMemberMetadata",
    key: { groupId, memberId: member.memberId },
    value: {
      instanceId: member.instanceId,
      rackId: member.rackId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      rebalanceTimeoutMs: member.rebalanceTimeoutMs,
      topologyEpoch: member.topologyEpoch,
      processId: member.processId,
      userEndpoint: member.userEndpoint,
      clientTags: member.clientTags,
    },
  };
}

export function targetEpochRecord(
  groupId: string,
  assignmentEpoch: number,
  assignmentTimestamp: number = NO_ASSIGNMENT_TIMESTAMP,
): CoordinatorRecord {
  return {
    kind: "streamsGroupTargetAssignmentMetadata",
    key: { groupId },
    value: { assignmentEpoch, assignmentTimestamp },
  };
}

export function targetRecord(
  groupId: string,
  memberId: string,
  target: Assignment,
): CoordinatorRecord {
  return {
    kind: "streamsGroupTargetAssignmentMember",
    key: { groupId, memberId },
    value: taskListsOf(target),
  };
}

/** A member's current assignment. */
export function currentRecord(
  groupId: string,
  member: StreamsMember,
): CoordinatorRecord {
  const revoking = withEpochs(member, member.pendingRevocation);
  return {
    kind: "streamsGroupCurrentMemberAssignment",
    key: { groupId, memberId: member.memberId },
    value: {
      memberEpoch: member.memberEpoch,
      previousMemberEpoch: member.previousMemberEpoch,
      state: member.state + STORED_STATE_OFFSET,
      ...withEpochs(member, member.assigned),
      activeTasksPendingRevocation: revoking.activeTasks,
      standbyTasksPendingRevocation: revoking.standbyTasks,
      warmupTasksPendingRevocation: revoking.warmupTasks,
    },
  };
}

type StoredTaskIds = TaskIds & { assignmentEpochs: number[] | null };

/** Only active tasks commit offsets, so only their assignment epochs are stored. */
function withEpochs(
  member: StreamsMember,
  tasks: Assignment,
): TaskLists<StoredTaskIds> {
  const { activeTasks, standbyTasks, warmupTasks } = taskListsOf(tasks);
  const withoutEpochs = (ids: TaskIds): StoredTaskIds => ({
    ...ids,
    assignmentEpochs: null,
  });
  return {
    activeTasks: activeTasks.map((ids) => ({
      ...ids,
      assignmentEpochs: ids.partitions.map((partition) =>
        assignmentEpochOf(
          member,
          taskKey("active", ids.subtopologyId),
          partition,
        )
      ),
    })),
    standbyTasks: standbyTasks.map(withoutEpochs),
    warmupTasks: warmupTasks.map(withoutEpochs),
  };
}

/** Whether two records, which are not tombstones, store the same value. */
export function hasSameValue(
  a: CoordinatorRecord,
  b: CoordinatorRecord,
): boolean {
  return bytesEqual(encodeRecord(a).value!, encodeRecord(b).value!);
}
