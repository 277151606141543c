// The first steps of a query: its sources as rows, joined one after another.

import type { KStream, StreamsBuilder } from "../../streams/api.ts";
import type { QueryPlan } from "../plan/query_plan.ts";
import { relationOf } from "../plan/relation.ts";
import type { SideFormat, Source } from "../plan/source.ts";
import type { Row } from "../../values/sql_type.ts";
import { addJoin, type Stage } from "./joins.ts";
import { type Key, keyFormOf, keySerde } from "./keys.ts";
import { rowSerde } from "./row_serde.ts";
import { type RowsOptions, sourceStream } from "./source_rows.ts";

/** @param keyFormat The format of keys that neither side of a join has. */
export function joinedStage(
  builder: StreamsBuilder<unknown, unknown>,
  plan: QueryPlan,
  options: RowsOptions,
  keyFormat: SideFormat,
): Stage {
  const { joins } = plan;
  const stageOf = (source: Source, alias: string, name: string): Stage => {
    const relation = relationOf(source, alias);
    const types = relation.columns.map(({ type }) => type);
    const tailCount = types.length - source.keys.length - source.values.length;
    const common = { keys: keyFormOf(source), types, tailCount };
    const read = sourceStream(builder, source, relation, options);
    // Stores of joins are named by the count of steps before them, and ksqlDB has this one.
    const rows = joins.length === 0 ? read : read.peek(() => {});
    if (source.what === "STREAM") return { ...common, kind: "stream", rows };
    const table = (rows as KStream<Key, Row | null>).toTable({
      key: keySerde,
      value: rowSerde(types, tailCount),
      store: `${name}-Reduce`,
    });
    return { ...common, kind: "table", rows: table };
  };
  /** The last join has none, the one before it `L_`, and so on. */
  const prefixOf = (index: number) => "L_".repeat(joins.length - 1 - index);
  const first = joins.length === 0
    ? "KsqlTopic"
    : `KafkaTopic_${prefixOf(0)}Left`;
  return joins.reduce(
    (left, join, index) => {
      const prefix = prefixOf(index);
      const right = stageOf(
        join.source,
        join.relation.sources[0],
        `KafkaTopic_${prefix}Right`,
      );
      return addJoin(left, right, join, {
        scope: options.scope,
        keyFormat,
        prefix,
      });
    },
    stageOf(plan.source, plan.relation.sources[0], first),
  );
}
