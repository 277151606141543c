// The values of a table as other operators look them up: in a store, or computed from
// those of the tables before it.

import type { OperatorContext } from "../operator_context.ts";
import type { Windowed } from "../serde.ts";
import type { SessionStore } from "../stores/session_store.ts";
import type { Stamped } from "../stores/store_context.ts";
import type { SuppressStore } from "../stores/suppress_store.ts";
import type { TableStore } from "../stores/table_store.ts";
import type { WindowStore } from "../stores/window_store.ts";

// deno-lint-ignore no-explicit-any
type Any = any;

/** Reads the values of a table at the time of a record. */
export interface ValueGetter<K = Any, V = Any> {
  readonly isVersioned: boolean;
  get(key: K): Stamped<V> | null;
  /** The value that was valid at a time; only for versioned tables. */
  getAsOf?(key: K, timestampMs: number): Stamped<V> | null;
}

/** Opens getters; each needs some stores. */
export interface ValueSource<K = Any, V = Any> {
  readonly stores: readonly string[];
  open(context: OperatorContext<Any, Any>): ValueGetter<K, V>;
}

/** The values of a store. */
export function storedValues<K, V>(name: string): ValueSource<K, V> {
  return {
    stores: [name],
    open(context) {
      const store: TableStore<K, V> = context.store(name);
      return {
        isVersioned: store.isVersioned,
        get: (key) => store.entry(key),
        getAsOf: (key, timestampMs) => store.entryAsOf!(key, timestampMs),
      };
    },
  };
}

/** The values of a store of windows. */
export function windowValues<K, V>(name: string): ValueSource<Windowed<K>, V> {
  return {
    stores: [name],
    open(context) {
      const store: WindowStore<K, V> = context.store(name);
      return {
        isVersioned: false,
        get: ({ key, startMs }) => store.entry(key, startMs),
      };
    },
  };
}

/** The values of a store of sessions; their times are the sessions' ends. */
export function sessionValues<K, V>(name: string): ValueSource<Windowed<K>, V> {
  return {
    stores: [name],
    open(context) {
      const store: SessionStore<K, V> = context.store(name);
      return {
        isVersioned: false,
        get(session) {
          const value = store.get(session);
          return value === null ? null : { value, timestampMs: session.endMs };
        },
      };
    },
  };
}

/** The values of another table, transformed by a step. */
export function steppedValues<K, V, V2>(
  from: ValueSource<K, V>,
  step: (value: V, key: K) => V2 | null,
): ValueSource<K, V2> {
  const apply = (found: Stamped<V> | null, key: K) => {
    const value = found === null ? null : step(found.value, key);
    return value === null ? null : { value, timestampMs: found!.timestampMs };
  };
  return {
    stores: from.stores,
    open(context) {
      const values = from.open(context);
      return {
        isVersioned: values.isVersioned,
        get: (key) => apply(values.get(key), key),
        getAsOf: (key, timestampMs) =>
          apply(values.getAsOf!(key, timestampMs), key),
      };
    },
  };
}

/** The values that were there before the changes that `suppress` holds back. */
export function suppressedValues<K, V>(
  from: ValueSource<K, V>,
  buffer: string,
): ValueSource<K, V> {
  return {
    stores: [buffer, ...from.stores],
    open(context) {
      const values = from.open(context);
      const held: SuppressStore<K, V> = context.store(buffer);
      return {
        isVersioned: false,
        get(key) {
          const prior = held.priorValue(key);
          if (prior === undefined) return values.get(key);
          return prior === null ? null : { value: prior, timestampMs: -1 };
        },
      };
    },
  };
}
