// The tasks of a member. A task is one partition of a subtopology, and a member holds it
// in a role. Tasks are an `Assignment` whose keys are `ROLE:SUBTOPOLOGY`, so that they are
// reconciled by the same code as the partitions of a consumer group.

import { type Assignment, assignmentOf } from "../reconciliation/assignment.ts";

/** kq assigns no warm-up tasks, but a member may have some from Apache Kafka. */
export const ROLES = ["active", "standby", "warmup"] as const;

export type Role = typeof ROLES[number];

/** The tasks of one subtopology, as messages and records list them. */
export interface TaskIds {
  readonly subtopologyId: string;
  readonly partitions: number[];
}

/** The fields that list tasks in messages and records. */
export type TaskLists<T = TaskIds> = Record<`${Role}Tasks`, T[]>;

export function taskKey(role: Role, subtopologyId: string): string {
  return `${role}:${subtopologyId}`;
}

export function roleOf(key: string): Role {
  return key.slice(0, key.indexOf(":")) as Role;
}

export function subtopologyOf(key: string): string {
  return key.slice(key.indexOf(":") + 1);
}

/** Reads the tasks of a message or record. */
export function tasksOf(lists: TaskLists): Assignment {
  return assignmentOf(
    ROLES.flatMap((role) =>
      lists[`${role}Tasks`].map(({ subtopologyId, partitions }) => ({
        topicId: taskKey(role, subtopologyId),
        partitions,
      }))
    ),
  );
}

/** The form for messages and records, ordered by subtopology. */
export function taskListsOf(tasks: Assignment): TaskLists {
  const lists: TaskLists = {
    activeTasks: [],
    standbyTasks: [],
    warmupTasks: [],
  };
  for (const key of [...tasks.keys()].sort()) {
    lists[`${roleOf(key)}Tasks`].push({
      subtopologyId: subtopologyOf(key),
      partitions: [...tasks.get(key)!],
    });
  }
  return lists;
}

/** Selects the tasks of one role, and returns them in another. */
export function changeRole(
  tasks: Assignment,
  from: Role,
  to: Role,
): Assignment {
  return new Map(
    [...tasks].filter(([key]) => roleOf(key) === from)
      .map((
        [key, partitions],
      ) => [taskKey(to, subtopologyOf(key)), partitions]),
  );
}
