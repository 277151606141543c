// A query whose input ends, with standard SQL semantics. kq decodes, filters and projects;
// SQLite sorts, groups, joins and spills to disk.

import { HostError } from "../../../platform/host/host.ts";
import type {
  Cell,
  ScratchDatabase,
} from "../../../platform/host/scratch_database.ts";
import { compile } from "../plan/compile.ts";
import type { Query } from "../text/syntax.ts";
import { columnsRead } from "../text/walk.ts";
import {
  BOOLEAN,
  type Field,
  type Row,
  STRING,
} from "../../values/sql_type.ts";
import { cellCodec } from "./cells.ts";
import { type PipelineContext, runPipeline, type Skipped } from "./pipeline.ts";
import { isPipeline } from "./plan.ts";
import { planSelect } from "./plan_select.ts";
import { Planner, type PlannerOptions, type Relation } from "./planner.ts";
import { HashGroups, TopRows } from "./reducers.ts";
import {
  columnList,
  insertInto,
  type Load,
  SqlProgram,
  type TemporaryTable,
} from "./sql_program.ts";
import type { Table } from "./table.ts";

/** What a query needs from its host. */
interface Runtime {
  openDatabase(): ScratchDatabase;
  /** The share of the JavaScript heap that is in use, from 0 to 1. */
  heapShare(): number;
  /** Runs a step that may block the event loop for a long time. */
  blocking(step: () => void): Promise<void>;
  isStrict(table: Table): boolean;
}

const CELLS_PER_INSERT = 512;
const ROWS_PER_BATCH = 4096;
const HEAP_SHARE_MAX = 0.8;
/** The result of an aggregate is copied on its way to SQLite. */
const AGGREGATE_HEAP_SHARE_MAX = 0.4;

/** @throws {HostError} Before a full heap makes V8 abort the process. */
function checkHeap(share: number, shareMax = HEAP_SHARE_MAX): void {
  if (share < shareMax) return;
  throw new HostError(
    "other",
    "the query ran out of memory for its groups, lists or join state; filter the " +
      "input, or raise the limit with DENO_V8_FLAGS=--max-old-space-size=MEGABYTES " +
      "(not in a deno compile executable)",
  );
}

export class BoundedQuery {
  readonly planner: Planner;
  readonly relation: Relation;
  readonly columns: readonly Field[];
  readonly skipped: Skipped[] = [];

  /** @throws {SqlError} If a name or a type does not fit. */
  constructor(query: Query, options: PlannerOptions) {
    const planner = this.planner = new Planner(options);
    this.relation = planSelect(planner, query);
    this.columns = this.relation.results.map(({ name, expression }) => ({
      name,
      type: planner.typeOf(expression) ?? STRING,
    }));
  }

  /** Whether rows come out while the input is still being read. */
  get isStreaming(): boolean {
    return isPipeline(this.relation.plan);
  }

  /** The ids of the result's columns. */
  get resultIds(): ReadonlySet<number> {
    return columnsRead(
      this.relation.results.map(({ expression }) => expression),
    );
  }

  /** After the run: the joins whose table begins later than their stream. */
  lookupNotes(): string[] {
    const oldestMs = (wanted: Table): number =>
      Math.min(
        ...this.skipped.filter(({ table }) => table === wanted).map((
          { oldestMs },
        ) => oldestMs),
      );
    return this.planner.lookups
      .filter(({ stream, table }) =>
        oldestMs(stream) < oldestMs(table) && oldestMs(table) < Infinity
      )
      .map(({ stream, table: { source: { name } } }) =>
        `${stream.source.name} has records that are older than every row of ${name}, and so match none; ` +
        `to use the table's final rows, write JOIN (SELECT * FROM ${name})`
      );
  }

  async *rows(runtime: Runtime): AsyncGenerator<readonly Row[]> {
    const { planner, relation: { plan, results }, skipped } = this;
    const { scope, columnCount } = planner;
    const context = {
      scope,
      columnCount,
      skipped,
      isStrict: runtime.isStrict,
      hasLookups: planner.lookups.length > 0,
    };
    const reads = results.map(({ expression }) => compile(expression, scope).f);
    const rows: Row[] = [];
    const collect = (row: Row) =>
      void rows.push(reads.map((read) => read(row)));
    if (this.isStreaming) {
      for await (
        const _ of runPipeline(plan, this.resultIds, collect, context)
      ) {
        yield rows.splice(0);
      }
      return;
    }
    const db = runtime.openDatabase();
    try {
      const program = new SqlProgram(
        planner,
        db,
        () => checkHeap(runtime.heapShare(), AGGREGATE_HEAP_SHARE_MAX),
      );
      const result = program.store(plan, this.resultIds);
      for (const step of program.steps) {
        if (typeof step !== "string") {
          await load(db, step, planner, context, runtime);
        } else if (step.startsWith("CREATE TABLE")) db.prepare(step)();
        else await runtime.blocking(db.prepare(step));
      }
      const readBatch = batchReader(db, result, collect);
      for (let start = 0; readBatch(start) > 0; start += ROWS_PER_BATCH) {
        yield rows.splice(0);
      }
    } finally {
      db.close();
    }
  }
}

async function load(
  db: ScratchDatabase,
  { plan: input, table, groups, top }: Load,
  planner: Planner,
  context: PipelineContext,
  runtime: Runtime,
): Promise<void> {
  const writer = tableWriter(db, table);
  const hashed = groups &&
    new HashGroups(groups.plan, runtime.heapShare, writer.add);
  const hasLists = groups?.plan.calls.some(({ aggregate }) =>
    !aggregate.isSmall
  );
  const best = top && new TopRows(top, writer.add);
  // As a filter, the test runs before the other columns of a record are decoded.
  const plan = top === undefined ? input : planner.filter(
    input,
    planner.call(BOOLEAN, [top.keys[0].of], (key) => best!.admits(key)),
  );
  const onRow = hashed
    ? (row: Row) => hashed.add(row)
    : best
    ? (row: Row) => best.add(row)
    : writer.add;
  for await (
    const _ of runPipeline(plan, columnsRead(table.columns), onRow, context)
  ) {
    checkHeap(
      runtime.heapShare(),
      hasLists ? AGGREGATE_HEAP_SHARE_MAX : HEAP_SHARE_MAX,
    );
  }
  best?.flush();
  writer.flush();
  if (groups === undefined) return;
  const results = tableWriter(db, groups.table);
  hashed!.drain(results.add);
  results.flush();
}

/** Inserts many rows per statement, which is several times faster than one. */
function tableWriter(db: ScratchDatabase, table: TemporaryTable) {
  const { columns } = table;
  const ids = columns.map(({ index }) => index);
  const encoders = columns.map(({ type }) => cellCodec(type).encode);
  const tuple = `(${ids.map(() => "?").join(", ") || "NULL"})`;
  const prepare = (count: number) =>
    db.prepare(
      `${insertInto(table)} VALUES ${Array(count).fill(tuple).join(", ")}`,
    );
  const batchCount = Math.ceil(CELLS_PER_INSERT / Math.max(ids.length, 1));
  const cells: Cell[] = new Array(batchCount * ids.length).fill(null);
  let insert: ReturnType<typeof prepare> | undefined;
  let rowCount = 0;
  return {
    add(row: Row): void {
      const first = rowCount * ids.length;
      for (let index = 0; index < ids.length; index++) {
        cells[first + index] = encoders[index](row[ids[index]]);
      }
      if (++rowCount < batchCount) return;
      (insert ??= prepare(batchCount))(cells);
      rowCount = 0;
    },
    flush(): void {
      if (rowCount > 0) {
        prepare(rowCount)(cells.slice(0, rowCount * ids.length));
      }
    },
  };
}

/** Reads rows through a callback, which costs a fifth of what the runtime's row iterator does. */
function batchReader(
  db: ScratchDatabase,
  { name, columns }: TemporaryTable,
  onRow: (row: Row) => void,
): (start: number) => number {
  const row: Row = [];
  const calls: string[] = [];
  // A function takes a limited number of arguments.
  for (let first = 0; first === 0 || first < columns.length; first += 100) {
    const part = columns.slice(first, first + 100);
    const decoders = part.map(({ type }) => cellCodec(type).decode);
    const isLast = first + 100 >= columns.length;
    db.defineFunction(`read${first}`, (...cells) => {
      for (let index = 0; index < part.length; index++) {
        row[part[index].index] = decoders[index](cells[index]);
      }
      if (isLast) onRow(row);
      return null;
    });
    calls.push(`count(read${first}(${columnList(part)}))`);
  }
  const read = db.prepare(
    `SELECT count(*), ${
      calls.join(", ")
    } FROM ${name} WHERE rowid > ? AND rowid <= ?`,
  );
  return (start) =>
    Number(read([BigInt(start), BigInt(start + ROWS_PER_BATCH)])![0]);
}
