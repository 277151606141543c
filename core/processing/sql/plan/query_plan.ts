// What a query does, as data: which rows it takes, what it keeps of them and what comes
// out. Expressions refer to columns by position.

import type { Expression, SourceKind } from "../text/syntax.ts";
import { columnsRead } from "../text/walk.ts";
import type { Field } from "../../values/sql_type.ts";
import type { GroupPlan } from "./group_plan.ts";
import type { JoinPlan } from "./join_plan.ts";
import type { Relation } from "./relation.ts";
import type { Source } from "./source.ts";

export interface OutputColumn extends Field {
  readonly expression: Expression;
}

export interface QueryPlan {
  /** Whether the result is a stream or a table. */
  readonly what: SourceKind;
  /** The leftmost source. */
  readonly source: Source;
  /** What is joined to it, in order. */
  readonly joins: readonly JoinPlan[];
  /** The rows after the joins. */
  readonly relation: Relation;
  readonly where: Expression | null;
  /** New keys, if the rows are rekeyed; `[]` removes the key. */
  readonly partitionBy: readonly Expression[] | null;
  /** GROUP BY; keys and values below are then of its rows. */
  readonly group: GroupPlan | null;
  /** EXPLODE and similar functions; their results follow the relation's columns. */
  readonly explodes: readonly Expression[];
  readonly keys: readonly OutputColumn[];
  readonly values: readonly OutputColumn[];
  /** All columns as the query lists them. */
  readonly columns: readonly OutputColumn[];
  readonly limit: number | null;
  readonly orderBy: readonly {
    readonly of: Expression;
    readonly descending: boolean;
  }[];
  readonly emitsFinal: boolean;
}

/** All sources that a query reads. */
export function sourcesOf({ source, joins }: QueryPlan): readonly Source[] {
  return [source, ...joins.map((join) => join.source)];
}

/** The indexes of all columns that a query reads from the rows after its joins. */
export function columnsNeeded(
  { where, group, columns, explodes, relation }: QueryPlan,
): number[] {
  const used = group === null
    ? columns.map(({ expression }) => expression)
    : [...group.by, ...group.aggregates.flatMap(({ args }) => args)];
  const read = columnsRead([
    ...used,
    ...explodes,
    ...where === null ? [] : [where],
  ]);
  return [...read].filter((index) => index < relation.columns.length);
}
