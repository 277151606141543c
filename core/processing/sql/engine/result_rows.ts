// The result of a query that prints its rows, in ksqlDB's dialect: records in, rows of its
// columns out.

import { compileTyped, condition } from "../plan/compile.ts";
import type { QueryPlan } from "../plan/query_plan.ts";
import { countDrop, type Scope } from "../plan/scope.ts";
import { WINDOW_BOUNDS } from "../plan/source.ts";
import type { Row, Value } from "../../values/sql_type.ts";
import { type GroupChange, Groups } from "./groups.ts";
import { filteredRows, rowsOf } from "./record_query.ts";
import type { TopicRecord } from "./record_reader.ts";

/** What is printed where a table has lost a row: its key, and NULL. */
export class Tombstone extends Array<Value> {}

export class ResultRows {
  readonly #take: (record: TopicRecord) => unknown;
  readonly #filter: (row: Row) => readonly Row[];
  readonly #emitRow: (row: Row) => void;
  readonly #groups: Groups | null;
  readonly #finishGroup: (change: GroupChange) => void;
  #rows: Row[] = [];
  #leftCount: number;

  constructor(plan: QueryPlan, scope: Scope) {
    this.#leftCount = plan.limit ?? Infinity;
    const columns = plan.columns.map(({ expression }) =>
      compileTyped(expression, scope).f
    );
    const emit = (row: Row) => {
      if (this.#leftCount <= 0) return;
      this.#leftCount--;
      this.#rows.push(columns.map((f) => f(row)));
    };
    this.#emitRow = emit;
    this.#filter = filteredRows(plan, scope);
    const { group } = plan;
    if (group === null) {
      this.#groups = null;
      this.#finishGroup = () => {};
      const outputs = plan.columns.map(({ expression }) => expression);
      this.#take = rowsOf(plan, scope, outputs, (row, { value }) => {
        if (value !== null) emit(row);
        else countDrop(scope, "tombstone");
      });
      return;
    }
    const groups = new Groups(
      group,
      scope,
      plan.emitsFinal,
    );
    const having = group.having && condition(group.having, scope).f;
    this.#groups = groups;
    this.#finishGroup = ({ row, isGone, memo }) => {
      const isShown = !isGone && (having === null || having(row) === true);
      if (isShown) emit(row);
      else if (memo.isShown) {
        this.#emitTombstone(
          row.fill(null, group.by.length + WINDOW_BOUNDS.length),
        );
      }
      memo.isShown = isShown;
    };
    const inputs = [
      ...group.by,
      ...group.aggregates.flatMap(({ args }) => args),
    ];
    this.#take = rowsOf(plan, scope, inputs, (row, record, reader) => {
      if (record.value !== null) groups.add(row, reader.timestampMs);
      else countDrop(scope, "tombstone");
    });
  }

  /** Whether there is nothing more to come. */
  get isDone(): boolean {
    return this.#leftCount <= 0;
  }

  /** @throws {RecordError} If the record does not fit the source. */
  push(record: TopicRecord): void {
    this.#take(record);
  }

  /** Takes a row that is whole already, such as one of a join. */
  add(row: Row, timestampMs: number): void {
    for (const each of this.#filter(row)) {
      if (this.#groups === null) this.#emitRow(each);
      else this.#groups.add(each, timestampMs);
    }
  }

  /** Takes a row back that a table has replaced; what is printed stays. */
  remove(row: Row, timestampMs: number): void {
    if (this.#groups === null) return;
    for (const each of this.#filter(row)) {
      this.#groups.remove(each, timestampMs);
    }
  }

  /** Says that a table has lost a row, of which the key is left. */
  tell(row: Row): void {
    if (this.#groups === null) this.#emitTombstone(row);
  }

  /** Whether WHERE lets a row through. */
  takes(row: Row): boolean {
    return this.#filter(row).length > 0;
  }

  #emitTombstone(row: Row): void {
    if (this.#leftCount <= 0) return;
    this.#emitRow(row);
    const reported = this.#rows.pop();
    if (reported !== undefined) this.#rows.push(Tombstone.from(reported));
  }

  /** The rows since the last call, and one for each group that has changed. */
  takeRows(): Row[] {
    for (const row of this.#groups?.changed() ?? []) this.#finishGroup(row);
    const rows = this.#rows;
    this.#rows = [];
    return rows;
  }
}
