// The operators of a table.

import type { Aggregation } from "./groups.ts";
import type { Fn, Fold, Joiner, Named, Serdes, Stored } from "./options.ts";
import type { KStream } from "./stream.ts";

/** The most that `suppress` may hold. */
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

/** The latest value of each key. */
export interface KTable<K, V> {
  filter(test: Fn<K, V, boolean>, options?: Stored<K, V>): KTable<K, V>;
  filterNot(test: Fn<K, V, boolean>, options?: Stored<K, V>): KTable<K, V>;
  mapValues<V2>(to: Fn<K, V, V2>, options?: Stored<K, V2>): KTable<K, V2>;
  /** Its changes; null where a key was deleted. */
  toStream(options?: Named): KStream<K, V | null>;
  groupBy<K2, V2>(
    to: Fn<K, V, readonly [K2, V2]>,
    options?: Serdes<K2, V2>,
  ): KGroupedTable<K2, V2>;
  /** Holds changes back; only the last of each key goes out. */
  suppress(options: Suppression): KTable<K, V>;

  join<F, W, O>(
    other: KTable<F, W>,
    join: Joiner<K, V, W, O>,
    options: ForeignKey<K, V, F, NoInfer<O>>,
  ): KTable<K, O>;
  join<W, O>(
    other: KTable<K, W>,
    join: Joiner<K, V, W, O>,
    options?: Stored<K, NoInfer<O>>,
  ): KTable<K, O>;
  /** As `join`, with null where the other table has nothing. */
  leftJoin<F, W, O>(
    other: KTable<F, W>,
    join: Joiner<K, V, W | null, O>,
    options: ForeignKey<K, V, F, NoInfer<O>>,
  ): KTable<K, O>;
  leftJoin<W, O>(
    other: KTable<K, W>,
    join: Joiner<K, V, W | null, O>,
    options?: Stored<K, NoInfer<O>>,
  ): KTable<K, O>;
  /** As `leftJoin`, for both tables. */
  outerJoin<W, O>(
    other: KTable<K, W>,
    join: Joiner<K, V | null, W | null, O>,
    options?: Stored<K, NoInfer<O>>,
  ): KTable<K, O>;
}

/** How an aggregate of a table takes rows in and out. */
export interface TableAggregation<K, V, A> extends Aggregation<K, V, A> {
  readonly subtract: Fold<K, V, A>;
}

/** Rows of a table by another key, to be folded. */
export interface KGroupedTable<K, V> {
  count(options?: Stored<K, number>): KTable<K, number>;
  reduce(
    add: Fold<K, V, V>,
    subtract: Fold<K, V, V>,
    options?: Stored<K, V>,
  ): KTable<K, V>;
  aggregate<A>(options: TableAggregation<K, V, A>): KTable<K, A>;
}

/** A table that each instance has whole. */
export interface GlobalKTable<K, V> {
  readonly serdes: Serdes<K, V>;
  /** The name to ask for it by. */
  readonly store: string;
}
