// From a SELECT to its plan: names looked up, keys found, aggregates extracted.

import { SqlError } from "../sql_error.ts";
import { expressionText } from "../text/format.ts";
import type { Expression, Query, SourceKind } from "../text/syntax.ts";
import { compileTyped, condition } from "./compile.ts";
import type { PlanContext } from "./context.ts";
import { rejectExplodes, takeExplodes } from "./explodes.ts";
import { hasAggregate } from "./grouping.ts";
import { planGroups } from "./plan_groups.ts";
import { planJoins } from "./plan_joins.ts";
import { allColumns, type Item, projection, sortedItem } from "./projection.ts";
import type { OutputColumn, QueryPlan } from "./query_plan.ts";
import {
  columnAt,
  type Relation,
  relationOf,
  resolveNames,
} from "./relation.ts";
import type { Scope } from "./scope.ts";
import { WINDOW_BOUNDS } from "./source.ts";
import { splitKeys } from "./split_keys.ts";
import { rejectBoundedOnly } from "./bounded_only.ts";

/** @throws {SqlError} If the query is invalid. */
export function planQuery(query: Query, context: PlanContext): QueryPlan {
  rejectBoundedOnly(query);
  const { scope, aggregates } = context;
  const source = context.source(query.from.name, query.from.at);
  const base = relationOf(source, query.from.alias);
  const { relation: joined, joins, keys: sourceKeys, isTable } = planJoins(
    query,
    { source, relation: base },
    context,
  );
  const relation = query.window === null
    ? joined
    : withBounds(joined, query.from.alias);
  const where = query.where && resolveNames(query.where, joined);
  if (where !== null) condition(where, scope);
  const partitionBy = partitionKeys(query, joined, scope, isTable);
  const groupBy = groupKeys(query, joined, context);
  const items = projection(query.items, {
    relation,
    // A persistent query over one source has the windows only in its keys.
    all: context.isPersistent && joins.length === 0
      ? starOf(query, joined, partitionBy)
      : withWindows(starOf(query, joined, partitionBy), joined),
    fieldsOf: (of) => fieldNames(of, scope),
    checksNames: context.isPersistent,
  });
  const isGrouped = groupBy !== null || query.window !== null ||
    query.having !== null ||
    items.some(({ expression }) => hasAggregate(expression, aggregates));
  const clauses = [
    where,
    query.having,
    ...groupBy ?? [],
    ...partitionBy ?? [],
    ...query.joins.map(({ on }) => on),
  ];
  rejectExplodes(clauses, "anywhere but after SELECT", scope);
  if (isGrouped) {
    rejectExplodes(
      items.map(({ expression }) => expression),
      "beside aggregates",
      scope,
    );
  }
  const common = {
    source,
    joins,
    relation: joined,
    where,
    partitionBy,
    limit: query.limit,
    emitsFinal: query.emit === "FINAL",
  };
  if (isGrouped) {
    const grouped = planGroups(
      query,
      { groupBy, relation, joined, items, isTable },
      context,
    );
    return { ...common, ...grouped, explodes: [] };
  }
  const { expressions, explodes } = takeExplodes(items, joined, scope, isTable);
  const columns = items.map(({ name }, index): OutputColumn => ({
    name,
    type: compileTyped(expressions[index], scope).type,
    expression: expressions[index],
  }));
  const what: SourceKind = isTable ? "TABLE" : "STREAM";
  const { keys, values } = splitKeys(
    columns,
    partitionBy?.map((key) => [key]) ?? sourceKeys,
    context,
    query.at,
  );
  return {
    ...common,
    what,
    group: null,
    explodes,
    columns,
    keys,
    values,
    orderBy: orderOf(query, items, joined),
  };
}

/** A bounded query may name them as ORDER BY does, by a column's alias or number. */
function groupKeys(
  { groupBy, items, emit }: Query,
  relation: Relation,
  { isPersistent }: PlanContext,
): Expression[] | null {
  if (groupBy === null) return null;
  const named = items.flatMap((item) =>
    item.kind === "all" ? [] : [{ ...item, name: item.alias ?? "" }]
  );
  const keys = groupBy.map((key) => {
    const isOwn = isPersistent || emit !== null ||
      key.kind === "name" &&
        relation.columns.some(({ name }) => name === key.name);
    return resolveNames(
      isOwn ? key : sortedItem(key, named)?.expression ?? key,
      relation,
    );
  });
  const texts = keys.map(expressionText);
  const twice = texts.findIndex((text, index) => texts.indexOf(text) < index);
  if (twice >= 0) {
    throw new SqlError(`GROUP BY has ${texts[twice]} twice`, keys[twice].at);
  }
  return keys;
}

function withBounds(relation: Relation, source: string): Relation {
  const own = new Set(relation.columns.map(({ name }) => name));
  const added = WINDOW_BOUNDS.filter(({ name }) => !own.has(name)).map((
    field,
  ) => ({ ...field, source, role: "pseudo" as const }));
  return { ...relation, columns: [...relation.columns, ...added] };
}

function partitionKeys(
  query: Query,
  relation: Relation,
  scope: Scope,
  isTable: boolean,
): Expression[] | null {
  const { partitionBy } = query;
  if (partitionBy === null) return null;
  if (isTable) {
    throw new SqlError(
      "PARTITION BY is for streams; a table's key stays",
      query.at,
    );
  }
  if (query.groupBy !== null) {
    throw new SqlError(
      "GROUP BY gives the key; leave out PARTITION BY",
      query.at,
    );
  }
  const keys = partitionBy.map((key) => resolveNames(key, relation));
  const nullKey = keys.find(({ kind }) => kind === "null");
  if (nullKey !== undefined) {
    if (keys.length === 1) return [];
    throw new SqlError("PARTITION BY NULL takes no other keys", nullKey.at);
  }
  for (const key of keys) compileTyped(key, scope);
  return keys;
}

/** With new keys, they come first and the old ones last. */
function starOf(
  query: Query,
  relation: Relation,
  partitionBy: readonly Expression[] | null,
): Expression[] {
  if (partitionBy === null) {
    // A key that a join has added comes first.
    return allColumns(relation, query.at).sort((a, b) =>
      Number(isRowKey(b, relation)) - Number(isRowKey(a, relation))
    );
  }
  const isJoin = relation.sources.length > 1;
  const all = allColumns(relation, query.at, isJoin);
  const texts = partitionBy.map(expressionText);
  const rest = all.filter((column) => !texts.includes(expressionText(column)));
  // Each source has its old keys last.
  const columnOf = (column: Expression) =>
    relation.columns[(column as { readonly index: number }).index];
  const ordered = relation.sources.flatMap((source) => {
    const own = rest.filter((column) => columnOf(column).source === source);
    const isKey = (column: Expression) => columnOf(column).role === "key";
    return [...own.filter((column) => !isKey(column)), ...own.filter(isKey)];
  });
  return [...partitionBy, ...ordered];
}

/** The windows of each source that has them, after its keys. */
function withWindows(all: Expression[], relation: Relation): Expression[] {
  const columnOf = (of: Expression) =>
    relation.columns[(of as { readonly index: number }).index];
  for (const source of relation.sources) {
    const bounds = relation.columns.flatMap(({ name, ...column }, index) =>
      column.source === source &&
        WINDOW_BOUNDS.some((bound) => bound.name === name)
        ? [columnAt(relation, index, 0)]
        : []
    );
    if (bounds.length === 0) continue;
    const lastKey = all.findLastIndex((column) =>
      column.kind === "column" && columnOf(column).source === source &&
      columnOf(column).role === "key"
    );
    all = [...all.slice(0, lastKey + 1), ...bounds, ...all.slice(lastKey + 1)];
  }
  return all;
}

function isRowKey(expression: Expression, { columns }: Relation): boolean {
  return expression.kind === "column" &&
    columns[expression.index].source === "";
}

function fieldNames(of: Expression, scope: Scope): string[] {
  const { type } = compileTyped(of, scope);
  if (type.kind !== "STRUCT") {
    throw new SqlError(
      `${expressionText(of)} is no STRUCT and has no fields`,
      of.at,
    );
  }
  return type.fields.map(({ name }) => name);
}

function orderOf(query: Query, items: readonly Item[], relation: Relation) {
  return (query.orderBy ?? []).map(({ of, descending }) => {
    const item = sortedItem(of, items);
    return { of: item?.expression ?? resolveNames(of, relation), descending };
  });
}
