// A topology as text, as Kafka Streams prints it, including the order of its nodes:
// people compare the two to see whether one application can take over from the other.
//
// Nodes are sorted by the number of those that depend on them, then by name; but that
// number is still growing while the lists of neighbours are put together, and Java's
// collections keep the order of the moment. Hence their own orders here.
//
// Source: documentation of org.apache.kafka.streams.TopologyDescription; the order was
// found by comparison with what it prints.

import { inHashOrder } from "../java/hash_set.ts";
import { JavaTreeSet } from "../java/tree_set.ts";
import type { GlobalTable, Subtopology, TopologyNode } from "./plan.ts";

interface Described {
  readonly node: TopologyNode;
  /** Counts the node and all nodes that depend on it. */
  size: number;
  readonly parents: JavaTreeSet<Described>;
  readonly children: JavaTreeSet<Described>;
}

function compareNodes(a: Described, b: Described): number {
  if (a === b) return 0;
  if (a.size !== b.size) return b.size - a.size;
  return a.node.name < b.node.name ? -1 : 1;
}

function addSize(described: Described, more: number): void {
  described.size += more;
  for (const parent of described.parents) addSize(parent, more);
}

function parentsOf(node: TopologyNode): readonly string[] {
  return node.kind === "source" ? [] : node.parents;
}

function describeNodes(nodes: readonly TopologyNode[]): Described[] {
  const byName = new Map(nodes.map((node): [string, Described] => [node.name, {
    node,
    size: 1,
    parents: new JavaTreeSet(compareNodes),
    children: new JavaTreeSet(compareNodes),
  }]));
  const names = inHashOrder(inHashOrder(byName.keys()));
  for (const name of names) {
    const described = byName.get(name)!;
    for (const parentName of parentsOf(described.node)) {
      const parent = byName.get(parentName)!;
      described.parents.add(parent);
      parent.children.add(described);
      addSize(parent, described.size);
    }
  }
  return names.map((name) => byName.get(name)!).sort(compareNodes);
}

function namesOf(neighbours: JavaTreeSet<Described>): string {
  const names = [...neighbours].map(({ node }) => node.name);
  return names.length === 0 ? "none" : names.join(", ");
}

function topicsOf(topics: readonly string[] | RegExp): string {
  return topics instanceof RegExp
    ? topics.source
    : `[${inHashOrder(topics).join(", ")}]`;
}

/** First line of a node: what it is, and what it reads, keeps or writes. */
function headOf(node: TopologyNode): string {
  if (node.kind === "source") {
    return `Source: ${node.name} (topics: ${topicsOf(node.topics)})`;
  }
  if (node.kind === "processor") {
    const stores = inHashOrder(node.stores).join(", ");
    return `Processor: ${node.name} (stores: [${stores}])`;
  }
  return typeof node.topic === "string"
    ? `Sink: ${node.name} (topic: ${node.topic})`
    : `Sink: ${node.name} (extractor class: function)`;
}

function formatNode({ node, parents, children }: Described): string {
  const lines = [headOf(node)];
  if (node.kind !== "sink") lines.push(`      --> ${namesOf(children)}`);
  if (node.kind !== "source") lines.push(`      <-- ${namesOf(parents)}`);
  return lines.join("\n");
}

function formatSubtopology({ id, nodes }: Subtopology): string {
  const texts = describeNodes(nodes).map((node) => `    ${formatNode(node)}\n`);
  return `Sub-topology: ${id}\n${texts.join("")}\n`;
}

function formatGlobalTable(table: GlobalTable): string {
  const texts = describeNodes([table.source, table.processor]).map(formatNode);
  return `Sub-topology: ${table.subtopology} for global store ` +
    `(will not generate tasks)\n    ${texts.join("\n    ")}\n`;
}

/** Subtopologies and global tables in the order of their numbers. */
export function describe(
  subtopologies: readonly Subtopology[],
  globalTables: readonly GlobalTable[],
): string {
  const parts = [
    ...subtopologies.map((part) => ({
      id: part.id,
      text: formatSubtopology(part),
    })),
    ...globalTables.map((table) => ({
      id: table.subtopology,
      text: formatGlobalTable(table),
    })),
  ].sort((a, b) => a.id - b.id);
  return `Topologies:\n ${parts.map(({ text }) => `  ${text}`).join("")}`;
}
