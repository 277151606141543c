// The steps of a join of two streams: each side is stored for the other and searches it
// for matches, and both results are merged.

import type { Joiner, StreamJoined } from "../api.ts";
import {
  joinStreams,
  type JoinWindows,
  joinWithSelf,
  keepForJoin,
} from "../operators/join_streams.ts";
import { passThrough } from "../operators/stateless.ts";
import { outerJoinValue } from "../stores/outer_join_store.ts";
import { planStore, type StoreDraft } from "../topology/store_plans.ts";
import { TopologyError } from "../topology/topology_error.ts";
import { type AnySerde, type Graph, GraphNode } from "./graph.ts";
import type { Any, StreamPart } from "./parts.ts";
import { makeRepartition } from "./repartition.ts";

/** Which records are emitted without a match. */
export type StreamJoinKind = "inner" | "left" | "outer";

/** A step that stores one side's records. */
export class KeptSideNode extends GraphNode {}

/** A step that may turn out to join a stream with itself. */
export class StreamJoinNode extends GraphNode {
  isSelfJoin = false;

  constructor(
    name: string,
    readonly keeps: { readonly left: string; readonly right: string },
    write: (
      node: StreamJoinNode,
      ...rest: Parameters<GraphNode["write"]>
    ) => void,
  ) {
    super(name, (...rest) => write(this, ...rest));
  }
}

/** Adds the steps. */
export function addStreamJoin(
  graph: Graph,
  kind: StreamJoinKind,
  given: { readonly left: StreamPart; readonly right: StreamPart },
  join: Joiner<Any, Any, Any, Any>,
  options: StreamJoined<Any, Any, Any>,
): StreamPart {
  const { name, key } = options;
  const windows = checkWindows(options);
  const left = partitioned(graph, given.left, name && `${name}-left`, {
    key,
    value: options.value,
  });
  const right = partitioned(graph, given.right, name && `${name}-right`, {
    key,
    value: options.other,
  });
  const sources = new Set([...left.sources, ...right.sources]);
  graph.topology.copartition([...sources]);

  const names = namesOf(graph, kind, name);
  const stores = storesOf(
    graph,
    kind,
    names,
    { left, right },
    windows,
    options,
  );
  const keep = (part: StreamPart, node: string, store: string) =>
    graph.add(
      [part.node],
      new KeptSideNode(node, (topology, parents) => {
        topology.addProcessor(node, keepForJoin(store), parents);
      }),
    );
  keep(left, names.keepLeft, stores.names.left);
  keep(right, names.keepRight, stores.names.right);
  const sides = joinStreams({
    windows,
    stores: stores.names,
    unmatched: stores.names.unmatched,
    outer: kind === "inner"
      ? []
      : kind === "left"
      ? ["left"]
      : ["left", "right"],
    join,
  });
  const keeps = { left: names.keepLeft, right: names.keepRight };
  const node = new StreamJoinNode(names.merge, keeps, (self, topology) => {
    const drafts = stores.drafts();
    if (self.isSelfJoin) {
      const make = joinWithSelf(stores.names.left, windows, join);
      topology.addProcessor(names.merge, make, [names.keepLeft]);
      topology.addStore(drafts.left, [names.keepLeft, names.merge]);
      return;
    }
    topology.addProcessor(names.left, sides.left, [names.keepLeft]);
    topology.addProcessor(names.right, sides.right, [names.keepRight]);
    topology.addProcessor(names.merge, passThrough(), [
      names.left,
      names.right,
    ]);
    topology.addStore(drafts.left, [names.keepLeft, names.right]);
    topology.addStore(drafts.right, [names.keepRight, names.left]);
    if (drafts.unmatched !== null) {
      topology.addStore(drafts.unmatched, [names.left, names.right]);
    }
  });
  node.takesNullKeys = kind !== "inner";
  graph.add([left.node, right.node], node);
  return { name: names.merge, key, sources, needsRepartition: false, node };
}

function checkWindows(options: StreamJoined<Any, Any, Any>): JoinWindows {
  const { beforeMs, afterMs, graceMs } = options;
  const isWhole = [beforeMs, afterMs, graceMs].every(Number.isSafeInteger);
  if (isWhole && beforeMs + afterMs >= 0 && graceMs >= 0) return options;
  throw new TopologyError(
    "join: expected beforeMs, afterMs and graceMs in whole milliseconds, and a " +
      `window that does not end before it begins; got ${beforeMs}, ${afterMs} ` +
      `and ${graceMs}`,
  );
}

/** The stream partitioned by key, through a repartition topic if necessary. */
export function partitioned(
  graph: Graph,
  part: StreamPart,
  name: string | undefined,
  types: { readonly key?: AnySerde; readonly value?: AnySerde },
): StreamPart {
  if (!part.needsRepartition) return part;
  const base = name ?? part.name;
  const key = types.key ?? part.key;
  const value = types.value ?? part.value;
  const made = makeRepartition(graph, base, { key, value, canMerge: true });
  if (part.repartition === undefined || part.name !== base) {
    part.repartition = made;
    graph.add([part.node], made);
  }
  return {
    name: part.repartition.name,
    key,
    value,
    sources: new Set([part.repartition.name]),
    needsRepartition: false,
    node: part.repartition,
  };
}

interface JoinNames {
  readonly keepLeft: string;
  readonly keepRight: string;
  readonly left: string;
  readonly right: string;
  readonly merge: string;
  /** Numbered ones, which stores are named after. */
  readonly numbered: { readonly left: string; readonly right: string };
}

function namesOf(
  graph: Graph,
  kind: StreamJoinKind,
  name: string | undefined,
): JoinNames {
  const keepLeft = graph.named(name, "KSTREAM-WINDOWED-", "-this-windowed");
  const keepRight = graph.named(name, "KSTREAM-WINDOWED-", "-other-windowed");
  const numbered = {
    left: graph.numbered(
      kind === "outer" ? "KSTREAM-OUTERTHIS-" : "KSTREAM-JOINTHIS-",
    ),
    right: graph.numbered(
      kind === "inner" ? "KSTREAM-JOINOTHER-" : "KSTREAM-OUTEROTHER-",
    ),
  };
  const suffixes = suffixesOf(kind);
  return {
    keepLeft,
    keepRight,
    left: name === undefined ? numbered.left : name + suffixes.left,
    right: name === undefined ? numbered.right : name + suffixes.right,
    merge: graph.named(name, "KSTREAM-MERGE-", "-merge"),
    numbered,
  };
}

function suffixesOf(kind: StreamJoinKind): { left: string; right: string } {
  return {
    left: kind === "outer" ? "-outer-this-join" : "-this-join",
    right: kind === "inner" ? "-other-join" : "-outer-other-join",
  };
}

/** Names of the stores, and their drafts once the topology is written. */
function storesOf(
  graph: Graph,
  kind: StreamJoinKind,
  { numbered, merge }: JoinNames,
  parts: { readonly left: StreamPart; readonly right: StreamPart },
  { beforeMs, afterMs, graceMs }: JoinWindows,
  options: StreamJoined<Any, Any, Any>,
) {
  const { store, changelog } = options;
  const suffixes = suffixesOf(kind);
  const sharedNumber = numbered.left.slice(numbered.left.lastIndexOf("-") + 1);
  const sharedSuffix = kind === "outer" ? "-outer" : "-left";
  const names = {
    left: `${
      store === undefined ? numbered.left : store + suffixes.left
    }-store`,
    right: `${
      store === undefined ? numbered.right : store + suffixes.right
    }-store`,
    unmatched: kind === "inner" || options.eager
      ? null
      : store === undefined
      ? `KSTREAM-OUTERSHARED-${sharedNumber}-store`
      : `${store}${sharedSuffix}-shared-join-store`,
  };
  const drafts = () => {
    const left = graph.serdesOf(
      merge,
      options.key ?? parts.left.key,
      options.value ?? parts.left.value,
    );
    const right = graph.serdesOf(
      merge,
      left.key,
      options.other ?? parts.right.value,
    );
    const windowMs = beforeMs + afterMs;
    const kept = (name: string, types: typeof left): StoreDraft => ({
      name,
      of: "window",
      ...types,
      hasTimestamps: false,
      hasDuplicates: true,
      retentionMs: windowMs + graceMs,
      windowMs,
      changelog,
      isChangelogDeleted: true,
    });
    return {
      left: kept(names.left, left),
      right: kept(names.right, right),
      unmatched: names.unmatched === null ? null : planStore({
        name: names.unmatched,
        of: "outerJoin",
        key: left.key,
        value: outerJoinValue(left.value, right.value),
        hasTimestamps: false,
        changelog,
      }),
    };
  };
  return { names, drafts };
}
