// The steps of a foreign-key join of two tables: subscriptions go through one topic,
// responses through another.

import type { ForeignKey, Joiner } from "../api.ts";
import {
  askForeign,
  type ForeignJoin,
  receiveQuestion,
  resendResponse,
  resolveResponse,
  respondToSubscription,
} from "../operators/foreign_key.ts";
import {
  questionSerde,
  responseSerde,
} from "../operators/foreign_key_serdes.ts";
import { tableSource } from "../operators/table_source.ts";
import type { Processor } from "../processor.ts";
import { serdes } from "../serdes.ts";
import { REPARTITION_CONFIG } from "../topology/store_plans.ts";
import { type Graph, GraphNode } from "./graph.ts";
import type { Any, TablePart } from "./parts.ts";
import { tableStore } from "./stored.ts";
import { sourceOrigin } from "./table_sources.ts";

const JOIN = "KTABLE-FK-JOIN-";
const REGISTRATION = `${JOIN}SUBSCRIPTION-REGISTRATION-`;
const PROCESSOR = `${JOIN}SUBSCRIPTION-PROCESSOR-`;
const RESPONSE = `${JOIN}SUBSCRIPTION-RESPONSE-`;
const RESOLVER = `${JOIN}SUBSCRIPTION-RESPONSE-RESOLVER-PROCESSOR-`;
const OUTPUT = `${JOIN}OUTPUT-`;

/** Adds the steps. */
export function addForeignJoin(
  graph: Graph,
  isLeft: boolean,
  left: TablePart,
  right: TablePart,
  join: Joiner<Any, Any, Any, Any>,
  options: ForeignKey<Any, Any, Any, Any>,
): TablePart {
  right.origin.sendOld(true);
  left.origin.sendOld(true);
  const named = (prefix: string, suffix: string) =>
    graph.named(options.name, prefix, suffix);
  const add = (parents: readonly GraphNode[], node: GraphNode) =>
    graph.add(parents, node);
  const step = (
    name: string,
    make: () => Processor<Any, Any, Any, Any>,
    stores: readonly string[],
  ) =>
    new GraphNode(name, (topology, parents) => {
      topology.addProcessor(name, make, parents);
      topology.connect(name, stores);
    });

  const registration = `${
    named(REGISTRATION, "-subscription-registration")
  }-topic`;
  addTopic(graph, registration);
  const ask = named(REGISTRATION, "-subscription-registration-processor");
  const lefts = graph.serdesOf(ask, left.key, left.value);
  const rightSerdes = graph.serdesOf(ask, right.key, right.value);
  const askState = { isVersioned: false };
  const shared: ForeignJoin<Any, Any, Any, Any, Any> = {
    isLeft,
    on: options.on,
    join,
    ...lefts,
    foreignKey: rightSerdes.key,
    questions: "",
  };
  const askNode = step(ask, askForeign(shared, askState), []);
  askNode.onVersionedParent = () => askState.isVersioned = true;
  add([left.node], askNode);
  const question = { key: rightSerdes.key, value: questionSerde(lefts.key) };
  const questionSource = addPassage(graph, [askNode], registration, {
    ...question,
    sink: named("KTABLE-SINK-", "-subscription-registration-sink"),
    source: () => named("KTABLE-SOURCE-", "-subscription-registration-source"),
  });
  graph.topology.copartition([...right.sources, questionSource.name]);

  const questions = named(
    `${JOIN}SUBSCRIPTION-STATE-STORE-`,
    "-subscription-store",
  );
  const join2 = { ...shared, questions };
  add(
    [graph.root],
    new GraphNode(questions, (topology) => {
      const { value } = question;
      topology.addStore({
        name: questions,
        of: "keyValue",
        key: serdes.bytes,
        value,
      });
    }),
  );
  const receive = named(PROCESSOR, "-subscription-receive");
  const receiveNode = step(receive, receiveQuestion(join2), [questions]);
  add([questionSource], receiveNode);
  const rightValues = right.origin.values();
  const responseNode = step(
    named(PROCESSOR, "-subscription-join-foreign"),
    respondToSubscription(rightValues),
    rightValues.stores,
  );
  add([receiveNode], responseNode);
  const againState = { isVersioned: false };
  const againNode = step(
    named(PROCESSOR, "-foreign-join-subscription"),
    resendResponse(join2, againState),
    [questions],
  );
  againNode.onVersionedParent = () => againState.isVersioned = true;
  add([right.node], againNode);

  const response = `${named(RESPONSE, "-subscription-response")}-topic`;
  addTopic(graph, response);
  const responseSource = addPassage(
    graph,
    [responseNode, againNode],
    response,
    {
      key: lefts.key,
      value: responseSerde(rightSerdes.value),
      sink: named("KTABLE-SINK-", "-subscription-response-sink"),
      source: () => named("KTABLE-SOURCE-", "-subscription-response-source"),
      partition: (_key, result) => result.partition,
    },
  );
  const sources = new Set([...left.sources, responseSource.name]);
  graph.topology.copartition([...sources]);
  const leftValues = left.origin.values();
  const resolveNode = step(
    named(RESOLVER, "-subscription-response-resolver"),
    resolveResponse(join2, leftValues),
    leftValues.stores,
  );
  add([responseSource], resolveNode);

  const name = named(OUTPUT, "-result");
  const store = options.store ?? graph.numberedStore(OUTPUT);
  const state = {
    store,
    isStored: options.store !== undefined,
    sendsOld: false,
  };
  const node = new GraphNode(name, (topology, parents) => {
    topology.addProcessor(name, tableSource(state), parents);
    if (!state.isStored) return;
    const types = { key: left.key, value: options.value };
    topology.addStore(tableStore(graph, name, store, types, options), [name]);
  });
  node.isVersioned = options.kind === "versioned";
  add([resolveNode], node);
  return {
    name,
    key: options.key ?? left.key,
    value: options.value,
    sources,
    origin: sourceOrigin(state),
    node,
  };
}

function addTopic(graph: Graph, topic: string): void {
  graph.topology
    .addRepartition({ topic, partitions: null, config: REPARTITION_CONFIG });
}

/** The sink that writes to a topic, and the source that reads it. */
interface Passage {
  readonly key: Any;
  readonly value: Any;
  readonly sink: string;
  readonly source: () => string;
  readonly partition?: (key: Any, value: Any) => number | null;
}

/** Adds a sink and a source; returns the source's step. */
function addPassage(
  graph: Graph,
  parents: readonly GraphNode[],
  topic: string,
  { key, value, sink, source, partition }: Passage,
): GraphNode {
  const sinkNode = new GraphNode(sink, (topology, names) => {
    topology.addSink(sink, topic, names, { key, value, partition });
  });
  for (const parent of parents) graph.add([parent], sinkNode);
  const name = source();
  const sourceNode = new GraphNode(name, (topology) => {
    topology.addSource(name, topic, { key, value });
  });
  return graph.add([sinkNode], sourceNode);
}
