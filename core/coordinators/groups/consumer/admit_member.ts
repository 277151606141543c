// Whether a heartbeat comes from a member of the group, or one that may become a
// member.
//
// Source: KIP-848; observed on Kafka 4.4.

import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type { ConsumerGroupHeartbeatRequest } from "../../../platform/wire/kafka/messages/consumer_group_heartbeat.ts";
import type { CoordinatorRecord } from "../coordinator_record.ts";
import { type Assignment, isWithin } from "./assignment.ts";
import type { ConsumerGroup } from "./consumer_group.ts";
import {
  type ConsumerMember,
  JOINING_EPOCH,
  newMember,
  STATIC_LEAVE_EPOCH,
} from "./consumer_member.ts";
import { memberTombstones } from "./consumer_records.ts";

/** The member that sent a heartbeat. */
interface Admitted {
  readonly member: ConsumerMember;
  readonly isNew: boolean;
  /** Member id that a static member had before. */
  readonly replaced: string | null;
  readonly records: readonly CoordinatorRecord[];
}

/**
 * Finds or creates the member that sent a heartbeat.
 *
 * @throws {KafkaError} UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH,
 * FENCED_INSTANCE_ID, UNRELEASED_INSTANCE_ID, GROUP_MAX_SIZE_REACHED.
 */
export function admit(
  group: ConsumerGroup,
  request: ConsumerGroupHeartbeatRequest,
  { owned, sizeMax }: {
    readonly owned: Assignment | null;
    readonly sizeMax: number;
  },
): Admitted {
  const { memberId, memberEpoch, instanceId } = request;
  const there = group.members.get(memberId);
  if (memberEpoch !== JOINING_EPOCH) {
    const member = instanceId === null
      ? knownMember(group, memberId)
      : knownStaticMember(group, { memberId, instanceId });
    checkEpoch(member, memberEpoch, owned);
    return { member, isNew: false, replaced: null, records: [] };
  }
  const holder = instanceId === null ? null : group.staticMember(instanceId);
  if (holder !== null) return replace(group, holder, memberId);
  if (there !== undefined) {
    // It was fenced and has abandoned its partitions, or its first response was lost.
    return { member: there, isNew: false, replaced: null, records: [] };
  }
  if (group.members.size >= sizeMax) {
    throw new KafkaError(
      "GROUP_MAX_SIZE_REACHED",
      `The group has reached its maximum size of ${sizeMax} members.`,
    );
  }
  return {
    member: newMember(memberId),
    isNew: true,
    replaced: null,
    records: [],
  };
}

/** A static member comes back, perhaps under another member id. */
function replace(
  group: ConsumerGroup,
  holder: ConsumerMember,
  memberId: string,
): Admitted {
  // A classic protocol member does not announce a temporary leave.
  if (holder.classic === null && holder.memberEpoch !== STATIC_LEAVE_EPOCH) {
    throw new KafkaError(
      "UNRELEASED_INSTANCE_ID",
      `Member ${holder.memberId} has the instance id "${holder.instanceId}" and has not left.`,
    );
  }
  return {
    member: { ...holder, memberId, memberEpoch: 0, previousMemberEpoch: 0 },
    isNew: true,
    replaced: holder.memberId,
    records: memberTombstones(group.groupId, holder.memberId),
  };
}

/** @throws {KafkaError} UNKNOWN_MEMBER_ID. */
export function knownMember(
  group: ConsumerGroup,
  memberId: string,
): ConsumerMember {
  const member = group.members.get(memberId);
  if (member !== undefined) return member;
  throw new KafkaError(
    "UNKNOWN_MEMBER_ID",
    `Group "${group.groupId}" has no member ${memberId}.`,
  );
}

/** @throws {KafkaError} UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID. */
export function knownStaticMember(
  group: ConsumerGroup,
  { memberId, instanceId }: {
    readonly memberId: string;
    readonly instanceId: string;
  },
): ConsumerMember {
  const member = group.staticMember(instanceId);
  if (member === null) {
    throw new KafkaError(
      "UNKNOWN_MEMBER_ID",
      `Group "${group.groupId}" has no instance id "${instanceId}".`,
    );
  }
  if (member.memberId === memberId) return member;
  throw new KafkaError(
    "FENCED_INSTANCE_ID",
    `Member ${member.memberId} has taken over the instance id "${instanceId}".`,
  );
}

/**
 * Rejects a member that is in another epoch. One epoch behind is accepted if it may just
 * have missed the last response.
 */
function checkEpoch(
  member: ConsumerMember,
  received: number,
  owned: Assignment | null,
): void {
  if (received === member.memberEpoch) return;
  const missedResponse = received === member.previousMemberEpoch &&
    member.memberEpoch !== STATIC_LEAVE_EPOCH && owned !== null &&
    isWithin(owned, member.assigned);
  if (missedResponse) return;
  throw new KafkaError(
    "FENCED_MEMBER_EPOCH",
    `Member ${member.memberId} is in epoch ${member.memberEpoch}, not ` +
      `${received}. It must abandon all its partitions and rejoin.`,
  );
}
