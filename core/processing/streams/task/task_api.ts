// One task's engine as its hosts see it: pure, synchronous, one record at a time.
//
//   const task = createTask(plan, { subtopology, partition }, host, globals);
//   task.restore(store, records)…   each store's changelog, where it is behind
//   task.start();                   processors get `init`
//   task.add(topic, records);       what was fetched, in its order
//   while (task.process() !== null) task.punctuate();
//   task.flush();                   caches write to changelogs and downstream
//   …flush the producer, commit `positions()`, commit the stores…
//   task.close();

import type { Source } from "../message.ts";
import type { TaskMeters } from "../metrics/task_meters.ts";
import type { StorePlan } from "../topology/plan.ts";
import type { InputRecord } from "./task_host.ts";

/** Which part of a topology a task runs. */
export interface TaskId {
  /** `null`: all of them in one task, as the test driver does. */
  readonly subtopology: number | null;
  readonly partition: number;
}

/** Where a task is in one of its topics. */
export interface Position {
  readonly topic: string;
  /** Of the next record to be processed. */
  readonly offset: number;
  /** The highest time among its records so far; -1 without one. */
  readonly partitionMs: number;
}

export interface Task {
  /** As in `0_1`. */
  readonly id: string;
  /** Names on the cluster of the topics that it reads; those of an expression join them
   * with their first records. */
  readonly topics: readonly string[];
  /** The stores that have to be there before the start. */
  readonly stores: readonly StorePlan[];
  readonly meters: TaskMeters;
  /** The wall clock when its turn began, which the ages of records are measured by. */
  turnMs: number;
  /** Whether a timer by stream time waits for `punctuate`. */
  readonly isTimerDue: boolean;

  /** Whether results of `mapValuesAsync` are outstanding. Nothing may be committed then. */
  readonly hasPending: boolean;

  /** Brings records of a store's changelog, in their order, into the store. */
  restore(store: string, records: readonly InputRecord[]): void;
  /** Takes over what a committed offset had beside it. */
  resume(
    positions: readonly Position[],
    emitted: ReadonlyMap<string, number>,
  ): void;
  /** Begins; all stores are restored. */
  start(): void;

  /** Takes records of one of its topics; they are processed by their time. */
  add(topic: string, records: readonly InputRecord[]): void;
  /** How many records of a topic wait. */
  buffered(topic: string): number;
  /**
   * Processes the waiting record with the lowest time, and all that follows from it.
   *
   * @returns Where it was read; `null` if none waits, or asynchronous results come first.
   * @throws What a processor or serde has thrown, with the place in the message, where
   * the host has not chosen to skip it.
   */
  process(): Source | null;
  /** Runs what is due, by stream time and wall clock. @returns Whether anything ran. */
  punctuate(): boolean;
  /** Forwards the asynchronous results that are there. Returns whether there were any. */
  forwardResults(): boolean;
  /** Flushes, and forwards asynchronous results until none is outstanding. */
  drain(): Promise<void>;
  /** Gives its caches another limit. */
  limitCaches(bytesMax: number): void;
  /** Writes what the caches hold back, to changelogs and to processors downstream. */
  flush(): void;
  /**
   * What is left to do when no more records will come: each gives out what an operator
   * holds back until a later record, such as windows that are open still. What follows
   * from one is to be processed before the next.
   */
  endings(): readonly (() => void)[];

  /** Where it is, for the topics that it has got records of. */
  positions(): readonly Position[];
  /** When each operator that waits for windows to close has last looked, by store. */
  emitted(): ReadonlyMap<string, number>;
  /** A store for questions from outside. */
  store<S>(name: string): S;
  /** Ends the processors; nothing is written any more. */
  close(): void;
}

/** The tables that each instance has whole, shared by its tasks. */
export interface GlobalState {
  /** Topics to be read from all their partitions, from the beginning. */
  readonly topics: readonly string[];
  /** Applies a record; all that were there at the start come before any task's start. */
  update(topic: string, partition: number, record: InputRecord): void;
  store<S>(name: string): S;
}
