// A pattern subscription matches only the topics that its member may describe.
//
// Permissions are known from a member's last heartbeat and are not stored. After a
// coordinator change, a member keeps the group's topics until its next heartbeat.

import type { ConsumerGroup } from "./consumer_group.ts";
import type { ConsumerMember } from "./consumer_member.ts";

type MayDescribe = (topic: string) => boolean;

const byGroup = new WeakMap<ConsumerGroup, Map<string, MayDescribe>>();

export function notePatternAccess(
  group: ConsumerGroup,
  memberId: string,
  mayDescribe: MayDescribe,
): void {
  const members = byGroup.get(group) ?? new Map<string, MayDescribe>();
  byGroup.set(group, members);
  if (members.size > 2 * group.members.size) {
    for (const id of members.keys()) {
      if (!group.members.has(id)) members.delete(id);
    }
  }
  members.set(memberId, mayDescribe);
}

export function patternAccess(
  group: ConsumerGroup,
): (member: ConsumerMember, topic: string) => boolean {
  const members = byGroup.get(group);
  return ({ memberId }, topic) =>
    members === undefined ||
    (members.get(memberId)?.(topic) ?? group.topics.has(topic));
}

/** Has the group's topics matched again once in each interval, because permissions may have changed. */
export function expireCheckedTopics(
  group: ConsumerGroup,
  monotonicMs: number,
  intervalMs: number,
): void {
  if (monotonicMs - group.topicsExpiredMs < intervalMs) return;
  group.topicsExpiredMs = monotonicMs;
  group.checkedTopics = null;
}
