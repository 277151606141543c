// Rows of a table by another key, and their aggregates.

import type {
  Fold,
  KGroupedTable,
  KTable,
  Stored,
  TableAggregation,
} from "../api.ts";
import { reducing } from "../operators/aggregate_stream.ts";
import { aggregateTable } from "../operators/aggregate_table.ts";
import { updateSerde } from "../operators/update_serde.ts";
import { storedValues } from "../operators/value_source.ts";
import { serdes } from "../serdes.ts";
import { REPARTITION_CONFIG } from "../topology/store_plans.ts";
import { originOf } from "./aggregations.ts";
import { checkOptions, requireFunctions } from "./check_options.ts";
import type { BuilderContext } from "./context.ts";
import { type AnySerde, checkName, type Graph, GraphNode } from "./graph.ts";
import type { Any } from "./parts.ts";
import { tableStore } from "./stored.ts";

const AGGREGATE = "KTABLE-AGGREGATE-";
const REDUCE = "KTABLE-REDUCE-";

/** Rows with new keys. */
export interface RegroupedPart {
  readonly key?: AnySerde;
  readonly value?: AnySerde;
  readonly node: GraphNode;
  readonly topicName?: string;
}

class GroupedTable implements KGroupedTable<Any, Any> {
  readonly #context: BuilderContext;
  readonly #part: RegroupedPart;
  /** The first aggregation's repartition node, which later ones share if the topic is named. */
  #repartition: GraphNode | null = null;

  constructor(context: BuilderContext, part: RegroupedPart) {
    this.#context = context;
    this.#part = part;
  }

  count(options: Stored<Any, number> = {}): KTable<Any, number> {
    checkOptions("count", options);
    return this.#fold(AGGREGATE, {
      value: serdes.long,
      ...options,
      from: () => 0,
      add: (count) => count + 1,
      subtract: (count) => count - 1,
    });
  }

  reduce(
    add: Fold<Any, Any, Any>,
    subtract: Fold<Any, Any, Any>,
    options: Stored<Any, Any> = {},
  ): KTable<Any, Any> {
    checkOptions("reduce", options);
    return this.#fold(REDUCE, {
      value: this.#part.value,
      ...options,
      from: () => null,
      add: reducing(add),
      subtract,
    });
  }

  aggregate<A>(options: TableAggregation<Any, Any, A>): KTable<Any, A> {
    checkOptions("aggregate", options);
    requireFunctions(options, "from", "add", "subtract");
    return this.#fold(AGGREGATE, options);
  }

  #fold(
    prefix: string,
    options: TableAggregation<Any, Any, Any>,
  ): KTable<Any, Any> {
    const { graph } = this.#context;
    const store = options.store ?? graph.numberedStore(AGGREGATE);
    const sink = graph.named(options.name, "KSTREAM-SINK-", "-sink");
    const source = graph.named(options.name, "KSTREAM-SOURCE-", "-source");
    const name = graph.named(options.name, prefix);
    const topic = checkName(`${this.#part.topicName ?? store}-repartition`);
    if (this.#repartition === null || this.#part.topicName === undefined) {
      this.#repartition = passage(graph, this.#part, { topic, sink, source });
    }
    graph.add([this.#part.node], this.#repartition);
    const { from, add, subtract } = options;
    const old = { sendsOld: false };
    const key = options.key ?? this.#part.key;
    const make = aggregateTable({ store, from, add, subtract }, old);
    const node = new GraphNode(name, (topology, parents) => {
      const types = { key, value: options.value };
      topology.addProcessor(name, make, parents);
      topology.addStore(tableStore(graph, name, store, types, options), [name]);
    });
    node.isVersioned = options.kind === "versioned";
    graph.add([this.#repartition], node);
    return this.#context.table({
      name,
      key,
      value: options.value,
      sources: new Set([source]),
      node,
      origin: originOf(old, storedValues(store)),
    });
  }
}

/** The repartition topic that sends rows to the tasks of their new keys. */
function passage(
  graph: Graph,
  part: RegroupedPart,
  { topic, sink, source }: { topic: string; sink: string; source: string },
): GraphNode {
  return new GraphNode(source, (topology, parents) => {
    const { key, value } = graph.serdesOf(sink, part.key, part.value);
    const types = { key, value: updateSerde(value) };
    topology
      .addRepartition({ topic, partitions: null, config: REPARTITION_CONFIG });
    topology.addSink(sink, topic, parents, types);
    topology.addSource(source, topic, types);
  });
}

export function makeGroupedTable(
  context: BuilderContext,
  part: RegroupedPart,
): KGroupedTable<Any, Any> {
  return new GroupedTable(context, part);
}
