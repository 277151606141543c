// What the built-in operators see of their task, beyond what all processors see.

import type { DropReason } from "./topology/plan.ts";
import type { Context } from "./processor.ts";
import type { RecordContext } from "./stores/store_context.ts";

/** An operator whose results arrive after its input record's turn. */
export interface AsyncOperator {
  /** Records whose result is not forwarded yet. */
  readonly pending: number;
  /** Whether the task must wait before it takes another input record. */
  readonly isFull: boolean;
  /** Forwards the oldest result. Returns false if it is not there yet. */
  forwardNext(): boolean;
}

/** The processing of an input record, put aside until a result arrives. */
export interface SuspendedRecord {
  /** Runs a function with the record's source and stream time as the current ones. */
  resume(run: () => void): void;
  /** Throws the error with the record's position, unless `onBadRecord` skips it. */
  fail(cause: unknown): void;
}

/** The time by which an operator closes windows. */
export interface EventTime {
  /** The highest timestamp that the operator has seen. */
  readonly highestMs: number;
  /** `highestMs`, but at most the task's watermark. */
  readonly nowMs: number;
  /** Whether a delayed result could be late for another operator of the task. */
  readonly mustNotDelay: boolean;
  /** Notes the timestamp of a record, and returns `nowMs`. */
  observe(timestampMs: number): number;
}

export interface EventTimeOptions {
  /** How long after a record's timestamp its last window closes. */
  readonly spanMs: number;
  /** For windows that start at fixed times: the time between two starts. */
  readonly advanceMs?: number;
  /** For an operator that holds results back: the watermark has advanced its time. */
  readonly onAdvance?: (nowMs: number) => void;
  /** For fixed windows: only a filtered backfill keeps the watermark below this time. */
  readonly onEarlyClose?: (timeMs: number) => void;
}

/** A processor's context inside the library. */
export interface OperatorContext<K, V> extends Context<K, V> {
  /** The name of the node. */
  readonly node: string;
  readonly partition: number;
  /** The origin of the current record; set while a buffered record is processed. */
  record: RecordContext;
  /** The minimum time between two searches for a join's unmatched records. More frequent checks for closed windows flush the cache. */
  readonly emitIntervalMs: number;
  /** The time up to which a store's closed windows were emitted; stored with committed offsets. */
  emittedMs(store: string): number | undefined;
  setEmittedMs(store: string, timeMs: number): void;
  /** Creates the operator's event time; once, in `init`. */
  eventTime(options: EventTimeOptions): EventTime;
  /** Counts a dropped record: too late, or without key or value. */
  drop(reason: DropReason): void;
  /** As `drop`, for a record that Kafka Streams does not count in `dropped-records`. */
  reportDrop(reason: DropReason): void;
  /** Registers a function to run at the end of the input, to emit pending results. */
  atEnd(run: () => void): void;
  /** Has the task collect this operator's results, and wait for them before a commit. */
  registerAsync(operator: AsyncOperator): void;
  /** Puts the current record aside. */
  suspend(): SuspendedRecord;
  /** Tells the task that an asynchronous operator has a result to forward. */
  resultReady(): void;
  /** Starts a timer. Returns a function that cancels it. */
  after(ms: number, run: () => void): () => void;
}
