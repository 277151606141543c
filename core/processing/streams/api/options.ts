// The parameters of operators: names, serdes, stores, windows and a program's
// functions.

import type { Message } from "../message.ts";
import type { Serde } from "../serde.ts";

/** The name of an operator's node, in place of a numbered one. */
export interface Named {
  readonly name?: string;
}

/** Limits of `mapValuesAsync`. */
export interface AsyncMapOptions extends Named {
  /** The most calls in flight per task. Default: 16. */
  readonly concurrency?: number;
  /** A call that takes longer fails its record. Default: 30000. */
  readonly timeoutMs?: number;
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
   * Extracts the timestamp of a record; a negative one drops the record.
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
  /** The store's name, for its changelog and for queries. */
  readonly store?: string;
  /** `memory` is read from its changelog at each start; `versioned` has a history. */
  readonly kind?: "persistent" | "memory" | "versioned";
  /** How long windows, or the history of a versioned store, are kept. */
  readonly retentionMs?: number;
  /**
   * Whether updates are cached, so that only the last one of a key is forwarded at a
   * commit.
   */
  readonly cache?: boolean;
  /** More configuration of the changelog; `false`: no changelog. */
  readonly changelog?: false | Readonly<Record<string, string>>;
}

export type Fn<K, V, R> = (value: V, key: K) => R;
export type Fold<K, V, A> = (aggregate: A, value: V, key: K) => A;
export type Joiner<K, L, R, O> = (left: L, right: R, key: K) => O;

/**
 * The options of a stream-stream join: records match if their timestamps are close
 * enough.
 */
export interface StreamJoined<K, V, W> extends Serdes<K, V> {
  /** How much earlier the other record may be. */
  readonly beforeMs: number;
  /** How much later the other record may be. */
  readonly afterMs: number;
  /** How long to wait for late records before an unmatched record is emitted. */
  readonly graceMs: number;
  /**
   * Emits an unmatched record at once, not when its window closes. A later match is
   * emitted after it.
   */
  readonly eager?: boolean;
  /** How values of the other stream are kept. */
  readonly other?: Serde<W>;
  /** The first part of the names of its stores. */
  readonly store?: string;
  readonly changelog?: false | Readonly<Record<string, string>>;
}

/** How a stream is joined with a table. */
export interface TableLookup<K, V> extends Serdes<K, V> {
  /**
   * Buffers records for this long, so that the table can catch up. The table must be
   * versioned.
   */
  readonly graceMs?: number;
}

/** How a stream is joined with a global table. */
export interface GlobalLookup<K, V, G> extends Named {
  /** The table's key for a record. */
  on(value: V, key: K): G | null;
}

/** Branch names and their predicates, in order; `rest` gets the records that match none. */
export type Branches<K, V, B extends string> = Readonly<
  Record<B, Fn<K, V, boolean> | "rest">
>;

/** Which stores a processor uses. */
export interface ProcessorOptions extends Named {
  readonly stores?: readonly string[];
}

/** An aggregate's initial value and how records are added. */
export interface Aggregation<K, V, A> extends Stored<K, A> {
  /** Returns the initial value of an aggregate. */
  from(): A;
  readonly add: Fold<K, V, A>;
}

/** When a window's result is emitted: on each update, or once when the window closes. */
export interface Emit {
  readonly emit?: "update" | "close";
}

/** Fixed-size windows: tumbling, or hopping by `advanceMs`. */
export interface TimeWindows {
  readonly sizeMs: number;
  readonly advanceMs?: number;
  /** How long after its end a window still accepts late records. */
  readonly graceMs: number;
}

/** Sliding windows: one for each set of records within this time of each other. */
export interface SlidingWindows {
  readonly differenceMs: number;
  readonly graceMs: number;
}

/** Session windows: one for each run of records separated by no more than a gap. */
export interface SessionWindows {
  readonly gapMs: number;
  readonly graceMs: number;
}

/** The initial value of a cogroup's aggregate. */
export interface JointAggregation<K, A> extends Stored<K, A> {
  /** Returns the initial value of an aggregate. */
  from(): A;
}

/** The buffer limits of `suppress`. */
export interface Limits extends Named {
  readonly maxRecords?: number;
  readonly maxBytes?: number;
  readonly changelog?: false | Readonly<Record<string, string>>;
}

/** Until when `suppress` holds changes back, and what it does when it is full. */
export type Suppression =
  & Limits
  & ({ readonly until: "close"; readonly full?: "stop" } | {
    readonly waitMs: number;
    readonly full?: "emit" | "stop";
  });

/** How tables are joined by a foreign key. */
export interface ForeignKey<K, V, F, O> extends Stored<K, O> {
  /** The other table's key for a value; `null`: none. */
  on(value: V): F | null;
}

/** How a table aggregate adds and subtracts rows. */
export interface TableAggregation<K, V, A> extends Aggregation<K, V, A> {
  readonly subtract: Fold<K, V, A>;
}
