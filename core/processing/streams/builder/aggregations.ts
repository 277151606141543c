// The graph step of an aggregation: records are grouped by key, through a repartition
// topic if the keys have changed, and the result is a table.

import type { Stored } from "../api.ts";
import type { OldValues } from "../operators/aggregate_stream.ts";
import type { ValueSource } from "../operators/value_source.ts";
import type { Processor } from "../processor.ts";
import type { StoreDraft } from "../topology/store_plans.ts";
import { type AnySerde, type Graph, GraphNode } from "./graph.ts";
import type { Any, GroupPart, TablePart } from "./parts.ts";
import { makeRepartition } from "./repartition.ts";

/** An aggregation that is not yet added to the graph. */
export interface AggregateDraft {
  readonly name: string;
  readonly store: string;
  readonly options: Stored<Any, Any>;
  /** Called when the topology is written. */
  readonly draft: () => StoreDraft;
  readonly make: () => Processor<Any, Any, Any, Any>;
  readonly old: OldValues;
  readonly values: ValueSource;
  /** The key serde of the results. */
  readonly key?: AnySerde;
  readonly value?: AnySerde;
  readonly graceMs: number | null;
}

/** Adds the step of an aggregate of one stream. */
export function addAggregate(
  graph: Graph,
  group: GroupPart,
  draft: AggregateDraft,
): TablePart {
  const { name, old, values, key, value } = draft;
  let { node: parent, sources } = group;
  if (group.needsRepartition) {
    const base = group.topicName ?? draft.store;
    const made = makeRepartition(graph, base, {
      key: group.key,
      value: group.value,
      canMerge: true,
    });
    if (group.repartition === undefined || group.topicName === undefined) {
      group.repartition = made;
    }
    parent = graph.add([parent], group.repartition);
    sources = new Set([made.name]);
  }
  const node = new GraphNode(name, (topology, parents) => {
    topology.addProcessor(name, draft.make, parents);
    topology.addStore(draft.draft(), [name]);
  });
  node.isVersioned = draft.options.kind === "versioned";
  node.graceMs = draft.graceMs;
  graph.add([parent], node);
  return { name, key, value, sources, node, origin: originOf(old, values) };
}

/** A table that comes from an aggregate, which always has a store. */
export function originOf(
  old: OldValues,
  values: ValueSource,
): TablePart["origin"] {
  return {
    values: () => values,
    sendOld() {
      old.sendsOld = true;
      return true;
    },
  };
}
