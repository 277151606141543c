// A query that prints its rows as its input changes.

import type { Row } from "../../values/sql_type.ts";
import type { TopicRecord } from "../engine/record_reader.ts";
import { ResultRows } from "../engine/result_rows.ts";
import { isFramed } from "../formats/registry.ts";
import type { Arrivals } from "../input/arrivals.ts";
import type { QueryPlan } from "../plan/query_plan.ts";
import type { Scope } from "../plan/scope.ts";
import { WINDOW_BOUNDS } from "../plan/source.ts";
import { QueryInput, type TableRow } from "./query_input.ts";

export class PushQuery {
  readonly #result: ResultRows;
  readonly #input: QueryInput;

  constructor(private readonly plan: QueryPlan, scope: Scope) {
    this.#result = new ResultRows(plan, scope);
    this.#input = new QueryInput(
      plan,
      scope,
      this.#result,
      (before, after) => this.#replace(before, after),
    );
  }

  /** A row of a table replaces the one before, which groups have to forget. */
  #replace(before: TableRow | null, after: TableRow | null): void {
    const result = this.#result;
    if (before !== null) {
      result.remove(before.row, before.timestampMs);
      if (
        result.takes(before.row) && (after === null || !result.takes(after.row))
      ) {
        result.tell(this.#keyOf(before.row));
      }
    }
    if (after !== null) result.add(after.row, after.timestampMs);
  }

  /** A row with only its key and window. */
  #keyOf(row: Row): Row {
    return row.map((value, index) => {
      const { role, name } = this.plan.relation.columns[index];
      const isOfKey = role === "key" ||
        WINDOW_BOUNDS.some((bound) => bound.name === name);
      return isOfKey ? value : null;
    });
  }

  push(topic: string, record: TopicRecord): void {
    this.#input.push(topic, record);
  }

  /** @param isEager Whether a group is emitted after each record, and not once for a batch. */
  async *rows(
    arrivals: AsyncIterable<Arrivals>,
    isEager = false,
  ): AsyncGenerator<readonly Row[]> {
    const result = this.#result;
    for await (const { topic, records } of arrivals) {
      for (const record of records) {
        this.push(topic, record);
        if (isEager) yield result.takeRows();
        if (result.isDone) break;
      }
      yield result.takeRows();
      if (result.isDone) break;
    }
    yield result.takeRows();
  }
}

/** Whether a push query needs its records in the order of their times. */
export function needsOrder({ source, joins, group }: QueryPlan): boolean {
  // A key moves to another partition when its schema id changes.
  return joins.length > 0 || Boolean(group?.window) ||
    source.what === "TABLE" && isFramed(source.key);
}
