// Records by key, and their aggregates, with and without windows.

import type {
  Aggregations,
  Cogrouped,
  Emit,
  Fold,
  KGroupedStream,
  KTable,
  Stored,
} from "../api.ts";
import { aggregateStream, reducing } from "../operators/aggregate_stream.ts";
import { storedValues } from "../operators/value_source.ts";
import { serdes } from "../serdes.ts";
import { addAggregate } from "./aggregations.ts";
import { makeCogroup } from "./cogroup.ts";
import { checkOptions, requireFunctions } from "./check_options.ts";
import type { BuilderContext } from "./context.ts";
import { type Any, type GroupPart, keepPart } from "./parts.ts";
import { describesStore, tableStore, windowedStore } from "./stored.ts";
import {
  type AnyAggregation,
  type AnyWindows,
  type Windowing,
  windowingOf,
} from "./windowings.ts";

const AGGREGATE = "KSTREAM-AGGREGATE-";
const REDUCE = "KSTREAM-REDUCE-";

/** The three kinds of aggregation, reduced to one. */
class Folds implements Aggregations<Any, Any, Any> {
  readonly #context: BuilderContext;
  readonly #group: GroupPart;
  /** `null`: one aggregate for each key. */
  readonly #windowing: Windowing | null;

  constructor(
    context: BuilderContext,
    group: GroupPart,
    windowing: Windowing | null,
  ) {
    this.#context = context;
    this.#group = group;
    this.#windowing = windowing;
  }

  count(options: Stored<Any, number> = {}): KTable<Any, number> {
    checkOptions("count", options);
    const takesNumber = this.#windowing?.countTakesNumber ?? true;
    if (takesNumber && describesStore(options) && options.store === undefined) {
      this.#context.graph.numberedStore(AGGREGATE);
    }
    return this.#fold(AGGREGATE, {
      value: serdes.long,
      ...options,
      from: () => 0,
      add: (count) => count + 1,
      merge: (a, b) => a + b,
    });
  }

  reduce(
    add: Fold<Any, Any, Any>,
    options: Stored<Any, Any> = {},
  ): KTable<Any, Any> {
    checkOptions("reduce", options);
    const fold = reducing(add);
    return this.#fold(REDUCE, {
      value: this.#group.value,
      ...options,
      from: () => null,
      add: fold,
      merge: fold,
    });
  }

  aggregate(options: AnyAggregation): KTable<Any, Any> {
    checkOptions("aggregate", options);
    requireFunctions(options, "from", "add");
    if (this.#windowing?.needs.of === "session") {
      requireFunctions(options, "merge");
    }
    return this.#fold(AGGREGATE, options);
  }

  #fold(prefix: string, options: AnyAggregation): KTable<Any, Any> {
    const { graph } = this.#context;
    const windowing = this.#windowing;
    const store = options.store ?? graph.numberedStore(prefix);
    const name = graph.named(options.name, prefix);
    const key = options.key ?? this.#group.key;
    const types = { key, value: options.value };
    const folding = {
      store,
      from: options.from,
      add: options.add,
      merge: options.merge ?? options.add,
    };
    const old = { sendsOld: false };
    const common = { name, store, options, old, value: options.value };
    const part = addAggregate(
      graph,
      this.#group,
      windowing === null
        ? {
          ...common,
          draft: () => tableStore(graph, name, store, types, options),
          make: aggregateStream(folding, old),
          values: storedValues(store),
          key,
          graceMs: null,
        }
        : {
          ...common,
          draft: () =>
            windowedStore(graph, name, store, types, options, windowing.needs),
          make: windowing.make(folding, old),
          values: windowing.values(store),
          key: windowing.keys(graph.serdesOf(name, key, serdes.bytes).key),
          graceMs: windowing.graceMs,
        },
    );
    return this.#context.table(part);
  }
}

class GroupedStream extends Folds implements KGroupedStream<Any, Any> {
  readonly #context: BuilderContext;
  readonly #group: GroupPart;

  constructor(context: BuilderContext, group: GroupPart) {
    super(context, group, null);
    this.#context = context;
    this.#group = group;
  }

  windowedBy(windows: AnyWindows, options?: Emit): Any {
    return new Folds(this.#context, this.#group, windowingOf(windows, options));
  }

  cogroup<A>(add: Fold<Any, Any, A>): Cogrouped<Any, A> {
    return makeCogroup(this.#context, [{ group: this.#group, add }]);
  }
}

export function makeGroupedStream(
  context: BuilderContext,
  part: GroupPart,
): KGroupedStream<Any, Any> {
  return keepPart(new GroupedStream(context, part), part);
}
