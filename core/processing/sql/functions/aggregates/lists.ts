// Aggregates that keep values: lists, sets, the greatest ones, the first or last.

import { sameValue } from "../../../values/same_value.ts";
import { BIGINT, type SqlType, type Value } from "../../../values/sql_type.ts";
import type { AggregateFunction, Aggregator, State } from "../aggregate.ts";

type Items = readonly Value[];

const arrayOf = (item: SqlType): SqlType => ({ kind: "ARRAY", item });

/** A state that is its own result: a list that grows in place. */
function list(
  stateType: SqlType,
  add: (items: Value[], value: Value) => void,
  undo: ((items: Items, value: Value) => Items) | null,
): Aggregator {
  return {
    stateType,
    start: () => [],
    add(state, [value]) {
      add(state as Value[], value);
      return state;
    },
    undo: undo && ((state, [value]) => undo(state as Items, value)),
    merge(first, second) {
      const merged = [...first as Items];
      for (const value of second as Items) add(merged, value);
      return merged;
    },
    result: (state) => state,
  };
}

function without(items: Items, value: Value): Items {
  const at = items.findLastIndex((item) => sameValue(item, value));
  return at < 0 ? items : items.toSpliced(at, 1);
}

/** Greatest first; a new value goes after equal ones. */
function insert(
  items: Value[],
  value: Value,
  limit: number,
  sortOf: (value: Value) => Value,
): void {
  const own = sortOf(value)!;
  let at = items.length;
  while (at > 0 && sortOf(items[at - 1])! < own) at--;
  if (at >= limit) return;
  items.splice(at, 0, value);
  if (items.length > limit) items.length = limit;
}

function topk(
  types: readonly SqlType[],
  result: SqlType,
  [limit]: readonly Value[],
): Aggregator {
  const hasOthers = types.length > 2;
  const sortOf = (value: Value) => hasOthers ? (value as Items)[0] : value;
  return {
    stateType: result,
    start: () => [],
    add(state, args) {
      if (args[0] !== null) {
        const value = hasOthers ? args : args[0];
        insert(state as Value[], value, limit as number, sortOf);
      }
      return state;
    },
    undo: null,
    merge(first, second) {
      const merged = [...first as Items];
      for (const value of second as Items) {
        insert(merged, value, limit as number, sortOf);
      }
      return merged;
    },
    result: (state) => state,
  };
}

function topkType(types: readonly SqlType[]): SqlType {
  if (types.length === 2) return arrayOf(types[0]);
  const fields = types.slice(0, -1).map((type, index) => ({
    name: index === 0 ? "sort_col" : `col${index - 1}`,
    type,
  }));
  return arrayOf({ kind: "STRUCT", fields });
}

/** The first or the last value, or several of them. */
function byOffset(isFirst: boolean, count: number | null, skipsNull: boolean) {
  return ([type]: readonly SqlType[]): Aggregator => {
    const limit = count ?? 1;
    const cut = (items: Items) =>
      isFirst ? items.slice(0, limit) : items.slice(-limit);
    return {
      stateType: arrayOf(type),
      start: () => [],
      add: (state, [value]) =>
        value === null && skipsNull ? state : cut([...state as Items, value]),
      undo: null,
      merge: (first, second) => cut([...first as Items, ...second as Items]),
      result: (state) => count === null ? (state as Items)[0] ?? null : state,
    };
  };
}

function offsetRows(name: string, isFirst: boolean): AggregateFunction[] {
  return [
    {
      signature: `${name}(T) T`,
      does:
        `The ${isFirst ? "first" : "last"} value, or an array of n values; ` +
        "FALSE includes NULLs",
      make: byOffset(isFirst, null, true),
    },
    {
      signature: `${name}(T, BOOLEAN) T`,
      constants: 1,
      make: (types, _result, [skipsNull]) =>
        byOffset(isFirst, null, skipsNull as boolean)(types),
    },
    {
      signature: `${name}(T, INT) ARRAY<T>`,
      constants: 1,
      make: (types, _result, [count]) =>
        byOffset(isFirst, count as number, true)(types),
    },
    {
      signature: `${name}(T, INT, BOOLEAN) ARRAY<T>`,
      constants: 2,
      make: (types, _result, [count, skipsNull]) =>
        byOffset(isFirst, count as number, skipsNull as boolean)(types),
    },
  ];
}

const HISTOGRAM_MAX = 1000;

/** How often each value occurred. */
function counts(
  stateType: SqlType,
  result: (state: ReadonlyMap<Value, Value>) => Value,
): Aggregator {
  type Counts = ReadonlyMap<Value, Value>;
  const step = (by: bigint) => (state: State, [value]: Items) => {
    if (value === null) return state;
    const map = new Map(state as Counts);
    const count = (map.get(value) as bigint ?? 0n) + by;
    if (count === 0n) map.delete(value);
    else if (map.has(value) || map.size < HISTOGRAM_MAX) map.set(value, count);
    return map;
  };
  return {
    stateType,
    start: () => new Map(),
    add: step(1n),
    undo: step(-1n),
    merge(first, second) {
      const map = new Map(first as Counts);
      for (const [value, count] of second as Counts) {
        if (!map.has(value) && map.size >= HISTOGRAM_MAX) continue;
        map.set(value, (map.get(value) as bigint ?? 0n) + (count as bigint));
      }
      return map;
    },
    result: (state) => result(state as Counts),
  };
}

/** The one value that all rows share. The state counts each value, including NULL. */
function attribute([type]: readonly SqlType[]): Aggregator {
  type Counted = readonly [Value, bigint];
  const step = (by: bigint) => (state: State, [value]: Items): State => {
    const all = state as unknown as readonly Counted[];
    const at = all.findIndex(([known]) => sameValue(known, value));
    if (at < 0) return by < 0n ? state : [...all, [value, by] as const];
    const count = all[at][1] + by;
    return count === 0n ? all.toSpliced(at, 1) : all.with(at, [value, count]);
  };
  return {
    stateType: arrayOf({
      kind: "STRUCT",
      fields: [{ name: "VALUE", type }, { name: "COUNT", type: BIGINT }],
    }),
    start: () => [],
    add: step(1n),
    undo: step(-1n),
    merge: (first, second) =>
      (second as unknown as readonly Counted[]).reduce<State>(
        (state, [value, count]) => step(count)(state, [value]),
        first,
      ),
    result(state) {
      const all = state as unknown as readonly Counted[];
      return all.length === 1 ? all[0][0] : null;
    },
  };
}

export const listAggregates: readonly AggregateFunction[] = [
  {
    signature: "COLLECT_LIST(T) ARRAY<T>",
    does: "All values",
    make: (_types, result, _constants, limit) =>
      list(result, (items, value) => {
        if (items.length < limit) items.push(value);
      }, without),
  },
  {
    signature: "COLLECT_SET(T) ARRAY<T>",
    does: "Each value once",
    make: (_types, result, _constants, limit) =>
      list(result, (items, value) => {
        const isNew = items.length < limit &&
          !items.some((item) => sameValue(item, value));
        if (isNew) items.push(value);
      }, null),
  },
  {
    signature: "TOPK(T, ANY..., INT) ARRAY<T>",
    does:
      "The k greatest values (k is the last argument), with any other given columns",
    constants: 1,
    gives: topkType,
    make: topk,
  },
  {
    signature: "TOPKDISTINCT(T, INT) ARRAY<T>",
    does: "The k greatest distinct values",
    constants: 1,
    make: (_types, result, [limit]) =>
      list(result, (items, value) => {
        if (value === null || items.some((item) => sameValue(item, value))) {
          return;
        }
        insert(items, value, limit as number, (item) => item);
      }, null),
  },
  ...offsetRows("EARLIEST_BY_OFFSET", true),
  ...offsetRows("LATEST_BY_OFFSET", false),
  {
    signature: "HISTOGRAM(STRING) MAP<STRING, BIGINT>",
    does: `The count of each string, for the first ${HISTOGRAM_MAX} of them`,
    make: (_types, result) => counts(result, (state) => state),
  },
  {
    signature: "ATTR(T) T",
    does: "The value, if all rows have the same, else NULL",
    make: attribute,
  },
];
