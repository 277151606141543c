// What the members of KIP-848 consumer groups and streams groups have in common: their
// epoch, and their progress towards the target assignment. Values are immutable.
//
//   STABLE ──target has less──▶ UNREVOKED_PARTITIONS ──member let go──▶ …
//     ▲ └──target has more, others still have it──▶ UNRELEASED_PARTITIONS
//     └──others let go──────────────────────────────────────┘
//
// Source: KIP-848, "Member Assignment Reconciliation".

import {
  type Assignment,
  NOTHING,
  type TopicPartitions,
} from "./assignment.ts";

/** Number of each state in a consumer group's record of the current assignment. */
export const MemberState = {
  /** It has all of its target. */
  STABLE: 0,
  /** It must revoke partitions first. */
  UNREVOKED_PARTITIONS: 1,
  /** It waits for partitions that other members have not released. */
  UNRELEASED_PARTITIONS: 2,
} as const;

/** Special epochs. */
export const JOINING_EPOCH = 0;
export const LEAVING_EPOCH = -1;
/** A static member that will be back. */
export const STATIC_LEAVE_EPOCH = -2;

export interface Member {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly rackId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  /** How long it may take to revoke partitions; -1 until it has sent a value. */
  readonly rebalanceTimeoutMs: number;
  /** `STATIC_LEAVE_EPOCH` while a static member has left temporarily. */
  readonly memberEpoch: number;
  readonly previousMemberEpoch: number;
  /** One of `MemberState`; another number was written by a newer coordinator. */
  readonly state: number;
  /** The partitions that it owns and keeps. */
  readonly assigned: Assignment;
  /** The partitions that it owns and must revoke. */
  readonly pendingRevocation: Assignment;
  /** Read it with `assignmentEpochOf`. */
  readonly assignmentEpochs: AssignmentEpochs;
}

/** The member epoch in which each owned partition was assigned, by topic id and partition (KIP-1251). */
export type AssignmentEpochs = ReadonlyMap<string, ReadonlyMap<number, number>>;

export const NO_ASSIGNMENT_EPOCHS: AssignmentEpochs = new Map();

/** The epoch since which a member has owned a partition; its current epoch if none is stored. */
export function assignmentEpochOf(
  member: Member,
  topicId: string,
  partition: number,
): number {
  return member.assignmentEpochs.get(topicId)?.get(partition) ??
    Math.max(0, member.memberEpoch);
}

/** A member that has not joined yet. */
export function initialMember(memberId: string): Member {
  return {
    memberId,
    instanceId: null,
    rackId: null,
    clientId: "",
    clientHost: "",
    rebalanceTimeoutMs: -1,
    memberEpoch: 0,
    previousMemberEpoch: -1,
    state: MemberState.STABLE,
    assigned: NOTHING,
    pendingRevocation: NOTHING,
    assignmentEpochs: NO_ASSIGNMENT_EPOCHS,
  };
}

/** Whether it has reached its target assignment of an epoch. */
export function isReconciled(
  member: Member,
  targetEpoch: number,
): boolean {
  return member.state === MemberState.STABLE &&
    member.memberEpoch === targetEpoch;
}

/** A static member after it has left temporarily. It keeps its assignment until its session ends. */
export function temporarilyLeft<M extends Member>(member: M): M {
  return {
    ...member,
    memberEpoch: STATIC_LEAVE_EPOCH,
    previousMemberEpoch: member.memberEpoch,
    state: MemberState.STABLE,
    pendingRevocation: NOTHING,
    assignmentEpochs: NO_ASSIGNMENT_EPOCHS,
  };
}

/** A member after the tombstone of its current assignment. */
export function unassigned<M extends Member>(member: M): M {
  return {
    ...member,
    memberEpoch: LEAVING_EPOCH,
    previousMemberEpoch: LEAVING_EPOCH,
    state: MemberState.STABLE,
    assigned: NOTHING,
    pendingRevocation: NOTHING,
  };
}

/** Reads the assignment epochs of a record. */
export function assignmentEpochsOf(
  owned: readonly (TopicPartitions & {
    readonly assignmentEpochs?: readonly number[] | null;
  })[],
): AssignmentEpochs {
  const byTopic = new Map<string, Map<number, number>>();
  for (const { topicId, partitions, assignmentEpochs } of owned) {
    if (assignmentEpochs?.length !== partitions.length) continue;
    const epochs = byTopic.get(topicId) ?? new Map<number, number>();
    byTopic.set(topicId, epochs);
    partitions.forEach((partition, index) =>
      epochs.set(partition, assignmentEpochs[index])
    );
  }
  return byTopic;
}
