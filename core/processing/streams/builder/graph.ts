// The logical graph of a program before it becomes a topology: steps that write their
// own nodes, in the order in which Kafka Streams would write them.
//
// The order and the numbers in the names decide which topics an application has, so
// they match Kafka Streams exactly.

import { JavaPriorityQueue } from "../java/priority_queue.ts";
import type { Processor } from "../processor.ts";
import type { Serde } from "../serde.ts";
import { Topology } from "../topology/topology.ts";
import { TopologyError } from "../topology/topology_error.ts";

const NAME_CHARACTERS = /^[a-zA-Z0-9._-]{1,249}$/;
const NUMBER_DIGITS = 10;

export type Writer = (topology: Topology, parents: readonly string[]) => void;

/** One step. */
export class GraphNode {
  readonly parents = new Set<GraphNode>();
  readonly children = new Set<GraphNode>();
  /** Steps are written in ascending order of priority. */
  priority = 0;
  isWritten = false;
  /** Whether records may have another key after it. */
  changesKey = false;
  changesValue = false;
  isMerge = false;
  /** Whether records with a null key are processed, as in left and outer joins. */
  takesNullKeys = false;
  /** Whether its table is versioned; `null` inherits from the preceding steps. */
  isVersioned: boolean | null = null;
  /** The grace period of its windows, as `suppress` uses it. */
  graceMs: number | null = null;
  /** Called to report whether a parent's table is versioned. */
  onVersionedParent: ((parent: string) => void) | null = null;
  isSuppress = false;

  constructor(readonly name: string, public write: Writer) {}

  addChild(child: GraphNode): void {
    this.children.add(child);
    child.parents.add(this);
  }

  removeChild(child: GraphNode): void {
    this.children.delete(child);
    child.parents.delete(this);
  }
}

// deno-lint-ignore no-explicit-any
export type AnySerde = Serde<any>;

/** The serdes of operators that specify none. */
export interface DefaultSerdes {
  readonly key?: AnySerde;
  readonly value?: AnySerde;
}

/** All steps of one builder. */
export class Graph {
  readonly topology = new Topology();
  readonly root = new GraphNode("root", () => {});
  readonly #defaults: DefaultSerdes;
  /** All steps, in the order in which they were added. */
  readonly nodes = new Set<GraphNode>();
  #number = 0;
  #priority = 0;

  constructor(defaults: DefaultSerdes) {
    this.#defaults = defaults;
  }

  /** The next numbered name. */
  numbered(prefix: string): string {
    return prefix + String(this.#number++).padStart(NUMBER_DIGITS, "0");
  }

  /** The name that was given, else a numbered one; a number is used up either way. */
  named(name: string | undefined, prefix: string, suffix = ""): string {
    const numbered = this.numbered(prefix);
    return name === undefined ? numbered : checkName(name + suffix);
  }

  /** The name of a store that was given none. */
  numberedStore(prefix: string): string {
    return this.numbered(`${prefix}STATE-STORE-`);
  }

  /** Adds a step after others. */
  add(parents: readonly GraphNode[], node: GraphNode): GraphNode {
    for (const parent of parents) {
      parent.addChild(node);
      node.priority = this.#priority++;
    }
    this.nodes.add(node);
    return node;
  }

  /** The serdes of a node's keys and values. */
  serdesOf(
    node: string,
    key: AnySerde | undefined,
    value: AnySerde | undefined,
  ): { key: AnySerde; value: AnySerde } {
    const missing = (what: string) => {
      throw new TopologyError(
        `${node}: no serde for its ${what}s; give it one in the options of ` +
          `the operator, as in { ${what}: serdes.string }, or to streamsBuilder()`,
      );
    };
    return {
      key: key ?? this.#defaults.key ?? missing("key"),
      value: value ?? this.#defaults.value ?? missing("value"),
    };
  }

  /** Writes all steps, each after its parents. */
  write(): void {
    const queue = new JavaPriorityQueue<GraphNode>((a, b) =>
      a.priority - b.priority
    );
    queue.add(this.root);
    for (let node = queue.poll(); node !== undefined; node = queue.poll()) {
      const parents = [...node.parents];
      if (!node.isWritten && parents.every(({ isWritten }) => isWritten)) {
        node.write(this.topology, parents.map(({ name }) => name));
        node.isWritten = true;
      }
      for (const child of node.children) queue.add(child);
    }
  }
}

/** A step of one processor without stores. */
export function processorNode(
  name: string,
  make: () => Processor<unknown, unknown, unknown, unknown>,
): GraphNode {
  return new GraphNode(name, (topology, parents) => {
    topology.addProcessor(name, make, parents);
  });
}

/** Checks that a name is also valid as a topic name. */
export function checkName(name: string): string {
  if (NAME_CHARACTERS.test(name) && name !== "." && name !== "..") return name;
  throw new TopologyError(
    `${JSON.stringify(name)} cannot be a name: expected up to 249 letters, ` +
      "digits, '.', '_' and '-', as topics are named after it",
  );
}
