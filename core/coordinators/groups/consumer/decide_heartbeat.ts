// The effects of a KIP-848 heartbeat: a member joins or changes its subscription, the
// group advances to a new epoch and target assignment, and the member takes its next
// step towards that target.
//
// Pure: state and request → records and response.
//
// Source: KIP-848; observed on Kafka 4.4.

import type {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
} from "../../../platform/wire/kafka/messages/consumer_group_heartbeat.ts";
import type { CoordinatorRecord } from "../coordinator_record.ts";
import { admit } from "../reconciliation/admit_member.ts";
import {
  assignmentOf,
  isSame,
  topicPartitionsOf,
} from "../reconciliation/assignment.ts";
import type { ConsumerGroup } from "./consumer_group.ts";
import { type ConsumerMember, hasSameSubscription } from "./consumer_member.ts";
import { JOINING_EPOCH } from "../reconciliation/member.ts";
import {
  currentRecord,
  memberRecord,
  targetRecord,
} from "./consumer_records.ts";
import { checkRegex } from "./heartbeat_checks.ts";
import { type ConsumerRules, settle } from "./settle.ts";

/** The sender of a request. */
export interface Sender {
  readonly clientId: string;
  readonly clientHost: string;
}

export interface HeartbeatDecision {
  readonly records: readonly CoordinatorRecord[];
  readonly response: ConsumerGroupHeartbeatResponse;
  /** The member as it is after the records. */
  readonly member: ConsumerMember;
  /** Whether it took a step, so that its revocation timeout starts over. */
  readonly hasMoved: boolean;
}

/**
 * Decides the heartbeat of an existing or joining member; for leaving, see `decideLeave`.
 *
 * @param request Has passed `checkHeartbeat`, and has a member id.
 * @throws {KafkaError} UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH,
 * FENCED_INSTANCE_ID, UNRELEASED_INSTANCE_ID, GROUP_MAX_SIZE_REACHED,
 * INVALID_REGULAR_EXPRESSION.
 */
export function decideHeartbeat(
  group: ConsumerGroup,
  request: ConsumerGroupHeartbeatRequest,
  { rules, sender }: { readonly rules: ConsumerRules; readonly sender: Sender },
): HeartbeatDecision {
  const owned = request.topicPartitions &&
    assignmentOf(request.topicPartitions);
  const admitted = admit(group, request, { owned, sizeMax: rules.sizeMax });
  checkRegex(request.subscribedTopicRegex);
  const wanted = withWishes(admitted.member, request, sender);
  const records = [...admitted.records];
  if (wanted !== admitted.member || admitted.isNew) {
    records.push(memberRecord(group.groupId, wanted));
  }
  if (admitted.replaced !== null) {
    const { groupId } = group;
    records.push(
      targetRecord(groupId, wanted.memberId, group.target(admitted.replaced)),
      currentRecord(groupId, wanted),
    );
  }
  const { member: before, replaced } = admitted;
  const settled = settle(
    group,
    { before, after: wanted, replaced, owned },
    rules,
  );
  const moved = settled.member;
  return {
    records: [...records, ...settled.records],
    member: moved,
    hasMoved: moved !== wanted,
    response: {
      throttleTimeMs: 0,
      errorCode: 0,
      errorMessage: null,
      memberId: moved.memberId,
      memberEpoch: moved.memberEpoch,
      // The member comes back once its assignment can be computed.
      heartbeatIntervalMs: settled.isTargetOutdated
        ? Math.min(rules.heartbeatIntervalMs, rules.assignmentIntervalMs)
        : rules.heartbeatIntervalMs,
      assignment:
        isWhole(request) || !isSame(admitted.member.assigned, moved.assigned)
          ? { topicPartitions: topicPartitionsOf(moved.assigned) }
          : null,
    },
  };
}

/** The member with a request's changes applied; the same object if nothing changes. */
function withWishes(
  member: ConsumerMember,
  request: ConsumerGroupHeartbeatRequest,
  { clientId, clientHost }: Sender,
): ConsumerMember {
  const names = request.subscribedTopicNames;
  const next: ConsumerMember = {
    ...member,
    instanceId: request.instanceId ?? member.instanceId,
    rackId: request.rackId ?? member.rackId,
    rebalanceTimeoutMs: request.rebalanceTimeoutMs === -1
      ? member.rebalanceTimeoutMs
      : request.rebalanceTimeoutMs,
    serverAssignor: request.serverAssignor ?? member.serverAssignor,
    subscribedTopicNames: names === null
      ? member.subscribedTopicNames
      : [...new Set(names)].sort(),
    subscribedTopicRegex: request.subscribedTopicRegex ??
      member.subscribedTopicRegex,
    clientId,
    clientHost,
    classic: null,
  };
  const isTheSame = hasSameSubscription(member, next) &&
    next.instanceId === member.instanceId && next.rackId === member.rackId &&
    next.rebalanceTimeoutMs === member.rebalanceTimeoutMs &&
    next.serverAssignor === member.serverAssignor &&
    next.clientId === member.clientId &&
    next.clientHost === member.clientHost && member.classic === null;
  return isTheSame ? member : next;
}

/** Whether the member sent all its fields, and so gets a full response. */
function isWhole(request: ConsumerGroupHeartbeatRequest): boolean {
  return request.memberEpoch === JOINING_EPOCH ||
    (request.rebalanceTimeoutMs !== -1 && request.topicPartitions !== null &&
      (request.subscribedTopicNames !== null ||
        request.subscribedTopicRegex !== null));
}
