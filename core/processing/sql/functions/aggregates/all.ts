// All aggregate functions, by name.

import type { AggregateFunction } from "../aggregate.ts";
import { distinctAggregates } from "./distinct.ts";
import { listAggregates } from "./lists.ts";
import { numberAggregates } from "./numbers.ts";

export const aggregateRows: readonly AggregateFunction[] = [
  ...numberAggregates,
  ...listAggregates,
  ...distinctAggregates,
];

export type AggregateTable = ReadonlyMap<string, readonly AggregateFunction[]>;

export function aggregateTable(
  rows: readonly AggregateFunction[],
): AggregateTable {
  return Map.groupBy(
    rows,
    ({ signature }) => signature.slice(0, signature.indexOf("(")),
  );
}

export const aggregateFunctions = aggregateTable(aggregateRows);
