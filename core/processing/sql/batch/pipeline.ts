// Runs the operators that handle one row at a time: decoding, filters, projections and LIMIT.

import { placeOf } from "../engine/misfits.ts";
import { RecordReader, type TopicRecord } from "../engine/record_reader.ts";
import {
  RecordError,
  UnknownSchemaError,
  UnresolvedRecordError,
} from "../formats/format.ts";
import { compile } from "../plan/compile.ts";
import type { Faults, Scope } from "../plan/scope.ts";
import type { Expression } from "../text/syntax.ts";
import { columnsRead } from "../text/walk.ts";
import type { Row, Value } from "../../values/sql_type.ts";
import type { Plan, PlanOf } from "./plan.ts";
import {
  RECORD_COLUMNS,
  type Scan,
  sourceColumns,
  type Table,
} from "./table.ts";
import { rangeTest } from "./range_filter.ts";

/** The records that one scan has skipped. */
export interface Skipped {
  readonly table: Table;
  readonly misfits: Faults;
  tombstoneCount: number;
  keylessCount: number;
  /** The lowest timestamp of the rows that it has not skipped, if the query has lookups. */
  oldestMs: number;
}

export interface PipelineContext {
  readonly scope: Scope;
  readonly columnCount: number;
  readonly hasLookups: boolean;
  /** Gets an entry for each scan. */
  readonly skipped: Skipped[];
  /** Whether a malformed record of a table fails the query. */
  isStrict(table: Table): boolean;
}

/**
 * Calls `onRow` for each row of a plan, and yields after each batch of records.
 *
 * @param needed The ids of the columns that `onRow` reads. The row is reused.
 */
export function runPipeline(
  plan: Plan,
  needed: ReadonlySet<number>,
  onRow: (row: Row) => void,
  context: PipelineContext,
): AsyncIterable<void> {
  return new Pipeline(context).build(plan, needed, onRow);
}

type OnRow = (row: Row) => void;

class Pipeline {
  #isDone = false;

  constructor(readonly context: PipelineContext) {}

  #compile(expression: Expression) {
    return compile(expression, this.context.scope).f;
  }

  #newRow(): Row {
    return new Array(this.context.columnCount).fill(null);
  }

  #test(conditions: readonly Expression[]): (row: Row) => boolean {
    const tests = conditions.map((part) => this.#compile(part));
    return (row) => {
      for (let index = 0; index < tests.length; index++) {
        if (tests[index](row) !== true) return false;
      }
      return true;
    };
  }

  build(
    plan: Plan,
    needed: ReadonlySet<number>,
    next: OnRow,
  ): AsyncIterable<void> {
    const and = (expressions: readonly Expression[]) =>
      needed.union(columnsRead(expressions));
    switch (plan.kind) {
      case "scan":
        return this.#scan(plan, [], needed, next);
      case "values":
        return this.#values(plan, next);
      case "shared": {
        const outputs = plan.columns.map((column, index) => ({
          column,
          expression: plan.shared.columns[index],
        }));
        return this.build(
          { kind: "compute", input: plan.shared.plan, outputs },
          needed,
          next,
        );
      }
      case "filter": {
        const { input, conditions } = plan;
        if (input.kind === "scan") {
          return this.#scan(input, conditions, needed, next);
        }
        const passes = this.#test(conditions);
        return this.build(input, and(conditions), (row) => {
          if (passes(row)) next(row);
        });
      }
      case "compute": {
        const outputs = plan.outputs.filter(({ column }) =>
          needed.has(column.index)
        );
        const expressions = outputs.map(({ expression }) => expression);
        const ids = outputs.map(({ column }) => column.index);
        const functions = expressions.map((of) => this.#compile(of));
        return this.build(plan.input, and(expressions), (row) => {
          for (let index = 0; index < ids.length; index++) {
            row[ids[index]] = functions[index](row);
          }
          next(row);
        });
      }
      case "explode": {
        const array = this.#compile(plan.array);
        return this.build(plan.input, and([plan.array]), (row) => {
          for (const item of array(row) as readonly Value[] ?? []) {
            row[plan.column.index] = item;
            next(row);
          }
        });
      }
      case "sort": {
        const end = plan.offset + (plan.limit ?? Infinity);
        let count = 0;
        if (plan.limit === 0) this.#isDone = true;
        return this.build(plan.input, needed, (row) => {
          if (++count > plan.offset && count <= end) next(row);
          if (count >= end) this.#isDone = true;
        });
      }
      default:
        throw new Error(`${plan.kind} does not run in a pipeline`);
    }
  }

  async *#values({ columns, rows }: PlanOf<"values">, next: OnRow) {
    const row = this.#newRow();
    for (const values of rows) {
      for (const [place, { index }] of columns.entries()) {
        row[index] = this.#compile(values[place])(row);
      }
      next(row);
    }
    yield;
  }

  /** Decodes the columns of the conditions first, and the others only for rows that pass. */
  async *#scan(
    { table, columns }: PlanOf<"scan">,
    conditions: readonly Expression[],
    needed: ReadonlySet<number>,
    next: OnRow,
  ) {
    const { source, observe } = table;
    const base = columns[0].index;
    const width = sourceColumns(table).length;
    const places = (ids: ReadonlySet<number>) =>
      columns.flatMap(({ index }) => ids.has(index) ? [index - base] : []);
    const reader = new RecordReader(source);
    let sequence = 0;
    const filler = (ids: ReadonlySet<number>) => {
      const fill = reader.filler(
        places(ids).filter((place) => place < width),
        base,
      );
      const extras = places(ids).filter((place) => place >= width);
      if (extras.length === 0) return fill;
      return (row: Row, record: TopicRecord) => {
        fill(row, record);
        for (const place of extras) {
          row[base + place] = RECORD_COLUMNS[place - width].read(
            record,
            sequence,
          );
        }
      };
    };
    const early = columnsRead(conditions);
    const [fillEarly, fillLate] = [
      filler(early),
      filler(needed.difference(early)),
    ];
    const passes = this.#test(conditions);
    const isTable = source.what === "TABLE";
    reader.keepsTombstoneMetadata = isTable;
    const skipped: Skipped = {
      table,
      misfits: { count: 0, last: null },
      tombstoneCount: 0,
      keylessCount: 0,
      oldestMs: Infinity,
    };
    this.context.skipped.push(skipped);
    const row = this.#newRow();
    const read = (records: readonly TopicRecord[]) => {
      for (let index = 0; index < records.length && !this.#isDone; index++) {
        const record = records[index];
        sequence++;
        if (isTable ? record.key === null : record.value === null) {
          skipped[isTable ? "keylessCount" : "tombstoneCount"]++;
          observe?.(record, false);
          continue;
        }
        try {
          reader.open(record);
          observe?.(record, reader.valueReader.isFamiliar?.() ?? false);
          fillEarly(row, record);
          if (!passes(row)) continue;
          fillLate(row, record);
          if (this.context.hasLookups) {
            skipped.oldestMs = Math.min(skipped.oldestMs, reader.timestampMs);
          }
        } catch (error) {
          this.#skip(error, record, skipped);
          observe?.(record, false);
          continue;
        }
        next(row);
      }
    };
    if (this.#isDone) return;
    let tests: ReturnType<typeof rangeTest>[] | undefined;
    const rangeTests = () =>
      tests ??= conditions.map((part) => rangeTest(part, this.context.scope));
    const scan: Scan = {
      columns: new Set(places(needed.union(early))),
      mayMatch: (rangeOf) =>
        rangeTests().every((test) =>
          test((id) =>
            id >= base && id - base < source.values.length
              ? rangeOf(id - base)
              : null
          )
        ),
    };
    for await (const records of table.records(scan)) {
      read(records);
      yield;
      if (this.#isDone) return;
    }
  }

  #skip(
    error: unknown,
    record: TopicRecord,
    { table, misfits }: Skipped,
  ): void {
    if (!(error instanceof RecordError)) throw error;

    misfits.count++;
    misfits.last = `${
      placeOf({ ...record, topic: table.source.topic })
    }: ${error.message}`;
    const isStrict = table.isStrict || error instanceof UnresolvedRecordError ||
      error instanceof UnknownSchemaError;
    if (!this.context.isStrict({ ...table, isStrict })) return;
    throw new RecordError(
      `${misfits.last}; SET 'ksql.fail.on.deserialization.error'='false' skips such rows`,
    );
  }
}
