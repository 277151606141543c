// What follows from a member's heartbeat or join, in either protocol: the group's next
// epoch, its next target assignment, and the member's step towards that target.
//
// Source: KIP-848, KIP-1263; observed on Kafka 4.4.

import { assert } from "../../../platform/base/assert.ts";
import { remainingIntervalMs } from "../assignment_interval.ts";
import type { ServerAssignor } from "../assignors/server_assignor.ts";
import type { CoordinatorRecord } from "../coordinator_record.ts";
import {
  type Assignment,
  filter,
  NOTHING,
} from "../reconciliation/assignment.ts";
import type { ConsumerGroup } from "./consumer_group.ts";
import {
  type ConsumerMember,
  hasSameSubscription,
  hasSameTopicNames,
} from "./consumer_member.ts";
import { JOINING_EPOCH } from "../reconciliation/member.ts";
import { currentRecord } from "./consumer_records.ts";
import {
  nextEpoch,
  nextTarget,
  preferredAssignor,
  subscriptionsOf,
} from "./next_target.ts";
import { reconcile } from "../reconciliation/reconcile.ts";
import type { Subscriptions, TopicsView } from "./topics_view.ts";

/** The inputs from the broker's configuration, its clock and the cluster. */
export interface ConsumerRules {
  readonly view: TopicsView;
  /** At least one; the default first. */
  readonly assignors: readonly ServerAssignor[];
  readonly assignmentIntervalMs: number;
  readonly heartbeatIntervalMs: number;
  readonly sizeMax: number;
  readonly wallMs: number;
}

/** What a request changes of its member. The rest of the group is unchanged. */
interface MemberChange {
  readonly before: ConsumerMember;
  readonly after: ConsumerMember;
  /** A static member's previous member id. */
  readonly replaced: string | null;
  /** The partitions that the member reports as owned. */
  readonly owned: Assignment | null;
}

interface Settled {
  readonly records: readonly CoordinatorRecord[];
  /** The member after its step; the same object as `after` if it took none. */
  readonly member: ConsumerMember;
  /** Whether the next target assignment waits for the assignment interval. */
  readonly isTargetOutdated: boolean;
}

/** How long it takes until the group's assignor may run again. */
export function assignmentWaitMs(
  group: ConsumerGroup,
  { assignmentIntervalMs, wallMs }: ConsumerRules,
): number {
  return remainingIntervalMs(
    group.targetTimestampMs,
    assignmentIntervalMs,
    wallMs,
  );
}

export function settle(
  group: ConsumerGroup,
  change: MemberChange,
  rules: ConsumerRules,
): Settled {
  const { groupId } = group;
  const { view, assignors, wallMs } = rules;
  const { after, replaced, owned } = change;
  const { memberId } = after;
  const subscriptions = subscriptionsOf(group, view);
  const hasResubscribed = changesTopics(change, subscriptions);
  // A classic group can be converted in generation 0, which is no valid member epoch.
  const isChanged = hasResubscribed || group.groupEpoch === JOINING_EPOCH ||
    changesAssignor(group, change, assignors);
  const mayAssign = assignmentWaitMs(group, rules) === 0;
  const before = (id: string): Assignment | undefined =>
    group.targets.get(id === memberId ? replaced ?? id : id);
  const records: CoordinatorRecord[] = [];
  let { groupEpoch, targetEpoch } = group;
  let target = before(memberId) ?? NOTHING;
  if (
    isChanged || group.checkedTopics !== view.topics ||
    (mayAssign && groupEpoch > targetEpoch)
  ) {
    const members = membersAfter(group, change);
    const epoch = nextEpoch(group, members, { subscriptions, isChanged });
    records.push(...epoch.records);
    groupEpoch = epoch.groupEpoch;
    if (mayAssign && groupEpoch > targetEpoch) {
      const next = nextTarget({
        groupId,
        members,
        before,
        epoch,
        assignors,
        subscriptions,
        wallMs,
      });
      records.push(...next.records);
      targetEpoch = groupEpoch;
      target = next.targets.get(memberId)!;
    }
  }
  assert(
    targetEpoch >= group.targetEpoch && groupEpoch >= group.groupEpoch,
    "The group epoch and the target assignment epoch never decrease",
  );
  const isTargetOutdated = groupEpoch > targetEpoch;
  if (isTargetOutdated) {
    const subscribed = subscriptions.topicIdsOf(after);
    target = filter(target, (topicId) => subscribed.has(topicId));
  }
  const member = reconcile(after, {
    targetEpoch,
    target,
    hasResubscribed,
    owned,
    isHeld: (topicId, partition) => group.isHeld(topicId, partition),
  });
  if (member !== after) records.push(currentRecord(groupId, member));
  return { records, member, isTargetOutdated };
}

function membersAfter(
  group: ConsumerGroup,
  { after, replaced }: MemberChange,
): ConsumerMember[] {
  const others = group.members.values().filter(({ memberId }) =>
    memberId !== after.memberId && memberId !== replaced
  );
  return [...others, after];
}

/** A new pattern counts only if it matches other topics. */
function changesTopics(
  { before, after }: MemberChange,
  subscriptions: Subscriptions,
): boolean {
  if (hasSameSubscription(before, after)) return false;
  return !hasSameTopicNames(before, after) ||
    subscriptions.topicIdsOf(before).symmetricDifference(
        subscriptions.topicIdsOf(after),
      ).size > 0;
}

function changesAssignor(
  group: ConsumerGroup,
  change: MemberChange,
  assignors: readonly ServerAssignor[],
): boolean {
  return change.before.serverAssignor !== change.after.serverAssignor &&
    preferredAssignor(group.members.values(), assignors) !==
      preferredAssignor(membersAfter(group, change), assignors);
}
