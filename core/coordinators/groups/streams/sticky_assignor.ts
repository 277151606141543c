// The sticky task assignor. Its rules, in order of priority:
//
// 1. Each task is active on one member, and no process holds a task twice.
// 2. The members' counts of active tasks differ by at most one. So do their counts of
//    stateful active tasks.
// 3. A task stays where it is, or else moves to a process that has its state. There, each
//    subtopology is spread over the threads.
// 4. The rest goes to the least loaded processes.
//
// Standby tasks go to other racks than the task's other replicas where possible.

import {
  type Assignment,
  assignmentOf,
  type TopicPartitions,
} from "../reconciliation/assignment.ts";
import type { TaskOffset } from "./streams_member.ts";
import { type Role, roleOf, subtopologyOf, taskKey } from "./tasks.ts";

export interface AssignorMember {
  readonly memberId: string;
  readonly processId: string;
  /** Its value of each rack-aware tag. */
  readonly racks: readonly (string | undefined)[];
  /** Its previous target assignment. */
  readonly previous: Assignment;
  /** The tasks for which it has reported local state. */
  readonly taskOffsets: readonly TaskOffset[];
}

export interface AssignorInput {
  /** At least one. */
  readonly members: readonly AssignorMember[];
  readonly subtopologies: readonly {
    readonly subtopologyId: string;
    readonly taskCount: number;
    readonly isStateful: boolean;
  }[];
  /** Standby replicas of each stateful task. */
  readonly standbyCount: number;
}

interface Process {
  readonly threads: Thread[];
  taskCount: number;
}

interface Thread extends AssignorMember {
  readonly process: Process;
  /** One entry for each task that it has received. */
  readonly tasks: TopicPartitions[];
}

interface Task {
  readonly subtopologyId: string;
  readonly partition: number;
  readonly isStateful: boolean;
  readonly previousActive: Thread[];
  readonly previousStandby: Thread[];
  /** The processes that have some of its state. */
  readonly withState: Set<Process>;
  /** The threads that have received it, the active one first. */
  readonly holders: Thread[];
}

/** Computes the target assignment of each member. */
export function assignTasks(input: AssignorInput): Map<string, Assignment> {
  const threads = threadsOf(input.members);
  const tasks = tasksWithHistory(input, threads);
  const stateful = tasks.filter((task) => task.isStateful);
  place(stateful, threads, "active");
  place(tasks.filter((task) => !task.isStateful), threads, "active");
  const processCount = new Set(threads.map((each) => each.process)).size;
  for (let i = 0; i < Math.min(input.standbyCount, processCount - 1); i++) {
    place(stateful, threads, "standby");
  }
  return new Map(
    threads.map((each) => [each.memberId, assignmentOf(each.tasks)]),
  );
}

function threadsOf(members: readonly AssignorMember[]): Thread[] {
  const sorted = members.toSorted((a, b) => a.memberId < b.memberId ? -1 : 1);
  return [...Map.groupBy(sorted, (each) => each.processId).values()].flatMap(
    (ofProcess) => {
      const process: Process = { threads: [], taskCount: 0 };
      for (const member of ofProcess) {
        process.threads.push({ ...member, process, tasks: [] });
      }
      return process.threads;
    },
  );
}

function tasksWithHistory(
  { subtopologies }: AssignorInput,
  threads: readonly Thread[],
): Task[] {
  const tasks = new Map(
    subtopologies.map(({ subtopologyId, taskCount, isStateful }) => [
      subtopologyId,
      Array.from({ length: taskCount }, (_, partition): Task => ({
        subtopologyId,
        partition,
        isStateful,
        previousActive: [],
        previousStandby: [],
        withState: new Set(),
        holders: [],
      })),
    ]),
  );
  for (const thread of threads) {
    for (const [key, partitions] of thread.previous) {
      const list = roleOf(key) === "active"
        ? "previousActive"
        : "previousStandby";
      for (const partition of partitions) {
        const task = tasks.get(subtopologyOf(key))?.[partition];
        task?.[list].push(thread);
        if (task?.isStateful) task.withState.add(thread.process);
      }
    }
    for (const { subtopologyId, partition } of thread.taskOffsets) {
      tasks.get(subtopologyId)?.[partition]?.withState.add(thread.process);
    }
  }
  return [...tasks.values()].flat();
}

/** Gives each of the tasks one more holder. */
function place(
  tasks: readonly Task[],
  threads: readonly Thread[],
  role: Role,
): void {
  // Each thread gets `quota` tasks, and `extraCount` of them one more.
  const total = threads.reduce(
    (count, each) => count + each.tasks.length,
    tasks.length,
  );
  const quota = Math.floor(total / threads.length);
  let extraCount = total % threads.length -
    threads.filter((each) => each.tasks.length > quota).length;
  const hasCapacity = (thread: Thread): boolean =>
    thread.tasks.length < quota + (extraCount > 0 ? 1 : 0);
  const waiting = new Set(tasks);

  const pass = (
    order: readonly Task[],
    candidatesOf: (task: Task) => readonly Thread[],
  ): void => {
    for (const task of order) {
      if (!waiting.has(task)) continue;
      const thread = leastLoaded(eligible(task, candidatesOf(task), threads));
      if (thread === null) continue;
      if (thread.tasks.length === quota) extraCount--;
      give(task, thread, role);
      thread.process.taskCount++;
      waiting.delete(task);
    }
  };

  // In this order, a thread that must give up tasks keeps some of each subtopology.
  const byPartition = tasks.toSorted((a, b) => a.partition - b.partition);
  pass(byPartition, (task) => task.previousActive.filter(hasCapacity));
  pass(byPartition, (task) => task.previousStandby.filter(hasCapacity));
  const unplaced = [...waiting];
  pass(
    byPartition,
    (task) =>
      [...task.withState].flatMap((each) => each.threads).filter(hasCapacity),
  );
  spreadOverThreads(unplaced.filter((task) => !waiting.has(task)), role);
  pass(tasks, () => threads.filter(hasCapacity));
  // Only standby tasks are left, whose eligible threads are all full.
  pass(tasks, (task) => task.previousStandby);
  pass(tasks, () => threads);
}

function give(task: Task, thread: Thread, role: Role): void {
  thread.tasks.push({
    topicId: taskKey(role, task.subtopologyId),
    partitions: [task.partition],
  });
  task.holders.push(thread);
}

/**
 * Deals tasks again within each process, whose threads share its state. Each thread keeps its count.
 *
 * @param tasks The tasks that were given last, ordered by subtopology.
 */
function spreadOverThreads(tasks: readonly Task[], role: Role): void {
  const byProcess = Map.groupBy(tasks, (task) => task.holders.at(-1)!.process);
  for (const ofProcess of byProcess.values()) {
    const counts = new Map<Thread, number>();
    for (const task of ofProcess) {
      const thread = task.holders.pop()!;
      thread.tasks.pop();
      counts.set(thread, (counts.get(thread) ?? 0) + 1);
    }
    const largestFirst = [...counts].sort((a, b) => b[1] - a[1]);
    for (let round = 0, next = 0; next < ofProcess.length; round++) {
      for (const [thread, count] of largestFirst) {
        if (round < count) give(ofProcess[next++], thread, role);
      }
    }
  }
}

/** The candidates that are as far from the task's holders as any thread is. */
function eligible(
  task: Task,
  candidates: readonly Thread[],
  threads: readonly Thread[],
): readonly Thread[] {
  if (task.holders.length === 0 || candidates.length === 0) return candidates;
  let fewest = Infinity;
  for (const thread of threads) {
    fewest = Math.min(fewest, sharedRackCount(task, thread));
    if (fewest === 0) break;
  }
  return candidates.filter((thread) =>
    sharedRackCount(task, thread) === fewest
  );
}

/** How many racks a thread shares with the task's holders; `Infinity` if it shares a process. */
function sharedRackCount({ holders }: Task, thread: Thread): number {
  let count = 0;
  for (const { process, racks } of holders) {
    if (process === thread.process) return Infinity;
    for (let i = 0; i < racks.length; i++) {
      if (racks[i] === thread.racks[i]) count++;
    }
  }
  return count;
}

function leastLoaded(threads: readonly Thread[]): Thread | null {
  const processLoad = ({ process }: Thread): number =>
    process.taskCount / process.threads.length;
  let best: Thread | null = null;
  for (const thread of threads) {
    if (
      best === null ||
      (thread.tasks.length - best.tasks.length ||
          processLoad(thread) - processLoad(best)) < 0
    ) {
      best = thread;
    }
  }
  return best;
}
