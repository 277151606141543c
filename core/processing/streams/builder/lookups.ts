// The steps that look up each record of a stream in a table.

import type {
  GlobalKTable,
  GlobalLookup,
  Joiner,
  KTable,
  TableLookup,
} from "../api.ts";
import { joinTable } from "../operators/join_table.ts";
import { storedValues } from "../operators/value_source.ts";
import { TopologyError } from "../topology/topology_error.ts";
import { type Graph, GraphNode, processorNode } from "./graph.ts";
import { type Any, globalOf, type StreamPart, tableOf } from "./parts.ts";
import { partitioned } from "./stream_joins.ts";

/** Whether unmatched records are emitted too. */
type LookupKind = "inner" | "left";

/** Adds a join with a table that is co-partitioned with the stream. */
export function addLookup(
  graph: Graph,
  kind: LookupKind,
  stream: StreamPart,
  other: KTable<Any, Any>,
  join: Joiner<Any, Any, Any, Any>,
  options: TableLookup<Any, Any> = {},
): StreamPart {
  const { graceMs, key, value } = options;
  const table = tableOf(other);
  const left = partitioned(graph, stream, options.name, { key, value });
  const sources = new Set([...left.sources, ...table.sources]);
  graph.topology.copartition([...sources]);
  const prefix = kind === "left" ? "KSTREAM-LEFTJOIN-" : "KSTREAM-JOIN-";
  const name = graph.named(options.name, prefix);
  const buffer = graceMs === undefined ? null : `${name}-Buffer`;
  if (buffer !== null) {
    // A store has a step of its own here, written before all that come later.
    graph.add(
      [graph.root],
      new GraphNode(buffer, (topology) => {
        const types = [key ?? left.key, value ?? left.value] as const;
        topology.addStore({
          name: buffer,
          of: "buffer",
          ...graph.serdesOf(name, ...types),
          hasTimestamps: false,
          retentionMs: graceMs!,
        });
      }),
    );
  }
  const values = table.origin.values();
  const make = joinTable({
    table: values,
    on: (_, key) => key,
    join,
    isLeft: kind === "left",
    buffer,
  });
  const node = new GraphNode(name, (topology, parents) => {
    topology.addProcessor(name, make, parents);
    topology.connect(name, values.stores);
    if (buffer === null) return;
    topology.connect(name, [buffer]);
    for (const store of values.stores) {
      const { of, retentionMs } = topology.store(store)!;
      if (of === "versioned" && retentionMs! >= graceMs!) continue;
      throw new TopologyError(
        `${name}: graceMs needs a table with a history of at least ` +
          `${graceMs} ms; give it kind: "versioned" and retentionMs`,
      );
    }
  });
  node.takesNullKeys = kind === "left";
  graph.add([left.node], node);
  return {
    name,
    key: key ?? left.key,
    sources,
    needsRepartition: false,
    node,
  };
}

/** Adds a join with a global table. */
export function addGlobalLookup(
  graph: Graph,
  kind: LookupKind,
  stream: StreamPart,
  other: GlobalKTable<Any, Any>,
  join: Joiner<Any, Any, Any, Any>,
  options: GlobalLookup<Any, Any, Any>,
): StreamPart {
  if (typeof options?.on !== "function") {
    throw new TopologyError(
      "join: a global table is looked up by `on`, as in { on: (value) => key }",
    );
  }
  const name = graph.named(options.name, "KSTREAM-LEFTJOIN-");
  const make = joinTable({
    table: storedValues(globalOf(other).store),
    on: options.on,
    join,
    isLeft: kind === "left",
    buffer: null,
  });
  const node = processorNode(name, make);
  node.takesNullKeys = kind === "left";
  graph.add([stream.node], node);
  const { key, sources, needsRepartition } = stream;
  return { name, key, sources, needsRepartition, node };
}
