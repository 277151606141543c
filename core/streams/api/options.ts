// What all operators take: names, serdes, stores and a program's functions.

import type { Message } from "../message.ts";
import type { Serde } from "../serde.ts";

/** The name of an operator's node, in place of a numbered one. */
export interface Named {
  readonly name?: string;
}

/** How keys and values are read and written. */
export interface Serdes<K, V> extends Named {
  readonly key?: Serde<K>;
  readonly value?: Serde<V>;
}

/** How a topic is read. */
export interface Consumed<K, V> extends Serdes<K, V> {
  /** Where to begin without a committed offset. */
  readonly reset?: "earliest" | "latest";
  /**
   * The time of a record; a negative one drops it.
   *
   * @param partitionMs The highest time in its partition so far; -1 before the first.
   */
  timestamp?(record: Message<K, V>, partitionMs: number): number;
}

/** How a topic is written. */
export interface Produced<K, V> extends Serdes<K, V> {
  /** The partition of a record; `null`: by the hash of its key. */
  partition?(key: K, value: V, count: number): number | null;
}

/** Where an operator keeps its state. */
export interface Stored<K, V> extends Serdes<K, V> {
  /** The store's name, for its changelog and for questions. */
  readonly store?: string;
  /** `memory` is read from its changelog at each start; `versioned` has a history. */
  readonly kind?: "persistent" | "memory" | "versioned";
  /** How long windows, or the history of a versioned store, are kept. */
  readonly retentionMs?: number;
  /** Whether only the last change of a key is handed on at a commit. */
  readonly cache?: boolean;
  /** More configuration of the changelog; `false`: no changelog. */
  readonly changelog?: false | Readonly<Record<string, string>>;
}

export type Fn<K, V, R> = (value: V, key: K) => R;
export type Fold<K, V, A> = (aggregate: A, value: V, key: K) => A;
export type Joiner<K, L, R, O> = (left: L, right: R, key: K) => O;
