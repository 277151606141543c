// The builder that creates streams and tables and turns them into a topology.

import type {
  BuildOptions,
  Consumed,
  GlobalKTable,
  KStream,
  KTable,
  Serdes,
  Stored,
  StoreOptions,
  StreamsBuilder,
} from "../api.ts";
import type { Topology } from "../topology/topology.ts";
import { TopologyError } from "../topology/topology_error.ts";
import { checkOptions } from "./check_options.ts";
import type { BuilderContext } from "./context.ts";
import { checkName, Graph, GraphNode } from "./graph.ts";
import { makeGroupedStream } from "./grouped_stream.ts";
import { prepare } from "./optimize.ts";
import { type Any, keepPart } from "./parts.ts";
import { makeStream } from "./stream.ts";
import { addStream } from "./stream_source.ts";
import { makeTable } from "./table.ts";
import { addGlobalTable, addTable } from "./table_sources.ts";

/** Names that change when operators are added before. */
const NUMBERED = /[0-9]{10}/;

class Builder implements StreamsBuilder<Any, Any> {
  readonly #graph: Graph;
  readonly #context: BuilderContext;
  readonly #defaults: Serdes<Any, Any>;
  #built: { readonly steps: number; readonly options: string } | null = null;

  constructor(defaults: Serdes<Any, Any>) {
    const graph = new Graph(defaults);
    this.#defaults = defaults;
    this.#graph = graph;
    this.#context = {
      graph,
      stream: (part) => makeStream(this.#context, part),
      table: (part) => makeTable(this.#context, part),
      group: (part) => makeGroupedStream(this.#context, part),
    };
  }

  stream(
    topics: string | readonly string[] | RegExp,
    options: Consumed<Any, Any> = {},
  ): KStream<Any, Any> {
    checkOptions("stream", options);
    const part = addStream(this.#graph, topics, this.#withDefaults(options));
    return this.#context.stream(part);
  }

  table(
    topic: string,
    options: Consumed<Any, Any> & Stored<Any, Any> = {},
  ): KTable<Any, Any> {
    checkOptions("table", options);
    const part = addTable(this.#graph, topic, this.#withDefaults(options));
    return this.#context.table(part);
  }

  globalTable(
    topic: string,
    options: Consumed<Any, Any> & Stored<Any, Any> = {},
  ): GlobalKTable<Any, Any> {
    checkOptions("globalTable", options);
    const given = this.#withDefaults(options);
    const store = addGlobalTable(this.#graph, topic, given);
    const { key, value } = given;
    return keepPart({ serdes: { key, value }, store }, { store });
  }

  store(options: StoreOptions<Any, Any>): this {
    checkOptions("store", options);
    const { store, of, sizeMs, retentionMs, kind, changelog } = options;
    const isTable = of === "keyValue";
    if (!isTable && retentionMs === undefined) {
      throw new TopologyError(
        `store ${store}: a store of windows needs retentionMs: how long they stay`,
      );
    }
    if (isTable && kind === "versioned" && retentionMs === undefined) {
      throw new TopologyError(
        `store ${store}: a versioned store needs retentionMs: its history`,
      );
    }
    this.#graph.add(
      [this.#graph.root],
      new GraphNode(checkName(store), (topology) => {
        const { key, value } = options;
        topology.addStore({
          name: store,
          of: isTable && kind === "versioned" ? "versioned" : of,
          ...this.#graph.serdesOf(`store ${store}`, key, value),
          isPersistent: kind !== "memory",
          hasCache: options.cache ?? false,
          hasTimestamps: false,
          hasDuplicates: options.duplicates ?? false,
          retentionMs: retentionMs ?? null,
          windowMs: sizeMs ?? null,
          changelog,
        });
      }),
    );
    return this;
  }

  build(options: BuildOptions = {}): Topology {
    checkOptions("build", options, ["optimize", "named"]);
    const { topology } = this.#graph;
    const asked = JSON.stringify([options.optimize ?? false]);
    const steps = this.#graph.nodes.size;
    if (this.#built === null) {
      prepare(this.#graph, options.optimize ?? false);
      this.#graph.write();
      this.#built = { steps, options: asked };
    } else if (this.#built.steps !== steps || this.#built.options !== asked) {
      throw new TopologyError(
        "build() was called before with fewer operators or other options: add " +
          "them all first, or begin with a new builder",
      );
    }
    if (options.named) rejectNumbered(topology);
    return topology;
  }

  #withDefaults<O extends Serdes<Any, Any>>(options: O): O {
    const { key, value } = this.#defaults;
    return {
      ...options,
      key: options.key ?? key,
      value: options.value ?? value,
    };
  }
}

function rejectNumbered({ plan }: Topology): void {
  const topics = [
    ...plan.repartitions.keys(),
    ...plan.subtopologies.flatMap(({ stores }) =>
      stores.flatMap(({ changelog }) =>
        changelog === null || changelog.isSource ? [] : [changelog.topic]
      )
    ),
  ];
  const numbered = topics.filter((topic) => NUMBERED.test(topic));
  if (numbered.length === 0) return;
  throw new TopologyError(
    `${numbered.join(", ")}: the names change when operators are added, and ` +
      "their data is lost; give the operators `name` and `store`",
  );
}

/**
 * Begins a topology.
 *
 * ```ts
 * import { strictEqual } from "node:assert/strict";
 * import { serdes } from "../serdes.ts";
 * import { streamsBuilder } from "./streams_builder.ts";
 *
 * const builder = streamsBuilder({ key: serdes.string, value: serdes.string });
 * builder.stream("lines").filter((line) => line !== "").to("full-lines");
 * strictEqual(builder.build().plan.subtopologies.length, 1);
 * ```
 *
 * @param defaults The serdes of operators that specify none.
 */
export function streamsBuilder<K, V>(
  defaults: Serdes<K, V> = {},
): StreamsBuilder<K, V> {
  checkOptions("streamsBuilder", defaults);
  return new Builder(defaults) as StreamsBuilder<K, V>;
}
