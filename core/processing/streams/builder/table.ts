// Tables as programs hold them: each call adds a step to the builder's graph.

import type {
  Fn,
  ForeignKey,
  Joiner,
  KGroupedTable,
  KStream,
  KTable,
  Named,
  Serdes,
  Stored,
  Suppression,
} from "../api.ts";
import type { TableJoinKind } from "../operators/join_tables.ts";
import { regroupTable } from "../operators/regroup_table.ts";
import { suppress } from "../operators/suppress.ts";
import {
  filtering,
  filterTable,
  mapping,
  mapTable,
  tableChanges,
} from "../operators/table_steps.ts";
import {
  steppedValues,
  storedValues,
  suppressedValues,
} from "../operators/value_source.ts";
import { TopologyError } from "../topology/topology_error.ts";
import { checkOptions } from "./check_options.ts";
import type { BuilderContext } from "./context.ts";
import { addForeignJoin } from "./foreign_joins.ts";
import { GraphNode } from "./graph.ts";
import { makeGroupedTable } from "./grouped_table.ts";
import { type Any, keepPart, tableOf, type TablePart } from "./parts.ts";
import { describesStore, tableStore } from "./stored.ts";
import { addTableJoin } from "./table_joins.ts";

type AnyTable = KTable<Any, Any>;

class Table implements KTable<Any, Any> {
  readonly #context: BuilderContext;
  readonly #part: TablePart;

  constructor(context: BuilderContext, part: TablePart) {
    this.#context = context;
    this.#part = part;
  }

  filter(test: Fn<Any, Any, boolean>, options?: Stored<Any, Any>): AnyTable {
    checkOptions("filter", options);
    return this.#step("KTABLE-FILTER-", filtering(test, true), options, true);
  }

  filterNot(test: Fn<Any, Any, boolean>, options?: Stored<Any, Any>): AnyTable {
    checkOptions("filterNot", options);
    return this.#step("KTABLE-FILTER-", filtering(test, false), options, true);
  }

  mapValues(to: Fn<Any, Any, Any>, options?: Stored<Any, Any>): AnyTable {
    checkOptions("mapValues", options);
    return this.#step("KTABLE-MAPVALUES-", mapping(to), options, false);
  }

  toStream(options: Named = {}): KStream<Any, Any> {
    checkOptions("toStream", options);
    const { graph } = this.#context;
    const name = graph.named(options.name, "KTABLE-TOSTREAM-");
    const node = new GraphNode(name, (topology, parents) => {
      topology.addProcessor(name, tableChanges(), parents);
    });
    graph.add([this.#part.node], node);
    const { key, value, sources } = this.#part;
    return this.#context
      .stream({ name, key, value, sources, needsRepartition: false, node });
  }

  groupBy(
    to: Fn<Any, Any, readonly [Any, Any]>,
    options: Serdes<Any, Any> = {},
  ): KGroupedTable<Any, Any> {
    checkOptions("groupBy", options);
    const { graph } = this.#context;
    const name = graph.named(options.name, "KTABLE-SELECT-");
    const state = { isVersioned: false };
    const node = new GraphNode(name, (topology, parents) => {
      const { key } = graph.serdesOf(name, options.key, options.value);
      topology.addProcessor(name, regroupTable(state, to, key), parents);
    });
    node.onVersionedParent = () => state.isVersioned = true;
    graph.add([this.#part.node], node);
    this.#part.origin.sendOld(true);
    return makeGroupedTable(this.#context, {
      key: options.key,
      value: options.value,
      node,
      topicName: options.name,
    });
  }

  suppress(options: Suppression): AnyTable {
    checkOptions("suppress", options);
    const { graph } = this.#context;
    const { maxRecords = Infinity, maxBytes = Infinity, changelog } = options;
    if (this.#part.node.isVersioned) {
      throw new TopologyError(
        "suppress: a versioned table emits all changes; use another kind",
      );
    }
    const byWindow = "until" in options;
    const waitMs = byWindow ? graceOf(this.#part.node) : options.waitMs;
    if (waitMs === undefined) {
      throw new TopologyError('suppress: expected until: "close" or waitMs');
    }
    const name = options.name ?? graph.numbered("KTABLE-SUPPRESS-");
    const store = options.name === undefined
      ? graph.numberedStore("KTABLE-SUPPRESS-")
      : `${name}-store`;
    const full = options.full ?? (byWindow ? "stop" : "emit");
    const { origin, key, value } = this.#part;
    origin.sendOld(true);
    const make = suppress(
      { store, waitMs, byWindow, maxRecords, maxBytes, full },
    );
    const node = new GraphNode(name, (topology, parents) => {
      const serdes = graph.serdesOf(name, key, value);
      topology.addProcessor(name, make, parents);
      topology.addStore({
        name: store,
        of: "suppress",
        ...serdes,
        isPersistent: false,
        changelog,
      }, [name]);
    });
    node.isVersioned = false;
    node.isSuppress = true;
    graph.add([this.#part.node], node);
    return this.#context.table({
      name,
      key,
      value,
      sources: new Set([this.#part.name]),
      node,
      origin: {
        values: () => suppressedValues(origin.values(), store),
        sendOld: (force) => origin.sendOld(force),
      },
    });
  }

  join(other: AnyTable, join: Joiner<Any, Any, Any, Any>, options?: Any) {
    checkOptions("join", options);
    return this.#join("inner", other, join, options);
  }

  leftJoin(other: AnyTable, join: Joiner<Any, Any, Any, Any>, options?: Any) {
    checkOptions("leftJoin", options);
    return this.#join("left", other, join, options);
  }

  outerJoin(
    other: AnyTable,
    join: Joiner<Any, Any, Any, Any>,
    options?: Stored<Any, Any>,
  ): AnyTable {
    checkOptions("outerJoin", options);
    if (options !== undefined && "on" in options) {
      throw new TopologyError(
        'outerJoin: a foreign key ("on") needs join or leftJoin',
      );
    }
    return this.#join("outer", other, join, options);
  }

  #join(
    kind: TableJoinKind,
    other: AnyTable,
    join: Joiner<Any, Any, Any, Any>,
    options?: Stored<Any, Any> | ForeignKey<Any, Any, Any, Any>,
  ): AnyTable {
    const { graph } = this.#context;
    const [left, right] = [this.#part, tableOf(other)];
    return this.#context.table(
      options !== undefined && "on" in options
        ? addForeignJoin(graph, kind === "left", left, right, join, options)
        : addTableJoin(graph, kind, left, right, join, options),
    );
  }

  /** Adds a step that maps each row to one row or none. */
  #step(
    prefix: string,
    step: (value: Any, key: Any) => Any,
    options: Stored<Any, Any> | undefined,
    isFilter: boolean,
  ): AnyTable {
    const { graph } = this.#context;
    const { origin } = this.#part;
    const isDescribed = describesStore(options);
    const store = options?.store ?? null;
    if (isDescribed && store === null) graph.numberedStore(prefix);
    const name = graph.named(options?.name, prefix);
    const key = options?.key ?? this.#part.key;
    const value = options?.value ?? (isFilter ? this.#part.value : undefined);
    const state = {
      store,
      sendsOld: isFilter && origin.sendOld(false),
      isVersioned: false,
    };
    const make = isFilter ? filterTable(state, step) : mapTable(state, step);
    const node = new GraphNode(name, (topology, parents) => {
      topology.addProcessor(name, make, parents);
      if (store === null) return;
      const types = { key, value };
      topology.addStore(tableStore(graph, name, store, types, options), [name]);
    });
    if (isDescribed) node.isVersioned = options.kind === "versioned";
    if (isFilter) node.onVersionedParent = () => state.isVersioned = true;
    graph.add([this.#part.node], node);
    return this.#context.table({
      name,
      key,
      value,
      sources: this.#part.sources,
      node,
      origin: {
        values: () =>
          store === null
            ? steppedValues(origin.values(), step)
            : storedValues(store),
        sendOld(force) {
          if (store !== null || origin.sendOld(force)) state.sendsOld = true;
          return state.sendsOld;
        },
      },
    });
  }
}

/** How long after its end a window's results may change, according to the preceding steps. */
function graceOf(node: GraphNode): number {
  if (node.graceMs !== null) return node.graceMs;
  if (node.parents.size === 0) {
    throw new TopologyError(
      'suppress: until: "close" needs a table with windows; use waitMs for others',
    );
  }
  return Math.max(...[...node.parents].map(graceOf));
}

export function makeTable(context: BuilderContext, part: TablePart): AnyTable {
  return keepPart(new Table(context, part), part);
}
