// Statements: a table from their first words to the parser for the rest.

import { SqlError } from "../sql_error.ts";
import { assertion, testAssertion } from "./assertions.ts";
import {
  alter,
  create,
  createType,
  drop,
  dropType,
  insert,
} from "./definitions.ts";
import { parseQuery } from "./query.ts";
import type { Statement } from "./syntax.ts";
import { TokenReader } from "./token_reader.ts";

type Read = (reader: TokenReader, at: number) => Statement;

interface Form {
  readonly words: readonly string[];
  readonly read: Read;
}

const OF_CONNECT = [
  "CREATE SOURCE CONNECTOR",
  "CREATE SINK CONNECTOR",
  "CREATE CONNECTOR",
  "DROP CONNECTOR",
  "DESCRIBE CONNECTOR",
];

const FORMS: readonly Form[] = [
  ...["SELECT", "WITH", "VALUES", "("].map((word) => ({
    words: [word],
    read: select,
  })),
  ...OF_CONNECT.map((text) => ({ words: text.split(" "), read: connector })),
  { words: ["ALTER", "SYSTEM"], read: alterSystem },
  { words: ["CREATE", "TYPE"], read: createType },
  { words: ["CREATE"], read: create },
  { words: ["INSERT", "INTO"], read: insert },
  { words: ["DROP", "TYPE"], read: dropType },
  { words: ["DROP"], read: drop },
  { words: ["ALTER"], read: alter },
  { words: ["SET"], read: set },
  { words: ["UNSET"], read: unset },
  { words: ["DEFINE"], read: define },
  { words: ["UNDEFINE"], read: undefine },
  { words: ["EXPLAIN"], read: explain },
  { words: ["DESCRIBE"], read: describe },
  { words: ["TERMINATE"], read: terminate },
  { words: ["PAUSE"], read: pause(true) },
  { words: ["RESUME"], read: pause(false) },
  { words: ["PRINT"], read: print },
  { words: ["ASSERT"], read: assertion },
  { words: ["SHOW"], read: show },
  { words: ["LIST"], read: show },
];

/** The statement forms of script files that are run locally. */
const SCRIPT_FORMS: readonly Form[] = [
  { words: ["RUN", "SCRIPT"], read: runScript },
  { words: ["SPOOL"], read: spool },
];
const TEST_FORMS: readonly Form[] = [
  ...SCRIPT_FORMS,
  { words: ["ASSERT"], read: testAssertion },
];

const MORE_FORMS = { query: [], script: SCRIPT_FORMS, test: TEST_FORMS };

/** A statement with its own text. */
export interface ParsedStatement {
  readonly statement: Statement;
  readonly text: string;
}

/**
 * Parses statements, each ended by a semicolon, which the last may omit.
 *
 * @param place Scripts and tests have some that a server rejects.
 * @throws {SqlError} For the first invalid statement.
 */
export function parseStatements(
  text: string,
  place: keyof typeof MORE_FORMS = "query",
): ParsedStatement[] {
  const reader = new TokenReader(text);
  const statements: ParsedStatement[] = [];
  while (true) {
    while (reader.take(";"));
    if (reader.isAtEnd) return statements;
    const { at } = reader.token;
    const statement = parseStatement(reader, MORE_FORMS[place]);
    const { at: endAt } = reader.token;
    if (!reader.isAtEnd && !reader.take(";")) {
      throw reader.unexpected("the end of the statement, or ;");
    }
    statements.push({ statement, text: text.slice(at, endAt).trimEnd() });
  }
}

function parseStatement(
  reader: TokenReader,
  more: readonly Form[] = [],
): Statement {
  const { at } = reader.token;
  const form = [...more, ...FORMS].find(({ words }) => reader.is(...words));
  if (form === undefined) {
    const known = [...new Set([...FORMS, ...more].map(({ words }) => words[0]))]
      .filter((word) => word !== "(")
      .join(", ");
    throw reader.unexpected(`a statement, which begins with one of ${known}`);
  }
  if (form.read !== select) reader.expect(...form.words);
  return form.read(reader, at);
}

function select(reader: TokenReader, at: number): Statement {
  return { kind: "select", query: parseQuery(reader), at };
}

function set(reader: TokenReader, at: number): Statement {
  const name = reader.string("a setting's name in quotes");
  reader.expect("=");
  return { kind: "set", name, value: reader.string("a value in quotes"), at };
}

function unset(reader: TokenReader, at: number): Statement {
  const name = reader.string("a setting's name in quotes");
  return { kind: "set", name, value: null, at };
}

function define(reader: TokenReader, at: number): Statement {
  const name = reader.name();
  reader.expect("=");
  const value = reader.string("a value in quotes");
  return { kind: "define", name, value, at };
}

function undefine(reader: TokenReader, at: number): Statement {
  return { kind: "define", name: reader.name(), value: null, at };
}

function explain(reader: TokenReader, at: number): Statement {
  return {
    kind: "explain",
    statement: reader.isName
      ? reader.name()
      : reader.nested(() => parseStatement(reader)),
    at,
  };
}

function describe(reader: TokenReader, at: number): Statement {
  const all = ["STREAMS", "TABLES"].find((word) => reader.take(word));
  if (all !== undefined) {
    reader.take("EXTENDED");
    return { kind: "show", what: all, extended: true, all: false, at };
  }
  // Older clients put it before the name.
  const isEarly = ["word", "quoted"].includes(reader.peek(1).kind) &&
    reader.take("EXTENDED");
  const what = reader.take("FUNCTION") ? "function" : "source";
  const name = reader.name();
  const extended = isEarly || reader.take("EXTENDED");
  return { kind: "describe", what, name, extended, at };
}

const LISTS =
  "STREAMS TABLES TOPICS QUERIES FUNCTIONS PROPERTIES TYPES VARIABLES"
    .split(" ");

function show(reader: TokenReader, at: number): Statement {
  if (
    [0, 1].some((ahead) => reader.peek(ahead).upper.startsWith("CONNECTOR"))
  ) connector(reader, at);
  const all = reader.take("ALL");
  const what = LISTS.find((word) => reader.take(word));
  if (what === undefined) throw reader.unexpected(`one of ${LISTS.join(", ")}`);
  return { kind: "show", what, extended: reader.take("EXTENDED"), all, at };
}

function terminate(reader: TokenReader, at: number): Statement {
  reader.take("QUERY");
  return { kind: "terminate", id: reader.name("a query's id"), at };
}

function runScript(reader: TokenReader, at: number): Statement {
  return { kind: "runScript", path: reader.string("a file in quotes"), at };
}

function pause(isPaused: boolean): Read {
  return (reader, at) => ({
    kind: "pause",
    id: reader.name("a query's id"),
    isPaused,
    at,
  });
}

function spool(reader: TokenReader, at: number): Statement {
  const path = reader.take("OFF")
    ? null
    : reader.string("a file in quotes, or OFF");
  return { kind: "spool", path, at };
}

function print(reader: TokenReader, at: number): Statement {
  const topic = reader.spelt("a topic");
  const fromBeginning = reader.take("FROM", "BEGINNING");
  const interval = reader.take("INTERVAL") || reader.take("SAMPLE")
    ? reader.whole("a number of records")
    : 1;
  if (interval === 0) throw new SqlError("INTERVAL is 1 or more", at);
  const limit = reader.take("LIMIT")
    ? reader.whole("a number of records")
    : null;
  return { kind: "print", topic, fromBeginning, interval, limit, at };
}

function connector(_reader: TokenReader, at: number): never {
  throw new SqlError(
    "connectors are Kafka Connect's: ask its REST interface",
    at,
  );
}

function alterSystem(_reader: TokenReader, at: number): never {
  throw new SqlError(
    "there is no ALTER SYSTEM: kq sql server --set gives all queries a setting",
    at,
  );
}
