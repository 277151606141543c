// The step of a stream that is read from topics.

import type { Consumed } from "../api.ts";
import type { Graph } from "./graph.ts";
import { GraphNode } from "./graph.ts";
import type { Any, StreamPart } from "./parts.ts";
import { readingOf } from "./table_sources.ts";

/** Streams of the same topics share one. */
export class StreamSourceNode extends GraphNode {
  constructor(
    name: string,
    readonly topics: readonly string[] | RegExp,
    readonly reset: Consumed<Any, Any>["reset"],
    write: GraphNode["write"],
  ) {
    super(name, write);
  }
}

/** Adds a stream of topics. */
export function addStream(
  graph: Graph,
  topics: string | readonly string[] | RegExp,
  options: Consumed<Any, Any>,
): StreamPart {
  const { key, value, reset } = options;
  const list = typeof topics === "string" ? [topics] : topics;
  const name = graph.named(options.name, "KSTREAM-SOURCE-");
  const node = new StreamSourceNode(name, list, reset, (topology) => {
    const serdes = graph.serdesOf(name, key, value);
    topology.addSource(name, list, { ...serdes, ...readingOf(options) });
  });
  graph.add([graph.root], node);
  const sources = new Set([name]);
  return { name, key, value, sources, needsRepartition: false, node };
}
