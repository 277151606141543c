// The steps of a join of two tables by the same key.

import type { Joiner, Stored } from "../api.ts";
import {
  joinedValues,
  joinTables,
  mergeJoined,
  type TableJoinKind,
} from "../operators/join_tables.ts";
import { storedValues } from "../operators/value_source.ts";
import { type Graph, GraphNode } from "./graph.ts";
import type { Any, TablePart } from "./parts.ts";
import { describesStore, tableStore } from "./stored.ts";

/** Adds the steps. */
export function addTableJoin(
  graph: Graph,
  kind: TableJoinKind,
  left: TablePart,
  right: TablePart,
  join: Joiner<Any, Any, Any, Any>,
  options: Stored<Any, Any> | undefined,
): TablePart {
  // Kafka Streams materializes the result whenever store options are given.
  const store = describesStore(options)
    ? options.store ?? graph.numberedStore("KTABLE-MERGE-")
    : null;
  const name = graph.named(options?.name, "KTABLE-MERGE-");
  const sources = new Set([...left.sources, ...right.sources]);
  graph.topology.copartition([...sources]);
  if (kind !== "inner") left.origin.sendOld(true);
  if (kind === "outer") right.origin.sendOld(true);
  const values = {
    left: left.origin.values(),
    right: right.origin.values(),
  };
  const sides = {
    left: {
      sendsOld: false,
      isVersioned: false,
      keepsOwn: kind !== "inner",
      keepsOther: kind === "outer",
      other: values.right,
      join,
    },
    right: {
      sendsOld: false,
      isVersioned: false,
      keepsOwn: kind === "outer",
      keepsOther: kind !== "inner",
      other: values.left,
      join: (own: Any, other: Any, key: Any) => join(other, own, key),
    },
  };
  const names = {
    left: graph.named(options?.name, "KTABLE-JOINTHIS-", "-join-this"),
    right: graph.named(options?.name, "KTABLE-JOINOTHER-", "-join-other"),
  };
  const merged = { sendsOld: false };
  const node = new GraphNode(name, (topology) => {
    topology.addProcessor(names.left, joinTables(sides.left), [left.name]);
    topology.addProcessor(names.right, joinTables(sides.right), [right.name]);
    const make = mergeJoined(store, merged);
    topology.addProcessor(name, make, [names.left, names.right]);
    topology.connect(names.left, values.right.stores);
    topology.connect(names.right, values.left.stores);
    if (store === null) return;
    const types = { key: left.key, value: options!.value };
    topology.addStore(tableStore(graph, name, store, types, options), [name]);
  });
  node.isVersioned = options?.kind === "versioned";
  node.onVersionedParent = (parent) => {
    if (parent === left.node.name) sides.left.isVersioned = true;
    if (parent === right.node.name) sides.right.isVersioned = true;
  };
  graph.add([left.node], node);
  graph.add([right.node], node);
  return {
    name,
    key: options?.key ?? left.key,
    value: options?.value,
    sources,
    node,
    origin: {
      values: () =>
        store === null
          ? joinedValues(kind, values.left, values.right, join)
          : storedValues(store),
      sendOld() {
        left.origin.sendOld(true);
        right.origin.sendOld(true);
        for (const part of [sides.left, sides.right, merged]) {
          part.sendsOld = true;
        }
        return true;
      },
    },
  };
}
