// The shared state of one builder's steps: their graph, and factories for the public
// objects, which would otherwise import each other.

import type { KGroupedStream, KStream, KTable } from "../api.ts";
import type { Graph } from "./graph.ts";
import type { Any, GroupPart, StreamPart, TablePart } from "./parts.ts";

/** A builder seen from its streams and tables. */
export interface BuilderContext {
  readonly graph: Graph;
  stream(part: StreamPart): KStream<Any, Any>;
  table(part: TablePart): KTable<Any, Any>;
  group(part: GroupPart): KGroupedStream<Any, Any>;
}
