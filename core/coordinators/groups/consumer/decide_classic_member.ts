// Classic protocol members in a KIP-848 consumer group. A group has members of both
// protocols while it migrates. For a classic member the group coordinator acts as the
// leader: its generation is its member epoch, a join performs its next reconciliation
// step, and its assignment is what it owns after that step.
//
// Source: KIP-848, "Supporting Online Consumer Group Upgrade"; observed on Kafka
// 4.4.

import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type { JoinGroupRequest } from "../../../platform/wire/kafka/messages/join_group.ts";
import { CONSUMER_PROTOCOL_TYPE } from "../classic/subscription.ts";
import type { CoordinatorRecord } from "../coordinator_record.ts";
import { filter, without } from "../reconciliation/assignment.ts";
import type { ConsumerGroup } from "./consumer_group.ts";
import {
  type ClassicSide,
  type ConsumerMember,
  newMember,
} from "./consumer_member.ts";
import { MemberState } from "../reconciliation/member.ts";
import {
  currentRecord,
  memberRecord,
  memberTombstones,
  targetRecord,
} from "./consumer_records.ts";
import {
  knownMember,
  knownStaticMember,
} from "../reconciliation/admit_member.ts";
import type { Sender } from "./decide_heartbeat.ts";
import { assignmentWaitMs, type ConsumerRules, settle } from "./settle.ts";
import { byTopicId, parseSubscription } from "./embedded_protocol.ts";

interface ClassicJoinDecision {
  readonly records: readonly CoordinatorRecord[];
  /** The member as it is after the records. */
  readonly member: ConsumerMember;
}

/**
 * Decides a JoinGroup.
 *
 * @param request Has passed `checkProtocols`, and has a member id, a new one if necessary.
 * @param isNewcomer Whether the member joined without an id.
 * @throws {KafkaError} INCONSISTENT_GROUP_PROTOCOL, GROUP_MAX_SIZE_REACHED,
 * UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID.
 */
export function decideClassicJoin(
  group: ConsumerGroup,
  request: JoinGroupRequest,
  { rules, sender, isNewcomer }: {
    readonly rules: ConsumerRules;
    readonly sender: Sender;
    readonly isNewcomer: boolean;
  },
): ClassicJoinDecision {
  const { groupId } = group;
  const subscription = parseSubscription(request.protocols[0].metadata);
  if (subscription === null) {
    throw new KafkaError("INCONSISTENT_GROUP_PROTOCOL");
  }
  const admitted = admit(group, request, {
    isNewcomer,
    sizeMax: rules.sizeMax,
  });
  const before = admitted.member;
  const wanted: ConsumerMember = {
    ...before,
    ...sender,
    instanceId: request.groupInstanceId,
    rackId: subscription.rackId ?? before.rackId,
    rebalanceTimeoutMs: request.rebalanceTimeoutMs < 0
      ? request.sessionTimeoutMs
      : request.rebalanceTimeoutMs,
    subscribedTopicNames: [...new Set(subscription.topics)].sort(),
    subscribedTopicRegex: null,
    classic: {
      sessionTimeoutMs: request.sessionTimeoutMs,
      // The request's bytes are views of the connection's buffer.
      supportedProtocols: request.protocols.map(({ name, metadata }) => ({
        name,
        metadata: metadata.slice(),
      })),
    },
  };
  const records: CoordinatorRecord[] = [];
  if (admitted.replaced !== null) {
    records.push(...memberTombstones(groupId, admitted.replaced));
  }
  records.push(memberRecord(groupId, wanted));
  if (admitted.replaced !== null) {
    records.push(
      targetRecord(groupId, wanted.memberId, group.target(admitted.replaced)),
      currentRecord(groupId, wanted),
    );
  }
  const settled = settle(group, {
    before,
    after: wanted,
    replaced: admitted.replaced,
    owned: byTopicId(subscription.ownedPartitions, rules.view),
  }, rules);
  return { records: [...records, ...settled.records], member: settled.member };
}

/**
 * The member that sent a SyncGroup or Heartbeat.
 *
 * @throws {KafkaError} UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID,
 * ILLEGAL_GENERATION.
 */
export function classicMemberOf(
  group: ConsumerGroup,
  { memberId, groupInstanceId, generationId }: {
    readonly memberId: string;
    readonly groupInstanceId: string | null;
    readonly generationId: number;
  },
): { readonly member: ConsumerMember; readonly classic: ClassicSide } {
  const member = groupInstanceId === null
    ? knownMember(group, memberId)
    : knownStaticMember(group, { memberId, instanceId: groupInstanceId });
  if (member.classic === null) {
    throw new KafkaError(
      "UNKNOWN_MEMBER_ID",
      `Member ${memberId} does not use the classic protocol.`,
    );
  }
  if (generationId !== member.memberEpoch) {
    throw new KafkaError(
      "ILLEGAL_GENERATION",
      `Member ${memberId} is in generation ${member.memberEpoch}, not ${generationId}.`,
    );
  }
  return { member, classic: member.classic };
}

/** Whether a member may receive the assignment from its join; otherwise it rejoins. */
export function canSync(group: ConsumerGroup, member: ConsumerMember): boolean {
  return member.memberEpoch >= group.targetEpoch ||
    member.state === MemberState.UNREVOKED_PARTITIONS;
}

/** Whether a live member must rejoin: the group waits for it, or all partitions that it waits for are now free. */
export function mustRejoin(
  group: ConsumerGroup,
  member: ConsumerMember,
  rules: ConsumerRules,
): boolean {
  // A join computes the next target: there may be no KIP-848 member whose heartbeat does.
  const epoch = assignmentWaitMs(group, rules) === 0
    ? group.groupEpoch
    : group.targetEpoch;
  return member.memberEpoch < epoch ||
    member.state === MemberState.UNREVOKED_PARTITIONS ||
    (member.state === MemberState.UNRELEASED_PARTITIONS &&
      hasWhatItWaitsFor(group, member));
}

function hasWhatItWaitsFor(
  group: ConsumerGroup,
  member: ConsumerMember,
): boolean {
  const missing = without(group.target(member.memberId), member.assigned);
  return filter(
    missing,
    (topicId, partition) => group.isHeld(topicId, partition),
  ).size === 0;
}

/** @throws {KafkaError} INCONSISTENT_GROUP_PROTOCOL unless the classic members would share a protocol. */
export function checkProtocols(
  group: ConsumerGroup,
  request: JoinGroupRequest,
): void {
  const { protocolType, protocols } = request;
  const isCommon = (name: string) =>
    [...group.members.values()].every(({ memberId, classic }) =>
      classic === null || memberId === request.memberId ||
      classic.supportedProtocols.some((each) => each.name === name)
    );
  if (
    protocolType === CONSUMER_PROTOCOL_TYPE &&
    protocols.some(({ name }) => isCommon(name))
  ) return;
  throw new KafkaError(
    "INCONSISTENT_GROUP_PROTOCOL",
    `Member ${request.memberId} does not share the protocol of group "${group.groupId}".`,
  );
}

function admit(
  group: ConsumerGroup,
  { memberId, groupInstanceId }: JoinGroupRequest,
  { isNewcomer, sizeMax }: {
    readonly isNewcomer: boolean;
    readonly sizeMax: number;
  },
): { member: ConsumerMember; isNew: boolean; replaced: string | null } {
  const there = group.members.get(memberId);
  if (groupInstanceId !== null) {
    const holder = group.staticMember(groupInstanceId);
    if (holder !== null && holder !== there) {
      if (!isNewcomer) {
        knownStaticMember(group, { memberId, instanceId: groupInstanceId });
      }
      return {
        member: { ...holder, memberId },
        isNew: true,
        replaced: holder.memberId,
      };
    }
  }
  if (there !== undefined) {
    return { member: there, isNew: false, replaced: null };
  }
  if (group.members.size >= sizeMax) {
    throw new KafkaError(
      "GROUP_MAX_SIZE_REACHED",
      `The group has reached its maximum size of ${sizeMax} members.`,
    );
  }
  return { member: newMember(memberId), isNew: true, replaced: null };
}
