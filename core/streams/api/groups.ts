// Records by key: their folds and windows.

import type { Windowed } from "../serde.ts";
import type { Fold, Stored } from "./options.ts";
import type { KTable } from "./table.ts";

/** How an aggregate begins and grows. */
export interface Aggregation<K, V, A> extends Stored<K, A> {
  from(): A;
  readonly add: Fold<K, V, A>;
}

/** Folds of the values of a group, or of each of its windows. */
export interface Aggregations<K, V, R> {
  count(options?: Stored<K, number>): KTable<R, number>;
  reduce(add: Fold<K, V, V>, options?: Stored<K, V>): KTable<R, V>;
  aggregate<A>(options: Aggregation<K, V, A>): KTable<R, A>;
}

/** Folds of sessions, which may grow together. */
export interface SessionAggregations<K, V>
  extends Omit<Aggregations<K, V, Windowed<K>>, "aggregate"> {
  aggregate<A>(
    options: Aggregation<K, V, A> & { readonly merge: Fold<K, A, A> },
  ): KTable<Windowed<K>, A>;
}

/** When a window's result goes out: at each change, or once, when it has closed. */
export interface Emit {
  readonly emit?: "update" | "close";
}

/** Windows of a length, one after another, or every `advanceMs`. */
export interface TimeWindows {
  readonly sizeMs: number;
  readonly advanceMs?: number;
  /** How long after its end a window still takes late records. */
  readonly graceMs: number;
}

/** A window for each set of records that lie this close to each other. */
export interface SlidingWindows {
  readonly differenceMs: number;
  readonly graceMs: number;
}

/** A window for all records that follow each other within a time. */
export interface SessionWindows {
  readonly gapMs: number;
  readonly graceMs: number;
}

/** Records by key, to be folded. */
export interface KGroupedStream<K, V> extends Aggregations<K, V, K> {
  windowedBy(
    windows: TimeWindows | SlidingWindows,
    options?: Emit,
  ): Aggregations<K, V, Windowed<K>>;
  windowedBy(
    windows: SessionWindows,
    options?: Emit,
  ): SessionAggregations<K, V>;
  /** Begins an aggregate of several streams. */
  cogroup<A>(add: Fold<K, V, A>): Cogrouped<K, A>;
}

/** How a joint aggregate begins. */
export interface JointAggregation<K, A> extends Stored<K, A> {
  from(): A;
}

/** Several grouped streams that are folded into one aggregate. */
export interface Cogrouped<K, A> {
  cogroup<V>(group: KGroupedStream<K, V>, add: Fold<K, V, A>): Cogrouped<K, A>;
  aggregate(options: JointAggregation<K, A>): KTable<K, A>;
  windowedBy(
    windows: TimeWindows | SlidingWindows,
  ): { aggregate(options: JointAggregation<K, A>): KTable<Windowed<K>, A> };
  windowedBy(windows: SessionWindows): {
    aggregate(
      options: JointAggregation<K, A> & { readonly merge: Fold<K, A, A> },
    ): KTable<Windowed<K>, A>;
  };
}
