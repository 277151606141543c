// A task on this instance: its engine, its state on the disk, and that state's
// progress.
//
//   restoring → running      a task that this instance runs
//   restoring                a copy (standby), which goes on and on

import { decodeOffsetMetadata } from "./offset_metadata.ts";
import type { CommittedOffset } from "../../../client/group/group_offsets.ts";
import type { InstanceState } from "../state/instance_state.ts";
import { STATE_COMMIT_MS, type TaskState } from "../state/task_state.ts";
import type { ByteTables } from "../stores/byte_table.ts";
import { MemoryTables } from "../stores/memory_tables.ts";
import { createTask } from "../task/task.ts";
import type { GlobalState, Task } from "../task/task_api.ts";
import type { InputRecord, TaskHost } from "../task/task_host.ts";
import {
  internalTopicName,
  type StorePlan,
  type TopologyPlan,
} from "../topology/plan.ts";
import { OffsetSum } from "./assignment/group_messages.ts";
import type { Outbox } from "./outbox.ts";
import { partsOf, type TaskName } from "./task_name.ts";
import type { Place } from "./work_plan.ts";

/** A store's changelog, and how far it is in the store. */
export interface Changelog extends Place {
  readonly store: StorePlan;
  /** The offset to go on from; `null` for the beginning. */
  nextOffset: number | null;
  /** Where it ended when the task came here. */
  endOffset: number;
  /** Of the topic that it is; empty if that is not known yet. */
  topicId: string;
}

export interface LocalTaskParts {
  readonly plan: TopologyPlan;
  readonly name: TaskName;
  readonly host: Omit<TaskHost, "stores">;
  readonly globals: GlobalState | null;
  readonly instance: InstanceState;
  readonly nowMs: () => number;
}

export class LocalTask {
  readonly name: TaskName;
  readonly partition: number;
  readonly engine: Task;
  readonly changelogs: readonly Changelog[];
  /** What it reads, where this instance runs it; `null` for a copy. */
  inputs: readonly Place[] | null = null;
  isRunning = false;
  /** Records that were processed since the last commit, timers included. */
  hasChanged = false;
  /** Topics of which enough waits. */
  readonly pausedTopics = new Set<string>();
  readonly #state: TaskState | null;
  readonly #nowMs: () => number;
  /** Whether the disk alone has some of the state. */
  readonly #isOnlyHere: boolean;
  #stateCommittedMs: number;

  constructor(parts: LocalTaskParts) {
    const { plan, name, host, globals, instance, nowMs } = parts;
    const { subtopology, partition } = partsOf(name);
    const { stores } = plan.subtopologies.find(({ id }) => id === subtopology)!;
    const isKept = stores.some(({ isPersistent }) => isPersistent);
    const state = isKept ? instance.openFor(name, stores) : null;
    const memory = new MemoryTables();
    const tables = (isPersistent: boolean): ByteTables =>
      isPersistent ? state! : memory;
    this.name = name;
    this.partition = partition;
    this.#state = state;
    this.#nowMs = nowMs;
    this.#stateCommittedMs = nowMs();
    this.#isOnlyHere = stores.some((store) =>
      store.isPersistent && store.changelog === null
    );
    this.engine = createTask(
      plan,
      { subtopology, partition },
      { ...host, stores: { tables } },
      globals,
    );
    this.changelogs = stores.flatMap((store) => {
      const { changelog, isPersistent } = store;
      if (changelog === null) return [];
      const { applicationId } = host;
      const isOutside = changelog.isSource &&
        !plan.repartitions.has(changelog.topic);
      const topic = isOutside
        ? changelog.topic
        : internalTopicName(applicationId, changelog.topic);
      const known = isPersistent ? state!.progress(topic) : null;
      const { offset: nextOffset = null, topicId = "" } = known ?? {};
      return [{ store, topic, partition, nextOffset, endOffset: 0, topicId }];
    });
    this.engine.meters.own.gauge(
      "restore-remaining-records-total",
      () =>
        this.changelogs.reduce(
          (sum, { nextOffset, endOffset }) =>
            sum + Math.max(endOffset - (nextOffset ?? 0), 0),
          0,
        ),
    );
  }

  /** Whether something of it stays on the disk. */
  get isKept(): boolean {
    return this.#state !== null;
  }

  /** How far its state is, as reported to the group. */
  get offsetSum(): number {
    if (this.isRunning) return OffsetSum.running;
    return this.changelogs.reduce(
      (sum, { nextOffset }) => sum + (nextOffset ?? 0),
      0,
    );
  }

  /** Takes records of a changelog into its store. */
  restore(
    changelog: Changelog,
    records: readonly InputRecord[],
    nextOffset: number,
  ): void {
    if (records.length > 0) this.engine.restore(changelog.store.name, records);
    changelog.nextOffset = nextOffset;
  }

  /** Begins to process, from where the group has committed. */
  start(committed: readonly CommittedOffset[]): void {
    const reported = committed.map((offset) => ({
      ...offset,
      ...decodeOffsetMetadata(offset.metadata),
    }));
    this.engine.resume(
      reported.map(({ topic, offset, partitionMs }) => ({
        topic,
        offset,
        partitionMs,
      })),
      new Map(reported.flatMap(({ emitted }) => [...emitted])),
    );
    this.engine.start();
    this.isRunning = true;
    // Processors may have written in their `init`.
    this.hasChanged = true;
  }

  /** Notes how far its changelogs have been written. */
  noteWritten(outbox: Outbox): void {
    for (const changelog of this.changelogs) {
      const { topic, partition, store } = changelog;
      // A table that is restored from its own input has what was processed.
      const next = store.changelog!.isSource
        ? this.engine.positions().find((each) => each.topic === topic)?.offset
        : outbox.nextOffset(topic, partition);
      // The outbox may remember an earlier stay of the task here.
      if (next === null || next === undefined) continue;
      changelog.nextOffset = Math.max(next, changelog.nextOffset ?? 0);
    }
  }

  /**
   * Makes what is in its stores last, with the offsets of their changelogs: only where
   * all of it is committed to the cluster.
   */
  commitState(): void {
    this.#state?.commit(
      new Map(
        this.changelogs.flatMap(({ topic, topicId, nextOffset, store }) =>
          store.isPersistent && nextOffset !== null
            ? [[topic, { offset: nextOffset, topicId }]]
            : []
        ),
      ),
    );
    this.#stateCommittedMs = this.#nowMs();
  }

  /** As `commitState`, but only periodically: the changelogs have the rest. */
  commitStateWhenDue(): void {
    const dueMs = this.#stateCommittedMs + STATE_COMMIT_MS;
    if (
      this.#isOnlyHere || this.#state?.hasMuchOpen || this.#nowMs() >= dueMs
    ) this.commitState();
  }

  /** Ends; what was not committed is taken back. */
  close(): void {
    if (this.isRunning) this.engine.close();
    this.isRunning = false;
    this.#state?.close();
  }
}
