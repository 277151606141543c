// The effects of a streams group heartbeat: a member joins or changes, the topology is
// matched with the topics, the group advances to a new epoch and target assignment, and
// the member takes its next step towards that target.
//
// Pure: state and request → records, and what the response is made of.
//
// Source: KIP-1071; observed on Kafka 4.4.

import type { GroupConfig } from "../../../platform/config/group/group_config.ts";
import type { StreamsGroupHeartbeatRequest } from "../../../platform/wire/kafka/messages/streams_group_heartbeat.ts";
import type { Now } from "../../shards/shard_content.ts";
import type { Caller } from "../caller.ts";
import type { TopicsView } from "../consumer/topics_view.ts";
import type { CoordinatorRecord } from "../coordinator_record.ts";
import { admit, type Admitted } from "../reconciliation/admit_member.ts";
import {
  type Assignment,
  isSame,
  without,
} from "../reconciliation/assignment.ts";
import { JOINING_EPOCH } from "../reconciliation/member.ts";
import {
  type ConfiguredTopology,
  configureTopology,
} from "./configure_topology.ts";
import { agreedTopology, checkTasksExist } from "./heartbeat_checks.ts";
import { nextTarget } from "./next_target.ts";
import { heldBy, reconcileTasks, withPromotions } from "./reconcile_tasks.ts";
import type { Status } from "./status.ts";
import type { StreamsGroup } from "./streams_group.ts";
import type { ReportedOffsets, StreamsMember } from "./streams_member.ts";
import {
  currentRecord,
  hasSameValue,
  memberRecord,
  targetRecord,
  topologyRecord,
} from "./streams_records.ts";
import { tasksOf } from "./tasks.ts";

/** The inputs besides the group and the request. */
export interface HeartbeatContext {
  readonly caller: Caller;
  readonly config: GroupConfig;
  readonly sizeMax: number;
  readonly view: TopicsView;
  readonly now: Now;
}

export interface HeartbeatDecision {
  readonly records: readonly CoordinatorRecord[];
  /** The member as it is after the records. */
  readonly member: StreamsMember;
  /** Whether it took a step, so that its revocation timeout starts over. */
  readonly hasMoved: boolean;
  /** Whether the response lists the member's tasks. */
  readonly sendsTasks: boolean;
  readonly delay: Status | null;
  readonly configured: ConfiguredTopology;
  readonly initialDelayEndMs: number;
  readonly offsets: ReportedOffsets;
}

/**
 * Decides the heartbeat of an existing or joining member.
 *
 * @param request Has passed `checkHeartbeat`.
 * @throws {KafkaError} As `admit`, `agreedTopology`, `configureTopology` and `checkTasksExist`.
 */
export function decideHeartbeat(
  group: StreamsGroup,
  request: StreamsGroupHeartbeatRequest,
  { caller, config, sizeMax, view, now }: HeartbeatContext,
): HeartbeatDecision {
  const { groupId } = group;
  const reported = reportedTasks(request);
  const known = group.members.get(request.memberId);
  const owned = reported && known ? withPromotions(reported, known) : reported;
  const admitted = admit(group, request, { owned, sizeMax });
  const topology = agreedTopology(group, request.topology);
  const configured = group.checkedTopics === view.topics
    ? group.configured!
    : configureTopology(topology, view, group.configured);
  const updated = updateMember(admitted.member, request, caller);
  // A member may still hold tasks of a topic that was recreated with fewer partitions.
  if (owned !== null) {
    checkTasksExist(without(owned, heldBy(updated)), configured);
  }
  const { records, isChanged } = memberChange(group, admitted, updated);
  if (group.topology === null) records.push(topologyRecord(groupId, topology));
  const initialDelayEndMs = group.isEmpty
    ? now.monotonicMs + config["streams.initial.rebalance.delay.ms"]
    : group.initialDelayEndMs;
  const offsets = reportedOffsets(group, request);
  const next = nextTarget(group, {
    member: updated,
    storedId: admitted.replaced ?? updated.memberId,
    taskOffsets: offsets.taskOffsets,
    isChanged,
    configured,
    config,
    initialDelayEndMs,
    now,
  });
  const member = reconcileTasks(group, updated, { ...next, owned });
  const hasMoved = member !== updated;
  return {
    records: [
      ...records,
      ...next.records,
      ...hasMoved ? [currentRecord(groupId, member)] : [],
    ],
    member,
    hasMoved,
    sendsTasks: request.memberEpoch === JOINING_EPOCH ||
      member.memberEpoch !== request.memberEpoch ||
      !isSame(member.assigned, updated.assigned) ||
      mustRepeatTasks(member, reported, next.delay),
    delay: next.delay,
    configured,
    initialDelayEndMs,
    offsets,
  };
}

/**
 * A member that reports other tasks may have missed a response. If a new target is due and
 * nothing must be revoked, it gets its tasks with the next epoch instead.
 */
function mustRepeatTasks(
  member: StreamsMember,
  reported: Assignment | null,
  delay: Status | null,
): boolean {
  return reported !== null && !isSame(member.assigned, reported) &&
    (delay === null || member.pendingRevocation.size > 0);
}

function reportedTasks(
  { activeTasks, standbyTasks, warmupTasks }: StreamsGroupHeartbeatRequest,
): Assignment | null {
  return activeTasks && standbyTasks && warmupTasks &&
    tasksOf({ activeTasks, standbyTasks, warmupTasks });
}

function reportedOffsets(
  group: StreamsGroup,
  request: StreamsGroupHeartbeatRequest,
): ReportedOffsets {
  const before = group.reportedOffsets.get(request.memberId);
  return {
    taskOffsets: request.taskOffsets ?? before?.taskOffsets ?? [],
    taskEndOffsets: request.taskEndOffsets ?? before?.taskEndOffsets ?? [],
  };
}

/** Applies the fields that a request sets. */
function updateMember(
  member: StreamsMember,
  request: StreamsGroupHeartbeatRequest,
  { clientId, clientHost }: Caller,
): StreamsMember {
  const isJoining = request.memberEpoch === JOINING_EPOCH;
  return {
    ...member,
    clientId: clientId ?? "",
    clientHost,
    instanceId: request.instanceId ?? member.instanceId,
    rackId: request.rackId ?? member.rackId,
    rebalanceTimeoutMs: request.rebalanceTimeoutMs === -1
      ? member.rebalanceTimeoutMs
      : request.rebalanceTimeoutMs,
    topologyEpoch: request.topology?.epoch ?? member.topologyEpoch,
    processId: request.processId ?? member.processId,
    userEndpoint: request.userEndpoint ??
      (isJoining ? null : member.userEndpoint),
    clientTags: request.clientTags ?? member.clientTags,
  };
}

/** The records of a member's change, and whether it requires a new group epoch. */
function memberChange(
  group: StreamsGroup,
  admitted: Admitted<StreamsMember>,
  after: StreamsMember,
): { records: CoordinatorRecord[]; isChanged: boolean } {
  const { groupId } = group;
  const { member: before, replaced } = admitted;
  const record = memberRecord(groupId, after);
  if (!admitted.isNew && hasSameValue(record, memberRecord(groupId, before))) {
    return { records: [], isChanged: false };
  }
  const records = [...admitted.records, record];
  if (replaced !== null) {
    records.push(
      targetRecord(groupId, after.memberId, group.target(replaced)),
      currentRecord(groupId, after),
    );
  }
  // A static member may restart on another address without a rebalance.
  const placement = (member: StreamsMember): string =>
    JSON.stringify([
      member.topologyEpoch,
      member.processId,
      member.rackId,
      member.clientTags,
    ]);
  return {
    records,
    isChanged: after.instanceId === null ||
      placement(before) !== placement(after),
  };
}
