// What the ready operators see of their task, beyond what all processors do.

import type { Context } from "./processor.ts";
import type { RecordContext } from "./stores/store_context.ts";

/** A processor's context inside the library. */
export interface OperatorContext<K, V> extends Context<K, V> {
  /** The name of the node. */
  readonly node: string;
  readonly partition: number;
  /** Where the present record comes from; set while one goes on that was held back. */
  record: RecordContext;
  /** The least time between two looks for windows that have closed. */
  readonly emitIntervalMs: number;
  /** Until when a store's closed windows were given out; kept with committed offsets. */
  emittedMs(store: string): number | undefined;
  setEmittedMs(store: string, timeMs: number): void;
  /** Counts a record that is left out: too late, or without key or value. */
  drop(): void;
  /** Has something run when no more records will come: what waits for one goes out. */
  atEnd(run: () => void): void;
}
