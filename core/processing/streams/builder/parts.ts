// The builder's internal view of a stream or table, behind the object that a program
// holds.

import type { GlobalKTable, KGroupedStream, KStream, KTable } from "../api.ts";
import type { ValueSource } from "../operators/value_source.ts";
import type { AnySerde, GraphNode } from "./graph.ts";
import type { RepartitionNode } from "./repartition.ts";
import type { TableSourceState } from "../operators/table_source.ts";

// deno-lint-ignore no-explicit-any
export type Any = any;

/** A stream. */
export interface StreamPart {
  readonly name: string;
  readonly key?: AnySerde;
  readonly value?: AnySerde;
  /** The nodes whose topics determine the partitioning of its records. */
  readonly sources: ReadonlySet<string>;
  /** Whether keys have changed since they were partitioned. */
  readonly needsRepartition: boolean;
  readonly node: GraphNode;
  /** The last one that a join has added. */
  repartition?: RepartitionNode;
}

/** The operator that a table comes from. */
export interface TableOrigin {
  /** Set if the table is read from a topic or a stream. */
  readonly source?: TableSourceState;
  /** Makes the table's values available for lookups, which may require a store. */
  values(): ValueSource;
  /**
   * Makes it forward old values too.
   *
   * @param force Whether to add a store if one is required.
   * @returns Whether it forwards old values.
   */
  sendOld(force: boolean): boolean;
}

/** A table. */
export interface TablePart {
  readonly name: string;
  readonly key?: AnySerde;
  readonly value?: AnySerde;
  readonly sources: ReadonlySet<string>;
  readonly origin: TableOrigin;
  readonly node: GraphNode;
}

/** A stream's records by key. */
export interface GroupPart {
  readonly name: string;
  readonly key?: AnySerde;
  readonly value?: AnySerde;
  readonly sources: ReadonlySet<string>;
  readonly needsRepartition: boolean;
  readonly node: GraphNode;
  /** The name that was given, which its repartition topic gets. */
  readonly topicName?: string;
  /** The first aggregation's repartition node, which later ones share if it is named. */
  repartition?: RepartitionNode;
}

/** A table that every instance holds in full. */
export interface GlobalPart {
  readonly store: string;
}

const parts = new WeakMap<object, unknown>();

/** Associates a public object with its internal part. */
export function keepPart<T extends object>(object: T, part: unknown): T {
  parts.set(object, part);
  return object;
}

function partOf<P>(object: object, what: string): P {
  const part = parts.get(object);
  if (part === undefined) {
    throw new TypeError(`expected ${what} created by a builder`);
  }
  return part as P;
}

export function streamOf(stream: KStream<Any, Any>): StreamPart {
  return partOf(stream, "a stream");
}

export function tableOf(table: KTable<Any, Any>): TablePart {
  return partOf(table, "a table");
}

export function groupOf(group: KGroupedStream<Any, Any>): GroupPart {
  return partOf(group, "a grouped stream");
}

export function globalOf(table: GlobalKTable<Any, Any>): GlobalPart {
  return partOf(table, "a global table");
}

/** The kind of the other side of a stream's join. */
export function joinedWith(
  other: KStream<Any, Any> | KTable<Any, Any> | GlobalKTable<Any, Any>,
): "stream" | "table" | "globalTable" {
  const part = partOf<object>(other, "a stream or a table");
  if ("needsRepartition" in part) return "stream";
  return "origin" in part ? "table" : "globalTable";
}
