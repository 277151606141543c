// The plan of a query with GROUP BY or aggregates.

import { SqlError } from "../sql_error.ts";
import { expressionText } from "../text/format.ts";
import type { Expression, Query } from "../text/syntax.ts";
import { compileTyped, condition } from "./compile.ts";
import type { PlanContext } from "./context.ts";
import { Grouping, hasAggregate } from "./grouping.ts";
import { type Item, sortedItem } from "./projection.ts";
import type { OutputColumn } from "./query_plan.ts";
import { type Relation, resolveNames } from "./relation.ts";
import { splitKeys } from "./split_keys.ts";

export function planGroups(
  query: Query,
  { groupBy, relation, joined, items, isTable }: {
    readonly groupBy: readonly Expression[] | null;
    readonly relation: Relation;
    /** Without the bounds of windows, which only columns have. */
    readonly joined: Relation;
    readonly items: readonly Item[];
    readonly isTable: boolean;
  },
  context: PlanContext,
) {
  const { scope, aggregates, isPersistent } = context;
  const { at } = query;
  if (groupBy === null && (isPersistent || query.window !== null)) {
    throw new SqlError("aggregates need a GROUP BY", at);
  }
  const by = groupBy ?? [];
  const nested = by.find((key) => hasAggregate(key, aggregates));
  if (nested !== undefined) {
    throw new SqlError(
      `${expressionText(nested)} is computed over groups and cannot make them`,
      nested.at,
    );
  }
  if (query.window !== null && isTable) {
    throw new SqlError(
      "WINDOW is for streams; a table has no times to cut",
      at,
    );
  }
  if (query.where !== null && hasAggregate(query.where, aggregates)) {
    throw new SqlError(
      "WHERE comes before the groups; use HAVING",
      query.where.at,
    );
  }
  const isAggregated = items.map(({ expression }) => expression)
    .concat(query.having ?? []).some((each) => hasAggregate(each, aggregates));
  if (isPersistent && !isAggregated) {
    throw new SqlError(
      "GROUP BY needs an aggregate, such as COUNT(*), after SELECT",
      at,
    );
  }
  const keyNames = by.map((key, index) => {
    const text = expressionText(key);
    const item = items.find(({ expression }) =>
      expressionText(expression) === text
    );
    return item?.name ??
      (key.kind === "column"
        ? relation.columns[key.index].name
        : `KSQL_COL_${index}`);
  });
  const grouping = new Grouping(by, keyNames, {
    scope,
    table: aggregates,
    window: query.window,
    isTable,
    limitOf: (name) => context.settings.functionLimit(name),
  });
  const columns = items.map(({ name, expression }): OutputColumn => {
    const rewritten = grouping.rewrite(expression);
    return {
      name,
      type: compileTyped(rewritten, scope).type,
      expression: rewritten,
    };
  });
  const having = query.having &&
    grouping.rewrite(resolveNames(query.having, joined));
  if (having !== null) condition(having, scope);
  const keyColumns = grouping.keys.map((key, index): Expression => ({
    kind: "column",
    index,
    name: expressionText(by[index]),
    type: key.type,
    at,
  }));
  const { keys, values } = splitKeys(
    columns,
    keyColumns.map((key) => [key]),
    context,
    at,
  );
  const orderBy = (query.orderBy ?? []).map(({ of, descending }) => {
    const item = sortedItem(of, columns);
    return {
      of: item?.expression ?? grouping.rewrite(resolveNames(of, relation)),
      descending,
    };
  });
  return {
    what: "TABLE" as const,
    group: {
      keys: grouping.keys,
      by,
      aggregates: grouping.aggregates,
      window: query.window,
      having,
    },
    columns,
    keys,
    values,
    orderBy,
  };
}
