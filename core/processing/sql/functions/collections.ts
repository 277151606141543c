// Functions of ARRAY and MAP, and those that take a function.

import { sameValue } from "../../values/same_value.ts";
import { textOf } from "../../values/java_text.ts";
import type { SqlType, Value } from "../../values/sql_type.ts";
import type { FunctionRow, Lambda } from "./table.ts";

type Items = readonly Value[];
type Entries = ReadonlyMap<Value, Value>;

const has = (items: Items, value: Value) =>
  items.some((item) => sameValue(item, value));

function distinct(items: Items): Value[] {
  const seen: Value[] = [];
  for (const item of items) if (!has(seen, item)) seen.push(item);
  return seen;
}

/** Values of one comparable type; NULLs come last. */
function order(a: Value, b: Value): number {
  if (a === null || b === null) return a === b ? 0 : a === null ? 1 : -1;
  return a < b ? -1 : a > b ? 1 : 0;
}

function extreme(sign: number) {
  return (items: Items): Value => {
    const present = items.filter((item) => item !== null);
    return present.reduce<Value>(
      (best, item) =>
        best === null || order(item, best) * sign > 0 ? item : best,
      null,
    );
  };
}

/** The same function for INT and BIGINT. */
function series(kind: "INT" | "BIGINT"): FunctionRow {
  const isInt = kind === "INT";
  return {
    signature: `GENERATE_SERIES(${kind}, ${kind}, INT?) ARRAY<${kind}>`,
    ...isInt ? { does: "The numbers from one to another, in steps" } : {},
    f: (from: number | bigint, to: number | bigint, step?: number) => {
      const [start, end] = [BigInt(from), BigInt(to)];
      const by = BigInt(step ?? (end < start ? -1 : 1));
      if (by === 0n) throw new Error("a step is not 0");
      if (by > 0n !== end >= start && start !== end) {
        throw new Error("the step leads away from the end");
      }
      const count = (end - start) / by + 1n;
      if (count > 1_000_000n) {
        throw new Error("that is more than a million numbers");
      }
      return Array.from({ length: Number(count) }, (_, index) => {
        const value = start + by * BigInt(index);
        return isInt ? Number(value) : value;
      });
    },
  };
}

const filterItems = (items: Items, test: Lambda) =>
  items.filter((item) => test(item) === true);

export const collectionFunctions: readonly FunctionRow[] = [
  {
    signature: "ARRAY_LENGTH(ARRAY<T>) INT",
    does: "Number of items",
    f: (items: Items) => items.length,
  },
  {
    signature: "ARRAY_CONTAINS(ARRAY<T>, T) BOOLEAN",
    does: "Whether a value is among the items",
    takesNull: true,
    f: (items: Items | null, value: Value) =>
      items !== null && has(items, value),
  },
  {
    signature: "ARRAY_REMOVE(ARRAY<T>, T) ARRAY<T>",
    does: "Removes all items equal to a value",
    takesNull: true,
    f: (items: Items | null, value: Value) =>
      items === null ? null : items.filter((item) => !sameValue(item, value)),
  },
  {
    signature: "ARRAY_JOIN(ARRAY<T>, STRING?) STRING",
    does: "Joins the items with a separator, by default a comma",
    takesNull: true,
    make: ([type]) => {
      const text = textOf((type as Extract<SqlType, { kind: "ARRAY" }>).item);
      return (items: Items | null, separator: string | null = ",") =>
        items === null ? null : items.map(text).join(separator ?? "");
    },
  },
  {
    signature: "ARRAY_MIN(ARRAY<T>) T",
    does: "The least item",
    f: extreme(-1),
  },
  {
    signature: "ARRAY_MAX(ARRAY<T>) T",
    does: "The greatest item",
    f: extreme(1),
  },
  {
    signature: "ARRAY_SORT(ARRAY<T>, STRING?) ARRAY<T>",
    does: "Sorts the items, NULLs last; 'DESC' for descending order",
    f: (items: Items, direction = "ASC") => {
      const sign = /^desc/i.test(direction) ? -1 : 1;
      return items.toSorted((a, b) =>
        a === null || b === null ? order(a, b) : order(a, b) * sign
      );
    },
  },
  {
    signature: "ARRAY_DISTINCT(ARRAY<T>) ARRAY<T>",
    does: "Each item once",
    f: distinct,
  },
  {
    signature: "ARRAY_EXCEPT(ARRAY<T>, ARRAY<T>) ARRAY<T>",
    does: "Each item of the first that is not in the second",
    f: (a: Items, b: Items) => distinct(a).filter((item) => !has(b, item)),
  },
  {
    signature: "ARRAY_INTERSECT(ARRAY<T>, ARRAY<T>) ARRAY<T>",
    does: "Each item that is in both",
    f: (a: Items, b: Items) => distinct(a).filter((item) => has(b, item)),
  },
  {
    signature: "ARRAY_UNION(ARRAY<T>, ARRAY<T>) ARRAY<T>",
    does: "Each item that is in either",
    f: (a: Items, b: Items) => distinct([...a, ...b]),
  },
  {
    signature: "ARRAY_CONCAT(ARRAY<T>, ARRAY<T>) ARRAY<T>",
    does: "All items of both",
    takesNull: true,
    f: (a: Items | null, b: Items | null) =>
      a === null ? b : b === null ? a : [...a, ...b],
  },
  {
    signature: "SLICE(ARRAY<T>, INT, INT) ARRAY<T>",
    does: "The items between two positions, inclusive, counted from 1",
    takesNull: true,
    f: (items: Items | null, from: number | null, to: number | null) => {
      if (items === null) return null;
      const [start, end] = [(from ?? 1) - 1, to ?? items.length];
      return start < 0 || end > items.length || start > end
        ? null
        : items.slice(start, end);
    },
  },
  series("INT"),
  series("BIGINT"),
  {
    signature: "AS_MAP(ARRAY<STRING>, ARRAY<V>) MAP<STRING, V>",
    does: "A MAP of keys and their values",
    f: (keys: Items, values: Items) =>
      new Map(
        keys.slice(0, values.length).map((key, index) => [key, values[index]]),
      ),
  },
  {
    signature: "MAP_KEYS(MAP<K, V>) ARRAY<K>",
    does: "The keys",
    f: (map: Entries) => [...map.keys()],
  },
  {
    signature: "MAP_VALUES(MAP<K, V>) ARRAY<V>",
    does: "The values",
    f: (map: Entries) => [...map.values()],
  },
  {
    signature: "MAP_UNION(MAP<K, V>, MAP<K, V>) MAP<K, V>",
    does: "The entries of both; the second one's win",
    takesNull: true,
    f: (a: Entries | null, b: Entries | null) =>
      a === null ? b : b === null ? a : new Map([...a, ...b]),
  },
  {
    signature: "ENTRIES(MAP<STRING, V>, BOOLEAN) ARRAY<STRUCT<K STRING, V V>>",
    does: "The entries as STRUCTs, sorted by key if TRUE",
    f: (map: Entries, isSorted: boolean) => {
      const entries = [...map].map((entry) => entry as Items);
      return isSorted ? entries.sort((a, b) => order(a[0], b[0])) : entries;
    },
  },
  {
    signature: "FILTER(ARRAY<T>, (T) => BOOLEAN) ARRAY<T>",
    does: "The items, or entries, for which a function is true",
    f: filterItems,
  },
  {
    signature: "FILTER(MAP<K, V>, (K, V) => BOOLEAN) MAP<K, V>",
    f: (map: Entries, test: Lambda) =>
      new Map([...map].filter(([key, value]) => test(key, value) === true)),
  },
  {
    signature: "TRANSFORM(ARRAY<T>, (T) => R) ARRAY<R>",
    does:
      "Applies a function to each item; a MAP takes one for keys and one for values",
    f: (items: Items, f: Lambda) => items.map((item) => f(item)),
  },
  {
    signature: "TRANSFORM(MAP<K, V>, (K, V) => R, (K, V) => S) MAP<R, S>",
    f: (map: Entries, key: Lambda, value: Lambda) => {
      const made = new Map<Value, Value>();
      for (const [k, v] of map) {
        const name = key(k, v);
        if (made.has(name)) throw new Error("two entries get the same key");
        made.set(name, value(k, v));
      }
      return made;
    },
  },
  {
    signature: "REDUCE(ARRAY<T>, S, (S, T) => S) S",
    does:
      "Folds the items with a function of the accumulated value and the next item",
    takesNull: true,
    f: (items: Items | null, start: Value, f: Lambda) =>
      start === null || items === null
        ? start
        : items.reduce((state, item) => f(state, item), start),
  },
  {
    signature: "REDUCE(MAP<K, V>, S, (S, K, V) => S) S",
    takesNull: true,
    f: (map: Entries | null, start: Value, f: Lambda) =>
      start === null || map === null ? start : [...map].reduce<Value>(
        (state, [key, value]) => f(state, key, value),
        start,
      ),
  },
];
