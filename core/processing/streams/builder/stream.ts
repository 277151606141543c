// Streams as programs hold them: each call adds a step to the builder's graph.

import type {
  AsyncMapOptions,
  Branches,
  Fn,
  GlobalKTable,
  Joiner,
  KGroupedStream,
  KStream,
  KTable,
  Named,
  ProcessorOptions,
  Produced,
  Serdes,
  Stored,
  StreamJoined,
} from "../api.ts";
import { mapValuesAsync } from "../operators/map_async.ts";
import {
  filter,
  flatMap,
  flatMapValues,
  forEach,
  map,
  mapValues,
  passThrough,
  peek,
  selectKey,
} from "../operators/stateless.ts";
import type { Processor } from "../processor.ts";
import type { Topology } from "../topology/topology.ts";
import { addBranches } from "./branches.ts";
import { checkOptions } from "./check_options.ts";
import type { BuilderContext } from "./context.ts";
import { checkName, GraphNode, processorNode } from "./graph.ts";
import { type Any, keepPart, streamOf, type StreamPart } from "./parts.ts";
import { addJoin } from "./joins.ts";
import { makeRepartition, partitionOf } from "./repartition.ts";
import type { StreamJoinKind } from "./stream_joins.ts";
import { addStreamTable } from "./table_sources.ts";

type Make = () => Processor<Any, Any, Any, Any>;
type AnyStream = KStream<Any, Any>;

/** What a step does to keys and values, and so which serdes still fit. */
interface StepEffect {
  readonly changesKey?: boolean;
  readonly changesValue?: boolean;
}

class Stream implements KStream<Any, Any> {
  readonly #context: BuilderContext;
  readonly #part: StreamPart;

  constructor(context: BuilderContext, part: StreamPart) {
    this.#context = context;
    this.#part = part;
  }

  filter(test: Fn<Any, Any, boolean>, options?: Named): AnyStream {
    checkOptions("filter", options);
    return this.#step("KSTREAM-FILTER-", filter(test), options);
  }

  filterNot(test: Fn<Any, Any, boolean>, options?: Named): AnyStream {
    checkOptions("filterNot", options);
    return this.#step("KSTREAM-FILTER-", filter(test, false), options);
  }

  map(to: Fn<Any, Any, readonly [Any, Any]>, options?: Named): AnyStream {
    checkOptions("map", options);
    const effect = { changesKey: true, changesValue: true };
    return this.#step("KSTREAM-MAP-", map(to), options, effect);
  }

  mapValues(to: Fn<Any, Any, Any>, options?: Named): AnyStream {
    checkOptions("mapValues", options);
    const effect = { changesValue: true };
    return this.#step("KSTREAM-MAPVALUES-", mapValues(to), options, effect);
  }

  mapValuesAsync(to: Fn<Any, Any, Any>, options?: AsyncMapOptions): AnyStream {
    const make = mapValuesAsync(to, options);
    const effect = { changesValue: true };
    return this.#step("KSTREAM-MAPVALUESASYNC-", make, options, effect);
  }

  flatMap(
    to: Fn<Any, Any, Iterable<readonly [Any, Any]>>,
    options?: Named,
  ): AnyStream {
    checkOptions("flatMap", options);
    const effect = { changesKey: true, changesValue: true };
    return this.#step("KSTREAM-FLATMAP-", flatMap(to), options, effect);
  }

  flatMapValues(to: Fn<Any, Any, Iterable<Any>>, options?: Named): AnyStream {
    checkOptions("flatMapValues", options);
    const make = flatMapValues(to);
    const effect = { changesValue: true };
    return this.#step("KSTREAM-FLATMAPVALUES-", make, options, effect);
  }

  selectKey(to: Fn<Any, Any, Any>, options?: Named): AnyStream {
    checkOptions("selectKey", options);
    const effect = { changesKey: true };
    return this.#step("KSTREAM-KEY-SELECT-", selectKey(to), options, effect);
  }

  peek(use: Fn<Any, Any, void>, options?: Named): AnyStream {
    checkOptions("peek", options);
    return this.#step("KSTREAM-PEEK-", peek(use), options);
  }

  forEach(use: Fn<Any, Any, void>, options?: Named): void {
    checkOptions("forEach", options);
    this.#step("KSTREAM-FOREACH-", forEach(use), options);
  }

  merge(other: AnyStream, options: Named = {}): AnyStream {
    checkOptions("merge", options);
    const { graph } = this.#context;
    const [own, others] = [this.#part, streamOf(other)];
    const name = graph.named(options.name, "KSTREAM-MERGE-");
    const node = processorNode(name, passThrough());
    node.isMerge = true;
    graph.add([own.node, others.node], node);
    return this.#context.stream({
      name,
      key: own.key === others.key ? own.key : undefined,
      value: own.value === others.value ? own.value : undefined,
      sources: new Set([...own.sources, ...others.sources]),
      needsRepartition: own.needsRepartition || others.needsRepartition,
      node,
    });
  }

  split<B extends string>(
    branches: Branches<Any, Any, B>,
    options: Named = {},
  ): Record<B, AnyStream> {
    checkOptions("split", options);
    return addBranches(this.#context, this.#part, branches, options);
  }

  repartition(
    options: Produced<Any, Any> & { readonly partitions?: number } = {},
  ): AnyStream {
    checkOptions("repartition", options);
    const { graph } = this.#context;
    const base = options.name ?? graph.numbered("KSTREAM-REPARTITION-");
    const key = options.key ?? this.#part.key;
    const value = options.value ?? this.#part.value;
    const node = makeRepartition(graph, base, {
      key,
      value,
      partitions: options.partitions,
      partition: options.partition,
    });
    graph.add([this.#part.node], node);
    return this.#context.stream({
      name: node.name,
      key,
      value,
      sources: new Set([node.name]),
      needsRepartition: false,
      node,
    });
  }

  to(
    topic: string | Fn<Any, Any, string>,
    options: Produced<Any, Any> = {},
  ): void {
    checkOptions("to", options);
    const { graph } = this.#context;
    const name = graph.named(options.name, "KSTREAM-SINK-");
    const write = (topology: Topology, parents: readonly string[]) => {
      const key = options.key ?? this.#part.key;
      const value = options.value ?? this.#part.value;
      const serdes = graph.serdesOf(name, key, value);
      const partition = options.partition ?? partitionOf(serdes.key);
      topology.addSink(name, topic, parents, { ...serdes, partition });
    };
    graph.add([this.#part.node], new GraphNode(name, write));
  }

  toTable(options?: Stored<Any, Any>): KTable<Any, Any> {
    checkOptions("toTable", options);
    const { graph } = this.#context;
    return this.#context.table(addStreamTable(graph, this.#part, options));
  }

  groupByKey(options: Serdes<Any, Any> = {}): KGroupedStream<Any, Any> {
    checkOptions("groupByKey", options);
    const { key, value, repartition: _, ...part } = this.#part;
    return this.#context.group({
      ...part,
      key: options.key ?? key,
      value: options.value ?? value,
      topicName: options.name,
    });
  }

  groupBy(
    to: Fn<Any, Any, Any>,
    options: Serdes<Any, Any> = {},
  ): KGroupedStream<Any, Any> {
    checkOptions("groupBy", options);
    const { graph } = this.#context;
    const name = graph.named(options.name, "KSTREAM-KEY-SELECT-");
    const node = processorNode(name, selectKey(to));
    node.changesKey = true;
    graph.add([this.#part.node], node);
    return this.#context.group({
      name,
      key: options.key,
      value: options.value ?? this.#part.value,
      sources: this.#part.sources,
      needsRepartition: true,
      node,
      topicName: options.name,
    });
  }

  join(other: Any, join: Joiner<Any, Any, Any, Any>, options?: Any): AnyStream {
    checkOptions("join", options);
    return this.#join("inner", other, join, options);
  }

  leftJoin(
    other: Any,
    join: Joiner<Any, Any, Any, Any>,
    options?: Any,
  ): AnyStream {
    checkOptions("leftJoin", options);
    return this.#join("left", other, join, options);
  }

  outerJoin(
    other: AnyStream,
    join: Joiner<Any, Any, Any, Any>,
    options: StreamJoined<Any, Any, Any>,
  ): AnyStream {
    checkOptions("outerJoin", options);
    return this.#join("outer", other, join, options);
  }

  process(make: Make, options?: ProcessorOptions): AnyStream {
    checkOptions("process", options);
    const effect = { changesKey: true, changesValue: true };
    return this.#process("KSTREAM-PROCESSOR-", make, options, effect);
  }

  processValues(make: Make, options?: ProcessorOptions): AnyStream {
    checkOptions("processValues", options);
    const effect = { changesValue: true };
    return this.#process("KSTREAM-PROCESSVALUES-", make, options, effect);
  }

  /** Adds a step of one processor. */
  #step(
    prefix: string,
    make: Make,
    options: Named = {},
    effect: StepEffect = {},
  ): AnyStream {
    const name = this.#context.graph.named(options.name, prefix);
    return this.#after(processorNode(name, make), effect);
  }

  #process(
    prefix: string,
    make: Make,
    { name: given, stores = [] }: ProcessorOptions = {},
    effect: StepEffect,
  ): AnyStream {
    const { graph } = this.#context;
    // Kafka Streams numbers these only if they have no name.
    const name = given === undefined
      ? graph.numbered(prefix)
      : checkName(given);
    const node = new GraphNode(name, (topology, parents) => {
      topology.addProcessor(name, make, parents);
      topology.connect(name, stores);
    });
    const stream = this.#after(node, effect);
    // Kafka Streams' optimizer ignores processors.
    node.changesKey = false;
    node.changesValue = false;
    return stream;
  }

  #after(
    node: GraphNode,
    { changesKey = false, changesValue = false }: StepEffect,
  ): AnyStream {
    node.changesKey = changesKey;
    node.changesValue = changesValue && !changesKey;
    this.#context.graph.add([this.#part.node], node);
    const { key, value, needsRepartition, sources } = this.#part;
    return this.#context.stream({
      name: node.name,
      key: changesKey ? undefined : key,
      value: changesValue ? undefined : value,
      sources,
      needsRepartition: needsRepartition || changesKey,
      node,
    });
  }

  #join(
    kind: StreamJoinKind,
    other: AnyStream | KTable<Any, Any> | GlobalKTable<Any, Any>,
    join: Joiner<Any, Any, Any, Any>,
    options: Any,
  ): AnyStream {
    const { graph } = this.#context;
    return this.#context.stream(
      addJoin(graph, kind, this.#part, other, join, options),
    );
  }
}

export function makeStream(
  context: BuilderContext,
  part: StreamPart,
): AnyStream {
  return keepPart(new Stream(context, part), part);
}
