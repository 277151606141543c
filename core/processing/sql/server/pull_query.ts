// Evaluates a pull query: the result that a push query would have after its last record, if no
// window closed. It keeps ksqlDB's dialect, whose NULLs, types and joins differ from those of `batch/`.

import { type Row, STRING, type Value } from "../../values/sql_type.ts";
import { ResultRows } from "../engine/result_rows.ts";
import type { Arrivals } from "../input/arrivals.ts";
import type { QueryPlan } from "../plan/query_plan.ts";
import type { Scope } from "../plan/scope.ts";
import { QueryInput } from "../topology/query_input.ts";

const SORTED_ROWS_MAX = 5_000_000;

export function pulledRows(
  plan: QueryPlan,
  scope: Scope,
  arrivals: AsyncIterable<Arrivals>,
): AsyncIterable<readonly Row[]> {
  const { group, orderBy, columns, limit } = plan;
  // The sort keys are further columns.
  const unsorted: QueryPlan = {
    ...plan,
    group: group &&
      {
        ...group,
        window: group.window && { ...group.window, graceMs: Infinity },
      },
    columns: [
      ...columns,
      ...orderBy.map(({ of }) => ({ name: "", type: STRING, expression: of })),
    ],
    limit: orderBy.length === 0 ? limit : null,
  };
  const result = new ResultRows(unsorted, scope);
  const input = new QueryInput(unsorted, scope, result);
  async function* rows(): AsyncGenerator<readonly Row[]> {
    for await (const { topic, records } of arrivals) {
      for (const record of records) {
        input.push(topic, record);
        if (result.isDone) break;
      }
      if (group === null) yield result.takeRows();
      if (result.isDone) break;
    }
    input.finish();
    // In the order of their keys, as in a store.
    for (const key of [...input.table.keys()].sort()) {
      const { row, timestampMs } = input.table.get(key)!;
      result.add(row, timestampMs);
    }
    yield result.takeRows();
  }
  return orderBy.length === 0 ? rows() : sorted(rows(), plan);
}

async function* sorted(
  lists: AsyncIterable<readonly Row[]>,
  { columns: { length: width }, orderBy, limit }: QueryPlan,
): AsyncGenerator<readonly Row[]> {
  const rows: Row[] = [];
  for await (const list of lists) {
    for (const row of list) rows.push(row);
    if (rows.length > SORTED_ROWS_MAX) {
      throw new RangeError(
        `ORDER BY has more than ${SORTED_ROWS_MAX} rows to sort; add a WHERE clause`,
      );
    }
  }
  rows.sort((a, b) => {
    for (const [index, { descending }] of orderBy.entries()) {
      const order = compare(a[width + index], b[width + index], descending);
      if (order !== 0) return order;
    }
    return 0;
  });
  yield rows.slice(0, limit ?? Infinity).map((row) => row.slice(0, width));
}

/** NULLs come last in both directions. */
function compare(a: Value, b: Value, descending: boolean): number {
  if (a === null || b === null) return a === b ? 0 : a === null ? 1 : -1;
  return (a < b ? -1 : a > b ? 1 : 0) * (descending ? -1 : 1);
}
