// Several streams that are aggregated into one aggregate: each has its own operator,
// and they share a store.

import type { Cogrouped, Fold, KGroupedStream, KTable } from "../api.ts";
import { aggregateStream } from "../operators/aggregate_stream.ts";
import { passThrough } from "../operators/stateless.ts";
import { storedValues } from "../operators/value_source.ts";
import { serdes } from "../serdes.ts";
import { originOf } from "./aggregations.ts";
import { checkOptions, requireFunctions } from "./check_options.ts";
import type { BuilderContext } from "./context.ts";
import { GraphNode } from "./graph.ts";
import { type Any, groupOf, type GroupPart } from "./parts.ts";
import { makeRepartition } from "./repartition.ts";
import { tableStore, windowedStore } from "./stored.ts";
import {
  type AnyAggregation,
  type AnyWindows,
  type Windowing,
  windowingOf,
} from "./windowings.ts";

const AGGREGATE = "COGROUPKSTREAM-AGGREGATE-";
const MERGE = "COGROUPKSTREAM-MERGE-";

interface Member {
  readonly group: GroupPart;
  readonly add: Fold<Any, Any, Any>;
}

class Cogroup implements Cogrouped<Any, Any> {
  readonly #context: BuilderContext;
  readonly #members: readonly Member[];
  /** The parent node of each group, once an aggregation has needed it. */
  readonly #parents = new Map<GroupPart, GraphNode>();

  constructor(context: BuilderContext, members: readonly Member[]) {
    this.#context = context;
    this.#members = members;
  }

  cogroup(
    group: KGroupedStream<Any, Any>,
    add: Fold<Any, Any, Any>,
  ): Cogrouped<Any, Any> {
    const member = { group: groupOf(group), add };
    return new Cogroup(this.#context, [...this.#members, member]);
  }

  aggregate(options: Omit<AnyAggregation, "add">): KTable<Any, Any> {
    return this.#fold(null, options);
  }

  windowedBy(windows: AnyWindows): Any {
    const windowing = windowingOf(windows);
    return {
      aggregate: (options: Omit<AnyAggregation, "add">) =>
        this.#fold(windowing, options),
    };
  }

  #fold(
    windowing: Windowing | null,
    options: Omit<AnyAggregation, "add">,
  ): KTable<Any, Any> {
    checkOptions("aggregate", options);
    requireFunctions(options, "from");
    if (windowing?.needs.of === "session") requireFunctions(options, "merge");
    const { graph } = this.#context;
    const store = options.store ?? graph.numberedStore(AGGREGATE);
    const key = options.key ??
      this.#members.find(({ group }) => group.key !== undefined)?.group.key;
    const types = { key, value: options.value };
    const old = { sendsOld: false };
    this.#repartition(store);
    const steps = this.#members.map(({ group, add }, index) => {
      const name = graph.named(
        options.name,
        AGGREGATE,
        `-cogroup-agg-${index}`,
      );
      const { from, merge = add } = options;
      const folding = { store, from, add, merge };
      const make = windowing === null
        ? aggregateStream(folding, old)
        : windowing.make(folding, old);
      const node = new GraphNode(name, (topology, parents) => {
        topology.addProcessor(name, make, parents);
        if (index > 0) topology.connect(name, [store]);
        else {
          const draft = windowing === null
            ? tableStore(graph, name, store, types, options)
            : windowedStore(
              graph,
              name,
              store,
              types,
              options,
              windowing.needs,
            );
          topology.addStore(draft, [name]);
        }
      });
      node.isVersioned = windowing === null && options.kind === "versioned";
      node.graceMs = windowing?.graceMs ?? null;
      return graph.add([this.#parents.get(group)!], node);
    });
    const name = graph.named(options.name, MERGE, "-cogroup-merge");
    const merge = new GraphNode(name, (topology, parents) => {
      topology.addProcessor(name, passThrough(), parents);
    });
    graph.add(steps, merge);
    const values = windowing === null
      ? storedValues(store)
      : windowing.values(store);
    return this.#context.table({
      name,
      key: windowing === null
        ? key
        : windowing.keys(graph.serdesOf(name, key, serdes.bytes).key),
      value: options.value,
      sources: new Set([name]),
      node: merge,
      origin: originOf(old, values),
    });
  }

  /** Repartitions the records whose keys have changed. */
  #repartition(store: string): void {
    const { graph } = this.#context;
    for (const { group } of this.#members) {
      if (!group.needsRepartition) {
        this.#parents.set(group, group.node);
        continue;
      }
      const { key, value } = group;
      const base = group.topicName ?? store;
      const made = makeRepartition(graph, base, { key, value, canMerge: true });
      if (this.#parents.has(group)) continue;
      this.#parents.set(group, graph.add([group.node], made));
    }
    const sources = this.#members.flatMap(({ group }) => [...group.sources]);
    graph.topology.copartition([...new Set(sources)]);
  }
}

export function makeCogroup<A>(
  context: BuilderContext,
  members: readonly Member[],
): Cogrouped<Any, A> {
  return new Cogroup(context, members);
}
