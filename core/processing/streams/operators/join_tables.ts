// Joins two tables: a change of either side is joined with the present value of the other.

import type { Joiner } from "../api.ts";
import type { Message } from "../message.ts";
import type { OperatorContext } from "../operator_context.ts";
import type { Processor } from "../processor.ts";
import type { Stamped } from "../stores/store_context.ts";
import type { TableStore } from "../stores/table_store.ts";
import type { OldValues } from "./aggregate_stream.ts";
import { settled } from "./settled.ts";
import { type Update, UpdateForwarder } from "./update.ts";
import type { ValueGetter, ValueSource } from "./value_source.ts";

/** Which rows are in the result: those of both tables, of the left one, of either. */
export type TableJoinKind = "inner" | "left" | "outer";

/** One side of a join. */
export interface TableJoinSide<K, V, W, O> extends OldValues {
  /** Whether a row without a match is in the result. */
  readonly keepsOwn: boolean;
  /** Whether an unmatched row of the other table is in the result. */
  readonly keepsOther: boolean;
  readonly other: ValueSource<K, W>;
  readonly join: Joiner<K, V | null, W | null, O>;
  /** Whether this side's table is versioned. */
  isVersioned: boolean;
}

class JoinTables<K, V, W, O> implements Processor<K, Update<V>, K, Update<O>> {
  readonly #side: TableJoinSide<K, V, W, O>;
  #context!: OperatorContext<K, Update<O>>;
  #others!: ValueGetter<K, W>;

  constructor(side: TableJoinSide<K, V, W, O>) {
    this.#side = side;
  }

  init(context: OperatorContext<K, Update<O>>): void {
    this.#context = context;
    this.#others = this.#side.other.open(context);
  }

  process(record: Message<K, Update<V>>): void {
    const { key, value: { value, old, isLatest }, headers } = record;
    const { keepsOwn, isVersioned, sendsOld } = this.#side;
    if (key === null || isVersioned && !isLatest) {
      return this.#context.drop(key === null ? "nullKey" : "late");
    }
    const found = this.#others.get(key);
    if (found === null && (!keepsOwn || value === null && old === null)) return;
    const timestampMs = Math.max(record.timestampMs, found?.timestampMs ?? -1);
    const update = {
      value: this.#apply(value, found, key),
      old: sendsOld ? this.#apply(old, found, key) : null,
      isLatest,
    };
    this.#context.forward({ key, value: update, timestampMs, headers });
  }

  #apply(own: V | null, other: Stamped<W> | null, key: K): O | null {
    if (own === null && (other === null || !this.#side.keepsOther)) return null;
    return settled(this.#side.join(own, other?.value ?? null, key));
  }
}

export function joinTables<K, V, W, O>(
  side: TableJoinSide<K, V, W, O>,
): () => Processor<K, Update<V>, K, Update<O>> {
  return () => new JoinTables(side);
}

/** Merges the results of both sides, and stores them if they have a store. */
export function mergeJoined<K, O>(
  store: string | null,
  options: OldValues,
): () => Processor<K, Update<O>, K, Update<O>> {
  return () => {
    let results: TableStore<K, O> | null;
    let forwarder: UpdateForwarder<K, O>;
    return {
      init(context: OperatorContext<K, Update<O>>) {
        results = store === null ? null : context.store(store);
        forwarder = new UpdateForwarder(context, results, options.sendsOld);
      },
      process(record) {
        if (results === null) {
          forwarder.forward(record);
          return;
        }
        const { key, value: { value, old }, timestampMs, headers } = record;
        const isLatest = results.put(key, value, timestampMs);
        if (isLatest === null) return;
        const update = { value, old, isLatest };
        forwarder.forward({ key, value: update, timestampMs, headers });
      },
    };
  };
}

/** The values of a join that has no store. */
export function joinedValues<K, V, W, O>(
  kind: TableJoinKind,
  left: ValueSource<K, V>,
  right: ValueSource<K, W>,
  join: Joiner<K, V | null, W | null, O>,
): ValueSource<K, O> {
  return {
    stores: [...new Set([...left.stores, ...right.stores])],
    open(context) {
      const lefts = left.open(context);
      const rightValues = right.open(context);
      return {
        isVersioned: false,
        get(key) {
          const own = lefts.get(key);
          if (own === null && kind !== "outer") return null;
          const other = rightValues.get(key);
          if (other === null && (kind === "inner" || own === null)) return null;
          const value = settled(
            join(own?.value ?? null, other?.value ?? null, key),
          );
          const timestampMs = Math.max(
            own?.timestampMs ?? -1,
            other?.timestampMs ?? -1,
          );
          return value === null ? null : { value, timestampMs };
        },
      };
    },
  };
}
