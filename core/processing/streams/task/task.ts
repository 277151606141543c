// One task's engine: the only one that runs topologies, in the test driver as on a
// cluster. It never waits: records go in, records come out, and the clock is injected.

import { assert } from "../../../platform/base/assert.ts";
import { NO_HEADERS } from "../../../platform/record/record.ts";
import type { Source } from "../message.ts";
import { TaskMeters } from "../metrics/task_meters.ts";
import type {
  EventTime,
  EventTimeOptions,
  SuspendedRecord,
} from "../operator_context.ts";
import { settled } from "../operators/settled.ts";
import type { RecordContext } from "../stores/store_context.ts";
import {
  clusterTopicName,
  type DropCause,
  type DropReason,
  type Subtopology,
  type TopologyPlan,
} from "../topology/plan.ts";
import { EventTimes, MetadataKey } from "./event_times.ts";
import { plainRecord, sizeOf } from "./input_fields.ts";
import { Inputs } from "./inputs.ts";
import { forwardTo, type NodeHost } from "./node_run.ts";
import { PendingResults } from "./pending_results.ts";
import { ProcessingError } from "./processing_error.ts";
import type { GlobalState, Position, Task, TaskId } from "./task_api.ts";
import type { InputRecord, TaskHost } from "./task_host.ts";
import { makeNodes, type TaskNodes } from "./task_nodes.ts";
import { TaskStores } from "./task_stores.ts";
import { Timers } from "./timers.ts";

/** While nothing is processed. */
const NO_RECORD: RecordContext = {
  topic: null,
  partition: -1,
  offset: -1,
  timestampMs: -1,
  headers: NO_HEADERS,
};

/** A watermark that jumps further than this flushes the caches, instead of waiting for the next commit. */
const WATERMARK_JUMP_MS = 60_000;

class TaskRun implements Task, NodeHost {
  readonly id: string;
  readonly partition: number;
  readonly host: TaskHost;
  readonly meters: TaskMeters;
  turnMs: number;
  record = NO_RECORD;
  streamTimeMs = -1;
  watermarkMs = Infinity;
  readonly results = new PendingResults();

  readonly #onDrop: TopologyPlan["onDrop"];
  readonly #globals: GlobalState | null;
  readonly #stores: TaskStores;
  readonly #nodes: TaskNodes;
  readonly #inputs: Inputs;
  readonly #timers = { stream: new Timers(), wall: new Timers() };
  readonly #emitted = new Map<string, number>();
  readonly #eventTimes = new EventTimes(this.#emitted);
  readonly #endings: (() => void)[] = [];
  #nextWatermarkMs = -1;
  #isFlushed = true;
  #raw: InputRecord | null = null;
  #lastTopic: string | null = null;

  constructor(
    plan: TopologyPlan,
    parts: readonly Subtopology[],
    id: TaskId,
    host: TaskHost,
    globals: GlobalState | null,
  ) {
    this.id = `${id.subtopology ?? 0}_${id.partition}`;
    this.partition = id.partition;
    this.host = host;
    this.#onDrop = plan.onDrop;
    this.turnMs = host.wallMs();
    this.meters = new TaskMeters(this.turnMs);
    this.#globals = globals;
    this.#inputs = new Inputs(id.partition, {
      drop: (node, from) => {
        this.meters.dropped.count++;
        this.#noteDrop("timestamp", node, from);
      },
      fail: (node, error, from, raw) =>
        this.#skipOrThrow("decode", node, error, from, raw),
    });
    const stores = parts.flatMap((part) => part.stores);
    this.#stores = new TaskStores(stores, host, this, id.partition);
    const nameOf = (topic: string) =>
      clusterTopicName(plan, host.applicationId, topic);
    this.#nodes = makeNodes(this, parts.flatMap((part) => part.nodes), nameOf);
    for (const { node } of this.#nodes.sources.values()) {
      this.#inputs.addSource(node, nameOf);
    }
  }

  get topics(): readonly string[] {
    return this.#inputs.topics;
  }

  get stores() {
    return this.#stores.plans;
  }

  restore(store: string, records: readonly InputRecord[]): void {
    this.#stores.restore(store, records);
    this.meters.restored.count += records.length;
  }

  resume(
    positions: readonly Position[],
    emitted: ReadonlyMap<string, number>,
  ): void {
    for (const position of positions) {
      this.#inputs.resume(position);
      this.streamTimeMs = Math.max(this.streamTimeMs, position.partitionMs);
    }
    for (const [store, timeMs] of emitted) this.#emitted.set(store, timeMs);
  }

  start(): void {
    for (const processor of this.#nodes.processors) {
      this.#runFree(processor.name, -1, () => processor.start());
    }
    if (this.host.mayReplay) this.#eventTimes.forbidDelays();
  }

  add(topic: string, records: readonly InputRecord[]): void {
    this.#inputs.add(topic, records);
  }

  restrictTo(topics: readonly string[] | null): void {
    this.#inputs.restrictTo(topics);
  }

  get areTablesAhead(): boolean {
    return this.#emitted.has(MetadataKey.tablesAhead);
  }

  set areTablesAhead(areAhead: boolean) {
    if (!areAhead) this.#emitted.delete(MetadataKey.tablesAhead);
    else if (!this.areTablesAhead) {
      this.#emitted.set(MetadataKey.tablesAhead, this.streamTimeMs);
    }
  }

  buffered(topic: string): number {
    return this.#inputs.buffered(topic);
  }

  process(): Source | null {
    if (this.hasPending && this.#mustWaitForResults()) return null;
    const polled = this.#inputs.poll();
    if (polled === null) return null;
    const { queue, next: { record, message } } = polled;
    const { topic, source } = queue;
    const { offset, partition = this.partition } = record;
    this.#lastTopic = topic;
    if (message === null) return { topic, partition, offset };
    const { timestampMs, headers = NO_HEADERS } = message;
    const { children, meters } = this.#nodes.sources.get(source.name)!;
    const from = { topic, partition, offset, timestampMs, headers };
    this.streamTimeMs = Math.max(this.streamTimeMs, timestampMs);
    this.meters.lateness.record(this.streamTimeMs - timestampMs);
    meters.record(topic, sizeOf(record), this.turnMs - timestampMs);
    this.#raw = record;
    this.#isFlushed = false;
    this.record = from;
    forwardTo(this, children, message);
    this.record = NO_RECORD;
    return from;
  }

  get hasPending(): boolean {
    return !this.results.isEmpty;
  }

  /**
   * A record of another topic, or a stream time punctuation, must not overtake records
   * in flight: a join would see a table from their future.
   */
  #mustWaitForResults(): boolean {
    return this.results.isFull || this.isTimerDue ||
      this.#inputs.nextTopic !== this.#lastTopic;
  }

  forwardResults(): boolean {
    return this.results.forward();
  }

  async drain(): Promise<void> {
    for (;;) {
      this.flush();
      if (!this.hasPending) return;
      while (this.hasPending) {
        if (!this.results.forward()) await this.results.next();
      }
    }
  }

  suspend(node: string): SuspendedRecord {
    const { record, streamTimeMs } = this;
    const raw = this.#raw;
    return {
      fail: this.blame("process", node),
      resume: (run) => {
        const latestMs = this.streamTimeMs;
        this.record = record;
        this.streamTimeMs = streamTimeMs;
        this.#raw = raw;
        try {
          run();
        } finally {
          this.record = NO_RECORD;
          this.streamTimeMs = latestMs;
        }
      },
    };
  }

  get isTimerDue(): boolean {
    return this.#timers.stream.isDue(this.streamTimeMs);
  }

  punctuate(): boolean {
    const byStream = this.streamTimeMs >= 0 && !this.hasPending &&
      this.#runDue("stream", this.streamTimeMs);
    return this.#runDue("wall", this.host.wallMs()) || byStream;
  }

  limitCaches(bytesMax: number): void {
    this.#stores.budget.bytesMax = bytesMax;
  }

  flush(): void {
    this.#stores.flush();
    this.#isFlushed = true;
    if (this.hasPending) return;
    if (this.host.mayReplay && this.holdMs > 0) {
      this.#eventTimes.emitDue();
      this.#stores.flush();
    }
    const nextMs = this.#nextWatermarkMs;
    if (nextMs > this.watermarkMs) {
      this.#eventTimes.advance(nextMs, () => this.#stores.flush());
      // Stores come last: operators had yet to read the entries that expire now.
      this.watermarkMs = nextMs;
    }
    this.#stores.expire(
      this.watermarkMs < Infinity ? this.watermarkMs : this.streamTimeMs,
    );
  }

  get highestMs(): number {
    return this.#eventTimes.highestMs ?? this.streamTimeMs;
  }

  get holdMs(): number {
    return this.#eventTimes.holdMs;
  }

  get closingMs(): number | null {
    return this.#eventTimes.closingMs;
  }

  restoreWatermark(timeMs: number): void {
    this.watermarkMs = timeMs;
    if (timeMs < Infinity) this.#stores.expire(timeMs);
  }

  advanceWatermark(timeMs: number): void {
    this.#nextWatermarkMs = Math.max(this.#nextWatermarkMs, timeMs);
    // Cached updates must go first, and flushing them for each watermark would multiply the output.
    if (
      this.#isFlushed || !this.#stores.cachesUpdates ||
      timeMs - this.watermarkMs > WATERMARK_JUMP_MS
    ) this.flush();
  }

  closeEarly(timeMs: number): void {
    this.flush();
    if (this.hasPending) return;
    this.#eventTimes.closeEarly(timeMs);
    this.#stores.flush();
  }

  eventTime(
    node: string,
    { onAdvance, onEarlyClose, ...options }: EventTimeOptions,
  ): EventTime {
    return this.#eventTimes.add(node, {
      ...options,
      onAdvance: onAdvance &&
        ((nowMs) => this.#runFree(node, nowMs, () => onAdvance(nowMs))),
      onEarlyClose: onEarlyClose &&
        ((timeMs) => this.#runFree(node, timeMs, () => onEarlyClose(timeMs))),
    }, this.watermarkMs);
  }

  reportDrop(node: string, reason: DropReason): void {
    this.#onDrop?.(reason);
    this.#noteDrop(reason, node, this.record);
    if (reason !== "late") return;
    const key = MetadataKey.lateCount + this.id;
    this.#emitted.set(key, (this.#emitted.get(key) ?? 0) + 1);
  }

  #noteDrop(
    cause: DropCause,
    node: string,
    from: Source | RecordContext,
  ): void {
    this.meters.droppedBy[cause].count++;
    this.host.onDrop?.(cause, node, from);
  }

  partitionMs(topic: string): number {
    return this.#inputs.partitionMs(topic);
  }

  endings(): readonly (() => void)[] {
    return this.#endings;
  }

  positions(): readonly Position[] {
    return this.#inputs.positions();
  }

  emitted(): ReadonlyMap<string, number> {
    this.#eventTimes.save();
    return this.#emitted;
  }

  /** A store of the task, or a global store. */
  store<S>(name: string): S {
    return (this.#stores.get(name) ?? this.#globals?.store(name)) as S;
  }

  close(): void {
    for (const processor of this.#nodes.processors) processor.close();
  }

  schedule(
    node: string,
    ms: number,
    clock: "stream" | "wall",
    run: (nowMs: number) => void,
  ): () => void {
    const dueMs = clock === "stream" ? 0 : this.host.wallMs() + ms;
    return this.#timers[clock].add(node, dueMs, ms, run);
  }

  emittedMs(store: string): number | undefined {
    return this.#emitted.get(store);
  }

  setEmittedMs(store: string, timeMs: number): void {
    this.#emitted.set(store, timeMs);
  }

  atEnd(node: string, run: () => void): void {
    this.#endings.push(() => this.#runFree(node, this.streamTimeMs, run));
  }

  blame(step: "process" | "produce", node: string): (cause: unknown) => void {
    const { topic, partition, offset, timestampMs, headers } = this.record;
    const raw = this.#raw;
    return (cause) => {
      if (topic === null) throw new ProcessingError(node, null, cause);
      const from = { topic, partition, offset };
      // The bytes of a record are no longer available if a cache has held back its
      // result.
      const known = raw?.offset === offset
        ? raw
        : { offset, timestampMs, headers, key: null, value: null };
      this.#skipOrThrow(
        step,
        node,
        new ProcessingError(node, from, cause),
        from,
        known,
      );
    };
  }

  #runDue(clock: "stream" | "wall", nowMs: number): boolean {
    return this.#timers[clock].runDue(
      nowMs,
      (node, run) => this.#runFree(node, nowMs, () => run(nowMs)),
    );
  }

  /** Runs code that no record has triggered. */
  #runFree(node: string, timestampMs: number, run: () => void): void {
    this.record = { ...NO_RECORD, timestampMs };
    this.#raw = null;
    try {
      settled(run());
    } catch (error) {
      if (error instanceof ProcessingError) throw error;
      throw new ProcessingError(node, null, error);
    } finally {
      this.record = NO_RECORD;
    }
  }

  #skipOrThrow(
    step: "decode" | "process" | "produce",
    node: string,
    error: ProcessingError,
    from: Source,
    raw: InputRecord,
  ): void {
    if (
      this.host.onBadRecord?.(step, error, from, plainRecord(raw)) !== "skip"
    ) throw error;
    this.meters.dropped.count++;
    this.#noteDrop("skipped", node, from);
  }
}

/**
 * Creates the engine of a task.
 *
 * @param globals The global tables; `null` if there are none.
 */
export function createTask(
  plan: TopologyPlan,
  id: TaskId,
  host: TaskHost,
  globals: GlobalState | null,
): Task {
  const parts = id.subtopology === null
    ? plan.subtopologies
    : plan.subtopologies.filter((part) => part.id === id.subtopology);
  assert(parts.length > 0, `there is no subtopology ${id.subtopology}`);
  return new TaskRun(plan, parts, id, host, globals);
}
