// Reconciliation: a member's next step towards its target assignment, that is, which
// partitions it keeps, must revoke, and receives. A partition is assigned only once no
// other member owns it.
//
// The member epoch advances to the target's as soon as the member has revoked all
// partitions that are not in its target. Until then it stays in its old epoch, in which
// its commits for those partitions are still valid.
//
// Source: KIP-848, "Member Assignment Reconciliation"; observed on Kafka 4.4.

import {
  type Assignment,
  common,
  filter,
  includes,
  isSame,
  isWithin,
  NOTHING,
  overlaps,
  together,
  without,
} from "./assignment.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import {
  assignmentEpochOf,
  type AssignmentEpochs,
  type Member,
  MemberState,
} from "./member.ts";

/** What a step depends on, besides the member. */
interface ReconcileInput {
  readonly targetEpoch: number;
  readonly target: Assignment;
  /** Whether its subscription has changed, and with it perhaps its part of the same target. */
  readonly hasResubscribed?: boolean;
  /** The partitions that the member reports as owned; null if it does not report them. */
  readonly owned: Assignment | null;
  /** Whether some member owns a partition, even one pending revocation. */
  readonly isHeld: (topicId: string, partition: number) => boolean;
}

/**
 * Takes one step; returns the same member if there is none to take.
 *
 * @throws {KafkaError} FENCED_MEMBER_EPOCH if the member is in an unknown state and owns
 * more than it is known to.
 */
export function reconcile<M extends Member>(
  member: M,
  input: ReconcileInput,
): M {
  const { targetEpoch, owned } = input;
  switch (member.state) {
    case MemberState.STABLE:
      return member.memberEpoch === targetEpoch && !input.hasResubscribed
        ? member
        : step(member, input);
    case MemberState.UNREVOKED_PARTITIONS:
      // Only the member can confirm that it has revoked its partitions.
      return owned === null || overlaps(owned, member.pendingRevocation)
        ? member
        : step(member, input);
    case MemberState.UNRELEASED_PARTITIONS:
      return step(member, input);
    default:
      if (owned === null || !isWithin(owned, member.assigned)) {
        throw new KafkaError(
          "FENCED_MEMBER_EPOCH",
          `Member ${member.memberId} is in a state that this coordinator ` +
            "does not know. It must abandon all its partitions and rejoin.",
        );
      }
      return step(member, input);
  }
}

function step<M extends Member>(
  member: M,
  { targetEpoch, target, owned, isHeld }: ReconcileInput,
): M {
  const kept = common(member.assigned, target);
  const toRevoke = without(member.assigned, target);
  if (toRevoke.size > 0 && (owned === null || overlaps(owned, toRevoke))) {
    return changed(member, {
      state: MemberState.UNREVOKED_PARTITIONS,
      memberEpoch: member.memberEpoch,
      assigned: kept,
      pendingRevocation: toRevoke,
    });
  }
  const missing = without(target, kept);
  // The partitions that the member itself has just revoked are free.
  const free = filter(
    missing,
    (topicId, partition) =>
      !isHeld(topicId, partition) ||
      includes(member.pendingRevocation, topicId, partition),
  );
  return changed(member, {
    state: without(missing, free).size > 0
      ? MemberState.UNRELEASED_PARTITIONS
      : MemberState.STABLE,
    memberEpoch: targetEpoch,
    assigned: together(kept, free),
    pendingRevocation: NOTHING,
  });
}

function changed<M extends Member>(
  member: M,
  next: Pick<
    Member,
    "state" | "memberEpoch" | "assigned" | "pendingRevocation"
  >,
): M {
  // A member that has sent a heartbeat in its epoch has left the previous one for good.
  const isTheSame = next.state === member.state &&
    next.memberEpoch === member.memberEpoch &&
    member.previousMemberEpoch === member.memberEpoch &&
    isSame(next.assigned, member.assigned) &&
    isSame(next.pendingRevocation, member.pendingRevocation);
  if (isTheSame) return member;
  return {
    ...member,
    ...next,
    previousMemberEpoch: member.memberEpoch,
    assignmentEpochs: nextAssignmentEpochs(
      member,
      together(next.assigned, next.pendingRevocation),
      next.memberEpoch,
    ),
  };
}

/** A partition keeps its epoch for as long as the member owns it without a break. */
function nextAssignmentEpochs(
  member: Member,
  owned: Assignment,
  memberEpoch: number,
): AssignmentEpochs {
  const epochOf = (topicId: string, partition: number): number =>
    includes(member.assigned, topicId, partition)
      ? assignmentEpochOf(member, topicId, partition)
      : memberEpoch;
  return new Map(Array.from(owned, ([topicId, partitions]) => [
    topicId,
    new Map(partitions.map((each) => [each, epochOf(topicId, each)])),
  ]));
}
