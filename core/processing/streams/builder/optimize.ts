// Rewrites the steps before they are written. Some rewrites always apply: streams of
// the same topic share a source, records without a key are dropped before topics that
// do not need them, and operators learn whether their table is versioned. The optional
// ones save topics and stores, and so change their names.
//
// Source: Kafka Streams developer guide, "topology.optimization"; KIP-295, KIP-962.

import { TopologyError } from "../topology/topology_error.ts";
import { type Graph, GraphNode } from "./graph.ts";
import { makeRepartition, RepartitionNode } from "./repartition.ts";
import { KeptSideNode, StreamJoinNode } from "./stream_joins.ts";
import { StreamSourceNode } from "./stream_source.ts";
import { TableSourceNode } from "./table_sources.ts";

/** Prepares all steps. */
export function prepare(graph: Graph, optimizes: boolean): void {
  mergeSources(graph);
  if (optimizes) {
    for (const node of graph.nodes) {
      if (node instanceof TableSourceNode) node.reusesTopic = true;
    }
    mergeRepartitions(graph);
    joinWithSelves(graph.root, new Set());
  }
  dropNullKeys(graph);
  tellVersions(graph);
}

function mergeSources(graph: Graph): void {
  const byTopic = new Map<string, StreamSourceNode>();
  for (const node of [...graph.root.children]) {
    if (!(node instanceof StreamSourceNode)) continue;
    const { topics } = node;
    const keys = topics instanceof RegExp ? [String(topics)] : topics;
    for (const key of keys) {
      const known = byTopic.get(key);
      if (known === undefined) byTopic.set(key, node);
      else if (known !== node) mergeSource(graph, known, node, key);
    }
  }
}

function mergeSource(
  graph: Graph,
  known: StreamSourceNode,
  node: StreamSourceNode,
  topic: string,
): void {
  const problem = String(known.topics) !== String(node.topics)
    ? "together with different other topics"
    : known.reset !== node.reset
    ? "with different values of reset"
    : null;
  if (problem !== null) {
    throw new TopologyError(
      `${node.name}: ${topic} is read twice, ${problem}; read it once and use ` +
        "the stream twice",
    );
  }
  for (const child of [...node.children]) {
    node.removeChild(child);
    known.addChild(child);
  }
  graph.root.removeChild(node);
  graph.topology.replaceCopartitioned(node.name, known.name);
}

/** The first step from a node upwards that passes a test, as Kafka Streams looks for it. */
function findUpwards(
  node: GraphNode,
  test: (node: GraphNode) => boolean,
): GraphNode | null {
  if (test(node)) return node;
  let found: GraphNode | null = null;
  for (const parent of node.parents) {
    if (test(parent)) return parent;
    found = findUpwards(parent, test);
  }
  return found;
}

type Repartitions = Map<GraphNode, Set<RepartitionNode>>;

/** Merges the repartition topics that follow one key change. */
function mergeRepartitions(graph: Graph): void {
  for (const [changer, repartitions] of repartitionsOf(graph)) {
    const [first] = repartitions;
    if (first === undefined) continue;
    const all = [...repartitions];
    const single = makeRepartition(graph, first.topic, {
      key: all.find(({ options }) => options.key)?.options.key,
      value: all.find(({ options }) => options.value)?.options.value,
    });
    single.priority = changer.priority;
    for (const repartition of all) {
      const child = findUpwards(
        repartition,
        (node) => node.parents.has(changer),
      )!;
      single.addChild(child);
      changer.removeChild(child);
      for (const next of [...repartition.children]) {
        for (const parent of repartition.parents) parent.addChild(next);
      }
      for (const parent of [...repartition.parents]) {
        parent.removeChild(repartition);
      }
      for (const next of [...repartition.children]) {
        repartition.removeChild(next);
      }
      graph.topology.replaceCopartitioned(repartition.name, single.name);
    }
    changer.addChild(single);
  }
}

/** The repartition topics that follow each key change. */
function repartitionsOf(graph: Graph): Repartitions {
  const found: Repartitions = new Map();
  for (const node of graph.nodes) {
    if (node.changesKey) found.set(node, new Set());
    else if (node instanceof RepartitionNode && node.options.canMerge) {
      const changer = findUpwards(node, (other) => other.changesKey);
      const change = findUpwards(
        node,
        (other) => other.changesKey || other.changesValue,
      );
      if (changer !== null && changer === change) found.get(changer)!.add(node);
    }
  }
  const merged = new Set<GraphNode>();
  for (const merge of graph.nodes) {
    if (!merge.isMerge) continue;
    const changers = [...found].filter(([changer, repartitions]) =>
      [...repartitions].every((repartition) =>
        findUpwards(repartition, (node) => node.parents.has(merge)) !== null
      ) && findUpwards(merge, (node) => node.parents.has(changer)) !== null
    );
    const all = changers.flatMap(([_, repartitions]) => [...repartitions]);
    for (const [changer] of changers) merged.add(changer);
    found.set(merge, new Set(all));
  }
  for (const changer of merged) found.delete(changer);
  return found;
}

/** Stores a stream that is joined with itself only once. */
function joinWithSelves(node: GraphNode, seen: Set<GraphNode>): void {
  seen.add(node);
  if (node instanceof StreamJoinNode && node.parents.size === 1) {
    const [parent] = node.parents;
    const right = [...parent.children].find((child) =>
      child instanceof KeptSideNode && child.name === node.keeps.right
    );
    if (right !== undefined) {
      parent.removeChild(right);
      node.isSelfJoin = true;
    }
  }
  for (const child of [...node.children]) {
    if (!seen.has(child)) joinWithSelves(child, seen);
  }
}

/** Only left and outer joins downstream accept records without a key. */
function dropNullKeys(graph: Graph): void {
  const seen = new Set<GraphNode>();
  const keeping = new Set<GraphNode>();
  const visit = (node: GraphNode) => {
    if (seen.has(node)) return;
    for (const child of node.children) {
      visit(child);
      if (child.takesNullKeys || keeping.has(child)) keeping.add(node);
    }
    seen.add(node);
  };
  visit(graph.root);
  for (const node of seen) {
    if (node instanceof RepartitionNode) {
      node.dropsNullKeys = !keeping.has(node);
    }
  }
}

function tellVersions(graph: Graph): void {
  const comesFromVersions = (node: GraphNode): boolean =>
    node !== graph.root && [...node.parents].every(isVersioned);
  const isVersioned = (node: GraphNode): boolean =>
    node.isVersioned ?? comesFromVersions(node);
  for (const node of graph.nodes) {
    for (const parent of node.parents) {
      if (node.onVersionedParent !== null && isVersioned(parent)) {
        node.onVersionedParent(parent.name);
      }
    }
    if (node.isSuppress && comesFromVersions(node)) {
      throw new TopologyError(
        `${node.name}: suppress does not support versioned tables, and this ` +
          "one comes from a versioned store",
      );
    }
  }
}
