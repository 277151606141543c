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
  /** Counts a dropped record: too late, or without key or value. */
  drop(reason: DropReason): void;
  /** Reports a dropped record to the topology's listener, but not to the metrics. */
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
