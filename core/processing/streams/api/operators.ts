// Streams, tables and groups: the operators of each return one of the others.

import type { Processor } from "../processor.ts";
import type { Windowed } from "../serde.ts";
import type {
  Aggregation,
  AsyncMapOptions,
  Branches,
  Emit,
  Fn,
  Fold,
  ForeignKey,
  GlobalLookup,
  Joiner,
  JointAggregation,
  Named,
  ProcessorOptions,
  Produced,
  Serdes,
  SessionWindows,
  SlidingWindows,
  Stored,
  StreamJoined,
  Suppression,
  TableAggregation,
  TableLookup,
  TimeWindows,
} from "./options.ts";

/** A sequence of records. */
export interface KStream<K, V> {
  /** Keeps the records that pass a type guard, and narrows the type of their values. */
  filter<S extends V>(
    test: (value: V, key: K) => value is S,
    options?: Named,
  ): KStream<K, S>;
  /** Keeps the records that pass a test. */
  filter(test: Fn<K, V, boolean>, options?: Named): KStream<K, V>;
  /** Drops the records that pass a test. */
  filterNot(test: Fn<K, V, boolean>, options?: Named): KStream<K, V>;
  /** Replaces each record with the `[key, value]` pair that a function returns. */
  map<K2, V2>(
    to: Fn<K, V, readonly [K2, V2]>,
    options?: Named,
  ): KStream<K2, V2>;
  /** Replaces the value of each record, and keeps its key. */
  mapValues<V2>(to: Fn<K, V, V2>, options?: Named): KStream<K, V2>;
  /**
   * Maps values with a function that returns a promise, such as a database or HTTP
   * lookup. Calls for different keys overlap; results keep the order of the input.
   */
  mapValuesAsync<V2>(
    to: Fn<K, V, PromiseLike<V2> | V2>,
    options?: AsyncMapOptions,
  ): KStream<K, V2>;
  /** Replaces each record with any number of `[key, value]` pairs. */
  flatMap<K2, V2>(
    to: Fn<K, V, Iterable<readonly [K2, V2]>>,
    options?: Named,
  ): KStream<K2, V2>;
  /** Replaces each record with any number of values, which keep its key. */
  flatMapValues<V2>(
    to: Fn<K, V, Iterable<V2>>,
    options?: Named,
  ): KStream<K, V2>;
  /** Replaces the key of each record, and keeps its value. */
  selectKey<K2>(to: Fn<K, V, K2>, options?: Named): KStream<K2, V>;
  /** Calls a function for each record, and forwards the record. */
  peek(use: Fn<K, V, void>, options?: Named): KStream<K, V>;
  /** Calls a function for each record. This is a terminal operation. */
  forEach(use: Fn<K, V, void>, options?: Named): void;
  /** Merges the records of both streams as they arrive. */
  merge(other: KStream<K, V>, options?: Named): KStream<K, V>;
  /** Each record goes to the first branch whose test is true. */
  split<B extends string>(
    branches: Branches<K, V, B>,
    options?: Named,
  ): Record<B, KStream<K, V>>;
  /** Sends all records through an internal repartition topic. */
  repartition(
    options?: Produced<K, V> & { readonly partitions?: number },
  ): KStream<K, V>;
  /** Writes the records to a topic. A function may choose the topic for each record. */
  to(topic: string | Fn<K, V, string>, options?: Produced<K, V>): void;
  /** The latest value of each key; null deletes. */
  toTable(options?: Stored<K, NonNullable<V>>): KTable<K, NonNullable<V>>;
  /** Groups the records by their key, for aggregation. */
  groupByKey(options?: Serdes<K, V>): KGroupedStream<K, V>;
  /** Groups the records by a new key, through a repartition topic. */
  groupBy<K2>(
    to: Fn<K, V, K2>,
    options?: Serdes<K2, V>,
  ): KGroupedStream<K2, V>;

  /** Joins the records of two streams that have the same key and are within a time window. */
  join<W, O>(
    other: KStream<K, W>,
    join: Joiner<K, V, W, O>,
    options: StreamJoined<K, V, W>,
  ): KStream<K, O>;
  /** Joins each record with the table's value for its key. A record without a match is dropped. */
  join<W, O>(
    table: KTable<K, W>,
    join: Joiner<K, V, W, O>,
    options?: TableLookup<K, V>,
  ): KStream<K, O>;
  /** Joins each record with the global table's value for the key that `on` returns. A record without a match is dropped. */
  join<G, W, O>(
    table: GlobalKTable<G, W>,
    join: Joiner<K, V, W, O>,
    options: GlobalLookup<K, V, G>,
  ): KStream<K, O>;
  /** As `join`, with null if the other side has no match. */
  leftJoin<W, O>(
    other: KStream<K, W>,
    join: Joiner<K, V, W | null, O>,
    options: StreamJoined<K, V, W>,
  ): KStream<K, O>;
  /** As `join`, with null if the table has no match. */
  leftJoin<W, O>(
    table: KTable<K, W>,
    join: Joiner<K, V, W | null, O>,
    options?: TableLookup<K, V>,
  ): KStream<K, O>;
  /** As `join`, with null if the global table has no match. */
  leftJoin<G, W, O>(
    table: GlobalKTable<G, W>,
    join: Joiner<K, V, W | null, O>,
    options: GlobalLookup<K, V, G>,
  ): KStream<K, O>;
  /** As `leftJoin`, for both sides. */
  outerJoin<W, O>(
    other: KStream<K, W>,
    join: Joiner<K, V | null, W | null, O>,
    options: StreamJoined<K, V, W>,
  ): KStream<K, O>;

  /** Runs a processor; each task creates its own. */
  process<K2, V2>(
    make: () => Processor<K, V, K2, V2>,
    options?: ProcessorOptions,
  ): KStream<K2, V2>;
  /** As `process`, for a processor that does not change keys. */
  processValues<V2>(
    make: () => Processor<K, V, K, V2>,
    options?: ProcessorOptions,
  ): KStream<K, V2>;
}

/** Aggregations over the values of a group, or of each of its windows. */
export interface Aggregations<K, V, R> {
  /** Counts the records of each key. */
  count(options?: Stored<K, number>): KTable<R, number>;
  /** Combines the values of each key, starting with the first value. */
  reduce(add: Fold<K, V, V>, options?: Stored<K, V>): KTable<R, V>;
  /** Adds the values of each key to an aggregate, which may have another type. */
  aggregate<A>(options: Aggregation<K, V, A>): KTable<R, A>;
}

/** Aggregations over sessions, which may merge. */
export interface SessionAggregations<K, V>
  extends Omit<Aggregations<K, V, Windowed<K>>, "aggregate"> {
  /** Aggregates each session. `merge` combines the aggregates of two sessions that become one. */
  aggregate<A>(
    options: Aggregation<K, V, A> & { readonly merge: Fold<K, A, A> },
  ): KTable<Windowed<K>, A>;
}

/** A stream grouped by key, for aggregation. */
export interface KGroupedStream<K, V> extends Aggregations<K, V, K> {
  /** Groups the records of each key into tumbling, hopping or sliding windows. */
  windowedBy(
    windows: TimeWindows | SlidingWindows,
    options?: Emit,
  ): Aggregations<K, V, Windowed<K>>;
  /** Groups the records of each key into sessions. */
  windowedBy(
    windows: SessionWindows,
    options?: Emit,
  ): SessionAggregations<K, V>;
  /** Begins an aggregate of several streams. */
  cogroup<A>(add: Fold<K, V, A>): Cogrouped<K, A>;
}

/** Several grouped streams that are combined into one aggregate. */
export interface Cogrouped<K, A> {
  /** Adds another grouped stream, with the function that adds its values to the aggregate. */
  cogroup<V>(group: KGroupedStream<K, V>, add: Fold<K, V, A>): Cogrouped<K, A>;
  /** Aggregates all the streams into one table. */
  aggregate(options: JointAggregation<K, A>): KTable<K, A>;
  /** Groups the records of each key into tumbling, hopping or sliding windows. */
  windowedBy(
    windows: TimeWindows | SlidingWindows,
  ): {
    /** Aggregates all the streams in each window. */
    aggregate(options: JointAggregation<K, A>): KTable<Windowed<K>, A>;
  };
  /** Groups the records of each key into sessions. */
  windowedBy(windows: SessionWindows): {
    /** Aggregates all the streams in each session. */
    aggregate(
      options: JointAggregation<K, A> & { readonly merge: Fold<K, A, A> },
    ): KTable<Windowed<K>, A>;
  };
}

/** The latest value of each key. */
export interface KTable<K, V> {
  /** Keeps the rows that pass a test. A row that no longer passes is deleted from the result. */
  filter(test: Fn<K, V, boolean>, options?: Stored<K, V>): KTable<K, V>;
  /** Keeps the rows that fail a test. */
  filterNot(test: Fn<K, V, boolean>, options?: Stored<K, V>): KTable<K, V>;
  /** Replaces the value of each row, and keeps its key. */
  mapValues<V2>(to: Fn<K, V, V2>, options?: Stored<K, V2>): KTable<K, V2>;
  /** The table's updates; null for a deleted key. */
  toStream(options?: Named): KStream<K, V | null>;
  /** Maps each row to a `[key, value]` pair, and groups the pairs by key for aggregation. */
  groupBy<K2, V2>(
    to: Fn<K, V, readonly [K2, V2]>,
    options?: Serdes<K2, V2>,
  ): KGroupedTable<K2, V2>;
  /** Suppresses updates; only the last one of each key is emitted. */
  suppress(options: Suppression): KTable<K, V>;

  /** Joins each row with the other table's row for the foreign key that `on` returns. */
  join<F, W, O>(
    other: KTable<F, W>,
    join: Joiner<K, V, W, O>,
    options: ForeignKey<K, V, F, NoInfer<O>>,
  ): KTable<K, O>;
  /** Joins the rows of two tables that have the same key. */
  join<W, O>(
    other: KTable<K, W>,
    join: Joiner<K, V, W, O>,
    options?: Stored<K, NoInfer<O>>,
  ): KTable<K, O>;
  /** As `join`, with null if the other table has no match. */
  leftJoin<F, W, O>(
    other: KTable<F, W>,
    join: Joiner<K, V, W | null, O>,
    options: ForeignKey<K, V, F, NoInfer<O>>,
  ): KTable<K, O>;
  /** As `join`, with null if the other table has no row with the same key. */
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

/** A table regrouped by another key, for aggregation. */
export interface KGroupedTable<K, V> {
  /** Counts the rows of each group. */
  count(options?: Stored<K, number>): KTable<K, number>;
  /** Combines the values of each group. When a row changes, its old value is subtracted and its new value is added. */
  reduce(
    add: Fold<K, V, V>,
    subtract: Fold<K, V, V>,
    options?: Stored<K, V>,
  ): KTable<K, V>;
  /** As `reduce`, with an initial value that may have another type. */
  aggregate<A>(options: TableAggregation<K, V, A>): KTable<K, A>;
}

/** A table that every instance holds in full. */
export interface GlobalKTable<K, V> {
  readonly serdes: Serdes<K, V>;
  /** The store name for queries. */
  readonly store: string;
}
