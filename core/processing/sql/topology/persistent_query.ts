// Runs a persistent query over bounded input and returns its output at once.

import type { StoreFactory } from "../../streams/stores/byte_table.ts";
import type { PersistentQuery } from "../engine/catalog.ts";
import { leaveOut } from "../engine/misfits.ts";
import { isRecordQuery, recordQuery } from "../engine/record_query.ts";
import type { TopicRecord } from "../engine/record_reader.ts";
import { recordWriter, type ResultRecord } from "../engine/record_writer.ts";
import type { Scope } from "../plan/scope.ts";
import { buildTopology } from "./build.ts";
import { LocalRun } from "./local_run.ts";

/** A query's output for each record, and the held-back output at the end of the input. */
export interface KeptRun {
  push(topic: string, record: TopicRecord): ResultRecord[];
  /** Emits the windows that are still open, and the rows that waited for the other side of a join. */
  finish(): ResultRecord[];
}

/** @param stores Those of the query that this one replaces. */
export function persistentQuery(
  query: PersistentQuery,
  scope: Scope,
  stores?: StoreFactory,
): KeptRun {
  const { plan, sink } = query;
  if (isRecordQuery(plan) && plan.what === "STREAM") {
    const run = recordQuery(plan, scope);
    const write = recordWriter(sink);
    return {
      push(topic, record) {
        try {
          return run(record).map(write);
        } catch (error) {
          leaveOut(error, { ...record, topic }, scope);
          return [];
        }
      },
      finish: () => [],
    };
  }
  const run = new LocalRun(
    // Without stores, it gets whole topics in timestamp order, whose history may not fit in memory.
    (place) => buildTopology(query, scope, place, stores !== undefined),
    stores,
  );
  return {
    push(topic, record) {
      run.push(topic, record);
      return run.read(sink.topic);
    },
    finish() {
      run.finish();
      return run.read(sink.topic);
    },
  };
}
