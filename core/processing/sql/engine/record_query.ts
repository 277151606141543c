// Queries that process one record at a time: filter, projection, new key.

import { compileTyped, condition } from "../plan/compile.ts";
import type { OutputColumn, QueryPlan } from "../plan/query_plan.ts";
import { countDrop, type Scope } from "../plan/scope.ts";
import { columnsRead } from "../text/walk.ts";
import type { Row, Value } from "../../values/sql_type.ts";
import { RecordReader, type TopicRecord } from "./record_reader.ts";
import type { ResultRow } from "./record_writer.ts";

type OnRow = (row: Row, record: TopicRecord, reader: RecordReader) => void;

/** Whether a query processes one record at a time. */
export function isRecordQuery({ group, joins }: QueryPlan): boolean {
  return group === null && joins.length === 0;
}

/**
 * Reads records into rows, and passes on those that match the WHERE. The row is reused.
 *
 * @param outputs All expressions that will be computed from the rows.
 */
export function rowsOf(
  plan: QueryPlan,
  scope: Scope,
  outputs: readonly OutputColumn["expression"][],
  onRow: OnRow,
): (record: TopicRecord) => boolean {
  const reader = new RecordReader(plan.source);
  const where = plan.where && condition(plan.where, scope).f;
  const width = plan.relation.columns.length;
  const early = columnsRead(plan.where === null ? [] : [plan.where]);
  const late = [...columnsRead([...outputs, ...plan.explodes])].filter((
    column,
  ) => column < width && !early.has(column));
  const fillEarly = reader.filler(early);
  const fillLate = reader.filler(late);
  const explodes = plan.explodes.map((of) => compileTyped(of, scope).f);
  const row: Row = new Array(width + explodes.length).fill(null);
  return (record) => {
    // A record without a value has nothing to compare.
    if (!reader.open(record) && (where !== null || explodes.length > 0)) {
      countDrop(scope, "tombstone");
      return false;
    }
    fillEarly(row, record);
    if (where !== null && where(row) !== true) return false;
    fillLate(row, record);
    if (explodes.length === 0) onRow(row, record, reader);
    else {
      const arrays = explodes.map((f) => f(row));
      eachExploded(row, width, arrays, () => onRow(row, record, reader));
    }
    return true;
  };
}

/** The same for already complete rows, such as those of joins. */
export function filteredRows(
  plan: QueryPlan,
  scope: Scope,
): (row: Row) => readonly Row[] {
  const where = plan.where && condition(plan.where, scope).f;
  const exploded = explodedRows(plan, scope);
  return (row) => where !== null && where(row) !== true ? [] : exploded(row);
}

/** A row for each item of the arrays that a query explodes. */
export function explodedRows(
  { explodes }: QueryPlan,
  scope: Scope,
): (row: Row) => readonly Row[] {
  const functions = explodes.map((of) => compileTyped(of, scope).f);
  if (functions.length === 0) return (row) => [row];
  return (row) => {
    const wide = [...row, ...functions.map(() => null)];
    const arrays = functions.map((f) => f(row));
    const rows: Row[] = [];
    eachExploded(wide, row.length, arrays, () => rows.push([...wide]));
    return rows;
  };
}

/** Zips the arrays, padding the shorter ones with NULL. */
function eachExploded(
  row: Row,
  width: number,
  arrays: readonly Value[],
  onRow: () => void,
): void {
  const items = arrays.map((array) => array as readonly Value[] ?? []);
  const count = Math.max(...items.map((array) => array.length));
  for (let index = 0; index < count; index++) {
    items.forEach((array, place) => {
      row[width + place] = array[index] ?? null;
    });
    onRow();
  }
}

/**
 * A persistent query's results for a record.
 *
 * @throws {RecordError} If it does not fit the source.
 */
export function recordQuery(
  plan: QueryPlan,
  scope: Scope,
): (record: TopicRecord) => ResultRow[] {
  const functionOf = ({ expression }: OutputColumn) =>
    compileTyped(expression, scope).f;
  const keys = plan.keys.map(functionOf);
  const keepsKey = plan.partitionBy === null;
  // Expressions over value columns are NULL if the record has no value.
  const isOfKey = plan.keys.map(({ expression }) =>
    [...columnsRead([expression])].every((column) =>
      plan.relation.columns[column]?.role === "key"
    )
  );
  const values = plan.values.map(functionOf);
  let results: ResultRow[] = [];
  const takes = rowsOf(
    plan,
    scope,
    [...plan.keys, ...plan.values].map(({ expression }) => expression),
    (row, record, reader) => {
      const hasValue = record.value !== null;
      if (record.key === null && plan.what === "TABLE") return;
      results.push({
        keys: keepsKey && record.key === null
          ? null
          : keys.map((f, index) => hasValue || isOfKey[index] ? f(row) : null),
        values: hasValue ? values.map((f) => f(row)) : null,
        timestampMs: reader.timestampMs,
        headers: record.headers,
        window: reader.window,
      });
    },
  );
  return (record) => {
    results = [];
    takes(record);
    return results;
  };
}
