// GROUP BY as data: the groups' keys, what is computed over each, and the window.

import type { AggregateFunction, Aggregator } from "../functions/aggregate.ts";
import type { Expression, WindowClause } from "../text/syntax.ts";
import type { Field } from "../../values/sql_type.ts";

/** One aggregate, such as SUM(amount). */
export interface AggregateCall extends Field {
  readonly function: AggregateFunction;
  readonly aggregator: Aggregator;
  /** Over the rows before they are grouped. */
  readonly args: readonly Expression[];
}

/** Rows of groups have the keys, the window's bounds, then the results. */
export interface GroupPlan {
  readonly keys: readonly Field[];
  readonly by: readonly Expression[];
  readonly aggregates: readonly AggregateCall[];
  readonly window: WindowClause | null;
  readonly having: Expression | null;
}

/** The grace period for late records, if a statement sets none. */
export const DEFAULT_GRACE_MS = 86_400_000;

export function graceOf(
  { graceMs }: WindowClause,
  emitsFinal: boolean,
): number {
  return graceMs ?? (emitsFinal ? 0 : DEFAULT_GRACE_MS);
}
