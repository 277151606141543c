// Translates a plan to a list of steps: loading pipelines into tables, and SQL statements.

import type { ScratchDatabase } from "../../../platform/host/scratch_database.ts";
import type { Expression } from "../text/syntax.ts";
import {
  type Column,
  columnsOf,
  expressionsOf,
  idsOf,
  isPipeline,
  outerColumns,
  type Plan,
  type PlanOf,
  readsOf,
  type SharedPlan,
} from "./plan.ts";
import { keySides, type Planner } from "./planner.ts";
import { HashGroups, TOP_COUNT_MAX, TopRows } from "./reducers.ts";
import { columnName, SqlExpressions } from "./sql_expressions.ts";
import { hasTimeText } from "../../values/time_keys.ts";
import { TIME_TEXT } from "../../values/sql_type.ts";

export interface TemporaryTable {
  readonly name: string;
  readonly columns: readonly Column[];
}

/** Runs a pipeline and inserts its rows. */
export interface Load {
  readonly plan: Plan;
  readonly table: TemporaryTable;
  /** Groups that are aggregated in memory, and the table for their results. */
  readonly groups?: {
    readonly plan: PlanOf<"group">;
    readonly table: TemporaryTable;
  };
  /** The sort that follows, if it has a small LIMIT. */
  readonly top?: PlanOf<"sort">;
}

export type Step = Load | string;

type Ids = ReadonlySet<number>;

/** Keeps SQLite from merging a subquery into its parent, which would evaluate expressions twice. */
const BARRIER = "LIMIT -1 OFFSET 0";

/**
 * The rows that a set operation keeps. `place` numbers equal rows, those of the left side (0) first,
 * and `rights` counts those of the right side.
 */
const SET_CONDITIONS: Readonly<Record<string, string | undefined>> = {
  "UNION": "place = 1",
  "INTERSECT": "side = 0 AND place = 1 AND rights > 0",
  "INTERSECT ALL": "side = 0 AND place <= rights",
  "EXCEPT": "place = 1 AND rights = 0",
  "EXCEPT ALL": "side = 0 AND place > rights",
};

/** SQLite needs at least one column. */
export function columnList(columns: readonly Column[], none = "NULL"): string {
  return columns.map(columnName).join(", ") || none;
}

/** The start of an INSERT. SQLite fills the column `n` with the row number. */
export function insertInto({ name, columns }: TemporaryTable): string {
  return `INSERT INTO ${name} (${columnList(columns, "unused")})`;
}

export class SqlProgram {
  readonly steps: Step[] = [];
  readonly #expressions: SqlExpressions;
  readonly #shared = new Map<SharedPlan, string>();
  readonly #subqueries = new Map<Plan, string>();
  #tableCount = 0;

  constructor(
    readonly planner: Planner,
    db: Pick<ScratchDatabase, "defineFunction" | "defineAggregate">,
    checkHeap: () => void,
  ) {
    this.#expressions = new SqlExpressions(
      planner,
      db,
      ({ plan, result, form }) => {
        const needed = this.#and(new Set(), form === "exists" ? [] : [result]);
        const sql = this.#subqueries.get(plan) ??
          `SELECT * FROM ${this.#table(plan, needed)}`;
        this.#subqueries.set(plan, sql);
        return sql;
      },
      checkHeap,
    );
  }

  /** Adds the steps that store the rows of a plan in a table, in their order. */
  store(plan: Plan, needed: Ids): TemporaryTable {
    if (isPipeline(plan)) return this.#load(plan, needed);
    const sql = this.#select(plan, needed);
    const table = this.#newTable(plan, needed);
    this.steps.push(`${insertInto(table)} ${sql}`);
    return table;
  }

  #newTable(plan: Plan, needed: Ids): TemporaryTable {
    const table = {
      name: `t${this.#tableCount++}`,
      columns: kept(plan, needed),
    };
    this.steps.push(
      `CREATE TABLE ${table.name} (n INTEGER PRIMARY KEY, ${
        columnList(table.columns, "unused")
      })`,
    );
    return table;
  }

  #load(
    plan: Plan,
    needed: Ids,
    options: Pick<Load, "groups" | "top"> = {},
  ): TemporaryTable {
    const table = this.#newTable(plan, needed);
    this.steps.push({ plan, table, ...options });
    return table;
  }

  #and(needed: Ids, expressions: readonly Expression[]): Ids {
    return needed.union(readsOf(expressions, this.planner.subqueries));
  }

  #isCorrelated(plan: Plan): boolean {
    return outerColumns(plan, this.planner.subqueries).size > 0;
  }

  /** One item of a FROM clause. */
  #table(plan: Plan, needed: Ids): string {
    const isStored = isPipeline(plan) ||
      plan.kind === "sort" && !this.#isCorrelated(plan);
    return isStored
      ? this.store(plan, needed).name
      : `(SELECT * FROM (${this.#select(plan, needed)}) ${BARRIER})`;
  }

  /** A whole FROM clause. */
  #from(plan: Plan, needed: Ids): string {
    if (plan.kind !== "join") return this.#table(plan, needed);
    const { type, left, right, conditions } = plan;
    const inner = this.#and(needed, conditions);
    return `${this.#from(left, inner)} ${type} JOIN ${
      this.#indexed(right, inner, conditions)
    } ON ${this.#all(conditions)}`;
  }

  /** Stores a plan with an index for the equalities that look its rows up. */
  #indexed(plan: Plan, needed: Ids, conditions: readonly Expression[]): string {
    const ids = idsOf(plan);
    const keys = conditions.flatMap((part) => {
      const own = keySides(part, ids)?.[0];
      return own?.kind === "column" ? [own] : [];
    });
    if (keys.length === 0 || this.#isCorrelated(plan)) {
      return this.#table(plan, needed);
    }
    const { name, columns } = this.store(plan, needed);
    // With all columns in the index, a match needs no second lookup in the table. The row
    // number keeps the matches of a key in their order.
    const others = columns.filter(({ index }) =>
      !keys.some((key) => key.index === index)
    );
    const list = [columnList(keys), "n", ...others.map(columnName)].join(", ");
    this.steps.push(`CREATE INDEX ${name}_keys ON ${name} (${list})`);
    return name;
  }

  #all(conditions: readonly Expression[]): string {
    return conditions.map((part) => this.#expressions.sql(part)).join(
      " AND ",
    ) || "1";
  }

  /** A SELECT of the needed columns, in the order of `columnsOf`. */
  #select(plan: Plan, needed: Ids): string {
    const expressions = this.#expressions;
    const list = (defined: ReadonlyMap<number, () => string> = new Map()) =>
      kept(plan, needed).map((column) => {
        const sql = defined.get(column.index)?.();
        return sql === undefined
          ? columnName(column)
          : `${sql} AS ${columnName(column)}`;
      }).join(", ") || "NULL";
    const inner = this.#and(needed, expressionsOf(plan));
    switch (plan.kind) {
      case "scan":
      case "join":
        return `SELECT ${list()} FROM ${this.#from(plan, needed)}`;
      case "values":
        return plan.rows.map((row) =>
          `SELECT ${
            list(
              new Map(
                plan.columns.map((
                  { index },
                  place,
                ) => [index, () => expressions.sql(row[place])]),
              ),
            )
          }`
        ).join(" UNION ALL ");
      case "shared": {
        const { shared } = plan;
        const renamed = new Map(plan.columns.map((
          { index },
          place,
        ) => [index, () => columnName(shared.columns[place])]));
        const used = shared.columns.filter((_, place) =>
          shared.useCount > 1 || needed.has(plan.columns[place].index)
        );
        const table = this.#shared.get(shared) ??
          this.store(shared.plan, this.#and(new Set(), used)).name;
        this.#shared.set(shared, table);
        return `SELECT ${list(renamed)} FROM ${table}`;
      }
      case "filter": {
        const { input, conditions } = plan;
        const from = this.#isCorrelated(plan)
          ? this.#indexed(input, inner, conditions)
          : this.#from(input, inner);
        return `SELECT ${list()} FROM ${from} WHERE ${this.#all(conditions)}`;
      }
      case "compute": {
        const outputs = plan.outputs.filter(({ column }) =>
          needed.has(column.index)
        );
        const from = this.#from(
          plan.input,
          this.#and(needed, outputs.map(({ expression }) => expression)),
        );
        return `SELECT ${
          list(
            new Map(outputs.map(({ column, expression }) => [column.index, () =>
              expressions.sql(expression)]
            )),
          )
        } FROM ${from}`;
      }
      case "explode": {
        const { table, value } = expressions.items(
          plan.array,
          plan.column.type,
        );
        return `SELECT ${
          list(new Map([[plan.column.index, () => value]]))
        } FROM ${this.#table(plan.input, inner)} CROSS JOIN ${table}`;
      }
      case "window":
        return `SELECT ${
          list(
            new Map(
              plan.calls.map((call) => [call.column.index, () =>
                expressions.window(call)]
              ),
            ),
          )
        } FROM ${this.#table(plan.input, inner)}`;
      case "group":
        return `SELECT ${list()} FROM (${this.#group(plan)})`;
      case "sort":
        return `SELECT ${list()} FROM ${this.#sorted(plan, needed)}`;
      case "set":
        return `SELECT ${list()} FROM (${this.#set(plan)})`;
    }
  }

  /**
   * The clauses from FROM on. With any LIMIT, SQLite sorts in a B-tree, which is ten times
   * slower than its merge sort once it exceeds the cache. So a large sort gets no LIMIT.
   */
  #sorted(plan: PlanOf<"sort">, needed: Ids): string {
    const { input, keys, limit, offset } = plan;
    const inner = this.#and(needed, expressionsOf(plan));
    const order = this.#expressions.orderBy(keys);
    if (limit === null && offset === 0) return this.#from(input, inner) + order;
    const range = ` LIMIT ${limit ?? -1} OFFSET ${offset}`;
    if (
      isPipeline(input) && TopRows.canRun(plan) &&
      keys.every(({ of }) => this.#expressions.planner.typeOf(of) !== TIME_TEXT)
    ) {
      return this.#load(input, inner, { top: plan }).name + order + range;
    }
    const isLarge = keys.length > 0 && !this.#isCorrelated(plan) &&
      (limit ?? Infinity) + offset > TOP_COUNT_MAX;
    return isLarge
      ? this.store({ ...plan, limit: null, offset: 0 }, needed).name + range
      : this.#from(input, inner) + order + range;
  }

  #group(plan: PlanOf<"group">): string {
    const { input, keys, calls } = plan;
    const needed = this.#and(new Set(), expressionsOf(plan));
    const select = (from: string) => {
      const results = calls.map((call) =>
        `${this.#expressions.aggregate(call)} AS ${columnName(call.column)}`
      );
      const list = [...keys.map(columnName), ...results].join(", ") ||
        "count(*)";
      return `SELECT ${list} FROM ${from}${
        keys.length === 0 ? "" : ` GROUP BY ${columnList(keys)}`
      }`;
    };
    if (!isPipeline(input) || !HashGroups.canRun(plan)) {
      return select(this.#from(input, needed));
    }
    const table = this.#newTable(plan, idsOf(plan));
    const rest = this.#load(input, needed, { groups: { plan, table } });
    return `SELECT ${columnList(table.columns)} FROM ${table.name}${
      keys.length === 0 ? "" : ` UNION ALL ${select(rest.name)}`
    }`;
  }

  /** A set operation on times as text, which SQLite's own operators would compare by spelling. */
  #setByKeys(plan: PlanOf<"set">, condition: string): string {
    const [left, right] = this.#sides(plan, (side) => [`${side} AS side`]);
    const keys = plan.columns.map((column) => this.#expressions.key(column));
    return `SELECT * FROM (SELECT *, row_number() OVER (same ORDER BY side) AS place, ` +
      `sum(side) OVER same AS rights FROM (${left} UNION ALL ${right}) ` +
      `WINDOW same AS (PARTITION BY ${keys.join(", ")})) WHERE ${condition}`;
  }

  #set(plan: PlanOf<"set">): string {
    const { operator, isAll, sides, columns } = plan;
    const condition = SET_CONDITIONS[isAll ? `${operator} ALL` : operator];
    if (condition && columns.some(({ type }) => hasTimeText(type))) {
      return this.#setByKeys(plan, condition);
    }
    // SQLite lacks INTERSECT ALL and EXCEPT ALL. Numbering equal rows makes them distinct.
    const isNumbered = isAll && operator !== "UNION";
    return this.#sides(
      plan,
      (side) =>
        isNumbered
          ? [`row_number() OVER (PARTITION BY ${columnList(sides[side])})`]
          : [],
    ).join(` ${operator}${isAll && !isNumbered ? " ALL" : ""} `);
  }

  /** A SELECT for each side of a set operation, with further items after its columns. */
  #sides(
    { left, right, sides, columns }: PlanOf<"set">,
    itemsOf: (side: number) => string[],
  ): string[] {
    return [left, right].map((plan, side) => {
      const list = sides[side].map((column, place) =>
        `${columnName(column)} AS ${columnName(columns[place])}`
      );
      return `SELECT ${[...list, ...itemsOf(side)].join(", ")} FROM ${
        this.#table(plan, this.#and(new Set(), sides[side]))
      }`;
    });
  }
}

function kept(plan: Plan, needed: Ids): Column[] {
  return columnsOf(plan).filter(({ index }) => needed.has(index));
}
