// A topology that is built node by node: the DSL's builder writes to it, and programs
// that only have processors use it directly.
//
//   const topology = new Topology();
//   topology.addSource("in", "lines", { key: serdes.string, value: serdes.string });
//   topology.addProcessor("count", () => new Count(), ["in"]);
//   topology.addStore({ name: "counts", of: "keyValue", … }, ["count"]);
//   topology.addSink("out", "counts", ["count"], { … });

import { inHashOrder } from "../java/hash_set.ts";
import type { Processor } from "../processor.ts";
import type { Serde } from "../serde.ts";
import { describe } from "./describe.ts";
import { NodeGraph } from "./node_graph.ts";
import type {
  GlobalTable,
  ProcessorNode,
  Repartition,
  SinkNode,
  SourceNode,
  StorePlan,
  Subtopology,
  TopologyNode,
  TopologyPlan,
} from "./plan.ts";
import { planStore, type StoreDraft } from "./store_plans.ts";
import { TopologyError } from "./topology_error.ts";

// deno-lint-ignore no-explicit-any
type Any = any;

/** How keys and values are written or read. */
export interface NodeSerdes {
  readonly key: Serde<Any>;
  readonly value: Serde<Any>;
}

/** How a source reads. */
export interface SourceOptions
  extends NodeSerdes, Partial<Pick<SourceNode, "reset" | "timestamp">> {}

/** How a sink writes. */
export interface SinkOptions
  extends NodeSerdes, Partial<Pick<SinkNode, "partition">> {}

/** A processor of which the stores are still being added. */
interface ProcessorDraft extends ProcessorNode {
  readonly stores: string[];
}

interface StoreEntry {
  plan: StorePlan;
  /** The processor that was connected first. */
  user: string | null;
}

/** A graph of sources, processors, stores and sinks. */
export class Topology {
  readonly #nodes = new NodeGraph();
  readonly #stores = new Map<string, StoreEntry>();
  readonly #globalTables = new Map<string, Omit<GlobalTable, "subtopology">>();
  readonly #repartitions = new Map<string, Repartition>();
  /** Names of sources, in groups. */
  readonly #copartitioned: string[][] = [];
  #plan: TopologyPlan | null = null;
  #onDrop: TopologyPlan["onDrop"];

  /** Reads topics: their names, or a regular expression that a whole name has to match. */
  addSource(
    name: string,
    topics: string | readonly string[] | RegExp,
    options: SourceOptions,
  ): this {
    const list = typeof topics === "string" ? [topics] : topics;
    if (!(list instanceof RegExp) && list.length === 0) {
      throw new TopologyError(`${name}: expected at least one topic, got none`);
    }
    this.#addNode({
      kind: "source",
      name,
      topics: list,
      key: options.key,
      value: options.value,
      reset: options.reset ?? null,
      timestamp: options.timestamp ?? null,
    });
    return this;
  }

  /** Runs code on all that its parents forward. */
  addProcessor(
    name: string,
    make: () => Processor<Any, Any, Any, Any>,
    parents: readonly string[],
  ): this {
    this.#addNode({ kind: "processor", name, parents, stores: [], make });
    return this;
  }

  /** Writes what its parents forward to a topic, or to the one that a function names. */
  addSink(
    name: string,
    topic: SinkNode["topic"],
    parents: readonly string[],
    options: SinkOptions,
  ): this {
    this.#addNode({
      kind: "sink",
      name,
      parents,
      topic,
      key: options.key,
      value: options.value,
      partition: options.partition ?? null,
    });
    return this;
  }

  /** Adds a store, and connects it to processors. */
  addStore(store: StoreDraft | StorePlan, users: readonly string[] = []): this {
    const plan = isPlan(store) ? store : planStore(store);
    const known = this.#stores.get(plan.name);
    if (
      this.#globalTables.has(plan.name) ||
      known !== undefined && !isSameStore(known.plan, plan)
    ) {
      throw new TopologyError(
        `store ${plan.name}: there is another one of this name; give each its own`,
      );
    }
    if (known === undefined) {
      this.#stores.set(plan.name, { plan, user: null });
    }
    for (const user of users) this.connect(user, [plan.name]);
    return this;
  }

  /** Connects stores to a processor; all processors that share a store run in the same tasks. */
  connect(processor: string, stores: readonly string[]): this {
    const node = this.#nodes.get(processor);
    if (node?.kind !== "processor") {
      throw new TopologyError(
        `${processor}: only a processor has stores, and it is added before them`,
      );
    }
    for (const name of stores) {
      const store = this.#stores.get(name);
      if (store === undefined) {
        throw new TopologyError(
          this.#globalTables.has(name)
            ? `${processor}: global store ${name} is available to all ` +
              "processors; leave it out"
            : `${processor}: there is no store ${name}; add it first`,
        );
      }
      const { user } = store;
      if (user === null) store.user = processor;
      else this.#nodes.unite(user, processor);
      const known = (node as ProcessorDraft).stores;
      if (!known.includes(name)) known.push(name);
    }
    this.#plan = null;
    return this;
  }

  /** Adds a global store, which every instance reads in full. */
  addGlobalStore(
    store: StoreDraft,
    source: { name: string; topic: string } & SourceOptions,
    processor: string,
    make: () => Processor<Any, Any, Any, Any>,
  ): this {
    if (this.#stores.has(store.name) || this.#globalTables.has(store.name)) {
      throw new TopologyError(
        `store ${store.name}: there is another one of this name; give each its own`,
      );
    }
    this.addSource(source.name, source.topic, source);
    this.#addNode({
      kind: "processor",
      name: processor,
      parents: [source.name],
      stores: [store.name],
      make,
    });
    this.#globalTables.set(store.name, {
      source: this.#nodes.get(source.name) as SourceNode,
      processor: this.#nodes.get(processor) as ProcessorNode,
      store: planStore({ ...store, hasCache: false, changelog: false }),
      topic: source.topic,
    });
    return this;
  }

  /** Names a topic that only this topology writes and reads. */
  addRepartition(repartition: Repartition): this {
    this.#repartitions.set(repartition.topic, repartition);
    this.#plan = null;
    return this;
  }

  /** Requires the same partition count in all topics of some sources. */
  copartition(sources: readonly string[]): this {
    this.#copartitioned.push([...sources]);
    this.#plan = null;
    return this;
  }

  /** Replaces one source by another in the co-partitioned groups. */
  replaceCopartitioned(source: string, by: string): this {
    for (const group of this.#copartitioned) {
      const index = group.indexOf(source);
      if (index >= 0) group.splice(index, 1, by);
    }
    return this;
  }

  /** The plan of the store with this name, if there is one. */
  store(name: string): StorePlan | undefined {
    return this.#stores.get(name)?.plan;
  }

  /** All of it as data. */
  get plan(): TopologyPlan {
    return this.#plan ??= { ...this.#makePlan(), onDrop: this.#onDrop };
  }

  /** Sets a listener for the records that joins and aggregations drop. */
  onDrop(listener: TopologyPlan["onDrop"]): this {
    this.#onDrop = listener;
    this.#plan = null;
    return this;
  }

  /** The topology as text, as Kafka Streams prints it. */
  describe(): string {
    return describe(this.plan.subtopologies, this.plan.globalTables);
  }

  #addNode(node: TopologyNode): void {
    this.#nodes.add(node);
    this.#plan = null;
  }

  #makePlan(): TopologyPlan {
    const globalTables = [...this.#globalTables.values()];
    const subtopologies: Subtopology[] = [];
    const numbered: GlobalTable[] = [];
    this.#nodes.groups().forEach((nodes, id) => {
      const table = globalTables.find(({ source }) => nodes.includes(source));
      if (table === undefined) {
        subtopologies.push({ id, nodes, stores: this.#storesOf(nodes) });
      } else numbered.push({ ...table, subtopology: id });
    });
    return {
      subtopologies,
      globalTables: numbered,
      repartitions: this.#repartitions,
      copartitioned: this.#copartitioned.map((sources) =>
        sources.flatMap((name) => {
          const node = this.#nodes.get(name);
          return node?.kind === "source" && !(node.topics instanceof RegExp)
            ? node.topics
            : [];
        })
      ),
    };
  }

  #storesOf(nodes: readonly TopologyNode[]): StorePlan[] {
    const names = new Set(
      nodes.flatMap((node) =>
        node.kind === "processor" ? inHashOrder(node.stores) : []
      ),
    );
    return [...names].map((name) => this.#stores.get(name)!.plan);
  }
}

function isPlan(store: StoreDraft | StorePlan): store is StorePlan {
  return store.changelog === null ||
    typeof store.changelog === "object" && "isSource" in store.changelog;
}

/** Whether two that came from one definition describe the same store. */
function isSameStore(a: StorePlan, b: StorePlan): boolean {
  return a === b ||
    a.of === b.of && a.key === b.key && a.value === b.value &&
      a.retentionMs === b.retentionMs && a.isPersistent === b.isPersistent;
}
