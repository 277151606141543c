// A query whose rows are printed, over anything that a query may read. Streams go
// straight to it; tables and joins come through a topology in memory.

import { streamsBuilder } from "../../streams/builder/streams_builder.ts";
import type { Processor } from "../../streams/processor.ts";
import type { Topology } from "../../streams/topology/topology.ts";
import { leaveOut } from "../engine/misfits.ts";
import { OneShot } from "../engine/one_shot.ts";
import type { TopicRecord } from "../engine/record_reader.ts";
import type { Arrivals } from "../input/arrivals.ts";
import type { QueryPlan } from "../plan/query_plan.ts";
import { countDrop, DROP_REASONS, type Scope } from "../plan/scope.ts";
import { WINDOW_BOUNDS } from "../plan/source.ts";
import type { Row } from "../../values/sql_type.ts";
import { joinedStage } from "./joined_stage.ts";
import { NEUTRAL } from "./joins.ts";
import type { Key } from "./keys.ts";
import { LocalRun } from "./local_run.ts";
import type { RowsOptions } from "./source_rows.ts";

interface Timed {
  readonly row: Row;
  readonly timestampMs: number;
}

export class PrintedQuery {
  readonly #shot: OneShot;
  readonly #run: LocalRun | null;
  readonly #scope: Scope;
  readonly #isBounded: boolean;
  readonly #columns: QueryPlan["relation"]["columns"];
  /** The rows of a table by their keys. */
  readonly #current = new Map<string, Timed>();

  /** @param isBounded Whether the records end, so that only a table's last rows count. */
  constructor(plan: QueryPlan, scope: Scope, isBounded: boolean) {
    this.#shot = new OneShot(plan, scope, isBounded);
    this.#isBounded = isBounded;
    this.#columns = plan.relation.columns;
    this.#scope = scope;
    const isStraight = plan.joins.length === 0 && plan.source.what === "STREAM";
    this.#run = isStraight
      ? null
      : new LocalRun((place) => this.#topology(plan, { scope, place }));
  }

  #topology(plan: QueryPlan, options: RowsOptions): Topology {
    const builder = streamsBuilder();
    const stage = joinedStage(builder, plan, options, NEUTRAL);
    const take = (key: Key | null, row: Row | null, timestampMs: number) => {
      if (stage.kind === "table") this.#replace(key!, row, timestampMs);
      else if (row !== null) this.#shot.add(row, timestampMs);
    };
    const rows = stage.kind === "table" ? stage.rows.toStream() : stage.rows;
    rows.process((): Processor<Key | null, Row | null> => ({
      process: ({ key, value, timestampMs }) => take(key, value, timestampMs),
    }));
    return builder.build().onDrop((reason) =>
      countDrop(options.scope, DROP_REASONS[reason])
    );
  }

  /** A row takes the place of the one before, which groups have to forget. */
  #replace(key: Key, row: Row | null, timestampMs: number): void {
    const name = key.toHex();
    const before = this.#current.get(name);
    if (row === null) this.#current.delete(name);
    else this.#current.set(name, { row, timestampMs });
    if (this.#isBounded) return;
    if (before !== undefined) {
      this.#shot.remove(before.row, before.timestampMs);
      if (
        this.#shot.takes(before.row) && (row === null || !this.#shot.takes(row))
      ) this.#shot.tell(this.#keyOf(before.row));
    }
    if (row !== null) this.#shot.add(row, timestampMs);
  }

  /** A row with nothing but its key, and the window in that. */
  #keyOf(row: Row): Row {
    return row.map((value, index) => {
      const { role, name } = this.#columns[index];
      const isOfKey = role === "key" ||
        WINDOW_BOUNDS.some((bound) => bound.name === name);
      return isOfKey ? value : null;
    });
  }

  push(topic: string, record: TopicRecord): void {
    try {
      if (this.#run === null) this.#shot.push(record);
      else this.#run.push(topic, record);
    } catch (error) {
      leaveOut(error, { ...record, topic }, this.#scope);
    }
  }

  /** Whether there is nothing more to come. */
  get isDone(): boolean {
    return this.#shot.isDone;
  }

  /** The rows since the last call. */
  takeRows(): Row[] {
    return this.#isBounded ? this.#shot.takeRows() : this.#shot.takeChanges();
  }

  /** What comes at the end of the records. */
  finish(): Row[] {
    if (this.#isBounded) {
      this.#run?.finish();
      // By their keys, as a store has them.
      for (const key of [...this.#current.keys()].sort()) {
        const { row, timestampMs } = this.#current.get(key)!;
        this.#shot.add(row, timestampMs);
      }
    }
    return this.#shot.finish();
  }
}

/** Whether a printed query needs its records by their times. */
export function needsOrder(
  { joins, group }: QueryPlan,
  hasEnd: boolean,
): boolean {
  return joins.length > 0 || !hasEnd && Boolean(group?.window);
}

/**
 * The rows of a query as they come.
 *
 * @param isEager Whether a group is given after each record, not once for all that have come together.
 */
export async function* queryRows(
  printed: PrintedQuery,
  arrivals: AsyncIterable<Arrivals>,
  isEager = false,
): AsyncGenerator<readonly Row[]> {
  for await (const { topic, records } of arrivals) {
    for (const record of records) {
      printed.push(topic, record);
      if (isEager) yield printed.takeRows();
      if (printed.isDone) break;
    }
    yield printed.takeRows();
    if (printed.isDone) break;
  }
  yield printed.finish();
}
