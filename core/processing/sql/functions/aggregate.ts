// The interface of aggregate functions: each is a table entry with a state that
// accumulates one row at a time.

import type { SqlType, Value } from "../../values/sql_type.ts";

/** State between rows: plain values, so that it can be stored as a column. */
export type State = Value;

export interface Aggregator {
  readonly stateType: SqlType;
  start(): State;
  add(state: State, args: readonly Value[]): State;
  /** Reverses `add`, for tables; `null` if that is not possible. */
  readonly undo: ((state: State, args: readonly Value[]) => State) | null;
  /** Merges the states of two sessions, the earlier first. */
  merge(first: State, second: State): State;
  result(state: State): Value;
}

export interface AggregateFunction {
  /** As `signature.ts` reads it. */
  readonly signature: string;
  readonly does?: string;
  /** Number of arguments at the end that are the same for all rows. */
  readonly constants?: number;
  readonly gives?: (types: readonly SqlType[]) => SqlType;
  /**
   * @param constants Values of the constant arguments.
   * @param limit The maximum number of values that a setting allows.
   */
  make(
    types: readonly SqlType[],
    result: SqlType,
    constants: readonly Value[],
    limit: number,
  ): Aggregator;
}
