// The nodes of a topology, and which of them run in the same tasks.

import type { TopologyNode } from "./plan.ts";
import { matchesWhole } from "./topic_pattern.ts";
import { TopologyError } from "./topology_error.ts";

export class NodeGraph {
  readonly #nodes = new Map<string, TopologyNode>();
  /** For each node one that belongs to the same subtopology, or itself. */
  readonly #neighbours = new Map<string, string>();

  get(name: string): TopologyNode | undefined {
    return this.#nodes.get(name);
  }

  /** @throws {TopologyError} If it does not fit those before it. */
  add(node: TopologyNode): void {
    const { name } = node;
    if (node.kind === "source") this.#rejectTakenTopics(name, node.topics);
    if (this.#nodes.has(name)) {
      throw new TopologyError(
        `${name}: there is another operator of this name; give each its own`,
      );
    }
    const parents = node.kind === "source" ? [] : node.parents;
    if (node.kind !== "source" && parents.length === 0) {
      throw new TopologyError(
        `${name}: expected at least one parent, got none`,
      );
    }
    for (const parent of parents) {
      if (this.#nodes.get(parent) === undefined) {
        throw new TopologyError(
          `${name}: there is no ${parent}; add parents before their children`,
        );
      }
      if (this.#nodes.get(parent)!.kind === "sink") {
        throw new TopologyError(
          `${name}: ${parent} is a sink, which has no children`,
        );
      }
    }
    this.#nodes.set(name, node);
    this.#neighbours.set(name, name);
    for (const parent of parents) this.unite(name, parent);
  }

  /** Makes two nodes run in the same tasks. */
  unite(a: string, b: string): void {
    this.#neighbours.set(this.#rootOf(a), this.#rootOf(b));
  }

  /** The nodes of each subtopology, in the order in which they were added. */
  groups(): TopologyNode[][] {
    const groups = new Map<string, TopologyNode[]>();
    for (const node of this.#nodes.values()) {
      const root = this.#rootOf(node.name);
      if (!groups.has(root)) groups.set(root, []);
      groups.get(root)!.push(node);
    }
    return [...groups.values()];
  }

  #rejectTakenTopics(name: string, topics: readonly string[] | RegExp): void {
    for (const node of this.#nodes.values()) {
      if (node.kind !== "source") continue;
      const clash = firstClash(topics, node.topics);
      if (clash === null) continue;
      throw new TopologyError(
        `${name}: ${clash} is already read by ${node.name}; read it once and ` +
          "use the result twice",
      );
    }
  }

  #rootOf(name: string): string {
    let root = name;
    while (this.#neighbours.get(root)! !== root) {
      root = this.#neighbours.get(root)!;
    }
    this.#neighbours.set(name, root);
    return root;
  }
}

/** A topic of one list that the other has or matches; `null` for none. */
function firstClash(
  a: readonly string[] | RegExp,
  b: readonly string[] | RegExp,
): string | null {
  if (a instanceof RegExp) {
    return b instanceof RegExp
      ? a.source === b.source ? a.source : null
      : firstClash(b, a);
  }
  return a.find((topic) =>
    b instanceof RegExp ? matchesWhole(b, topic) : b.includes(topic)
  ) ?? null;
}
