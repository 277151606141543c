// The steps that create a table from a topic or a stream.

import type { Consumed, KTable, Stored } from "../api.ts";
import {
  tableSource,
  type TableSourceState,
} from "../operators/table_source.ts";
import { storedValues } from "../operators/value_source.ts";
import type { Changelog } from "../topology/plan.ts";
import { planStore } from "../topology/store_plans.ts";
import { type Graph, GraphNode } from "./graph.ts";
import {
  type Any,
  type StreamPart,
  tableOf,
  type TableOrigin,
  type TablePart,
} from "./parts.ts";
import { makeRepartition } from "./repartition.ts";
import { tableStore } from "./stored.ts";
import {
  historyValues,
  type LookupOptions,
} from "../operators/lookup_by_time.ts";

/** The step of a table that is read from a topic. */
export class TableSourceNode extends GraphNode {
  /** Whether the topic serves as the store's changelog, too. */
  reusesTopic = false;
}

/** A table whose store exists only if it is needed. */
export function sourceOrigin(state: TableSourceState): TableOrigin {
  return {
    source: state,
    values() {
      state.isStored = true;
      return state.history
        ? historyValues(state.store, state.history)
        : storedValues(state.store);
    },
    sendOld(force) {
      if (!force && !state.isStored) return false;
      state.isStored = true;
      state.sendsOld = true;
      return true;
    },
  };
}

/** Adds a table of a topic. */
export function addTable(
  graph: Graph,
  topic: string,
  options: Consumed<Any, Any> & Stored<Any, Any>,
): TablePart {
  const store = options.store ?? graph.numberedStore(`${topic}-`);
  const source = graph.named(options.name, "KSTREAM-SOURCE-", "-source");
  const name = graph.named(options.name, "KTABLE-SOURCE-");
  const state = {
    store,
    isStored: options.store !== undefined,
    sendsOld: false,
  };
  const node: TableSourceNode = new TableSourceNode(name, (topology) => {
    const serdes = graph.serdesOf(source, options.key, options.value);
    topology.addSource(source, topic, { ...serdes, ...readingOf(options) });
    topology.addProcessor(name, tableSource(state), [source]);
    if (!state.isStored) return;
    const plan = planStore(tableStore(graph, name, store, serdes, options));
    const changelog: Changelog = { topic, isSource: true, config: {} };
    topology.addStore(node.reusesTopic ? { ...plan, changelog } : plan, [name]);
  });
  node.isVersioned = options.kind === "versioned";
  graph.add([graph.root], node);
  return {
    name,
    key: options.key,
    value: options.value,
    sources: new Set([source]),
    origin: sourceOrigin(state),
    node,
  };
}

/** Adds a global table; returns its store's name. */
export function addGlobalTable(
  graph: Graph,
  topic: string,
  options: Consumed<Any, Any> & Stored<Any, Any>,
): string {
  const store = options.store ?? graph.numberedStore(`${topic}-`);
  const source = graph.named(options.name, "KSTREAM-SOURCE-", "-source");
  const name = graph.named(options.name, "KTABLE-SOURCE-");
  const state = { store, isStored: true, sendsOld: false };
  graph.add(
    [graph.root],
    new GraphNode(name, (topology) => {
      const serdes = graph.serdesOf(source, options.key, options.value);
      topology.addGlobalStore(
        tableStore(graph, name, store, serdes, options),
        { name: source, topic, ...serdes, ...readingOf(options) },
        name,
        tableSource(state),
      );
    }),
  );
  return store;
}

/** Adds a table of a stream's records. */
export function addStreamTable(
  graph: Graph,
  stream: StreamPart,
  options: Stored<Any, Any> = {},
): TablePart {
  const name = graph.named(options.name, "KSTREAM-TOTABLE-");
  const store = options.store ?? graph.numberedStore("KSTREAM-TOTABLE-");
  const key = options.key ?? stream.key;
  const value = options.value ?? stream.value;
  const state: TableSourceState = {
    store,
    isStored: options.store !== undefined,
    sendsOld: false,
  };
  let { node: parent, sources } = stream;
  if (stream.needsRepartition) {
    const made = makeRepartition(graph, name, { key, value, canMerge: true });
    parent = graph.add([parent], made);
    sources = new Set([made.name]);
  }
  const node = new GraphNode(name, (topology, parents) => {
    topology.addProcessor(name, tableSource(state), parents);
    if (!state.isStored) return;
    const types = { key, value };
    const draft = tableStore(graph, name, store, types, options);
    topology.addStore(
      state.isUncached ? { ...draft, hasCache: false } : draft,
      [name],
    );
    if (state.history === undefined) return;
    topology.addStore({
      name: state.history.store,
      of: "history",
      key: draft.key,
      value: draft.value,
      retentionMs: state.history.retentionMs,
    }, [name]);
  });
  node.isVersioned = options.kind === "versioned";
  graph.add([parent], node);
  return { name, key, value, sources, origin: sourceOrigin(state), node };
}

/** Has the next join with a table of `toTable` look up its rows by time. */
export function keepHistory(
  table: KTable<Any, Any>,
  options: LookupOptions,
): void {
  tableOf(table).origin.source!.history = options;
}

/** Turns off the cache of a table of `toTable`, which would merge the changes of a key. */
export function forwardEveryChange(table: KTable<Any, Any>): void {
  tableOf(table).origin.source!.isUncached = true;
}

/** The source options that a topology keeps. */
export function readingOf({ reset, timestamp }: Consumed<Any, Any>) {
  return { reset: reset ?? null, timestamp: timestamp ?? null };
}
