// Turns the task assignment of instances into the assignment of each group member.
//
// A Java instance may have several members (threads), among which its tasks are spread.
// A member keeps its tasks as far as balance allows. A partition that another member
// still owns is not assigned until it has been revoked; the member that waits for it
// requests the next rebalance.
//
// Source: KIP-429 (cooperative rebalancing), KIP-441; Apache Kafka 3.9.1,
// StreamsPartitionAssignor.

import type { AssignedMember } from "../../../../client/group/assignor.ts";
import { partitionKey } from "../../../../client/metadata.ts";
import type { InstanceInfo, TaskAssignment } from "./group_messages.ts";
import type { Share } from "./placement.ts";
import { compareTasks, type TaskName } from "../task_name.ts";
import type { Place, PlannedTask } from "../work_plan.ts";

/** A group member with its subscription metadata. */
export interface StreamsMember {
  readonly member: AssignedMember;
  readonly info: InstanceInfo;
}

/** A member's assignment. */
export interface MemberShare {
  readonly partitions: readonly Place[];
  readonly active: readonly TaskName[];
  readonly standby: TaskAssignment["standby"];
  /** True if it must wait for partitions that other members still own. */
  readonly isWaiting: boolean;
}

/** Spreads the tasks of one instance among its members. */
function spreadTasks(
  members: readonly StreamsMember[],
  { active, standby }: Share,
  isStateful: (task: TaskName) => boolean,
): Map<string, { active: TaskName[]; standby: TaskName[] }> {
  const spread = new Map(members.map(({ member }) => [
    member.memberId,
    { active: [] as TaskName[], standby: [] as TaskName[] },
  ]));
  const loads = new Map(members.map(({ member }) => [member.memberId, 0]));
  const give = (memberId: string, kind: keyof Share, task: TaskName) => {
    spread.get(memberId)![kind].push(task);
    loads.set(memberId, loads.get(memberId)! + 1);
  };
  const stateful = [...active].filter(isStateful);
  const stateless = [...active].filter((task) => !isStateful(task));
  let total = 0;
  for (
    const [kind, tasks] of [
      ["active", stateful],
      ["standby", [...standby]],
      ["active", stateless],
    ] as const
  ) {
    total += tasks.length;
    const fair = Math.ceil(total / members.length);
    const open = new Set([...tasks].sort(compareTasks));
    for (const { member: { memberId }, info } of members) {
      for (const task of info.offsetSums.keys()) {
        if (loads.get(memberId)! >= fair || !open.delete(task)) continue;
        give(memberId, kind, task);
      }
    }
    for (const task of open) {
      const [[memberId]] = [...loads].sort(([, a], [, b]) => a - b);
      give(memberId, kind, task);
    }
  }
  return spread;
}

/** The assignments of an instance's members, as far as the partitions are free. */
export function shareOut(
  members: readonly StreamsMember[],
  share: Share,
  facts: {
    readonly tasks: ReadonlyMap<TaskName, PlannedTask>;
    /** By `partitionKey`: the member that owned a partition before this rebalance. */
    readonly owners: ReadonlyMap<string, string>;
  },
): Map<string, MemberShare> {
  const { tasks, owners } = facts;
  const isStateful = (task: TaskName) => tasks.get(task)!.changelogs.length > 0;
  const spread = spreadTasks(members, share, isStateful);
  return new Map(members.map(({ member: { memberId }, info }) => {
    const { active, standby } = spread.get(memberId)!;
    const isFree = (task: TaskName) =>
      tasks.get(task)!.partitions.every((place) =>
        (owners.get(partitionKey(place)) ?? memberId) === memberId
      );
    const waiting = active.filter((task) => !isFree(task));
    // Existing state is kept until the task itself is assigned.
    const kept = waiting.filter((task) =>
      isStateful(task) && info.offsetSums.has(task)
    );
    const given = active.filter(isFree).flatMap((name) =>
      tasks.get(name)!.partitions.map((place) => ({ name, place }))
    ).sort((a, b) => comparePlaces(a.place, b.place));
    return [memberId, {
      partitions: given.map(({ place }) => place),
      active: given.map(({ name }) => name),
      standby: new Map(
        [...standby, ...kept].map((
          name,
        ) => [name, tasks.get(name)!.partitions]),
      ),
      isWaiting: waiting.length > 0,
    }];
  }));
}

/** By topic, then by partition: the order in which tasks are listed. */
export function comparePlaces(a: Place, b: Place): number {
  return a.topic === b.topic
    ? a.partition - b.partition
    : a.topic < b.topic
    ? -1
    : 1;
}
