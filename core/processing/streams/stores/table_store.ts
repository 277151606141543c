// The store of a table as its operators use it, whether it is versioned or not.

import type { RecordContext, Stamped, TaskStore } from "./store_context.ts";

/**
 * Notified of a change when a cache writes it.
 *
 * @param old The store's previous value; also `null` if it was not requested.
 * @param by The record that changed it last.
 */
export type ChangeListener<K, V> = (
  key: K,
  value: Stamped<V> | null,
  old: Stamped<V> | null,
  by: RecordContext,
) => void;

/** The store of a table. */
export interface TableStore<K, V> extends TaskStore {
  readonly isVersioned: boolean;
  /** The latest value; `null` if there is none. */
  entry(key: K): Stamped<V> | null;
  /** The value that was valid at a time; only for versioned stores. */
  entryAsOf?(key: K, timestampMs: number): Stamped<V> | null;
  /** A copy of a value, for readers that see it after a program's fold has mutated it. */
  copy(value: V): V;
  /** @returns Whether it is the latest value now; `null` if it came too late. */
  put(key: K, value: V | null, timestampMs: number): boolean | null;
  /**
   * @returns False if changes are written at once, so that the listener is never
   *   called.
   */
  onChange(listener: ChangeListener<K, V>, wantsOld: boolean): boolean;
}
