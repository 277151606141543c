// How members are removed: they leave, leave temporarily, or time out.

import type { ConsumerGroupHeartbeatRequest } from "../../../platform/wire/kafka/messages/consumer_group_heartbeat.ts";
import type { CoordinatorRecord } from "../coordinator_record.ts";
import type { ConsumerGroup } from "./consumer_group.ts";
import {
  STATIC_LEAVE_EPOCH,
  temporarilyLeft,
} from "../reconciliation/member.ts";
import {
  currentRecord,
  memberTombstones,
  targetEpochRecord,
} from "./consumer_records.ts";
import { senderOf } from "../reconciliation/admit_member.ts";
import { nextEpoch, subscriptionsOf } from "./next_target.ts";
import type { TopicsView } from "./topics_view.ts";

/** How a member leaves, and what that requires. */
type Leaving =
  /** It leaves permanently. */
  | { readonly kind: "gone"; readonly memberId: string }
  /** A static member keeps its partitions until its session ends. */
  | {
    readonly kind: "away";
    readonly memberId: string;
    readonly records: readonly CoordinatorRecord[];
  };

/**
 * Decides a member's request to leave.
 *
 * @throws {KafkaError} UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID.
 */
export function decideLeave(
  group: ConsumerGroup,
  request: ConsumerGroupHeartbeatRequest,
): Leaving {
  const { memberId, memberEpoch } = request;
  const member = senderOf(group, request);
  if (memberEpoch !== STATIC_LEAVE_EPOCH) return { kind: "gone", memberId };
  return {
    kind: "away",
    memberId,
    records: [currentRecord(group.groupId, temporarilyLeft(member))],
  };
}

/** The records that remove members; the group advances to its next epoch. */
export function decideRemoval(
  group: ConsumerGroup,
  memberIds: ReadonlySet<string>,
  view: TopicsView,
): CoordinatorRecord[] {
  const left = [...group.members.values()].filter(({ memberId }) =>
    !memberIds.has(memberId)
  );
  const { groupEpoch, records } = nextEpoch(group, left, {
    subscriptions: subscriptionsOf(group, view),
    isChanged: true,
  });
  return [
    ...Array.from(
      memberIds,
      (memberId) => memberTombstones(group.groupId, memberId),
    ).flat(),
    ...records,
    // The target assignment of an empty group is up to date.
    ...left.length === 0 ? [targetEpochRecord(group.groupId, groupEpoch)] : [],
  ];
}
