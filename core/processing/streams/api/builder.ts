// The builder, which creates streams and tables.

import type { Topology } from "../topology/topology.ts";
import type { Consumed, Stored } from "./options.ts";
import type { GlobalKTable, KStream, KTable } from "./operators.ts";

/** A store that processors share. */
export interface StoreOptions<K, V> extends Stored<K, V> {
  readonly store: string;
  readonly of: "keyValue" | "window" | "session";
  /** Length of a window store's windows. */
  readonly sizeMs?: number;
  /** Whether a window may hold the same key several times. */
  readonly duplicates?: boolean;
}

/** How a topology is put together. */
export interface BuildOptions {
  /**
   * Shares topics and stores between operators where possible. This changes their
   * names.
   */
  readonly optimize?: boolean;
  /** Rejects topics with generated names, which change when operators are added. */
  readonly named?: boolean;
}

/** Creates streams and tables. */
export interface StreamsBuilder<DK, DV> {
  /** Reads one or more topics as a stream of records. */
  stream<K = DK, V = DV>(
    topics: string | readonly string[] | RegExp,
    options?: Consumed<K, V>,
  ): KStream<K, V>;
  /** Reads a topic as a table with the latest value of each key. */
  table<K = DK, V = DV>(
    topic: string,
    options?: Consumed<K, V> & Stored<K, V>,
  ): KTable<K, V>;
  /** Reads all partitions of a topic into a table on every instance. */
  globalTable<K = DK, V = DV>(
    topic: string,
    options?: Consumed<K, V> & Stored<K, V>,
  ): GlobalKTable<K, V>;
  /** Adds a store for processors. */
  store<K, V>(options: StoreOptions<K, V>): this;
  /**
   * Returns the topology, for `createStreams` or `testDriver`.
   *
   * @throws {TopologyError} If the topology is invalid.
   */
  build(options?: BuildOptions): Topology;
}
