// A query that prints its rows: records in, rows of its columns out. Grouped and sorted
// results are emitted at the end of the input.

import { compileTyped, condition } from "../plan/compile.ts";
import type { QueryPlan } from "../plan/query_plan.ts";
import { countDrop, type Scope } from "../plan/scope.ts";
import { WINDOW_BOUNDS } from "../plan/source.ts";
import type { Row, Value } from "../../values/sql_type.ts";
import { type GroupChange, Groups } from "./groups.ts";
import { filteredRows, rowsOf } from "./record_query.ts";
import type { TopicRecord } from "./record_reader.ts";

/** Rows beyond this are too many to be put in order. */
const SORTED_ROWS_MAX = 5_000_000;

/** What is printed where a table has lost a row: its key, and NULL. */
export class Tombstone extends Array<Value> {}

export class OneShot {
  readonly #plan: QueryPlan;
  readonly #take: (record: TopicRecord) => unknown;
  readonly #filter: (row: Row) => readonly Row[];
  readonly #emitRow: (row: Row) => void;
  readonly #groups: Groups | null;
  readonly #finishGroup: (change: GroupChange) => void;
  readonly #sortKeys: readonly ((row: Row) => Value)[];
  #rows: Row[] = [];
  #sorted: { readonly keys: Row; readonly row: Row }[] = [];
  #leftCount: number;

  constructor(plan: QueryPlan, scope: Scope, hasEnd = true) {
    this.#plan = plan;
    this.#leftCount = plan.limit ?? Infinity;
    const columns = plan.columns.map(({ expression }) =>
      compileTyped(expression, scope).f
    );
    this.#sortKeys = plan.orderBy.map(({ of }) => compileTyped(of, scope).f);
    const emit = (row: Row) => this.#emit(row, columns);
    this.#emitRow = emit;
    this.#filter = filteredRows(plan, scope);
    const { group } = plan;
    if (group === null) {
      this.#groups = null;
      this.#finishGroup = () => {};
      const outputs = [
        ...plan.columns.map(({ expression }) => expression),
        ...plan.orderBy.map(({ of }) => of),
      ];
      this.#take = rowsOf(plan, scope, outputs, (row, { value }) => {
        if (value !== null) emit(row);
        else countDrop(scope, "tombstone");
      });
      return;
    }
    const groups = new Groups(
      group,
      scope,
      hasEnd ? "end" : plan.emitsFinal ? "final" : "changes",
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

  #emit(row: Row, columns: readonly ((row: Row) => Value)[]): void {
    if (this.#sortKeys.length === 0) {
      if (this.#leftCount <= 0) return;
      this.#leftCount--;
      this.#rows.push(columns.map((f) => f(row)));
      return;
    }
    if (this.#sorted.length >= SORTED_ROWS_MAX) {
      throw new RangeError(
        `more than ${SORTED_ROWS_MAX} rows to put in order; WHERE takes fewer`,
      );
    }
    this.#sorted.push({
      keys: this.#sortKeys.map((f) => f(row)),
      row: columns.map((f) => f(row)),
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

  /** The rows since the last call. */
  takeRows(): Row[] {
    const rows = this.#rows;
    this.#rows = [];
    return rows;
  }

  /** The groups that have changed, for queries without an end. */
  takeChanges(): Row[] {
    for (const row of this.#groups?.changed() ?? []) this.#finishGroup(row);
    return this.takeRows();
  }

  /** What comes at the end of the records. */
  finish(): Row[] {
    for (const row of this.#groups?.changed() ?? []) this.#finishGroup(row);
    if (this.#sortKeys.length === 0) return this.takeRows();
    const directions = this.#plan.orderBy.map(({ descending }) =>
      descending ? -1 : 1
    );
    this.#sorted.sort((a, b) => {
      for (const [index, direction] of directions.entries()) {
        const order = compare(a.keys[index], b.keys[index]);
        const hasNull = a.keys[index] === null || b.keys[index] === null;
        if (order !== 0) return hasNull ? order : order * direction;
      }
      return 0;
    });
    return this.#sorted.slice(0, this.#leftCount).map(({ row }) => row);
  }
}

/** NULLs come last. */
function compare(a: Value, b: Value): number {
  if (a === null || b === null) return a === b ? 0 : a === null ? 1 : -1;
  return a < b ? -1 : a > b ? 1 : 0;
}
