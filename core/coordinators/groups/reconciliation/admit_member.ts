// Whether a heartbeat comes from a member of the group, or one that may become a
// member.
//
// Source: KIP-848; observed on Kafka 4.4.

import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type { CoordinatorRecord } from "../coordinator_record.ts";
import { type Assignment, isWithin } from "./assignment.ts";
import { JOINING_EPOCH, type Member, STATIC_LEAVE_EPOCH } from "./member.ts";
import type { ReconcilingGroup } from "./reconciling_group.ts";

/** The fields by which a heartbeat identifies its sender. */
export interface MemberRequest {
  readonly memberId: string;
  readonly memberEpoch: number;
  readonly instanceId: string | null;
}

/** The member that sent a heartbeat. */
export interface Admitted<M> {
  readonly member: M;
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
export function admit<M extends Member>(
  group: ReconcilingGroup<M>,
  request: MemberRequest,
  { owned, sizeMax }: {
    readonly owned: Assignment | null;
    readonly sizeMax: number;
  },
): Admitted<M> {
  const { memberId, memberEpoch, instanceId } = request;
  const there = group.members.get(memberId);
  if (memberEpoch !== JOINING_EPOCH) {
    const member = senderOf(group, request);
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
    member: group.newMember(memberId),
    isNew: true,
    replaced: null,
    records: [],
  };
}

/** A static member comes back, perhaps under another member id. */
function replace<M extends Member>(
  group: ReconcilingGroup<M>,
  holder: M,
  memberId: string,
): Admitted<M> {
  // A classic protocol member does not announce a temporary leave.
  if (!group.isClassic(holder) && holder.memberEpoch !== STATIC_LEAVE_EPOCH) {
    throw new KafkaError(
      "UNRELEASED_INSTANCE_ID",
      `Member ${holder.memberId} has the instance id "${holder.instanceId}" and has not left.`,
    );
  }
  return {
    member: { ...holder, memberId, memberEpoch: 0, previousMemberEpoch: 0 },
    isNew: true,
    replaced: holder.memberId,
    records: group.memberTombstones(holder.memberId),
  };
}

/** The existing member that sent a request. @throws {KafkaError} UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID. */
export function senderOf<M extends Member>(
  group: ReconcilingGroup<M>,
  { memberId, instanceId }: MemberRequest,
): M {
  return instanceId === null
    ? knownMember(group, memberId)
    : knownStaticMember(group, { memberId, instanceId });
}

/** @throws {KafkaError} UNKNOWN_MEMBER_ID. */
export function knownMember<M extends Member>(
  group: ReconcilingGroup<M>,
  memberId: string,
): M {
  const member = group.members.get(memberId);
  if (member !== undefined) return member;
  throw new KafkaError(
    "UNKNOWN_MEMBER_ID",
    `Group "${group.groupId}" has no member ${memberId}.`,
  );
}

/** @throws {KafkaError} UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID. */
export function knownStaticMember<M extends Member>(
  group: ReconcilingGroup<M>,
  { memberId, instanceId }: {
    readonly memberId: string;
    readonly instanceId: string;
  },
): M {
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
  member: Member,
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

/** Finds the members that a LeaveGroup request names, with an error code for each. */
export function findLeavers(
  group: ReconcilingGroup,
  leaving: readonly {
    readonly memberId: string;
    readonly groupInstanceId: string | null;
  }[],
): { readonly memberIds: Set<string>; readonly errorCodes: number[] } {
  const memberIds = new Set<string>();
  const errorCodes = leaving.map(({ memberId, groupInstanceId }) => {
    try {
      // An administrator names a static member only by its instance id.
      const member = memberId === "" && groupInstanceId !== null
        ? group.staticMember(groupInstanceId)
        : groupInstanceId === null
        ? knownMember(group, memberId)
        : knownStaticMember(group, { memberId, instanceId: groupInstanceId });
      if (member === null) return ErrorCode.UNKNOWN_MEMBER_ID;
      memberIds.add(member.memberId);
      return ErrorCode.NONE;
    } catch (error) {
      if (error instanceof KafkaError) return error.code;
      throw error;
    }
  });
  return { memberIds, errorCodes };
}
