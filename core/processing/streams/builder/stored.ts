// From an operator's options to the store that it keeps its state in.

import type { Stored } from "../api.ts";
import type { StoreDraft } from "../topology/store_plans.ts";
import { TopologyError } from "../topology/topology_error.ts";
import type { AnySerde, Graph } from "./graph.ts";
import type { Any } from "./parts.ts";

/** Options that do not concern a store. */
const OTHER_OPTIONS: ReadonlySet<string> = new Set([
  "name",
  "from",
  "add",
  "merge",
  "subtract",
  "on",
]);

/** Whether the options request a separate store, which uses up a number, or configure one. */
export function describesStore(
  options: Stored<Any, Any> | undefined,
): options is Stored<Any, Any> {
  return options !== undefined &&
    Object.keys(options).some((option) => !OTHER_OPTIONS.has(option));
}

/** The serdes of a store whose options specify none. */
export interface StoredTypes {
  readonly key?: AnySerde;
  readonly value?: AnySerde;
}

/** The store of a table's latest values. */
export function tableStore(
  graph: Graph,
  node: string,
  store: string,
  types: StoredTypes,
  options: Stored<Any, Any> = {},
): StoreDraft {
  const { kind = "persistent", retentionMs, changelog, cache = true } = options;
  const isVersioned = kind === "versioned";
  if (isVersioned && retentionMs === undefined) {
    throw new TopologyError(
      `${node}: a versioned store needs retentionMs: how far back joins look`,
    );
  }
  return {
    name: store,
    of: isVersioned ? "versioned" : "keyValue",
    ...graph.serdesOf(
      node,
      options.key ?? types.key,
      options.value ?? types.value,
    ),
    isPersistent: kind !== "memory",
    hasCache: cache && !isVersioned,
    retentionMs: isVersioned ? retentionMs : null,
    changelog,
  };
}

/** The size and retention of windows. */
export interface WindowNeeds {
  readonly of: "window" | "session";
  readonly windowMs: number | null;
  readonly retentionMs: number;
  /** Whether results are emitted when a window closes. */
  readonly isFinal: boolean;
  readonly hasCache: boolean;
}

/** The store of an aggregate's windows. */
export function windowedStore(
  graph: Graph,
  node: string,
  store: string,
  types: StoredTypes,
  options: Stored<Any, Any>,
  needs: WindowNeeds,
): StoreDraft {
  const { kind, changelog, cache = true } = options;
  const { retentionMs = needs.retentionMs } = options;
  if (kind === "versioned") {
    throw new TopologyError(`${node}: windows have no versioned stores`);
  }
  if (retentionMs < needs.retentionMs) {
    throw new TopologyError(
      `${node}: retentionMs is ${retentionMs}, less than the ` +
        `${needs.retentionMs} ms that its windows and their grace time take`,
    );
  }
  return {
    name: store,
    of: needs.of,
    ...graph.serdesOf(
      node,
      options.key ?? types.key,
      options.value ?? types.value,
    ),
    isPersistent: kind !== "memory",
    hasCache: cache && needs.hasCache,
    hasTimestamps: needs.of === "window",
    retentionMs,
    windowMs: needs.windowMs,
    isByTime: needs.isFinal,
    changelog,
  };
}
