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

/** A task's position in one of its topics. */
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
  /** The cluster names of its input topics; topics that match a pattern are added with their first records. */
  readonly topics: readonly string[];
  /** The stores that must be restored before the start. */
  readonly stores: readonly StorePlan[];
  readonly meters: TaskMeters;
  /** The wall clock when its turn began, which the ages of records are measured by. */
  turnMs: number;
  /** Whether a timer by stream time waits for `punctuate`. */
  readonly isTimerDue: boolean;

  /** Whether results of `mapValuesAsync` are outstanding. Nothing may be committed then. */
  readonly hasPending: boolean;

  /** Windows close and entries expire only up to this time; `Infinity` for no limit. */
  readonly watermarkMs: number;
  /** The watermark at which no operator would wait any more. */
  readonly highestMs: number;
  /** The highest timestamp of its input so far. */
  readonly streamTimeMs: number;
  /** See `EventTimes.holdMs`. */
  readonly holdMs: number;
  /** See `EventTimes.closingMs`. */
  readonly closingMs: number | null;

  /** Whether its tables hold rows that it would not have read yet in timestamp order. This is committed. */
  areTablesAhead: boolean;

  /** Lets the records that arrive from all other topics wait; `null` ends that. */
  restrictTo(topics: readonly string[] | null): void;
  /** Sets the watermark before the start. */
  restoreWatermark(timeMs: number): void;
  /** Raises the watermark, and emits the windows that close: now, or at the next flush. */
  advanceWatermark(timeMs: number): void;
  /** Emits the fixed windows between the watermark and a time. Older windows stay open. */
  closeEarly(timeMs: number): void;

  /** Applies records of a store's changelog to the store, in order. */
  restore(store: string, records: readonly InputRecord[]): void;
  /** Restores the metadata that was stored with the committed offsets. */
  resume(
    positions: readonly Position[],
    emitted: ReadonlyMap<string, number>,
  ): void;
  /** Starts processing; all stores are restored. */
  start(): void;

  /** Adds records of one of its topics; they are processed in timestamp order. */
  add(topic: string, records: readonly InputRecord[]): void;
  /** How many records of a topic wait. */
  buffered(topic: string): number;
  /**
   * Processes the waiting record with the lowest time, and all that follows from it.
   *
   * @returns Where it was read; `null` if none waits, or asynchronous results come first.
   * @throws The error of a processor or serde, with the record's position in the message,
   * unless the host skips the record.
   */
  process(): Source | null;
  /** Runs what is due, by stream time and wall clock. @returns Whether anything ran. */
  punctuate(): boolean;
  /** Forwards the asynchronous results that are there. Returns whether there were any. */
  forwardResults(): boolean;
  /** Flushes, and forwards asynchronous results until none is outstanding. */
  drain(): Promise<void>;
  /** Changes the limit of its caches. */
  limitCaches(bytesMax: number): void;
  /** Writes what the caches hold back, to changelogs and to processors downstream. */
  flush(): void;
  /**
   * The remaining steps at the end of the input: each emits what an operator holds back
   * until a later record, such as open windows. The output of one step must be processed
   * before the next.
   */
  endings(): readonly (() => void)[];

  /** Its positions in the topics from which it has received records. */
  positions(): readonly Position[];
  /** As in `Position`, also before the first record since the start. */
  partitionMs(topic: string): number;
  /** When each operator that waits for windows to close last checked, by store, and see `MetadataKey`. */
  emitted(): ReadonlyMap<string, number>;
  /** A store for interactive queries. */
  store<S>(name: string): S;
  /** Closes the processors; nothing more is written. */
  close(): void;
}

/** The global tables of an instance, shared by its tasks. */
export interface GlobalState {
  /** Topics to be read from all their partitions, from the beginning. */
  readonly topics: readonly string[];
  /** Applies a record. All records that exist at startup are applied before any task starts. */
  update(topic: string, partition: number, record: InputRecord): void;
  store<S>(name: string): S;
}
