// The operators of a stream.

import type { Processor } from "../processor.ts";
import type { Serde } from "../serde.ts";
import type { KGroupedStream } from "./groups.ts";
import type { Fn, Joiner, Named, Produced, Serdes, Stored } from "./options.ts";
import type { GlobalKTable, KTable } from "./table.ts";

/** How two streams are joined: records whose times are close enough meet. */
export interface StreamJoined<K, V, W> extends Serdes<K, V> {
  /** How much earlier the other record may be. */
  readonly beforeMs: number;
  /** How much later the other record may be. */
  readonly afterMs: number;
  /** How long late records are waited for before one goes out without a match. */
  readonly graceMs: number;
  /**
   * Gives a record without a match out at once, not when its time is over: a match
   * that comes later follows it.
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
  /** Holds records back this long, so that the table can catch up; it is versioned. */
  readonly graceMs?: number;
}

/** How a stream is joined with a global table. */
export interface GlobalLookup<K, V, G> extends Named {
  /** The table's key for a record. */
  on(value: V, key: K): G | null;
}

/** Names of branches and their tests, in order; `rest` takes what none has taken. */
export type Branches<K, V, B extends string> = Readonly<
  Record<B, Fn<K, V, boolean> | "rest">
>;

/** Which stores a processor uses. */
export interface ProcessorOptions extends Named {
  readonly stores?: readonly string[];
}

/** A sequence of records. */
export interface KStream<K, V> {
  filter<S extends V>(
    test: (value: V, key: K) => value is S,
    options?: Named,
  ): KStream<K, S>;
  filter(test: Fn<K, V, boolean>, options?: Named): KStream<K, V>;
  filterNot(test: Fn<K, V, boolean>, options?: Named): KStream<K, V>;
  map<K2, V2>(
    to: Fn<K, V, readonly [K2, V2]>,
    options?: Named,
  ): KStream<K2, V2>;
  mapValues<V2>(to: Fn<K, V, V2>, options?: Named): KStream<K, V2>;
  flatMap<K2, V2>(
    to: Fn<K, V, Iterable<readonly [K2, V2]>>,
    options?: Named,
  ): KStream<K2, V2>;
  flatMapValues<V2>(
    to: Fn<K, V, Iterable<V2>>,
    options?: Named,
  ): KStream<K, V2>;
  selectKey<K2>(to: Fn<K, V, K2>, options?: Named): KStream<K2, V>;
  /** Does something with each record, and hands it on. */
  peek(use: Fn<K, V, void>, options?: Named): KStream<K, V>;
  /** Does something with each record, and ends there. */
  forEach(use: Fn<K, V, void>, options?: Named): void;
  /** Records of both, as they come. */
  merge(other: KStream<K, V>, options?: Named): KStream<K, V>;
  /** Each record goes to the first branch whose test is true. */
  split<B extends string>(
    branches: Branches<K, V, B>,
    options?: Named,
  ): Record<B, KStream<K, V>>;
  /** Sends all records through a topic of the application's own. */
  repartition(
    options?: Produced<K, V> & { readonly partitions?: number },
  ): KStream<K, V>;
  to(topic: string | Fn<K, V, string>, options?: Produced<K, V>): void;
  /** The latest value of each key; null deletes. */
  toTable(options?: Stored<K, NonNullable<V>>): KTable<K, NonNullable<V>>;
  groupByKey(options?: Serdes<K, V>): KGroupedStream<K, V>;
  groupBy<K2>(
    to: Fn<K, V, K2>,
    options?: Serdes<K2, V>,
  ): KGroupedStream<K2, V>;

  join<W, O>(
    other: KStream<K, W>,
    join: Joiner<K, V, W, O>,
    options: StreamJoined<K, V, W>,
  ): KStream<K, O>;
  join<W, O>(
    table: KTable<K, W>,
    join: Joiner<K, V, W, O>,
    options?: TableLookup<K, V>,
  ): KStream<K, O>;
  join<G, W, O>(
    table: GlobalKTable<G, W>,
    join: Joiner<K, V, W, O>,
    options: GlobalLookup<K, V, G>,
  ): KStream<K, O>;
  /** As `join`, with null where the other side has nothing. */
  leftJoin<W, O>(
    other: KStream<K, W>,
    join: Joiner<K, V, W | null, O>,
    options: StreamJoined<K, V, W>,
  ): KStream<K, O>;
  leftJoin<W, O>(
    table: KTable<K, W>,
    join: Joiner<K, V, W | null, O>,
    options?: TableLookup<K, V>,
  ): KStream<K, O>;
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

  /** Runs a processor; each task makes its own. */
  process<K2, V2>(
    make: () => Processor<K, V, K2, V2>,
    options?: ProcessorOptions,
  ): KStream<K2, V2>;
  /** As `process`, for one that keeps all keys as they are. */
  processValues<V2>(
    make: () => Processor<K, V, K, V2>,
    options?: ProcessorOptions,
  ): KStream<K, V2>;
}
