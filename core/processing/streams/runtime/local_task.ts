// A task on this instance: its engine, its state on the disk, and that state's
// progress.
//
//   restoring → running      a task that this instance runs
//   restoring                a standby, which restores continuously

import {
  decodeOffsetMetadata,
  encodeOffsetMetadata,
} from "./offset_metadata.ts";
import type { GroupConsumer } from "../../../client/group_consumer.ts";
import type {
  CommittedOffset,
  OffsetToCommit,
} from "../../../client/group/group_offsets.ts";
import type { InstanceState } from "../state/instance_state.ts";
import { STATE_COMMIT_MS, type TaskState } from "../state/task_state.ts";
import type { ByteTables } from "../stores/byte_table.ts";
import { MemoryTables } from "../stores/memory_tables.ts";
import { MetadataKey } from "../task/event_times.ts";
import { createTask } from "../task/task.ts";
import type { GlobalState, Task } from "../task/task_api.ts";
import type { InputRecord, TaskHost } from "../task/task_host.ts";
import { clusterTopicName, type StorePlan } from "../topology/plan.ts";
import { OffsetSum } from "./assignment/group_messages.ts";
import { changelogTopicOf } from "./assignment/subscription.ts";
import { erasureKeysOf } from "./erasure_watch.ts";
import type { Outbox } from "./outbox.ts";
import { partsOf, type TaskName } from "./task_name.ts";
import { FILTERED_MS, FilterTime } from "./watermarks/filter_time.ts";
import type { CommittedTimes } from "./watermarks/progress.ts";
import type { Place } from "./work_plan.ts";
import { lookupTablesOf, type PipelinePlan } from "./watermarks/pipeline.ts";

/** A store's changelog, and how far the store has applied it. */
export interface Changelog extends Place {
  readonly store: StorePlan;
  /** The offset to continue from; `null` for the beginning. */
  nextOffset: number | null;
  /** Its end offset when the task was assigned here. */
  endOffset: number;
  /** The changelog's topic id; empty if it is not known yet. */
  topicId: string;
}

/** A task's part in the watermarks of its application. */
export interface WatermarkRole {
  readonly hasWatermark: boolean;
  /** Whether other tasks may follow its commits. */
  readonly isUpstream: boolean;
}

export interface LocalTaskParts {
  readonly roleOf: (subtopology: number) => WatermarkRole;
  readonly plan: PipelinePlan;
  readonly name: TaskName;
  readonly host: Omit<TaskHost, "stores">;
  readonly globals: GlobalState | null;
  readonly instance: InstanceState;
  readonly nowMs: () => number;
}

export class LocalTask {
  readonly name: TaskName;
  readonly subtopology: number;
  readonly partition: number;
  readonly role: WatermarkRole;
  readonly engine: Task;
  readonly changelogs: readonly Changelog[];
  /** Its input partitions if it is active here; `null` for a standby. */
  inputs: readonly Place[] | null = null;
  isRunning = false;
  /** Whether it waits for slower partitions during a replay. */
  isAhead = false;
  /** The topics of the tables that it looks up by time. */
  readonly tableTopics: readonly string[];
  /** Whether its streams wait for those tables. */
  isLoading = false;
  /** Whether more commits would mean more output. */
  readonly cachesResults: boolean;
  /** The offsets of its last commit. */
  committed: readonly OffsetToCommit[] = [];
  /** Records that were processed since the last commit, timers included. */
  hasChanged = false;
  /** Topics that are paused because enough records are buffered. */
  readonly pausedTopics = new Set<string>();
  /** Whether some of the state exists only on disk. */
  readonly isOnlyHere: boolean;
  /** See `ErasureWatch`; `null` for a task without a file that has not begun to restore. */
  erasureCount: number | null;
  readonly #state: TaskState | null;
  /** What its commits tell `kq topic erase`. */
  readonly #erasureKeys: readonly string[];
  readonly #nowMs: () => number;
  #stateCommittedMs: number;
  /** `null` outside a pipeline. */
  readonly #filterTime: FilterTime | null;

  constructor(parts: LocalTaskParts) {
    const { plan, name, host, globals, instance, nowMs } = parts;
    const { subtopology, partition } = partsOf(name);
    const part = plan.subtopologies.find(({ id }) => id === subtopology)!;
    const { stores } = part, lookups = lookupTablesOf(part);
    this.tableTopics = lookups.map(({ topic }) =>
      clusterTopicName(plan, host.applicationId, topic)
    );
    this.cachesResults = stores.some(({ name, hasCache }) =>
      hasCache && !lookups.some(({ stores }) => stores.includes(name))
    );
    const isKept = stores.some(({ isPersistent }) => isPersistent);
    const state = isKept ? instance.openFor(name, stores) : null;
    const memory = new MemoryTables();
    const tables = (isPersistent: boolean): ByteTables =>
      isPersistent ? state! : memory;
    this.name = name;
    this.subtopology = subtopology;
    this.partition = partition;
    this.role = parts.roleOf(subtopology);
    this.#state = state;
    this.erasureCount = state?.erasureCount ?? null;
    this.#erasureKeys = erasureKeysOf(part, plan);
    this.#nowMs = nowMs;
    this.#stateCommittedMs = nowMs();
    this.isOnlyHere = stores.some((store) =>
      store.isPersistent && store.changelog === null
    );
    const filterTime = plan.pipeline ? new FilterTime() : null;
    this.#filterTime = filterTime;
    const emit: TaskHost["emit"] = filterTime === null
      ? host.emit
      : (...record) => {
        filterTime.noteOutput();
        host.emit(...record);
      };
    this.engine = createTask(
      plan,
      { subtopology, partition },
      { ...host, emit, stores: { tables } },
      globals,
    );
    if (this.role.hasWatermark) this.restoreUpTo([]);
    this.changelogs = stores.flatMap((store) => {
      const { changelog, isPersistent } = store;
      if (changelog === null) return [];
      const topic = changelogTopicOf(changelog, plan, host.applicationId);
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

  /** Whether some of its state is persistent. */
  get isKept(): boolean {
    return this.#state !== null;
  }

  /** The progress of its state, as reported to the group. */
  get offsetSum(): number {
    if (this.isRunning) return OffsetSum.running;
    return this.changelogs.reduce(
      (sum, { nextOffset }) => sum + (nextOffset ?? 0),
      0,
    );
  }

  /** Applies changelog records to their store. */
  restore(
    changelog: Changelog,
    records: readonly InputRecord[],
    nextOffset: number,
  ): void {
    if (records.length > 0) this.engine.restore(changelog.store.name, records);
    changelog.nextOffset = nextOffset;
  }

  /** Keeps a restore from expiring the windows that were open at the task's last commit. */
  restoreUpTo(committed: readonly CommittedTimes[]): void {
    this.engine.restoreWatermark(
      Math.max(-1, ...committed.map(({ watermarkMs }) => watermarkMs)),
    );
  }

  /** The offset of the next record to process; `null` if it is not known yet. */
  nextOffset(place: Place, consumer: GroupConsumer): number | null {
    const { engine } = this;
    const offset =
      engine.positions().find(({ topic }) => topic === place.topic)?.offset ??
        null;
    // Also past the last transaction marker, if no records are buffered.
    const read = engine.buffered(place.topic) > 0
      ? null
      : consumer.currentPosition(place);
    return read === null ? offset : Math.max(offset ?? 0, read);
  }

  /** Whether a position differs from its last commit, as it may without any record. */
  hasMoved(consumer: GroupConsumer): boolean {
    return this.inputs!.some((place) =>
      this.nextOffset(place, consumer) !==
        (this.committed.find(({ topic }) => topic === place.topic)?.offset ??
          null)
    );
  }

  offsetsToCommit(consumer: GroupConsumer): OffsetToCommit[] {
    const { engine, partition, role: { hasWatermark, isUpstream } } = this;
    const emitted = new Map(engine.emitted());
    // A task resumes with the keys of its last commit, which may be another program's.
    for (const key of emitted.keys()) {
      if (key.startsWith(MetadataKey.writes)) emitted.delete(key);
    }
    for (const key of this.#erasureKeys) emitted.set(key, 1);
    const isTracked = hasWatermark || isUpstream;
    if (isTracked) {
      emitted.set(MetadataKey.streamTime, engine.streamTimeMs).set(
        MetadataKey.hold,
        engine.holdMs,
      );
    }
    if (hasWatermark) emitted.set(MetadataKey.watermark, engine.watermarkMs);
    else emitted.delete(MetadataKey.watermark);
    emitted.delete(MetadataKey.filtered);
    emitted.delete(MetadataKey.filteredAt);
    if (this.#filterTime?.hasOutput) emitted.set(MetadataKey.hasOutput, 1);
    const filteredMs = this.#filterTime?.atCommit(this.#nowMs(), engine) ?? 0;
    return (isTracked ? this.inputs! : engine.positions()).flatMap(
      ({ topic }) => {
        const offset = this.nextOffset({ topic, partition }, consumer);
        if (offset === null) return [];
        if (filteredMs >= FILTERED_MS && engine.holdMs === 0) {
          emitted.set(MetadataKey.filtered, filteredMs).set(
            MetadataKey.filteredAt,
            offset,
          );
        }
        const partitionMs = engine.partitionMs(topic);
        const metadata = encodeOffsetMetadata({ partitionMs, emitted });
        return [{ topic, partition, offset, metadata }];
      },
    );
  }

  /** Starts processing from the group's committed offsets. */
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
      // The highest value wins: a partition without new records has older metadata.
      new Map(
        reported.flatMap(({ emitted }) => [...emitted]).sort((a, b) =>
          a[1] - b[1]
        ),
      ),
    );
    if (reported.some(({ emitted }) => emitted.has(MetadataKey.hasOutput))) {
      this.#filterTime?.noteOutput();
    }
    if (!this.role.hasWatermark) this.engine.restoreWatermark(Infinity);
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
      // The outbox may remember an earlier assignment of the task to this instance.
      if (next === null || next === undefined) continue;
      changelog.nextOffset = Math.max(next, changelog.nextOffset ?? 0);
    }
  }

  /**
   * Persists its stores with their changelog offsets. Call it only when all of that is
   * committed to the cluster.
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
      this.isOnlyHere || this.#state?.hasMuchOpen || this.#nowMs() >= dueMs
    ) this.commitState();
  }

  /** Closes the task; uncommitted changes are rolled back. */
  close(): void {
    if (this.isRunning) this.engine.close();
    this.isRunning = false;
    this.#state?.close();
  }
}
