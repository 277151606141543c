// ASSERT: of topics and schemas anywhere, of rows and sources in test files.

import {
  columnList,
  parseProperties,
  sourceKind,
  valuesOf,
} from "./definitions.ts";
import { span } from "./window_clause.ts";
import type { Statement } from "./syntax.ts";
import type { TokenReader } from "./token_reader.ts";

export function assertion(reader: TokenReader, at: number): Statement {
  const exists = !reader.take("NOT", "EXISTS");
  const timeout = () => reader.take("TIMEOUT") ? span(reader) : null;
  if (reader.take("TOPIC")) {
    const topic = reader.spelt("a topic");
    const properties = parseProperties(reader);
    return {
      kind: "assertTopic",
      topic,
      properties,
      exists,
      timeoutMs: timeout(),
      at,
    };
  }
  if (!reader.take("SCHEMA")) {
    throw reader.unexpected("TOPIC or SCHEMA (others are for kq sql test)");
  }
  const subject = reader.take("SUBJECT") ? reader.spelt("a subject") : null;
  const id = reader.take("ID") ? reader.whole("a schema's id") : null;
  if (subject === null && id === null) throw reader.unexpected("SUBJECT or ID");
  return {
    kind: "assertSchema",
    subject,
    id,
    exists,
    timeoutMs: timeout(),
    at,
  };
}

export function testAssertion(reader: TokenReader, at: number): Statement {
  const isTombstone = reader.take("NULL");
  if (reader.take("VALUES")) {
    const source = reader.name();
    return {
      kind: "assertValues",
      source,
      // A tombstone has only a key: `ASSERT NULL VALUES t (id) KEY (1)`.
      ...valuesOf(reader, isTombstone ? "KEY" : "VALUES"),
      isTombstone,
      at,
    };
  }
  const what = sourceKind(reader);
  const name = reader.name();
  const columns = reader.is("(") ? columnList(reader) : [];
  const properties = parseProperties(reader);
  return { kind: "assertSource", what, name, columns, properties, at };
}
