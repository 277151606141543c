// Plans the FROM clause of a bounded query: topics, files, subqueries, set operations and joins.

import { unifyAll } from "../plan/standard.ts";
import { SqlError } from "../sql_error.ts";
import { shortName } from "../text/format.ts";
import type {
  Expression,
  Join,
  Query,
  SetOperation,
  SourceName,
  Unnest,
  ValuesList,
} from "../text/syntax.ts";
import { partsOf } from "../text/walk.ts";
import { BIGINT, STRING, typeText } from "../../values/sql_type.ts";
import { Binder } from "./bind.ts";
import {
  findColumn,
  type Names,
  type SourceColumn,
  unknownColumn,
} from "./names.ts";
import { type Column, idsOf, type Plan } from "./plan.ts";
import {
  type Environment,
  keySides,
  type Planner,
  type Relation,
} from "./planner.ts";
import { type From, planScan } from "./plan_scan.ts";
import { versionAt } from "./plan_time.ts";

type PlanQuery = (query: Query, environment: Environment) => Relation;

export class FromPlanner {
  constructor(
    readonly planner: Planner,
    readonly environment: Environment,
    readonly planQuery: PlanQuery,
  ) {}

  plan({ from, joins }: Query): From {
    const aliases = [from, ...joins.map(({ source }) => source)];
    for (const [index, { alias, at }] of aliases.entries()) {
      if (aliases.findIndex((other) => other.alias === alias) < index) {
        throw new SqlError(
          `${alias} appears twice in FROM; give each an alias`,
          at,
        );
      }
    }
    return joins.reduce(
      (left, join) => this.#join(left, join),
      this.#source(from),
    );
  }

  binder(
    { columns }: Pick<From, "columns">,
    windows?: Query["windows"],
  ): Binder {
    const { environment } = this;
    return new Binder(
      this.planner,
      { columns, outer: environment.outer },
      (query, outer) => this.planQuery(query, { ...environment, outer }),
      windows,
    );
  }

  /** @param left The sources before this one, whose rows an UNNEST repeats. */
  #source(source: SourceName, left?: From): From {
    const relation = this.#derived(source, left);
    if (relation !== null && source.asOf !== null) {
      throw new SqlError(
        `AS OF needs record timestamps, and ${source.name} has none; put it after the topic inside WITH`,
        source.at,
      );
    }
    const from: From = relation === null ? planScan(this.planner, source) : {
      plan: relation.plan,
      columns: relation.results.map((result) => ({
        ...result,
        source: source.alias,
        role: "listed",
      })),
      time: null,
      versions: null,
      hasKsqlJoin: false,
    };
    const { columnNames, at } = source;
    if (columnNames.length > from.columns.filter(isListed).length) {
      throw new SqlError(`${source.alias} has fewer columns than names`, at);
    }
    const columns = from.columns.map((column, index) => ({
      ...column,
      name: columnNames[index] ?? column.name,
    }));
    return { ...from, columns };
  }

  #derived(source: SourceName, left?: From): Relation | null {
    const { name, isFile, query, rows, at } = source;
    if (rows?.kind === "unnest") return this.#unnest(rows, source, left);
    if (query !== null) return this.planQuery(query, this.environment);
    if (rows?.kind === "set") return this.#set(rows, at);
    if (rows?.kind === "values") return this.#values(rows, at);
    const common = isFile ? undefined : this.environment.commonTables.get(name);
    if (common === undefined) return null;
    const { shared, names } = common;
    shared.useCount++;
    const columns = shared.columns.map(({ type }, index) =>
      this.planner.newColumn(shortName(names[index]), type)
    );
    return {
      plan: { kind: "shared", shared, columns },
      results: columns.map((expression, index) => ({
        name: names[index],
        expression,
      })),
    };
  }

  #values({ rows }: ValuesList, at: number): Relation {
    const { planner } = this;
    const binder = this.binder({ columns: [] });
    if (rows.some((row) => row.length !== rows[0].length)) {
      throw new SqlError("the rows of VALUES differ in length", at);
    }
    const bound = rows.map((row) =>
      row.map((value) => binder.rowExpression(value, "VALUES"))
    );
    const columns = rows[0].map((_, index) => {
      const types = bound.map((row) => planner.typeOf(row[index]));
      const type = unifyAll(types, `the values of column ${index + 1}`, at);
      return planner.newColumn(`COL${index}`, type ?? STRING);
    });
    const typed = bound.map((row) =>
      row.map((value, index) => planner.cast(value, columns[index].type))
    );
    return {
      plan: { kind: "values", columns, rows: typed },
      results: columns.map((expression) => ({
        name: expression.name,
        expression,
      })),
    };
  }

  #unnest({ array }: Unnest, { alias, at }: SourceName, left?: From): Relation {
    const { planner } = this;
    const bound = this.binder({ columns: left?.columns ?? [] })
      .rowExpression(array, "FROM");
    const type = planner.typeOf(bound);
    if (type?.kind !== "ARRAY") {
      throw new SqlError(
        `UNNEST takes an ARRAY, not ${type === null ? "NULL" : typeText(type)}`,
        array.at,
      );
    }
    const column = planner.newColumn(shortName(alias), type.item, at);
    const input = left?.plan ?? { kind: "values", columns: [], rows: [[]] };
    return {
      plan: { kind: "explode", input, array: bound, column },
      results: [{ name: alias, expression: column }],
    };
  }

  #set({ operator, isAll, left, right }: SetOperation, at: number): Relation {
    const { planner } = this;
    const sides = [left, right].map((side) =>
      this.planQuery(side, this.environment)
    );
    const [first, second] = sides.map(({ results }) => results);
    if (first.length !== second.length) {
      throw new SqlError(
        `the sides of ${operator} have ${first.length} and ${second.length} columns`,
        at,
      );
    }
    const types = first.map(({ name, expression }, index) =>
      unifyAll(
        [expression, second[index].expression].map((side) =>
          planner.typeOf(side)
        ),
        `the sides of ${operator} in column ${name}`,
        at,
      )
    );
    const columns = first.map(({ name }, index) =>
      planner.newColumn(shortName(name), types[index] ?? STRING)
    );
    const [[a, aColumns], [b, bColumns]] = sides.map(({ plan, results }) =>
      planner.materialize(
        plan,
        results.map(({ expression }, index) =>
          planner.cast(expression, columns[index].type)
        ),
      )
    );
    return {
      plan: {
        kind: "set",
        operator,
        isAll,
        left: a,
        right: b,
        sides: [aColumns, bColumns],
        columns,
      },
      results: first.map(({ name }, index) => ({
        name,
        expression: types[index] === null
          ? { kind: "null", at }
          : columns[index],
      })),
    };
  }

  #join(left: From, join: Join): From {
    const { planner } = this;
    const { kind, within, at } = join;
    const right = this.#source(join.source, left);
    const { columns, equalities } = this.#merge(left, right, join);
    const binder = this.binder({ columns });
    const on = binder.checked(binder.rowExpression(join.on, "ON"));
    const conditions = [...equalities, ...partsOf(on, "AND")];
    if (join.source.rows?.kind === "unnest") {
      if (kind !== "INNER") {
        throw new SqlError(
          `${kind} JOIN with ${join.source.name} is not supported; use CROSS JOIN`,
          at,
        );
      }
      const plan = conditions.reduce(
        (rows, part) => planner.filter(rows, part),
        right.plan,
      );
      return { ...left, plan, columns, versions: null };
    }
    if (within !== null && left.time !== null && right.time !== null) {
      const limit = (operator: ">=" | "<=", ms: number): Expression => ({
        kind: "binary",
        operator,
        left: right.time!,
        right: {
          kind: "binary",
          operator: "+",
          left: left.time!,
          right: { kind: "literal", type: BIGINT, value: BigInt(ms), at },
          at,
        },
        at,
      });
      conditions.push(
        limit(">=", -within.beforeMs),
        limit("<=", within.afterMs),
      );
    } else if (within !== null) {
      planner.notes.add(
        "WITHIN is ignored: the rows of a file or subquery have no timestamp",
      );
    }
    let rightPlan = right.plan;
    const { versions } = right;
    const isLookup = versions !== null && left.versions === null &&
      left.time !== null &&
      (kind === "INNER" || kind === "LEFT") &&
      conditions.some((part) =>
        isKeyEquality(part, versions.keyColumns, right.plan)
      );
    if (isLookup) {
      const version = versionAt(planner, versions, left.time!);
      rightPlan = version.plan;
      if (left.table && right.table) {
        planner.lookups.push({ stream: left.table, table: right.table });
      }
      conditions.push(...version.conditions);
    }
    const times = [left.time, isLookup ? null : right.time].filter((time) =>
      time !== null
    );
    return {
      table: left.table,
      plan: planner.join(kind, left.plan, rightPlan, conditions),
      columns,
      time: times.length < 2
        ? times[0] ?? null
        : { kind: "call", name: "GREATEST", args: times, at },
      versions: versions && left.versions,
      hasKsqlJoin: left.hasKsqlJoin ||
        join.using.length === 0 && (within !== null || versions !== null),
    };
  }

  /** The columns of a join. Each column of USING appears once, at the front. */
  #merge(left: From, right: From, { using, kind, at }: Join) {
    let columns = [...left.columns, ...right.columns];
    const merged: SourceColumn[] = [];
    const equalities = using.map((name): Expression => {
      const pair = [left, right].map((side) => {
        const names: Names = { ...side, outer: null };
        const wanted = { source: null, name, at };
        const found = findColumn(names, wanted) ??
          findColumn(names, wanted, true);
        if (found === null) throw unknownColumn(names, wanted);
        return found;
      });
      columns = columns.map((column) =>
        pair.includes(column) ? { ...column, role: "qualified" } : column
      );
      const args = pair.map(({ expression }) => expression);
      merged.push({
        name: pair[0].name,
        source: "",
        role: "listed",
        expression: kind === "FULL"
          ? { kind: "call", name: "COALESCE", args, at }
          : args[kind === "RIGHT" ? 1 : 0],
      });
      const equality = {
        kind: "binary",
        operator: "=",
        left: args[0],
        right: args[1],
        at,
      } as const;
      this.planner.typeOf(equality);
      return equality;
    });
    return { columns: [...merged, ...columns], equalities };
  }
}

export function isListed({ role }: SourceColumn): boolean {
  return role === "listed";
}

function isKeyEquality(
  part: Expression,
  keys: readonly Column[],
  plan: Plan,
): boolean {
  const own = keySides(part, idsOf(plan))?.[0];
  return own?.kind === "column" && keys.length === 1 &&
    keys[0].index === own.index;
}
