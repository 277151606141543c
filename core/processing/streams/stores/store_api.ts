// Stores as processors and interactive queries see them.

import type { Windowed } from "../serde.ts";

/** A value with the time of the record that set it. */
export interface Stamped<V> {
  readonly value: V;
  readonly timestampMs: number;
}

/** One value for each key. */
export interface KeyValueStore<K, V> {
  /** Returns the value of a key; `null` if there is none. */
  get(key: K): V | null;
  /** As `get`, with the value's timestamp; for tables and aggregates. */
  entry(key: K): Stamped<V> | null;
  /** Sets the value of a key; `null` deletes it. */
  put(key: K, value: V | null): void;
  /** Sets a value if there is none; returns the existing one. */
  putIfAbsent(key: K, value: V): V | null;
  /** Entries in the order of their keys' bytes, both ends included. */
  range(
    from?: K | null,
    to?: K | null,
    order?: "ascending" | "descending",
  ): IterableIterator<[K, V]>;
}

/** All values that a key has had within a time. */
export interface VersionedStore<K, V> {
  /** The latest value, or the one that was valid at a time. */
  get(key: K, asOfMs?: number): V | null;
}

/** A value for each key and window. */
export interface WindowStore<K, V> {
  /** The value in the window that starts at a time. */
  get(key: K, startMs: number): V | null;
  /** Sets the value of a key in the window that starts at `startMs`. */
  put(key: K, value: V | null, startMs: number): void;
  /** The windows of a key that start between two times, both included. */
  windows(
    key: K,
    fromMs: number,
    toMs: number,
    order?: "ascending" | "descending",
  ): readonly (Stamped<V> & { readonly startMs: number })[];
  /** The windows of all keys that start between two times, by time and key. */
  all(
    fromMs: number,
    toMs: number,
  ): IterableIterator<[K, Stamped<V> & { readonly startMs: number }]>;
}

/** A value for each key and session. */
export interface SessionStore<K, V> {
  /** Returns the value of a session; `null` if there is none. */
  get(session: Windowed<K>): V | null;
  /** Sets the value of a session; `null` deletes it. */
  put(session: Windowed<K>, value: V | null): void;
  /** The sessions of a key that end at or after one time, and start at or before another. */
  sessions(
    key: K,
    endFromMs: number,
    startToMs: number,
  ): readonly (readonly [Windowed<K>, V])[];
  /** The sessions of all keys that end between two times, by time and key. */
  ended(
    fromMs: number,
    toMs: number,
  ): IterableIterator<readonly [Windowed<K>, V]>;
}
