// A persistent query as a topology of the streams library.

import type { KStream, KTable, Produced } from "../../streams/api.ts";
import { streamsBuilder } from "../../streams/builder/streams_builder.ts";
import type { Message } from "../../streams/message.ts";
import type { Context, Processor } from "../../streams/processor.ts";
import type { Serde, Windowed } from "../../streams/serde.ts";
import { serdes } from "../../streams/serdes.ts";
import type { Topology } from "../../streams/topology/topology.ts";
import type { PersistentQuery } from "../engine/catalog.ts";
import { leaveOut } from "../engine/misfits.ts";
import { explodedRows, isRecordQuery } from "../engine/record_query.ts";
import { recordWriter, type ResultRow } from "../engine/record_writer.ts";
import { partitionOfKey } from "../engine/windowed_keys.ts";
import { isFramed } from "../formats/registry.ts";
import { compileTyped, condition } from "../plan/compile.ts";
import {
  columnsNeeded,
  type OutputColumn,
  type QueryPlan,
} from "../plan/query_plan.ts";
import { countDrop, DROP_REASONS, type Scope } from "../plan/scope.ts";
import type { Source } from "../plan/source.ts";
import { expressionText } from "../text/format.ts";
import type { Row } from "../../values/sql_type.ts";
import { addGroups, groupRow } from "./groups.ts";
import { joinedStage } from "./joined_stage.ts";
import { NEUTRAL } from "./joins.ts";
import type { Key, KeyForm } from "./keys.ts";
import { RecordStep } from "./record_step.ts";
import { type RowsOptions, timeOption } from "./source_rows.ts";

const BYTES = {
  key: serdes.bytes as Serde<Key | null>,
  value: serdes.bytes as Serde<Key | null>,
};

const WHERE = { name: "WhereFilter" };

type AnyKey = Key | Windowed<Key> | null;

interface BuiltQuery extends Pick<PersistentQuery, "plan" | "sink"> {
  /** The topic from which a server answers pull queries. */
  readonly state?: {
    readonly kind: "changelog" | "rows";
    readonly topic: string;
  } | null;
}

export function buildTopology(
  { plan, sink, state }: BuiltQuery,
  scope: Scope,
  place?: RowsOptions["place"],
  keepsHistory = true,
): Topology {
  const builder = streamsBuilder();
  if (isRecordQuery(plan) && plan.what === "STREAM") {
    const records = builder.stream(plan.source.topic, {
      ...BYTES,
      ...timeOption(plan.source, scope),
    });
    records.process(() => new RecordStep(plan, sink, scope), {
      name: "Project",
    })
      .to(sink.topic, sinkOptions(sink));
    return builder.build();
  }
  let stage = joinedStage(
    builder,
    plan,
    {
      scope,
      place,
      keepsHistory,
      needed: plan.joins.length === 0 && plan.source.what === "STREAM"
        ? columnsNeeded(plan)
        : undefined,
    },
    plan.partitionBy === null && plan.group === null && !isFramed(sink.key)
      ? sink.key
      : NEUTRAL,
  );
  if (plan.where !== null) {
    const { f } = condition(plan.where, scope);
    const test = (row: Row | null) => row !== null && f(row) === true;
    stage = stage.kind === "stream"
      ? { ...stage, rows: stage.rows.filter(test, WHERE) }
      : { ...stage, rows: stage.rows.filter(test, WHERE) };
  }
  if (plan.explodes.length > 0 && stage.kind === "stream") {
    const exploded = explodedRows(plan, scope);
    const rows = stage.rows.flatMapValues((row) => row && exploded(row) || [], {
      name: "FlatMap",
    });
    stage = { ...stage, rows };
  }
  const { group } = plan;
  let rows: KStream<AnyKey, Row | null>;
  let { keys } = stage;
  if (group === null) {
    rows =
      (stage.kind === "stream" ? stage.rows : stage.rows.toStream()) as KStream<
        AnyKey,
        Row | null
      >;
  } else {
    const grouped = addGroups(stage, {
      group,
      scope,
      format: sink.key,
      emitsFinal: plan.emitsFinal,
      expiresWindows: state?.kind === "changelog",
      isKeyed: isKeyedBy(plan, stage.keys, sink),
    });
    keys = grouped.keys;
    const having = group.having && condition(group.having, scope).f;
    const table = grouped.rows as KTable<
      Key | Windowed<Key>,
      Row
    >;
    const kept = having === null
      ? table
      : table.filter((states, key) =>
        having(groupRow(group, states, key)) === true
      );
    rows = kept.toStream().mapValues((states, key) =>
      states && groupRow(group, states, key)
    ) as KStream<AnyKey, Row | null>;
  }
  const results = rows.process(
    () => new ResultWriter(plan, sink, keys, scope),
    {
      name: "Project",
    },
  );
  results.to(sink.topic, sinkOptions(sink));
  if (state?.kind === "rows") results.to(state.topic, sinkOptions(sink));
  return builder.build().onDrop((reason) =>
    countDrop(scope, DROP_REASONS[reason])
  );
}

function sinkOptions({ window }: Source): Produced<Key | null, Key | null> {
  if (window === null) return BYTES;
  return {
    ...BYTES,
    partition: (key, _value, count) =>
      key && partitionOfKey(key, window, count),
  };
}

/** Whether rows are already keyed by the groups' keys, in the same format. */
export function isKeyedBy(
  { group, relation, joins }: QueryPlan,
  keys: KeyForm,
  sink: Source,
): boolean {
  return keys.window === null &&
    keys.format.format === sink.key.format &&
    keys.columns.length === group!.by.length &&
    group!.by.every((key, index) =>
      key.kind === "column" && relation.columns[key.index].role === "key" &&
      joins.every(({ isKeyed, isRightKeyed }) => isKeyed && isRightKeyed) &&
      expressionText(key).replace(/^.*\./, "") === keys.columns[index].name
    );
}

type Out = Message<Key | null, Key | null>;

/** Computes a result's columns and writes them as its topic has them. */
class ResultWriter
  implements Processor<AnyKey, Row | null, Key | null, Key | null> {
  readonly #keys: KeyForm;
  readonly #scope: Scope;
  readonly #newKeys: readonly ((row: Row) => Row[number])[] | null;
  readonly #values: readonly ((row: Row) => Row[number])[];
  readonly #write: (row: ResultRow) => Out;
  #context!: Context<Key | null, Key | null>;

  constructor(plan: QueryPlan, sink: Source, keys: KeyForm, scope: Scope) {
    const functionOf = ({ expression }: OutputColumn) =>
      compileTyped(expression, scope).f;
    this.#keys = keys;
    this.#scope = scope;
    this.#newKeys = plan.partitionBy === null
      ? null
      : plan.keys.map(functionOf);
    this.#values = plan.values.map(functionOf);
    this.#write = recordWriter(sink);
  }

  init(context: Context<Key | null, Key | null>): void {
    this.#context = context;
  }

  process(
    { key, value: row, timestampMs, headers = [] }: Message<AnyKey, Row | null>,
  ) {
    try {
      const { columns, window } = this.#keyOf(key, row);
      this.#context.forward(this.#write({
        keys: columns,
        values: row && this.#values.map((f) => f(row)),
        timestampMs,
        headers,
        window,
      }));
    } catch (error) {
      leaveOut(error, null, this.#scope);
    }
  }

  #keyOf(key: AnyKey, row: Row | null): {
    readonly columns: Row | null;
    readonly window: ResultRow["window"];
  } {
    if (this.#newKeys !== null) {
      return {
        columns: row && this.#newKeys.map((f) => f(row)),
        window: null,
      };
    }
    if (key === null) return { columns: null, window: null };
    if (key instanceof Uint8Array) return this.#keys.decode(key);
    return { columns: this.#keys.columnsOf(key.key), window: key };
  }
}
