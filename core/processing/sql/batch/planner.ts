// The state and the plan-building helpers that all steps of planning a bounded query share.

import type { AggregateTable } from "../functions/aggregates/all.ts";
import { withStandardBehavior } from "../functions/all.ts";
import type { Body } from "../functions/table.ts";
import { needsTimeKeys } from "../plan/comparisons.ts";
import { compile } from "../plan/compile.ts";
import type { Scope } from "../plan/scope.ts";
import { castExpression } from "../plan/standard.ts";
import { expressionText } from "../text/format.ts";
import type { Expression, SourceName } from "../text/syntax.ts";
import { columnsRead, everyExpression, partsOf } from "../text/walk.ts";
import { commonType } from "../../values/cast.ts";
import { timeKey } from "../../values/iso_time.ts";
import {
  ROUNDED,
  sameType,
  type SqlType,
  STRING,
} from "../../values/sql_type.ts";
import { hasTimeText, withTimeKeys } from "../../values/time_keys.ts";
import { aggregateNames, resolveAggregate } from "./aggregates.ts";
import type { NamedColumn, Names } from "./names.ts";
import {
  type AggregateCall,
  type Column,
  idsOf,
  type Output,
  type Plan,
  readsOnly,
  type SharedPlan,
  type Subquery,
} from "./plan.ts";
import type { Table } from "./table.ts";

/** A planned query. Each result is a column of the plan, or the NULL literal. */
export interface Relation {
  readonly plan: Plan;
  readonly results: readonly NamedColumn[];
}

interface CommonRelation {
  readonly shared: SharedPlan;
  readonly names: readonly string[];
}

/** What a query can refer to besides its own FROM clause. */
export interface Environment {
  readonly outer: Names | null;
  readonly commonTables: ReadonlyMap<string, CommonRelation>;
}

export interface PlannerOptions {
  readonly scope: Scope;
  readonly aggregates: AggregateTable;
  table(source: SourceName): Table;
}

const VOLATILE = new Set(["RANDOM", "UUID"]);

export class Planner {
  readonly scope: Scope;
  readonly subqueries = new Map<number, Subquery>();
  /** Messages for standard error. */
  readonly notes = new Set<string>();
  /** The joins that use a table's row at the time of a stream's record. */
  readonly lookups: { readonly stream: Table; readonly table: Table }[] = [];
  readonly #functions;
  columnCount = 0;

  constructor(readonly options: PlannerOptions) {
    const { scope, aggregates } = options;
    this.#functions = new Map(withStandardBehavior(scope.functions));
    // The current time is the same throughout a statement.
    const nowMs = scope.world.nowMs();
    this.scope = {
      ...scope,
      isStandard: true,
      functions: this.#functions,
      otherFunctions: aggregateNames(aggregates),
      world: { ...scope.world, nowMs: () => nowMs },
    };
  }

  newColumn(name: string, type: SqlType, at = 0): Column {
    return { kind: "column", index: this.columnCount++, name, type, at };
  }

  /** `null` for the NULL literal. */
  typeOf(expression: Expression): SqlType | null {
    return compile(expression, this.scope).type;
  }

  cast(expression: Expression, type: SqlType): Expression {
    const own = this.typeOf(expression);
    return own === type ||
        own !== null && own !== ROUNDED && sameType(own, type)
      ? expression
      : castExpression(expression, type);
  }

  /** A call of a JavaScript function that only this query has. */
  call(type: SqlType, args: readonly Expression[], f: Body): Expression {
    const name = `internal${this.#functions.size}`;
    this.#functions.set(name, [{
      signature: `${name}(ANY...) ANY`,
      takesNull: true,
      gives: () => type,
      f,
    }]);
    return { kind: "call", name, args, at: 0 };
  }

  /** An expression whose values are equal if those of the given one are, however their times are spelled. */
  keyOf(expression: Expression): Expression {
    const type = this.typeOf(expression);
    return type !== null && hasTimeText(type)
      ? this.call(type, [expression], (value) => withTimeKeys(type, value))
      : expression;
  }

  /** The `timeKey` of a date or timestamp that is text. */
  timeKeyOf(expression: Expression): Expression {
    return this.call(STRING, [expression], (text) => text && timeKey(text));
  }

  /** Groups rows. A key that holds times as text has the spelling of its group's first row. */
  group(
    rows: Plan,
    by: readonly Column[],
    calls: readonly AggregateCall[],
  ): Plan {
    const [input, keys] = this.materialize(
      rows,
      by.map((key) => this.keyOf(key)),
    );
    const spellings = by.filter(({ type }) => hasTimeText(type)).map((
      column,
    ): AggregateCall => ({
      column,
      ...resolveAggregate(
        { kind: "call", name: "ANY_VALUE", args: [column], at: column.at },
        this.scope,
        this.options.aggregates,
      ),
      isDistinct: false,
      filter: null,
      orderBy: [],
    }));
    return { kind: "group", input, keys, calls: [...spellings, ...calls] };
  }

  /** Computes the expressions that are not yet columns of the plan. */
  materialize(
    input: Plan,
    expressions: readonly Expression[],
  ): [Plan, Column[]] {
    const ids = idsOf(input);
    const outputs: Output[] = [];
    const columns = expressions.map((expression) => {
      if (expression.kind === "column" && ids.has(expression.index)) {
        return expression;
      }
      const type = this.typeOf(expression) ?? STRING;
      const column = this.newColumn(
        expressionText(expression),
        type,
        expression.at,
      );
      outputs.push({ column, expression });
      return column;
    });
    return [
      outputs.length === 0 ? input : { kind: "compute", input, outputs },
      columns,
    ];
  }

  /** Adds a condition, and evaluates each of its parts as early as possible. */
  filter(input: Plan, condition: Expression): Plan {
    const parts = partsOf(condition, "AND");
    const ids = idsOf(input);
    // Parts without subqueries go first, so that they can run in front of SQLite.
    const { true: local = [], false: others = [] } = Object.groupBy(
      parts,
      (part) => `${readsOnly([part], ids)}` as const,
    );
    let plan = local.reduce((plan, part) => this.#push(plan, part), input);
    if (others.length === 0) return plan;
    const conditions = others.map((part) => {
      const [keyed, equality] = this.#withKey(plan, part);
      plan = keyed;
      return equality;
    });
    return { kind: "filter", input: plan, conditions };
  }

  #push(plan: Plan, part: Expression): Plan {
    if (plan.kind === "join" && !isVolatile(part)) {
      const { type, left, right } = plan;
      if (
        (type === "INNER" || type === "LEFT") && readsOnly([part], idsOf(left))
      ) {
        return { ...plan, left: this.#push(left, part) };
      }
      if (type === "RIGHT" && readsOnly([part], idsOf(right))) {
        return { ...plan, right: this.#push(right, part) };
      }
      if (type === "INNER") {
        return this.join(type, left, right, [...plan.conditions, part]);
      }
    }
    return plan.kind === "filter" &&
        readsOnly(plan.conditions, idsOf(plan.input))
      ? { ...plan, conditions: [...plan.conditions, part] }
      : { kind: "filter", input: plan, conditions: [part] };
  }

  join(
    type: "INNER" | "LEFT" | "RIGHT" | "FULL",
    left: Plan,
    right: Plan,
    parts: readonly Expression[],
  ): Plan {
    const conditions: Expression[] = [];
    for (const part of parts) {
      if (part.kind === "literal" && part.value === true) continue;
      const filtersRight = (type === "INNER" || type === "LEFT") &&
        readsOnly([part], idsOf(right)) && !isVolatile(part);
      if (filtersRight) {
        right = this.#push(right, part);
        continue;
      }
      const [keyed, equality] = this.#withKey(right, part);
      right = keyed;
      conditions.push(equality);
    }
    return { kind: "join", type, left, right, conditions };
  }

  /** Rewrites `f(own) = other` to `column = other` in one type, so that an index can serve it. */
  #withKey(plan: Plan, part: Expression): [Plan, Expression] {
    const sides = keySides(part, idsOf(plan));
    if (sides === null) return [plan, part];
    const [a, b] = sides.map((side) => this.typeOf(side));
    const type = a && b && commonType(a, b);
    if (type === null) return [plan, part];
    const [own, right] = sides.map((side) =>
      needsTimeKeys(a, b) ? this.timeKeyOf(side) : this.cast(side, type)
    );
    const [keyed, [left]] = this.materialize(plan, [own]);
    return [keyed, { kind: "binary", operator: "=", left, right, at: part.at }];
  }
}

/** For an equality between the given columns and others: its side that reads them, then the other. */
export function keySides(
  part: Expression,
  ids: ReadonlySet<number>,
): readonly [own: Expression, other: Expression] | null {
  if (part.kind !== "binary" || part.operator !== "=") return null;
  const { left, right } = part;
  for (const [own, other] of [[left, right], [right, left]]) {
    const otherReads = [...columnsRead([other])];
    if (
      columnsRead([own]).size > 0 && readsOnly([own], ids) &&
      otherReads.length > 0 && !otherReads.some((id) => ids.has(id))
    ) return [own, other];
  }
  return null;
}

function isVolatile(expression: Expression): boolean {
  return [...everyExpression(expression)].some((inner) =>
    inner.kind === "call" && VOLATILE.has(inner.name)
  );
}

/** A string that is equal for expressions of the same structure over the same columns. */
export function fingerprint(value: unknown): string {
  return JSON.stringify(value, (key, inner) => {
    if (key === "at") return undefined;
    if (inner?.kind === "column") return inner.index;
    return typeof inner === "bigint" ? `${inner}n` : inner;
  });
}
