// One member of a KIP-848 consumer group: its subscription and its progress towards its
// target assignment. Values are immutable; a change creates a new member.
//
//   STABLE ──target has less──▶ UNREVOKED_PARTITIONS ──member let go──▶ …
//     ▲ └──target has more, others still have it──▶ UNRELEASED_PARTITIONS
//     └──others let go──────────────────────────────────────┘
//
// Source: KIP-848, "Member Assignment Reconciliation".

import { type Assignment, NOTHING } from "./assignment.ts";

/** Number of each state in the record of the current assignment. */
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

/** The state kept for a classic protocol member in a KIP-848 consumer group. */
export interface ClassicSide {
  readonly sessionTimeoutMs: number;
  readonly supportedProtocols: readonly {
    readonly name: string;
    readonly metadata: Uint8Array;
  }[];
}

export interface ConsumerMember {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly rackId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  /** How long it may take to revoke partitions; -1 until it has sent a value. */
  readonly rebalanceTimeoutMs: number;
  /** Ascending, without duplicates. */
  readonly subscribedTopicNames: readonly string[];
  /** null or empty if there is none. */
  readonly subscribedTopicRegex: string | null;
  readonly serverAssignor: string | null;
  /** null for a member of the KIP-848 consumer protocol. */
  readonly classic: ClassicSide | null;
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
  member: ConsumerMember,
  topicId: string,
  partition: number,
): number {
  return member.assignmentEpochs.get(topicId)?.get(partition) ??
    Math.max(0, member.memberEpoch);
}

/** A member in its initial state. */
export function newMember(memberId: string): ConsumerMember {
  return {
    memberId,
    instanceId: null,
    rackId: null,
    clientId: "",
    clientHost: "",
    rebalanceTimeoutMs: -1,
    subscribedTopicNames: [],
    subscribedTopicRegex: null,
    serverAssignor: null,
    classic: null,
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
  member: ConsumerMember,
  targetEpoch: number,
): boolean {
  return member.state === MemberState.STABLE &&
    member.memberEpoch === targetEpoch;
}

/** Whether both have the same subscription. */
export function hasSameSubscription(
  a: ConsumerMember,
  b: ConsumerMember,
): boolean {
  return (a.subscribedTopicRegex ?? "") === (b.subscribedTopicRegex ?? "") &&
    hasSameTopicNames(a, b);
}

/** Whether both subscribe to the same topics by name. */
export function hasSameTopicNames(
  a: ConsumerMember,
  b: ConsumerMember,
): boolean {
  return a.subscribedTopicNames.length === b.subscribedTopicNames.length &&
    a.subscribedTopicNames.every((name, index) =>
      b.subscribedTopicNames[index] === name
    );
}
