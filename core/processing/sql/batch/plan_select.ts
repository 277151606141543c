// Plans a bounded query, clause by clause in the order of evaluation.

import { sortedItem } from "../plan/projection.ts";
import { SqlError } from "../sql_error.ts";
import { shortName } from "../text/format.ts";
import type { Expression, Query, SelectItem } from "../text/syntax.ts";
import { childrenOf, columnsRead, withChildren } from "../text/walk.ts";
import { BIGINT } from "../../values/sql_type.ts";
import type { Binder } from "./bind.ts";
import {
  findColumn,
  isAlias,
  named,
  type NamedColumn,
  withoutColumns,
} from "./names.ts";
import {
  type Column,
  columnsOf,
  idsOf,
  mapOperands,
  operandsOf,
  outerColumns,
  type Plan,
} from "./plan.ts";
import { FromPlanner, isListed } from "./plan_from.ts";
import { firstOfEach, zippedItems } from "./plan_rows.ts";
import type { From } from "./plan_scan.ts";
import { withTimeWindows } from "./plan_time.ts";
import {
  type Environment,
  fingerprint,
  type Planner,
  type Relation,
} from "./planner.ts";

const TOP_LEVEL: Environment = { outer: null, commonTables: new Map() };

/** @throws {SqlError} If a name or a type does not fit. */
export function planSelect(
  planner: Planner,
  query: Query,
  environment = TOP_LEVEL,
): Relation {
  const commonTables = new Map(environment.commonTables);
  for (const { name, columnNames, query: defining } of query.with) {
    const { plan: rows, results } = planSelect(planner, defining, {
      outer: null,
      commonTables: new Map(commonTables),
    });
    const [plan, columns] = planner.materialize(
      rows,
      results.map(({ expression }) => expression),
    );
    commonTables.set(name, {
      shared: { plan, columns, useCount: 0 },
      names: results.map((result, index) => columnNames[index] ?? result.name),
    });
  }
  const sources = new FromPlanner(
    planner,
    { ...environment, commonTables },
    (inner, own) => planSelect(planner, inner, own),
  );
  return new SelectPlanner(planner, query, sources).plan();
}

interface Item extends NamedColumn {
  /** The name before it was made unique. */
  readonly plainName: string;
}

class SelectPlanner {
  readonly #from: From;
  readonly #binder: Binder;
  /** WINDOWSTART and WINDOWEND of a WINDOW clause. */
  readonly #bounds: Column[];

  constructor(
    readonly planner: Planner,
    readonly query: Query,
    sources: FromPlanner,
  ) {
    const from = this.#from = sources.plan(query);
    this.#bounds = query.window === null
      ? []
      : ["WINDOWSTART", "WINDOWEND"].map((name) =>
        planner.newColumn(name, BIGINT)
      );
    const columns = [
      ...from.columns.filter(({ name }) =>
        !this.#bounds.some((bound) => bound.name === name)
      ),
      ...this.#bounds.map((expression) => ({
        name: expression.name,
        expression,
        source: query.from.alias,
        role: "hidden" as const,
      })),
    ];
    this.#binder = sources.binder({ ...from, columns }, query.windows);
  }

  plan(): Relation {
    const { planner, query } = this;
    const binder = this.#binder;
    const items = this.#items();
    let { plan } = this.#from;
    if (query.where !== null) {
      const where = binder.rowExpression(
        query.where,
        "WHERE; use HAVING, QUALIFY or a subquery",
      );
      plan = planner.filter(plan, binder.checked(where));
    }
    const keys = this.#groupKeys(items);
    const isGrouped = () =>
      query.groupBy !== null || query.having !== null ||
      query.window !== null ||
      binder.aggregates.length > 0;
    if (isGrouped()) {
      const keyed = new Set(keys.map(fingerprint));
      binder.preferredAliases = items.filter(({ name }) =>
        !named(binder.names.columns, name).some(({ expression }) =>
          keyed.has(fingerprint(expression))
        )
      );
    }
    const having = query.having && binder.checked(binder.bind(query.having));
    if (having !== null) {
      binder.reject(
        [having],
        [...binder.windows, ...binder.explodes],
        "HAVING",
      );
    }
    const qualify = query.qualify && binder.checked(binder.bind(query.qualify));
    if (qualify !== null) binder.reject([qualify], binder.explodes, "QUALIFY");
    const itemOf = (of: Expression) =>
      (sortedItem(of, items) ?? plainItem(of, items))?.expression;
    const orderBy = (query.orderBy ?? []).flatMap((key) =>
      isAll(key.of) && itemOf(key.of) === undefined &&
        named(binder.names.columns, "ALL").length === 0
        ? items.map(({ expression }) => binder.sortKey(key, expression))
        : [binder.sortKey(key, itemOf(key.of))]
    );
    const distinctOn = query.distinctOn.map((of) =>
      itemOf(of) ?? binder.bind(of)
    );
    let rewrite = (expression: Expression) => expression;
    if (isGrouped()) [plan, rewrite] = this.#group(plan, keys);
    if (having !== null) plan = planner.filter(plan, rewrite(having));
    if (binder.windows.length > 0) {
      const calls = binder.windows.map((call) => mapOperands(call, rewrite));
      plan = { kind: "window", input: plan, calls };
    }
    if (qualify !== null) plan = planner.filter(plan, rewrite(qualify));
    plan = zippedItems(
      planner,
      plan,
      binder.explodes.map(({ column, expression }) => ({
        column,
        expression: rewrite(expression),
      })),
    );
    if (distinctOn.length > 0) {
      const order = orderBy.map((key) => ({ ...key, of: rewrite(key.of) }));
      plan = firstOfEach(planner, plan, distinctOn.map(rewrite), order);
    }
    const prints = items.map(({ expression }) => fingerprint(expression));
    const expressions = items.map(({ expression }) => expression);
    const places = orderBy.map(({ of }) => {
      const place = prints.indexOf(fingerprint(of));
      if (place >= 0) return place;
      if (query.isDistinct) {
        throw new SqlError(
          "with DISTINCT, an ORDER BY expression must be in the select list",
          of.at,
        );
      }
      return expressions.push(of) - 1;
    });
    let columns: Column[];
    [plan, columns] = planner.materialize(plan, expressions.map(rewrite));
    if (query.isDistinct) {
      plan = planner.group(plan, unique(columns), []);
    }
    const { limit, offset } = query;
    if (orderBy.length > 0 || limit !== null || offset > 0) {
      const keys = orderBy.map((key, index) => ({
        ...key,
        of: columns[places[index]],
      }));
      plan = { kind: "sort", input: plan, keys, limit, offset };
    }
    const results = items.map(({ name, expression }, index) => ({
      name,
      expression: expression.kind === "null"
        ? expression
        : { ...columns[index], name: shortName(name) },
    }));
    return { plan, results };
  }

  #items(): Item[] {
    const binder = this.#binder;
    const items: Item[] = [];
    let unnamedCount = 0;
    binder.aliases = items;
    for (const item of this.query.items) {
      for (const { name: given, source, expression } of this.#expand(item)) {
        this.planner.typeOf(expression);
        const plainName = given ?? `KSQL_COL_${unnamedCount++}`;
        const isTaken = (name: string) =>
          items.some((other) => other.name === name);
        const isPrefixed = source !== "" &&
          (isTaken(plainName)
            ? /^\w+$/.test(source) && this.query.joins.length > 0
            : this.#hasKsqlName(item, plainName));
        const base = isPrefixed ? `${source}_${plainName}` : plainName;
        let name = base;
        for (let count = 1; isTaken(name); count++) name = `${base}_${count}`;
        items.push({ name, plainName, expression });
      }
    }
    if (items.length > 0) return items;
    throw new SqlError("SELECT * has no columns", this.query.at);
  }

  /** In its joins, ksqlDB prefixes the columns of `*`, and those that both sources have. */
  #hasKsqlName({ kind }: SelectItem, name: string): boolean {
    const { hasKsqlJoin, columns } = this.#from;
    return hasKsqlJoin && (kind === "all" ||
      columns.filter((column) =>
          column.name === name && column.role !== "fallback"
        ).length > 1);
  }

  #expand(
    item: SelectItem,
  ): { name: string | null; source: string; expression: Expression }[] {
    const binder = this.#binder;
    const { columns } = this.#from;
    const { at } = item;
    if (item.kind === "all") {
      const { source, excluded = [] } = item;
      const listed = columns.filter((column) =>
        source === null ? isListed(column) : isAlias(column.source, source) &&
          (isListed(column) || column.role === "qualified")
      );
      if (source === null || listed.length > 0) {
        return withoutColumns(listed, excluded, at).map((column) => ({
          ...column,
          expression: { ...column.expression, at },
        }));
      }
      const of: Expression = { kind: "name", source: null, name: source, at };
      return withoutColumns(this.#fields(binder.bind(of)), excluded, at);
    }
    const { expression: written, alias } = item;
    if (written.kind === "fields") return this.#fields(binder.bind(written.of));
    const expression = binder.bind(written);
    if (alias !== null) return [{ name: alias, source: "", expression }];
    const column = written.kind === "name"
      ? findColumn(binder.names, written)
      : null;
    const isNamed = written.kind === "name" || written.kind === "field";
    return [{
      name: column?.name ?? (isNamed ? written.name : null),
      source: column?.source ?? "",
      expression,
    }];
  }

  #fields(of: Expression) {
    const type = this.planner.typeOf(of);
    if (type?.kind !== "STRUCT") {
      throw new SqlError("only a STRUCT has fields to list", of.at);
    }
    return type.fields.map(({ name }) => ({
      name,
      source: "",
      expression: { kind: "field" as const, of, name, at: of.at },
    }));
  }

  #groupKeys(items: readonly Item[]): Expression[] {
    const binder = this.#binder;
    const { groupBy } = this.query;
    const computed = [...binder.aggregates, ...binder.windows];
    if (groupBy?.length === 1 && isAll(groupBy[0])) {
      return items.map(({ expression }) => expression).filter((expression) => {
        const read = columnsRead([expression]);
        return !computed.some(({ column }) => read.has(column.index));
      });
    }
    return (groupBy ?? []).map((key) =>
      binder.rowExpression(
        key.kind === "literal"
          ? sortedItem(key, items)?.expression ?? key
          : key,
        "GROUP BY; compute it in a subquery",
      )
    );
  }

  /** @returns The groups, and a function that rewrites an expression over rows to one over groups. */
  #group(
    rows: Plan,
    by: readonly Expression[],
  ): [Plan, (of: Expression) => Expression] {
    const { planner, query: { window } } = this;
    const { aggregates } = this.#binder;
    const operands = aggregates.flatMap(operandsOf);
    let [input, columns] = planner.materialize(rows, [...by, ...operands]);
    const keys = columns.slice(0, by.length);
    const computed = new Map(
      operands.map((of, index) => [of, columns[by.length + index]]),
    );
    if (window !== null) {
      const { time } = this.#from;
      if (time === null) {
        throw new SqlError(
          "WINDOW needs record timestamps, which files and subqueries lack; use GROUP BY DATE_TRUNC(…)",
          window.at,
        );
      }
      const [start, end] = this.#bounds;
      input = withTimeWindows(planner, input, window, {
        time,
        keys,
        start,
        end,
      });
    }
    const plan = planner.group(
      input,
      unique([...keys, ...this.#bounds]),
      aggregates.map((call) => mapOperands(call, (of) => computed.get(of)!)),
    );
    const byPrint = new Map(
      by.map((key, index) => [fingerprint(key), keys[index]]),
    );
    const hidden = idsOf(input).difference(idsOf(plan));
    const check = (id: number, at: number) => {
      if (!hidden.has(id)) return;
      const { name } = columnsOf(input).find(({ index }) => index === id)!;
      throw new SqlError(
        `${name} may differ within a group: add it to GROUP BY, or use an aggregate such as ANY_VALUE(${name})`,
        at,
      );
    };
    const rewrite = (of: Expression): Expression => {
      const key = columnsRead([of]).size > 0 && byPrint.get(fingerprint(of));
      if (key) return key;
      if (of.kind !== "column") {
        return withChildren(of, childrenOf(of).map(rewrite));
      }
      check(of.index, of.at);
      const subquery = planner.subqueries.get(of.index);
      if (subquery === undefined) return of;
      for (const id of outerColumns(subquery.plan, planner.subqueries)) {
        check(id, of.at);
      }
      const copy = planner.newColumn(of.name, of.type, of.at);
      planner.subqueries.set(copy.index, {
        ...subquery,
        of: subquery.of && rewrite(subquery.of),
      });
      return copy;
    };
    return [plan, rewrite];
  }
}

function isAll(key: Expression): boolean {
  return key.kind === "name" && key.name === "ALL";
}

function plainItem(of: Expression, items: readonly Item[]): Item | undefined {
  if (of.kind !== "name" || of.source !== null) return undefined;
  return items.find(({ plainName }) => plainName === of.name);
}

function unique(columns: readonly Column[]): Column[] {
  return [...new Map(columns.map((column) => [column.index, column])).values()];
}
