// SELECT, from WITH to LIMIT.

import { SqlError } from "../sql_error.ts";
import { BOOLEAN } from "../../values/sql_type.ts";
import { parseOrderBy, parseWindowSpec } from "./calls.ts";
import { parseExpression as parseWith, startsQuery } from "./expressions.ts";
import { numberLiteral } from "./literals.ts";
import { isRowValue } from "./row_values.ts";
import type {
  CommonTable,
  Expression,
  Join,
  Query,
  SelectItem,
  SetOperation,
  SourceName,
  Unnest,
  WindowSpec,
} from "./syntax.ts";
import type { TokenReader } from "./token_reader.ts";
import { parseWindow, parseWithin } from "./window_clause.ts";

const JOINS = ["INNER", "LEFT", "RIGHT", "FULL"] as const;

function parseExpression(reader: TokenReader): Expression {
  return parseWith(reader, parseQuery);
}

export function parseQuery(reader: TokenReader): Query {
  const { at } = reader.token;
  const tables = reader.take("WITH") ? commonTables(reader) : [];
  let query = setOperations(reader, ["UNION", "EXCEPT"], intersections);
  const orderBy = parseOrderBy(reader, () => parseExpression(reader));
  const emit = !reader.take("EMIT")
    ? null
    : reader.take("FINAL")
    ? "FINAL"
    : (reader.expect("CHANGES"), "CHANGES");
  const { limit, offset } = rowLimits(reader);
  const hasTail = tables.length > 0 || orderBy !== null || emit !== null ||
    limit !== null || offset > 0;
  if (!hasTail) return query;
  // A query in parentheses keeps its own clauses.
  if (
    query.with.length > 0 || query.orderBy !== null || query.limit !== null ||
    query.offset > 0
  ) query = selectAll({ ...derived(at), query });
  return { ...query, with: tables, orderBy, emit, limit, offset, at };
}

function rowLimits(reader: TokenReader) {
  const rows = () => reader.take("ROWS") || reader.take("ROW");
  const count = () => reader.whole("a number of rows");
  let limit = reader.take("LIMIT") ? count() : null;
  const offset = reader.take("OFFSET") ? count() : 0;
  rows();
  if (limit === null && reader.take("LIMIT")) limit = count();
  if (limit === null && reader.take("FETCH")) {
    if (!reader.take("NEXT")) reader.expect("FIRST");
    limit = reader.token.kind === "number" ? count() : 1;
    rows();
    reader.expect("ONLY");
  }
  return { limit, offset };
}

function commonTables(reader: TokenReader): CommonTable[] {
  if (reader.is("RECURSIVE") && reader.peek(1).upper !== "AS") {
    throw new SqlError("WITH RECURSIVE is not supported", reader.token.at);
  }
  return reader.list(() => {
    const name = reader.name();
    const columnNames = nameList(reader);
    reader.expect("AS", "(");
    const query = reader.nested(() => parseQuery(reader));
    reader.expect(")");
    return { name, columnNames, query };
  });
}

function nameList(reader: TokenReader): string[] {
  if (!reader.take("(")) return [];
  const names = reader.list(() => reader.name("a column"));
  reader.expect(")");
  return names;
}

function expressionList(reader: TokenReader): Expression[] {
  reader.expect("(");
  const list = reader.list(() => parseExpression(reader));
  reader.expect(")");
  return list;
}

function intersections(reader: TokenReader): Query {
  return setOperations(reader, ["INTERSECT"], queryTerm);
}

function setOperations(
  reader: TokenReader,
  operators: readonly SetOperation["operator"][],
  operand: (reader: TokenReader) => Query,
): Query {
  return reader.nested(() => {
    let left = operand(reader);
    while (true) {
      const { at } = reader.token;
      const operator = operators.find((word) => reader.take(word));
      if (operator === undefined) return left;
      const isAll = reader.take("ALL");
      if (!isAll) reader.take("DISTINCT");
      reader.deeper();
      const right = operand(reader);
      left = selectAll({
        ...derived(at),
        rows: { kind: "set", operator, isAll, left, right },
      });
    }
  });
}

function queryTerm(reader: TokenReader): Query {
  const { at } = reader.token;
  if (reader.take("(")) {
    const query = parseQuery(reader);
    reader.expect(")");
    return query;
  }
  if (!reader.take("VALUES")) return select(reader);
  const rows = reader.list(() => expressionList(reader));
  return selectAll({ ...derived(at), rows: { kind: "values", rows } });
}

/** A source without a name, for the caller to complete. */
function derived(at: number): SourceName {
  return {
    name: "",
    isFile: false,
    query: null,
    rows: null,
    asOf: null,
    alias: "",
    columnNames: [],
    at,
  };
}

function selectAll(from: SourceName): Query {
  const { at } = from;
  return {
    with: [],
    isDistinct: false,
    distinctOn: [],
    items: [{ kind: "all", source: null, at }],
    from,
    joins: [],
    window: null,
    where: null,
    groupBy: null,
    partitionBy: null,
    having: null,
    windows: new Map(),
    qualify: null,
    orderBy: null,
    emit: null,
    limit: null,
    offset: 0,
    at,
  };
}

function select(reader: TokenReader): Query {
  const { at } = reader.token;
  reader.expect("SELECT");
  const distinctOn = reader.take("DISTINCT", "ON")
    ? expressionList(reader)
    : [];
  const isDistinct = distinctOn.length === 0 && reader.take("DISTINCT");
  if (!isDistinct && distinctOn.length === 0) reader.take("ALL");
  const items = reader.list(() => selectItem(reader));
  const hasFrom = reader.take("FROM");
  const from: SourceName = hasFrom
    ? sourceName(reader)
    : { ...derived(reader.token.at), rows: { kind: "values", rows: [[]] } };
  const joins: Join[] = [];
  while (hasFrom) {
    const join = parseJoin(reader);
    if (join === null) break;
    joins.push(join);
  }
  const clause = (word: string) =>
    reader.take(word) ? parseExpression(reader) : null;
  const window = reader.peek(2).upper !== "AS" && reader.take("WINDOW")
    ? parseWindow(reader)
    : null;
  const where = clause("WHERE");
  const groupBy = reader.take("GROUP", "BY") ? groupKeys(reader) : null;
  const partitionBy = reader.take("PARTITION", "BY") ? keyList(reader) : null;
  const having = clause("HAVING");
  const windows = namedWindows(reader);
  return {
    ...selectAll(from),
    isDistinct,
    distinctOn,
    items,
    joins,
    window,
    where,
    groupBy,
    partitionBy,
    having,
    windows,
    qualify: clause("QUALIFY"),
    at,
  };
}

function groupKeys(reader: TokenReader): Expression[] {
  if (
    reader.is("ROLLUP", "(") || reader.is("CUBE", "(") ||
    reader.is("GROUPING", "SETS")
  ) {
    throw new SqlError(
      "ROLLUP, CUBE and GROUPING SETS are not supported; combine several GROUP BY queries with UNION ALL",
      reader.token.at,
    );
  }
  return keyList(reader);
}

function namedWindows(reader: TokenReader): Map<string, WindowSpec> {
  if (reader.peek(2).upper !== "AS" || !reader.take("WINDOW")) return new Map();
  return new Map(reader.list(() => {
    const name = reader.name();
    reader.expect("AS");
    return [name, parseWindowSpec(reader, () => parseExpression(reader))];
  }));
}

function selectItem(reader: TokenReader): SelectItem {
  const { at } = reader.token;
  const all = (source: string | null): SelectItem => {
    const isExcept = reader.is("EXCEPT", "(") &&
      !["SELECT", "WITH", "VALUES", "("].includes(reader.peek(2).upper);
    if (!isExcept && !reader.is("EXCLUDE")) return { kind: "all", source, at };
    reader.next();
    const excluded = reader.is("(") ? nameList(reader) : [reader.name()];
    return { kind: "all", source, excluded, at };
  };
  if (reader.take("*")) return all(null);
  if (
    reader.isName && reader.peek(1).text === "." && reader.peek(2).text === "*"
  ) {
    const source = reader.name();
    reader.expect(".", "*");
    return all(source);
  }
  const expression = parseExpression(reader);
  return { kind: "expression", expression, alias: aliasOf(reader), at };
}

const AFTER_SOURCE = new Set(
  "WINDOW WHERE GROUP PARTITION HAVING EMIT LIMIT ORDER WITHIN ON JOIN".split(
    " ",
  ),
);

/** Whether a clause begins here. Some keywords are valid aliases, so the next token decides. */
function startsClause(reader: TokenReader): boolean {
  if (reader.token.kind !== "word") return false;
  const next = reader.peek(1);
  switch (reader.token.upper) {
    case "UNION":
    case "INTERSECT":
    case "EXCEPT":
      return ["ALL", "DISTINCT", "SELECT", "VALUES", "("].includes(next.upper);
    case "OFFSET":
      return next.kind === "number";
    case "FETCH":
      return next.upper === "FIRST" || next.upper === "NEXT";
    case "CROSS":
    case "NATURAL":
    case "ASOF":
    case "SEMI":
    case "ANTI":
      return [...JOINS, "JOIN"].includes(next.upper);
    case "QUALIFY":
      return next.kind !== "end" && ![",", "FROM", ";"].includes(next.upper);
    default:
      return AFTER_SOURCE.has(reader.token.upper);
  }
}

/** `[AS] name` */
function aliasOf(reader: TokenReader): string | null {
  if (reader.take("AS")) return reader.name();
  return reader.isName && !startsClause(reader) ? reader.name() : null;
}

function sourceName(reader: TokenReader): SourceName {
  const { kind, text, at } = reader.token;
  const aliased = (source: SourceName): SourceName => {
    const alias = aliasOf(reader);
    return alias === null
      ? { ...source, alias: source.name }
      : { ...source, alias, columnNames: nameList(reader) };
  };
  if (reader.take("(")) {
    if (!startsQuery(reader) && !reader.is("(")) {
      throw reader.unexpected("a subquery");
    }
    const query = reader.nested(() => parseQuery(reader));
    const name = reader.text.slice(at, reader.token.end);
    reader.expect(")");
    return aliased({ ...derived(at), name, query });
  }
  if (reader.is("UNNEST", "(") || reader.is("GENERATE_SERIES", "(")) {
    const name = reader.next().upper;
    const rows = unnest(name, expressionList(reader), at);
    return aliased({ ...derived(at), name, rows });
  }
  const isFile = kind === "string";
  const name = isFile
    ? (reader.next(), text)
    : reader.name("a stream or table");
  if (reader.is("(") || reader.is(".") || reader.is("-")) {
    throw new SqlError(
      reader.is("(")
        ? "the functions in FROM are UNNEST and GENERATE_SERIES; write a file as 'path'"
        : "write a topic name with . or - in backticks, and a file path in single quotes",
      at,
    );
  }
  const asOf = reader.peek(2).kind === "string" && reader.take("AS", "OF")
    ? reader.next().text
    : null;
  return aliased({ ...derived(at), name, isFile, asOf });
}

function unnest(name: string, args: readonly Expression[], at: number): Unnest {
  if (name === "GENERATE_SERIES") {
    // Unlike the function, a series in FROM does not count down by default.
    const step = args.length === 2 ? [numberLiteral("1", at, false)] : [];
    const array: Expression = {
      kind: "call",
      name,
      args: [...args, ...step],
      at,
    };
    return { kind: "unnest", array };
  }
  if (args.length === 1) return { kind: "unnest", array: args[0] };
  throw new SqlError("UNNEST takes one array", at);
}

/** One expression, or several with or without parentheses. */
function keyList(reader: TokenReader): Expression[] {
  return reader.list(() => parseExpression(reader)).flatMap((key) =>
    isRowValue(key) ? key.fields.map(([, of]) => of) : [key]
  );
}

function parseJoin(reader: TokenReader): Join | null {
  const { at, upper } = reader.token;
  const always: Expression = {
    kind: "literal",
    type: BOOLEAN,
    value: true,
    at,
  };
  if (reader.take(",") || reader.take("CROSS", "JOIN")) {
    const source = sourceName(reader);
    return { kind: "INNER", source, within: null, on: always, using: [], at };
  }
  if (["NATURAL", "ASOF", "SEMI", "ANTI"].some((word) => reader.is(word))) {
    throw new SqlError(
      `${upper} JOIN is not supported; use JOIN with ON or USING, or EXISTS`,
      at,
    );
  }
  const kind = JOINS.find((word) => reader.is(word)) ?? null;
  if (kind === null && !reader.is("JOIN")) return null;
  if (kind !== null) {
    reader.next();
    if (kind !== "INNER") reader.take("OUTER");
  }
  reader.expect("JOIN");
  const source = sourceName(reader);
  const within = reader.take("WITHIN") ? parseWithin(reader) : null;
  const join = { kind: kind ?? "INNER", source, within, at };
  if (reader.is("USING", "(")) {
    reader.next();
    return { ...join, on: always, using: nameList(reader) };
  }
  reader.expect("ON");
  return { ...join, on: parseExpression(reader), using: [] };
}
