// The only way in which the stored state of streams groups changes: record by record, in
// log order. The log may have been written by Kafka, and may have gaps from compaction.

import { NO_ASSIGNMENT_TIMESTAMP } from "../assignment_interval.ts";
import type { CoordinatorRecord, RecordOf } from "../coordinator_record.ts";
import type { Group } from "../group.ts";
import { assignmentEpochsOf, unassigned } from "../reconciliation/member.ts";
import { StreamsGroup } from "./streams_group.ts";
import { STORED_STATE_OFFSET } from "./streams_records.ts";
import { taskKey, tasksOf } from "./tasks.ts";

type StreamsRecord = Extract<
  CoordinatorRecord,
  { kind: `streamsGroup${string}` }
>;

export function isStreamsRecord(
  record: CoordinatorRecord,
): record is StreamsRecord {
  return record.kind.startsWith("streamsGroup");
}

/** Applies a record to the groups of a shard. */
export function applyStreamsRecord(
  groups: Map<string, Group>,
  record: StreamsRecord,
): void {
  const { groupId } = record.key;
  const found = groups.get(groupId);
  if (record.value === null && !(found instanceof StreamsGroup)) return;
  // A classic group that only has offsets becomes a streams group.
  const group = found instanceof StreamsGroup
    ? found
    : new StreamsGroup(groupId);
  groups.set(groupId, group);
  switch (record.kind) {
    case "streamsGroupMetadata":
      if (record.value === null) groups.delete(groupId);
      else {
        group.groupEpoch = record.value.epoch;
        group.metadata = record.value;
      }
      return;
    case "streamsGroupTopology":
      group.topology = record.value;
      return;
    case "streamsGroupMemberMetadata":
      return applyMember(group, record);
    case "streamsGroupTargetAssignmentMetadata":
      group.targetEpoch = record.value?.assignmentEpoch ?? -1;
      group.targetTimestampMs = record.value?.assignmentTimestamp ??
        NO_ASSIGNMENT_TIMESTAMP;
      return;
    case "streamsGroupTargetAssignmentMember":
      return group.putTarget(
        record.key.memberId,
        record.value && tasksOf(record.value),
      );
    case "streamsGroupCurrentMemberAssignment":
      return applyCurrent(group, record);
  }
}

function applyMember(
  group: StreamsGroup,
  { key: { memberId }, value }: RecordOf<"streamsGroupMemberMetadata">,
): void {
  if (value === null) return group.removeMember(memberId);
  group.putMember({
    ...group.members.get(memberId) ?? group.newMember(memberId),
    ...value,
  });
}

function applyCurrent(
  group: StreamsGroup,
  { key: { memberId }, value }: RecordOf<"streamsGroupCurrentMemberAssignment">,
): void {
  const member = group.members.get(memberId);
  if (value === null) {
    if (member !== undefined) group.putMember(unassigned(member));
    return;
  }
  group.putMember({
    ...member ?? group.newMember(memberId),
    memberEpoch: value.memberEpoch,
    previousMemberEpoch: value.previousMemberEpoch,
    state: value.state - STORED_STATE_OFFSET,
    assigned: tasksOf(value),
    pendingRevocation: tasksOf({
      activeTasks: value.activeTasksPendingRevocation,
      standbyTasks: value.standbyTasksPendingRevocation,
      warmupTasks: value.warmupTasksPendingRevocation,
    }),
    assignmentEpochs: assignmentEpochsOf(
      [...value.activeTasks, ...value.activeTasksPendingRevocation].map((
        ids,
      ) => ({ ...ids, topicId: taskKey("active", ids.subtopologyId) })),
    ),
  });
}
