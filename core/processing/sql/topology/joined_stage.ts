// The first steps of a query: its sources as rows, joined one after another.

import type { KStream, StreamsBuilder } from "../../streams/api.ts";
import { isFramed } from "../formats/registry.ts";
import type { QueryPlan } from "../plan/query_plan.ts";
import { relationOf } from "../plan/relation.ts";
import type { SideFormat, Source } from "../plan/source.ts";
import type { Row } from "../../values/sql_type.ts";
import { addJoin, neutralKeyForm, type Stage } from "./joins.ts";
import { type Key, keyFormOf, keySerde } from "./keys.ts";
import { rowSerde } from "./row_serde.ts";
import { type RowsOptions, sourceStream } from "./source_rows.ts";

/** @param keyFormat The format of keys that neither side of a join has. */
export function joinedStage(
  builder: StreamsBuilder<unknown, unknown>,
  plan: QueryPlan,
  options: RowsOptions & {
    /** Drops the schema ids from the keys of tables. It needs all partitions in one task. */
    readonly keysByValue?: boolean;
    /** Whether a table keeps its replaced rows for a stream. */
    readonly keepsHistory?: boolean;
  },
  keyFormat: SideFormat,
): Stage {
  const { joins } = plan;
  const stageOf = (source: Source, alias: string, store: string): Stage => {
    const relation = relationOf(source, alias);
    const types = relation.columns.map(({ type }) => type);
    const tailCount = types.length - source.keys.length - source.values.length;
    const own = keyFormOf(source);
    const keys =
      options.keysByValue && source.what === "TABLE" && isFramed(source.key)
        ? neutralKeyForm(source)
        : own;
    const common = { keys, types, tailCount };
    const read = sourceStream(builder, source, relation, {
      ...options,
      recode: keys === own ? undefined : (key) => keys.recode(key, own),
    });
    // Stores of joins are named by the count of steps before them, and ksqlDB has this one.
    const rows = joins.length === 0 ? read : read.peek(() => {});
    if (source.what === "STREAM") return { ...common, kind: "stream", rows };
    const table = (rows as KStream<Key, Row | null>).toTable({
      key: keySerde,
      value: rowSerde(types, tailCount),
      store,
      // A copy of a table must have every version, for the streams that join it.
      cache: joins.length > 0 || plan.group !== null,
    });
    return { ...common, kind: "table", rows: table };
  };
  return joins.reduce(
    (left, join, index) => {
      const prefix = prefixOf(plan, index);
      const right = stageOf(
        join.source,
        join.relation.sources[0],
        `KafkaTopic_${prefix}Right-Reduce`,
      );
      return addJoin(left, right, join, {
        scope: options.scope,
        keyFormat,
        prefix,
        keepsHistory: options.keepsHistory ?? false,
      });
    },
    stageOf(plan.source, plan.relation.sources[0], firstTableStore(plan)),
  );
}

/** The store of the query's first source, if that is a table. */
export function firstTableStore(plan: QueryPlan): string {
  return plan.joins.length === 0
    ? "KsqlTopic-Reduce"
    : `KafkaTopic_${prefixOf(plan, 0)}Left-Reduce`;
}

/** The last join has none, the one before it `L_`, and so on. */
export function prefixOf({ joins }: QueryPlan, index: number): string {
  return "L_".repeat(joins.length - 1 - index);
}
