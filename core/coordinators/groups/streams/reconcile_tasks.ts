// What streams groups add to `reconcile`:
//
// - A task is active on at most one member.
// - At most one member of a process holds a task, because they share its state directory.
// - A member changes the role of a task in one step. Closing the task in between would
//   discard an in-memory store.
//
// Source: KIP-1071; observed on Kafka 4.4.

import {
  type Assignment,
  common,
  includes,
  NOTHING,
  together,
  without,
} from "../reconciliation/assignment.ts";
import { isReconciled } from "../reconciliation/member.ts";
import { reconcile } from "../reconciliation/reconcile.ts";
import type { StreamsGroup } from "./streams_group.ts";
import type { StreamsMember } from "./streams_member.ts";
import { changeRole, roleOf, ROLES, subtopologyOf, taskKey } from "./tasks.ts";

interface TasksInput {
  readonly targetEpoch: number;
  readonly target: Assignment;
  /** The result of `withPromotions`; `null` if the member does not report its tasks. */
  readonly owned: Assignment | null;
}

/** Takes one step; returns the same member if there is none to take. */
export function reconcileTasks(
  group: StreamsGroup,
  member: StreamsMember,
  { targetEpoch, target, owned }: TasksInput,
): StreamsMember {
  if (isReconciled(member, targetEpoch)) return member;
  const ofOtherThreads = group.members.values()
    .filter(({ memberId, processId }) =>
      processId === member.processId && memberId !== member.memberId
    )
    .map(heldBy).reduce(together, NOTHING);
  const awaitingPromotion = common(member.assigned, asStandby(target));
  const next = reconcile(member, {
    targetEpoch,
    target: together(target, awaitingPromotion),
    owned,
    isHeld: (key, partition) =>
      (roleOf(key) === "active" && group.isHeld(key, partition)) ||
      ROLES.some((role) =>
        includes(ofOtherThreads, taskKey(role, subtopologyOf(key)), partition)
      ),
  });
  if (next === member) return member;
  const demoted = common(target, asStandby(next.pendingRevocation));
  return {
    ...next,
    assigned: together(
      without(next.assigned, asStandby(next.assigned)),
      demoted,
    ),
  };
}

/** The tasks that a member reports. A standby task counts as active once the coordinator has promoted it. */
export function withPromotions(
  reported: Assignment,
  member: StreamsMember,
): Assignment {
  const held = heldBy(member);
  const promoted = common(without(reported, held), asStandby(held));
  return together(
    without(reported, promoted),
    changeRole(promoted, "standby", "active"),
  );
}

/** The tasks that a member may be running. */
export function heldBy(
  { assigned, pendingRevocation }: StreamsMember,
): Assignment {
  return together(assigned, pendingRevocation);
}

function asStandby(tasks: Assignment): Assignment {
  return changeRole(tasks, "active", "standby");
}
