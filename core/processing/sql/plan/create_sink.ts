// CREATE … AS SELECT: the stream or table that holds a query's results.

import { kafka } from "../formats/kafka.ts";
import { none } from "../formats/none.ts";
import type { SchemaStore } from "../../schemas/store.ts";
import { SqlError } from "../sql_error.ts";
import type { StatementOf } from "../text/syntax.ts";
import type { Field } from "../../values/sql_type.ts";
import { timeColumn } from "./create_source.ts";
import { checkProperties, newTopicOf } from "./properties.ts";
import type { QueryPlan } from "./query_plan.ts";
import { checkRegistered } from "./registered_columns.ts";
import type { Settings } from "./settings.ts";
import { formatNamed, sideFormat } from "./side_formats.ts";
import type { SideFormat, Source } from "./source.ts";

/** @throws {SqlError} If the results do not fit the stream or table to be created. */
export function createSink(
  statement: StatementOf<"createAs">,
  plan: QueryPlan,
  settings: Settings,
  schemas: SchemaStore,
): Source {
  const { name, what, at } = statement;
  const properties = checkProperties(statement.properties, "query", at);
  checkPersistent(statement, plan);
  const keys = plan.keys.map(fieldOf);
  const values = plan.values.map(fieldOf);
  const keyGiven = properties.text("KEY_FORMAT");
  if (
    keys.length === 0 && keyGiven !== null && keyGiven.toUpperCase() !== "NONE"
  ) {
    throw new SqlError("KEY_FORMAT is given, but there is no key", at);
  }
  const { source } = plan;
  const topic = properties.text("KAFKA_TOPIC") ??
    `${settings.topicPrefix}${name}`;
  const wrapsByDefault = settings.wrapsSingleValues;
  const key = keys.length === 0
    ? { format: none, isBare: false, delimiter: "," }
    : sideFormat(properties, {
      side: "KEY",
      columns: keys,
      inherited: inheritedKey(source, settings, at),
      wrapsByDefault,
      topic,
      schemas,
      at,
    });
  const value = sideFormat(properties, {
    side: "VALUE",
    columns: values,
    inherited: source.value,
    wrapsByDefault,
    topic,
    schemas,
    at,
  });
  checkRegistered(keys, key, at);
  checkRegistered(values, value, at);
  checkStates(plan, source, at);
  const window = plan.group !== null
    ? plan.group.window && {
      kind: plan.group.window.kind,
      sizeMs: plan.group.window.kind === "SESSION"
        ? null
        : plan.group.window.sizeMs,
    }
    : plan.partitionBy === null
    ? source.window
    : null;
  return {
    name,
    what,
    topic,
    keys,
    values,
    headers: [],
    key,
    value,
    time: timeColumn(properties, [...keys, ...values], settings, at),
    window,
    isReadOnly: false,
    isQueried: true,
    newTopic: newTopicOf(properties, what === "TABLE" && window === null, at),
  };
}

function fieldOf({ name, type }: Field): Field {
  return { name, type };
}

function inheritedKey(
  source: Source,
  settings: Settings,
  at: number,
): SideFormat {
  if (source.key.format !== none) return source.key;
  return {
    format: settings.keyFormat === null
      ? kafka
      : formatNamed(settings.keyFormat, at),
    isBare: true,
    delimiter: ",",
  };
}

function checkPersistent(
  { what, name, at }: StatementOf<"createAs">,
  plan: QueryPlan,
): void {
  if (what !== plan.what) {
    throw new SqlError(
      plan.what === "TABLE"
        ? `the query gives a table: CREATE TABLE ${name} AS …`
        : `the query gives a stream: CREATE STREAM ${name} AS …`,
      at,
    );
  }
  checkEndless(plan, at);
}

/** @throws {SqlError} For anything that an unbounded query cannot do. */
export function checkEndless(plan: QueryPlan, at: number): void {
  if (plan.limit !== null) {
    throw new SqlError("a persistent query has no LIMIT; it never ends", at);
  }
  if (plan.orderBy.length > 0) {
    throw new SqlError(
      "a persistent query has no ORDER BY; it never ends",
      at,
    );
  }
  if (plan.emitsFinal && !plan.group?.window) {
    throw new SqlError("EMIT FINAL is for windows, which end", at);
  }
  if (plan.source.what === "TABLE" && plan.source.window !== null) {
    throw new SqlError(
      `${plan.source.name} has windowed keys, which only one-shot queries can read`,
      at,
    );
  }
}

/** Aggregate state is stored in the source's format. */
function checkStates({ group }: QueryPlan, source: Source, at: number): void {
  for (const { name, aggregator } of group?.aggregates ?? []) {
    const column = { name: "STATE", type: aggregator.stateType };
    const { format } = source.value;
    if (format.name !== "KAFKA" && format.whyNot([column], false) === null) {
      continue;
    }
    throw new SqlError(
      `${name} keeps values between rows that ${format.name} cannot hold; ` +
        `first CREATE STREAM … WITH (VALUE_FORMAT='JSON') AS SELECT * FROM ${source.name}`,
      at,
    );
  }
}
