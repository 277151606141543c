// Statements that create, fill, change and drop streams, tables and types.

import { SqlError } from "../sql_error.ts";
import { parseExpression } from "./expressions.ts";
import { parseQuery } from "./query.ts";
import type {
  ColumnDefinition,
  Properties,
  SourceKind,
  Statement,
} from "./syntax.ts";
import type { TokenReader } from "./token_reader.ts";
import { parseType } from "./type_names.ts";

export function sourceKind(reader: TokenReader): SourceKind {
  if (reader.take("STREAM")) return "STREAM";
  if (reader.take("TABLE")) return "TABLE";
  throw reader.unexpected("STREAM or TABLE");
}

export function create(reader: TokenReader, at: number): Statement {
  const orReplace = reader.take("OR", "REPLACE");
  const isReadOnly = reader.take("SOURCE");
  const what = sourceKind(reader);
  const ifNotExists = reader.take("IF", "NOT", "EXISTS");
  const name = reader.name();
  const columns = reader.is("(") ? columnList(reader) : [];
  const properties = parseProperties(reader);
  const start = { what, name, orReplace, ifNotExists, properties, at };
  if (reader.take("AS")) {
    if (columns.length > 0 || isReadOnly) {
      throw new SqlError(
        isReadOnly
          ? "a SOURCE reads a topic that others write; AS SELECT would write it"
          : "AS SELECT takes its columns from the query; leave out the list",
        at,
      );
    }
    return { kind: "createAs", ...start, query: parseQuery(reader) };
  }
  return { kind: "create", ...start, isReadOnly, columns };
}

export function columnList(reader: TokenReader): ColumnDefinition[] {
  reader.expect("(");
  const columns = reader.list(() => column(reader));
  reader.expect(")");
  return columns;
}

function column(reader: TokenReader): ColumnDefinition {
  const { at } = reader.token;
  const name = reader.name("a column");
  const type = parseType(reader);
  const base = { name, type, header: null, at };
  if (reader.take("PRIMARY", "KEY")) return { ...base, role: "primary key" };
  if (reader.take("KEY")) return { ...base, role: "key" };
  if (reader.take("HEADERS")) return { ...base, role: "headers" };
  if (reader.take("HEADER", "(")) {
    const header = reader.string("a header's name in quotes");
    reader.expect(")");
    return { ...base, role: "header", header };
  }
  return { ...base, role: "value" };
}

export function parseProperties(reader: TokenReader): Properties {
  const properties = new Map<string, string | number | boolean>();
  if (!reader.take("WITH")) return properties;
  reader.expect("(");
  if (reader.take(")")) return properties;
  reader.list(() => {
    const { at, kind, text } = reader.token;
    const name = kind === "string"
      ? (reader.next(), text.toUpperCase())
      : reader.name("a property");
    reader.expect("=");
    const value = parseExpression(reader);
    if (value.kind !== "literal") {
      throw new SqlError(`${name} takes a text, a number, TRUE or FALSE`, at);
    }
    if (properties.has(name)) throw new SqlError(`${name} is given twice`, at);
    properties.set(
      name,
      typeof value.value === "bigint"
        ? Number(value.value)
        : value.value as string | number | boolean,
    );
  });
  reader.expect(")");
  return properties;
}

export function insert(reader: TokenReader, at: number): Statement {
  const into = reader.name("a stream or table");
  if (reader.is("WITH") || reader.is("SELECT")) {
    const properties = parseProperties(reader);
    return {
      kind: "insertSelect",
      into,
      properties,
      query: parseQuery(reader),
      at,
    };
  }
  return { kind: "insertValues", into, ...valuesOf(reader), at };
}

export function valuesOf(
  reader: TokenReader,
  word: "VALUES" | "KEY" = "VALUES",
) {
  let columns: string[] | null = null;
  if (reader.take("(")) {
    columns = reader.list(() => reader.name("a column"));
    reader.expect(")");
  }
  reader.expect(word, "(");
  const values = reader.list(() => parseExpression(reader));
  reader.expect(")");
  return { columns, values };
}

export function drop(reader: TokenReader, at: number): Statement {
  const what = sourceKind(reader);
  const ifExists = reader.take("IF", "EXISTS");
  const name = reader.name();
  const deleteTopic = reader.take("DELETE", "TOPIC");
  return { kind: "drop", what, name, ifExists, deleteTopic, at };
}

export function createType(reader: TokenReader, at: number): Statement {
  const ifNotExists = reader.take("IF", "NOT", "EXISTS");
  const name = reader.name();
  reader.expect("AS");
  return { kind: "createType", name, ifNotExists, type: parseType(reader), at };
}

export function dropType(reader: TokenReader, at: number): Statement {
  const ifExists = reader.take("IF", "EXISTS");
  return { kind: "dropType", name: reader.name(), ifExists, at };
}

export function alter(reader: TokenReader, at: number): Statement {
  const what = sourceKind(reader);
  const name = reader.name();
  const columns = reader.list(() => {
    reader.expect("ADD");
    reader.take("COLUMN");
    return column(reader);
  });
  return { kind: "alter", what, name, columns, at };
}
