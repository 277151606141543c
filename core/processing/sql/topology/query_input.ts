// Passes records to a query that prints its rows. Those of one stream go straight to it; tables
// and joins run through a topology in memory.

import { streamsBuilder } from "../../streams/builder/streams_builder.ts";
import type { Processor } from "../../streams/processor.ts";
import type { Row } from "../../values/sql_type.ts";
import { leaveOut } from "../engine/misfits.ts";
import type { TopicRecord } from "../engine/record_reader.ts";
import type { ResultRows } from "../engine/result_rows.ts";
import type { QueryPlan } from "../plan/query_plan.ts";
import { countDrop, DROP_REASONS, type Scope } from "../plan/scope.ts";
import { joinedStage } from "./joined_stage.ts";
import { NEUTRAL } from "./joins.ts";
import type { Key } from "./keys.ts";
import { LocalRun } from "./local_run.ts";

export interface TableRow {
  readonly row: Row;
  readonly timestampMs: number;
}

export class QueryInput {
  /** If the input is a table, its rows by their keys in hex. They are not passed to the result. */
  readonly table = new Map<string, TableRow>();
  readonly #run: LocalRun | null;

  /** @param onChange Gets each change of the table. */
  constructor(
    plan: QueryPlan,
    private readonly scope: Scope,
    private readonly result: ResultRows,
    onChange?: (before: TableRow | null, after: TableRow | null) => void,
  ) {
    const replace = (key: string, after: TableRow | null) => {
      const before = this.table.get(key) ?? null;
      if (after === null) this.table.delete(key);
      else this.table.set(key, after);
      onChange?.(before, after);
    };
    const isStraight = plan.joins.length === 0 && plan.source.what === "STREAM";
    this.#run = isStraight ? null : new LocalRun((place) => {
      const builder = streamsBuilder();
      const stage = joinedStage(builder, plan, {
        scope,
        place,
        keysByValue: onChange !== undefined,
      }, NEUTRAL);
      const rows = stage.kind === "table" ? stage.rows.toStream() : stage.rows;
      rows.process((): Processor<Key | null, Row | null> => ({
        process({ key, value: row, timestampMs }) {
          if (stage.kind === "table") {
            replace(key!.toHex(), row && { row, timestampMs });
          } else if (row !== null) result.add(row, timestampMs);
        },
      }));
      return builder.build().onDrop((reason) =>
        countDrop(scope, DROP_REASONS[reason])
      );
    });
  }

  push(topic: string, record: TopicRecord): void {
    try {
      if (this.#run === null) this.result.push(record);
      else this.#run.push(topic, record);
    } catch (error) {
      leaveOut(error, { ...record, topic }, this.scope);
    }
  }

  /** Emits the rows of outer joins that still wait for their other side. */
  finish(): void {
    this.#run?.finish();
  }
}
