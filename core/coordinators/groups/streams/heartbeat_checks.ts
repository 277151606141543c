// Validates the heartbeat of a streams group.
//
// Source: KIP-1071, "StreamsGroupHeartbeat API"; observed on Kafka 4.4.

import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type { StreamsGroupHeartbeatRequest } from "../../../platform/wire/kafka/messages/streams_group_heartbeat.ts";
import type { Assignment } from "../reconciliation/assignment.ts";
import { JOINING_EPOCH } from "../reconciliation/member.ts";
import {
  checkMemberFields,
  rejectIf,
} from "../reconciliation/member_checks.ts";
import type { ConfiguredTopology } from "./configure_topology.ts";
import type { StreamsGroup } from "./streams_group.ts";
import { hasSameValue, topologyRecord } from "./streams_records.ts";
import { subtopologyOf } from "./tasks.ts";
import {
  checkTopology,
  sortedSubtopologies,
  type Topology,
} from "./topology.ts";

/**
 * Checks a request on its own, independent of the group's state.
 *
 * @throws {KafkaError} INVALID_REQUEST, STREAMS_INVALID_TOPOLOGY.
 */
export function checkHeartbeat(request: StreamsGroupHeartbeatRequest): void {
  checkMemberFields(request, { needsMemberId: true });
  const isJoining = request.memberEpoch === JOINING_EPOCH;
  const lists = [
    request.activeTasks,
    request.standbyTasks,
    request.warmupTasks,
  ];
  rejectIf(
    isJoining && lists.some((list) => list?.length !== 0),
    "A member that joins must send empty lists of tasks.",
  );
  rejectIf(
    lists.includes(null) && lists.some((list) => list !== null),
    "A member must report its active, standby and warm-up tasks together.",
  );
  rejectIf(
    isJoining === (request.topology === null),
    "A member must send its topology when it joins, and only then.",
  );
  if (request.topology !== null) checkTopology(request.topology);
}

/**
 * The topology of the group after a heartbeat. The first member sets it for good.
 *
 * @throws {KafkaError} INVALID_REQUEST if the member has another one.
 */
export function agreedTopology(
  { groupId, topology }: StreamsGroup,
  sent: Topology | null,
): Topology {
  if (topology === null) {
    if (sent !== null) return sent;
    throw new KafkaError(
      "FENCED_MEMBER_EPOCH",
      `Group "${groupId}" has no topology. The member must rejoin.`,
    );
  }
  if (sent === null || sent.epoch < topology.epoch) return topology;
  const [stored, wanted] = [topology, sent].map((each) =>
    topologyRecord(groupId, {
      ...each,
      subtopologies: sortedSubtopologies(each),
    })
  );
  rejectIf(
    !hasSameValue(stored, wanted),
    `The topology of the streams group "${groupId}" cannot change. Use a new application.id, ` +
      "or stop the application, export its offsets, delete the group and import the offsets.",
  );
  return topology;
}

/** @throws {KafkaError} INVALID_REQUEST if a ready topology lacks one of the tasks. */
export function checkTasksExist(
  tasks: Assignment,
  { problem, subtopologies }: ConfiguredTopology,
): void {
  if (problem !== null) return;
  for (const [key, partitions] of tasks) {
    const subtopologyId = subtopologyOf(key);
    const taskCount = subtopologies.get(subtopologyId)?.taskCount ?? 0;
    const unknown = partitions.find((each) => each < 0 || each >= taskCount);
    rejectIf(
      unknown !== undefined,
      `The topology has no task ${subtopologyId}_${unknown}.`,
    );
  }
}
