// The `simple` assignor of share groups: even first, then sticky.
//
// Topics with the same subscribers form a pool. Every partition of a pool goes to the same
// number of members, the smallest with which every member gets a partition.
//
// Source: KIP-932.

import type { ShareAssignment } from "./share_group.ts";

export interface AssignableTopic {
  readonly topicId: string;
  readonly partitions: readonly number[];
  /** Its subscribers, in the same order for all topics. */
  readonly memberIds: readonly string[];
}

interface Slot {
  readonly topicId: string;
  readonly partition: number;
  readonly memberIds: Set<string>;
}

/** Members that get nothing are missing from the result. */
export function assignSimple(
  topics: readonly AssignableTopic[],
  previous: ReadonlyMap<string, ShareAssignment>,
): Map<string, ShareAssignment> {
  const sorted = topics.toSorted((a, b) => a.topicId < b.topicId ? -1 : 1);
  const slots = new Map<string, Slot>();
  for (const { topicId, partitions } of sorted) {
    for (const partition of partitions.toSorted((a, b) => a - b)) {
      slots.set(`${topicId}:${partition}`, {
        topicId,
        partition,
        memberIds: new Set(),
      });
    }
  }
  for (
    const pool of Map.groupBy(
      sorted,
      ({ memberIds }) => JSON.stringify(memberIds),
    )
      .values()
  ) {
    const topicIds = new Set(pool.map(({ topicId }) => topicId));
    const own = new Map(
      [...slots].filter(([, { topicId }]) => topicIds.has(topicId)),
    );
    if (own.size > 0) assignPool(own, pool[0].memberIds, previous);
  }
  const assignments = new Map<
    string,
    { topicId: string; partitions: number[] }[]
  >();
  for (const { topicId, partition, memberIds } of slots.values()) {
    for (const memberId of memberIds) {
      const assignment = assignments.get(memberId) ?? [];
      assignments.set(memberId, assignment);
      if (assignment.at(-1)?.topicId !== topicId) {
        assignment.push({ topicId, partitions: [] });
      }
      assignment.at(-1)!.partitions.push(partition);
    }
  }
  return assignments;
}

function assignPool(
  slots: ReadonlyMap<string, Slot>,
  memberIds: readonly string[],
  previous: ReadonlyMap<string, ShareAssignment>,
): void {
  const sharing = Math.ceil(memberIds.length / slots.size);
  const quota = Math.floor(sharing * slots.size / memberIds.length);
  let extraCount = sharing * slots.size % memberIds.length;
  const loads = memberIds.map(() => 0);
  for (const [index, memberId] of memberIds.entries()) {
    for (const { topicId, partitions } of previous.get(memberId) ?? []) {
      for (const partition of partitions) {
        const slot = slots.get(`${topicId}:${partition}`);
        const hasSpace = loads[index] < quota ||
          (loads[index] === quota && extraCount > 0);
        if (slot === undefined || slot.memberIds.size >= sharing || !hasSpace) {
          continue;
        }
        slot.memberIds.add(memberId);
        if (++loads[index] > quota) extraCount--;
      }
    }
  }
  for (const slot of slots.values()) {
    while (slot.memberIds.size < sharing) {
      let least = -1;
      for (const [index, memberId] of memberIds.entries()) {
        if (
          (least < 0 || loads[index] < loads[least]) &&
          !slot.memberIds.has(memberId)
        ) least = index;
      }
      slot.memberIds.add(memberIds[least]);
      loads[least]++;
    }
  }
}
