// The nodes of a running task: each gets records from its parents and forwards records
// to its children, depth first.

import type { DropReason } from "../topology/plan.ts";
import { NO_HEADERS } from "../../../platform/record/record.ts";
import type { Message, RecordHeader, Source } from "../message.ts";
import type { TaskMeters } from "../metrics/task_meters.ts";
import { settled } from "../operators/settled.ts";
import type {
  AsyncOperator,
  EventTime,
  EventTimeOptions,
  OperatorContext,
  SuspendedRecord,
} from "../operator_context.ts";
import type { Processor } from "../processor.ts";
import type { RecordContext } from "../stores/store_context.ts";
import type { ProcessorNode } from "../topology/plan.ts";
import { ProcessingError } from "./processing_error.ts";
import type { PendingResults } from "./pending_results.ts";
import type { TaskHost } from "./task_host.ts";

type AnyMessage = Message<unknown, unknown>;

/** What nodes need of the task that they run in. */
export interface NodeHost {
  readonly id: string;
  readonly partition: number;
  readonly host: TaskHost;
  readonly meters: TaskMeters;
  readonly turnMs: number;
  record: RecordContext;
  readonly streamTimeMs: number;
  readonly results: PendingResults;
  suspend(node: string): SuspendedRecord;
  store(name: string): unknown;
  schedule(
    node: string,
    ms: number,
    clock: "stream" | "wall",
    run: (nowMs: number) => void,
  ): () => void;
  emittedMs(store: string): number | undefined;
  setEmittedMs(store: string, timeMs: number): void;
  eventTime(node: string, options: EventTimeOptions): EventTime;
  reportDrop(node: string, reason: DropReason): void;
  atEnd(node: string, run: () => void): void;
  /** The handler for a node's failure on the current record: it throws, or skips the record. */
  blame(step: "process" | "produce", node: string): (cause: unknown) => void;
}

/** A node that receives records. */
export interface NodeRun {
  readonly name: string;
  process(record: AnyMessage): void;
}

/** Forwards a record to each of several nodes. */
export function forwardTo(
  host: NodeHost,
  children: readonly NodeRun[],
  record: AnyMessage,
): void {
  const present = host.record;
  const headers = record.headers ?? NO_HEADERS;
  if (
    record.timestampMs !== present.timestampMs || headers !== present.headers
  ) host.record = withTime(present, record.timestampMs, headers);
  for (let i = 0; i < children.length; i++) children[i].process(record);
  if (host.record !== present) host.record = present;
}

function withTime(
  { topic, partition, offset }: RecordContext,
  timestampMs: number,
  headers: readonly RecordHeader[],
): RecordContext {
  return { topic, partition, offset, timestampMs, headers };
}

/** Runs a processor, and is its context. */
export class ProcessorRun
  implements NodeRun, OperatorContext<unknown, unknown> {
  readonly name: string;
  readonly children: NodeRun[] = [];
  readonly #task: NodeHost;
  readonly #stores: readonly string[];
  readonly #processor: Processor<unknown, unknown, unknown, unknown>;

  constructor(task: NodeHost, node: ProcessorNode) {
    this.name = node.name;
    this.#task = task;
    this.#stores = node.stores;
    this.#processor = node.make();
  }

  start(): void {
    settled(this.#processor.init?.(this));
  }

  close(): void {
    this.#processor.close?.();
  }

  process(record: AnyMessage): void {
    const present = this.#task.record;
    try {
      settled(this.#processor.process(record));
    } catch (error) {
      if (error instanceof ProcessingError) throw error;
      this.#task.record = present;
      this.#task.blame("process", this.name)(error);
    }
  }

  get node(): string {
    return this.name;
  }

  get partition(): number {
    return this.#task.partition;
  }

  get taskId(): string {
    return this.#task.id;
  }

  get record(): RecordContext {
    return this.#task.record;
  }

  set record(record: RecordContext) {
    this.#task.record = record;
  }

  get source(): Source | null {
    const { topic, partition, offset } = this.#task.record;
    return topic === null ? null : { topic, partition, offset };
  }

  get streamTimeMs(): number {
    return this.#task.streamTimeMs;
  }

  get wallTimeMs(): number {
    return this.#task.host.wallMs();
  }

  get emitIntervalMs(): number {
    return this.#task.host.emitIntervalMs;
  }

  emittedMs(store: string): number | undefined {
    return this.#task.emittedMs(store);
  }

  setEmittedMs(store: string, timeMs: number): void {
    this.#task.setEmittedMs(store, timeMs);
  }

  drop(reason: DropReason): void {
    this.#task.meters.dropped.count++;
    this.reportDrop(reason);
  }

  reportDrop(reason: DropReason): void {
    this.#task.reportDrop(this.name, reason);
  }

  eventTime(options: EventTimeOptions): EventTime {
    return this.#task.eventTime(this.name, options);
  }

  atEnd(run: () => void): void {
    this.#task.atEnd(this.name, run);
  }

  registerAsync(operator: AsyncOperator): void {
    this.#task.results.register(operator);
  }

  suspend(): SuspendedRecord {
    return this.#task.suspend(this.name);
  }

  resultReady(): void {
    this.#task.results.notify();
    this.#task.host.wake();
  }

  after(ms: number, run: () => void): () => void {
    return this.#task.host.after(ms, run);
  }

  store<S>(name: string): S {
    const store = this.#task.store(name);
    if (store === undefined) {
      throw new Error(
        `there is no store ${name}; the operator has ` +
          (this.#stores.length === 0
            ? "none: name it in the `stores` of its options"
            : this.#stores.join(", ")),
      );
    }
    return store as S;
  }

  commit(): void {
    this.#task.host.requestCommit();
  }

  forward(record: AnyMessage, to?: string): void {
    if (to === undefined) {
      forwardTo(this.#task, this.children, record);
      return;
    }
    const child = this.children.find(({ name }) => name === to);
    if (child === undefined) {
      const names = this.children.map(({ name }) => name).join(", ");
      throw new Error(
        `there is no child ${to} to forward to, only ${names || "none"}`,
      );
    }
    forwardTo(this.#task, [child], record);
  }

  every(
    ms: number,
    clock: "stream" | "wall",
    run: (nowMs: number) => void,
  ): () => void {
    if (!(ms >= 1)) {
      throw new Error(`expected an interval of at least 1 ms, got ${ms}`);
    }
    return this.#task.schedule(this.name, ms, clock, run);
  }
}
