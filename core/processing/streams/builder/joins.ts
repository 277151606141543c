// Selects a stream's join by the kind of the other side.

import type { Joiner } from "../api.ts";
import { TopologyError } from "../topology/topology_error.ts";
import { type Any, joinedWith, streamOf, type StreamPart } from "./parts.ts";
import { addGlobalLookup, addLookup } from "./lookups.ts";
import { addStreamJoin, type StreamJoinKind } from "./stream_joins.ts";
import type { Graph } from "./graph.ts";

export function addJoin(
  graph: Graph,
  kind: StreamJoinKind,
  left: StreamPart,
  other: Any,
  join: Joiner<Any, Any, Any, Any>,
  options: Any,
): StreamPart {
  const otherKind = joinedWith(other);
  if (otherKind !== "globalTable" && options?.on !== undefined) {
    throw new TopologyError(
      `join: a stream joins a ${otherKind} by record key, not by "on"; call selectKey first`,
    );
  }
  if (otherKind === "stream") {
    const sides = { left, right: streamOf(other) };
    return addStreamJoin(graph, kind, sides, join, options);
  }
  if (kind === "outer") {
    throw new TopologyError("outerJoin: expected a stream, got a table");
  }
  const add = otherKind === "table" ? addLookup : addGlobalLookup;
  return add(graph, kind, left, other, join, options);
}
