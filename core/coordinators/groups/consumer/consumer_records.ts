// Builds the records that persist a KIP-848 consumer group. A `null` value gives the
// tombstone.
//
// Source: Kafka's message schemas; observed on Kafka 3.9.

import type { CoordinatorRecord } from "../coordinator_record.ts";
import {
  type Assignment,
  topicPartitionsOf,
} from "../reconciliation/assignment.ts";
import type { ConsumerMember } from "./consumer_member.ts";
import { assignmentEpochOf } from "../reconciliation/member.ts";
import { NO_ASSIGNMENT_TIMESTAMP } from "../assignment_interval.ts";

/** A topic that some member subscribes to, as of the group's epoch. */
export interface SubscribedTopic {
  readonly topicId: string;
  readonly partitionCount: number;
}

export function groupMetadataRecord(
  groupId: string,
  epoch: number | null,
): CoordinatorRecord {
  return {
    kind: "consumerGroupMetadata",
    key: { groupId },
    value: epoch === null ? null : { epoch, metadataHash: 0 },
  };
}

/** Racks are not stored: no assignor uses them. */
export function partitionMetadataRecord(
  groupId: string,
  topics: ReadonlyMap<string, SubscribedTopic> | null,
): CoordinatorRecord {
  return {
    kind: "consumerGroupPartitionMetadata",
    key: { groupId },
    value: topics === null ? null : {
      topics: Array.from(
        topics,
        ([topicName, { topicId, partitionCount }]) => ({
          topicId,
          topicName,
          numPartitions: partitionCount,
          partitionMetadata: [],
        }),
      ),
    },
  };
}

export function memberRecord(
  groupId: string,
  member: ConsumerMember,
): CoordinatorRecord {
  const { classic } = member;
  return {
    kind: "consumerGroupMemberMetadata",
    key: { groupId, memberId: member.memberId },
    value: {
      instanceId: member.instanceId,
      rackId: member.rackId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      subscribedTopicNames: [...member.subscribedTopicNames],
      subscribedTopicRegex: member.subscribedTopicRegex,
      rebalanceTimeoutMs: member.rebalanceTimeoutMs,
      serverAssignor: member.serverAssignor,
      classicMemberMetadata: classic === null ? null : {
        sessionTimeoutMs: classic.sessionTimeoutMs,
        supportedProtocols: [...classic.supportedProtocols],
      },
    },
  };
}

export function targetEpochRecord(
  groupId: string,
  assignmentEpoch: number | null,
  assignmentTimestamp: number = NO_ASSIGNMENT_TIMESTAMP,
): CoordinatorRecord {
  return {
    kind: "consumerGroupTargetAssignmentMetadata",
    key: { groupId },
    value: assignmentEpoch === null
      ? null
      : { assignmentEpoch, assignmentTimestamp },
  };
}

export function targetRecord(
  groupId: string,
  memberId: string,
  target: Assignment,
): CoordinatorRecord {
  return {
    kind: "consumerGroupTargetAssignmentMember",
    key: { groupId, memberId },
    value: { topicPartitions: topicPartitionsOf(target) },
  };
}

/** A member's current assignment. */
export function currentRecord(
  groupId: string,
  member: ConsumerMember,
): CoordinatorRecord {
  return {
    kind: "consumerGroupCurrentMemberAssignment",
    key: { groupId, memberId: member.memberId },
    value: {
      memberEpoch: member.memberEpoch,
      previousMemberEpoch: member.previousMemberEpoch,
      state: member.state,
      assignedPartitions: currentPartitionsOf(member, member.assigned),
      partitionsPendingRevocation: currentPartitionsOf(
        member,
        member.pendingRevocation,
      ),
    },
  };
}

function currentPartitionsOf(
  member: ConsumerMember,
  assignment: Assignment,
) {
  return topicPartitionsOf(assignment).map((topic) => ({
    ...topic,
    assignmentEpochs: topic.partitions.map((partition) =>
      assignmentEpochOf(member, topic.topicId, partition)
    ),
  }));
}

/** The tombstones that remove a member. */
export function memberTombstones(
  groupId: string,
  memberId: string,
): CoordinatorRecord[] {
  const key = { groupId, memberId };
  return [
    { kind: "consumerGroupCurrentMemberAssignment", key, value: null },
    { kind: "consumerGroupTargetAssignmentMember", key, value: null },
    { kind: "consumerGroupMemberMetadata", key, value: null },
  ];
}
