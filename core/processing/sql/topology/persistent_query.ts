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

/** What a query writes for each record, and for what was held back at their end. */
export interface KeptRun {
  push(topic: string, record: TopicRecord): ResultRecord[];
  /** Windows that are open still, and rows that waited for another side. */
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
    (place) => buildTopology(query, scope, place),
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
