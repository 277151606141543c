// CREATE STREAM and CREATE TABLE over a topic: validates the statement and builds the
// source.

import { kafka } from "../formats/kafka.ts";
import { none } from "../formats/none.ts";
import type { SchemaStore } from "../../schemas/store.ts";
import { shown, SqlError } from "../sql_error.ts";
import type { ColumnDefinition, StatementOf } from "../text/syntax.ts";
import { type Field, type SqlType, typeText } from "../../values/sql_type.ts";
import {
  type CheckedProperties,
  checkProperties,
  newTopicOf,
} from "./properties.ts";
import { registeredColumns } from "./registered_columns.ts";
import { resolveType } from "./scope.ts";
import type { Settings } from "./settings.ts";
import { formatNamed, sideFormat } from "./side_formats.ts";
import {
  type HeaderColumn,
  HEADERS_TYPE,
  type KeyWindow,
  RESERVED_COLUMNS,
  type Source,
  type TimeColumn,
} from "./source.ts";

/** @throws {SqlError} If the statement is invalid. */
export function createSource(
  statement: StatementOf<"create">,
  types: ReadonlyMap<string, SqlType>,
  settings: Settings,
  schemas: SchemaStore,
): Source {
  const { name, what, columns, at } = statement;
  const properties = checkProperties(statement.properties, "create", at);
  const typed = columns.map((column) => ({
    ...column,
    type: resolveType(column.type, types),
  }));
  const declaredKeys = fieldsOf(typed, (role) => role.endsWith("key"));
  const declaredValues = fieldsOf(typed, (role) => role === "value");
  const headers = typed.flatMap((column): HeaderColumn[] =>
    column.role.startsWith("header") ? [headerColumn(column)] : []
  );
  const topic = properties.text("KAFKA_TOPIC");
  if (topic === null) {
    throw new SqlError(
      `which topic is it? WITH (KAFKA_TOPIC='${name.toLowerCase()}', …)`,
      at,
    );
  }
  const registered = { properties, topic, schemas, settings, at };
  const keys = registeredColumns("KEY", declaredKeys, registered);
  const values = registeredColumns("VALUE", declaredValues, registered);
  checkColumns(statement, keys, values);
  const window = keyWindow(properties, at);
  if (window !== null && keys.length === 0) {
    throw new SqlError("windows are part of keys; a KEY column is missing", at);
  }
  const wrapsByDefault = settings.wrapsSingleValues;
  const inheritedKey = {
    format: keys.length === 0
      ? none
      : settings.keyFormat === null
      ? kafka
      : formatNamed(settings.keyFormat, at),
    isBare: true,
    delimiter: ",",
  };
  const inheritedValue = settings.valueFormat === null ? null : {
    format: formatNamed(settings.valueFormat, at),
    isBare: false,
    delimiter: ",",
  };
  return {
    name,
    what,
    topic,
    keys,
    values,
    headers,
    key: sideFormat(properties, {
      side: "KEY",
      columns: keys,
      inherited: inheritedKey,
      wrapsByDefault,
      topic,
      schemas,
      at,
    }),
    value: sideFormat(properties, {
      side: "VALUE",
      columns: values,
      inherited: inheritedValue,
      wrapsByDefault,
      topic,
      schemas,
      at,
    }),
    time: timeColumn(properties, [...keys, ...values], settings, at),
    window,
    isReadOnly: statement.isReadOnly,
    isQueried: false,
    newTopic: newTopicOf(properties, what === "TABLE" && window === null, at),
  };
}

function fieldsOf(
  columns: readonly (Field & { readonly role: ColumnDefinition["role"] })[],
  isOne: (role: ColumnDefinition["role"]) => boolean,
): Field[] {
  return columns.filter(({ role }) => isOne(role)).map(({ name, type }) => ({
    name,
    type,
  }));
}

function headerColumn(
  { name, type, role, header, at }:
    & Omit<ColumnDefinition, "type">
    & { readonly type: SqlType },
): HeaderColumn {
  const wanted: SqlType = role === "headers" ? HEADERS_TYPE : { kind: "BYTES" };
  if (typeText(type) !== typeText(wanted)) {
    throw new SqlError(
      `${name} holds ${
        role === "headers" ? "all headers" : "a header"
      } and so is ${typeText(wanted)}`,
      at,
    );
  }
  return { name, type, header };
}

function checkColumns(
  { what, columns, at, orReplace, isReadOnly, name }: StatementOf<"create">,
  keys: readonly Field[],
  values: readonly Field[],
): void {
  if (orReplace && isReadOnly) {
    throw new SqlError(`${name}: a SOURCE cannot be replaced`, at);
  }
  if (keys.length + values.length === 0 && columns.length === 0) {
    throw new SqlError(
      "the columns are missing: (id INT KEY, name STRING)",
      at,
    );
  }
  const seen = new Set<string>();
  for (const column of columns) {
    if (RESERVED_COLUMNS.has(column.name)) {
      throw new SqlError(
        `${column.name} is there without being declared, and no other column can have its name`,
        column.at,
      );
    }
    if (seen.has(column.name)) {
      throw new SqlError(`there are two columns ${column.name}`, column.at);
    }
    seen.add(column.name);
    const isTable = what === "TABLE";
    if (column.role === (isTable ? "key" : "primary key")) {
      throw new SqlError(
        isTable
          ? `${column.name}: a table's key is a PRIMARY KEY`
          : `${column.name}: a stream's key is a KEY; only tables have a PRIMARY KEY`,
        column.at,
      );
    }
  }
  const headerCount = columns.filter(({ role }) => role === "headers").length;
  const hasOthers = columns.some(({ role }) => role === "header");
  if (headerCount > 1 || headerCount === 1 && hasOthers) {
    throw new SqlError(
      "one column holds all HEADERS, or several a HEADER each",
      at,
    );
  }
  const headers = columns.flatMap(({ header }) => header ?? []);
  const twice = headers.find((header, index) =>
    headers.indexOf(header) < index
  );
  if (twice !== undefined) {
    throw new SqlError(`two columns hold the header ${shown(twice)}`, at);
  }
  if (what === "TABLE" && keys.length === 0) {
    throw new SqlError("a table needs a PRIMARY KEY column", at);
  }
}

function keyWindow(
  properties: CheckedProperties,
  at: number,
): KeyWindow | null {
  const kind = properties.text("WINDOW_TYPE") as KeyWindow["kind"] | null;
  const sizeMs = properties.number("WINDOW_SIZE");
  if (kind === null) {
    if (sizeMs === null) return null;
    throw new SqlError("WINDOW_SIZE needs a WINDOW_TYPE", at);
  }
  if (kind === "SESSION" && sizeMs !== null) {
    throw new SqlError("sessions have no WINDOW_SIZE: each has its own", at);
  }
  if (kind !== "SESSION" && sizeMs === null) {
    throw new SqlError(`${kind} windows need a WINDOW_SIZE`, at);
  }
  return { kind, sizeMs };
}

/** @throws {SqlError} If the column does not exist or holds no time. */
export function timeColumn(
  properties: CheckedProperties,
  columns: readonly Field[],
  settings: Settings,
  at: number,
): TimeColumn | null {
  const given = properties.text("TIMESTAMP");
  const pattern = properties.text("TIMESTAMP_FORMAT");
  if (given === null) {
    if (pattern === null) return null;
    throw new SqlError("TIMESTAMP_FORMAT needs a TIMESTAMP column", at);
  }
  const name = /^`.*`$/.test(given) ? given.slice(1, -1) : given.toUpperCase();
  const column = columns.find((field) => field.name === name);
  if (column === undefined) {
    throw new SqlError(`TIMESTAMP: there is no column ${name}`, at);
  }
  const { kind } = column.type;
  if (kind === "STRING" && pattern === null) {
    throw new SqlError(
      `TIMESTAMP: ${name} is STRING and needs a TIMESTAMP_FORMAT`,
      at,
    );
  }
  if (kind !== "STRING" && pattern !== null) {
    throw new SqlError(
      `TIMESTAMP_FORMAT is for STRING; ${name} is ${kind}`,
      at,
    );
  }
  if (!["STRING", "BIGINT", "TIMESTAMP"].includes(kind)) {
    throw new SqlError(
      `TIMESTAMP: ${name} is ${
        typeText(column.type)
      }; a time is BIGINT, TIMESTAMP or STRING`,
      at,
    );
  }
  return { column: name, pattern, isStrict: settings.failsWithoutTime };
}
