// The plan of a bounded query: a tree of relational operators.
//
// Every column has an id that is unique in the query. An expression refers to a column by
// that id, which is also its index in a row and its name (`c7`) in the generated SQL.

import type { FrameBound } from "../text/syntax.ts";
import type { Expression, ExpressionOf } from "../text/syntax.ts";
import { columnsRead } from "../text/walk.ts";
import type { Aggregate } from "./aggregates.ts";
import type { Table } from "./table.ts";

export type Column = ExpressionOf<"column">;

export interface Output {
  readonly column: Column;
  readonly expression: Expression;
}

export interface Sort {
  readonly of: Expression;
  readonly descending: boolean;
  readonly nullsFirst: boolean;
}

export interface AggregateCall {
  readonly column: Column;
  readonly aggregate: Aggregate;
  readonly args: readonly Expression[];
  readonly isDistinct: boolean;
  readonly filter: Expression | null;
  readonly orderBy: readonly Sort[];
}

export interface Frame {
  readonly unit: "ROWS" | "RANGE" | "GROUPS";
  readonly start: FrameEnd;
  readonly end: FrameEnd;
}

export interface FrameEnd {
  readonly side: FrameBound["side"];
  readonly offset: number | null;
}

export interface WindowCall extends Omit<AggregateCall, "aggregate"> {
  /** The name of one of SQLite's window functions, or an aggregate. */
  readonly function: string | Aggregate;
  readonly partitionBy: readonly Expression[];
  readonly frame: Frame | null;
}

/** An entry of WITH. It is computed once, however often it is read. */
export interface SharedPlan {
  readonly plan: Plan;
  readonly columns: readonly Column[];
  useCount: number;
}

interface Unary {
  readonly input: Plan;
}

interface Binary {
  readonly left: Plan;
  readonly right: Plan;
}

export type Plan =
  /** The ids of `columns` are consecutive. */
  | {
    readonly kind: "scan";
    readonly table: Table;
    readonly columns: readonly Column[];
  }
  | {
    readonly kind: "values";
    readonly columns: readonly Column[];
    readonly rows: readonly (readonly Expression[])[];
  }
  | {
    readonly kind: "shared";
    readonly shared: SharedPlan;
    readonly columns: readonly Column[];
  }
  | Unary & {
    readonly kind: "filter";
    readonly conditions: readonly Expression[];
  }
  /** Adds columns to those of its input. */
  | Unary & { readonly kind: "compute"; readonly outputs: readonly Output[] }
  /** Repeats a row for each item of an array. */
  | Unary & {
    readonly kind: "explode";
    readonly array: Expression;
    readonly column: Column;
  }
  /** The keys keep their ids. */
  | Unary & {
    readonly kind: "group";
    readonly keys: readonly Column[];
    readonly calls: readonly AggregateCall[];
  }
  | Unary & { readonly kind: "window"; readonly calls: readonly WindowCall[] }
  | Unary & {
    readonly kind: "sort";
    readonly keys: readonly (Sort & { readonly of: Column })[];
    readonly limit: number | null;
    readonly offset: number;
  }
  | Binary & {
    readonly kind: "join";
    readonly type: "INNER" | "LEFT" | "RIGHT" | "FULL";
    readonly conditions: readonly Expression[];
  }
  | Binary & {
    readonly kind: "set";
    readonly operator: "UNION" | "INTERSECT" | "EXCEPT";
    readonly isAll: boolean;
    readonly sides: readonly (readonly Column[])[];
    readonly columns: readonly Column[];
  };

export type PlanOf<K extends Plan["kind"]> = Extract<
  Plan,
  { readonly kind: K }
>;

/** A subquery in an expression. The expression reads it as a column. */
export interface Subquery {
  readonly form: "scalar" | "exists" | "in";
  readonly plan: Plan;
  readonly result: Expression;
  /** The left operand of IN. */
  readonly of: Expression | null;
}

/** The subqueries of a query, by column id. */
type Subqueries = ReadonlyMap<number, Subquery>;

export function inputsOf(plan: Plan): readonly Plan[] {
  if ("input" in plan) return [plan.input];
  return "left" in plan ? [plan.left, plan.right] : [];
}

/** The columns of an operator's rows. */
export function columnsOf(plan: Plan): readonly Column[] {
  const added = (all: readonly { column: Column }[]) =>
    all.map(({ column }) => column);
  switch (plan.kind) {
    case "filter":
    case "sort":
    case "join":
      return inputsOf(plan).flatMap(columnsOf);
    case "compute":
      return [...columnsOf(plan.input), ...added(plan.outputs)];
    case "explode":
      return [...columnsOf(plan.input), plan.column];
    case "group":
      return [...plan.keys, ...added(plan.calls)];
    case "window":
      return [...columnsOf(plan.input), ...added(plan.calls)];
    default:
      return plan.columns;
  }
}

export function idsOf(plan: Plan): Set<number> {
  return new Set(columnsOf(plan).map(({ index }) => index));
}

/** All expressions that an aggregate or window call evaluates for each row. */
export function operandsOf(call: AggregateCall | WindowCall): Expression[] {
  return [
    ...call.args,
    ...call.filter === null ? [] : [call.filter],
    ...call.orderBy.map(({ of }) => of),
    ..."partitionBy" in call ? call.partitionBy : [],
  ];
}

/** The same call with each operand replaced. */
export function mapOperands<T extends AggregateCall | WindowCall>(
  call: T,
  map: (expression: Expression) => Expression,
): T {
  return {
    ...call,
    args: call.args.map(map),
    filter: call.filter && map(call.filter),
    orderBy: call.orderBy.map((key) => ({ ...key, of: map(key.of) })),
    ..."partitionBy" in call ? { partitionBy: call.partitionBy.map(map) } : {},
  };
}

/** The expressions that an operator itself evaluates. */
export function expressionsOf(plan: Plan): readonly Expression[] {
  switch (plan.kind) {
    case "values":
      return plan.rows.flat();
    case "filter":
    case "join":
      return plan.conditions;
    case "compute":
      return plan.outputs.map(({ expression }) => expression);
    case "explode":
      return [plan.array];
    case "group":
      return [...plan.keys, ...plan.calls.flatMap(operandsOf)];
    case "window":
      return plan.calls.flatMap(operandsOf);
    case "sort":
      return plan.keys.map(({ of }) => of);
    default:
      return [];
  }
}

/** The columns that expressions read, including those that their subqueries are correlated with. */
export function readsOf(
  expressions: readonly Expression[],
  subqueries: Subqueries,
): Set<number> {
  return new Set([...columnsRead(expressions)].flatMap((id) => {
    const subquery = subqueries.get(id);
    if (subquery === undefined) return [id];
    const { plan, of } = subquery;
    return [
      ...outerColumns(plan, subqueries),
      ...readsOf(of === null ? [] : [of], subqueries),
    ];
  }));
}

/** The columns of enclosing queries that a plan reads. */
export function outerColumns(plan: Plan, subqueries: Subqueries): Set<number> {
  const inputs = inputsOf(plan);
  const own = new Set(inputs.flatMap((input) => [...idsOf(input)]));
  return new Set([
    ...readsOf(expressionsOf(plan), subqueries).difference(own),
    ...inputs.flatMap((input) => [...outerColumns(input, subqueries)]),
  ]);
}

/** Whether expressions read only the given columns, and no subquery. */
export function readsOnly(
  expressions: readonly Expression[],
  ids: ReadonlySet<number>,
): boolean {
  return [...columnsRead(expressions)].every((id) => ids.has(id));
}

/** Whether a plan handles one row at a time, so that it runs without SQLite. */
export function isPipeline(plan: Plan): boolean {
  switch (plan.kind) {
    case "scan":
      return true;
    case "values":
      return readsOnly(expressionsOf(plan), new Set());
    case "shared":
      return plan.shared.useCount === 1 && isPipeline(plan.shared.plan);
    case "sort":
      return plan.keys.length === 0 && isPipeline(plan.input);
    case "filter":
    case "compute":
    case "explode":
      return readsOnly(expressionsOf(plan), idsOf(plan.input)) &&
        isPipeline(plan.input);
    default:
      return false;
  }
}
