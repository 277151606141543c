// SELECT, from its items to its LIMIT.

import { SqlError } from "../sql_error.ts";
import { parseExpression } from "./expressions.ts";
import type {
  Expression,
  Join,
  Query,
  SelectItem,
  SourceName,
  WindowClause,
} from "./syntax.ts";
import type { TokenReader } from "./token_reader.ts";

const UNITS_MS: { readonly [unit: string]: number } = {
  MILLISECOND: 1,
  SECOND: 1000,
  MINUTE: 60_000,
  HOUR: 3_600_000,
  DAY: 86_400_000,
};

const JOINS = ["INNER", "LEFT", "RIGHT", "FULL"] as const;

export function parseQuery(reader: TokenReader): Query {
  const { at } = reader.token;
  reader.expect("SELECT");
  const items = reader.list(() => selectItem(reader));
  reader.expect("FROM");
  const from = sourceName(reader);
  const joins: Join[] = [];
  while (true) {
    const join = parseJoin(reader);
    if (join === null) break;
    joins.push(join);
  }
  const window = reader.take("WINDOW") ? parseWindow(reader) : null;
  const where = reader.take("WHERE") ? parseExpression(reader) : null;
  const groupBy = reader.take("GROUP", "BY") ? keyList(reader) : null;
  const partitionBy = reader.take("PARTITION", "BY") ? keyList(reader) : null;
  const having = reader.take("HAVING") ? parseExpression(reader) : null;
  const orderBy = reader.take("ORDER", "BY")
    ? reader.list(() => {
      const of = parseExpression(reader);
      const descending = reader.take("DESC");
      if (!descending) reader.take("ASC");
      return { of, descending };
    })
    : null;
  const emit = !reader.take("EMIT")
    ? null
    : reader.take("FINAL")
    ? "FINAL"
    : (reader.expect("CHANGES"), "CHANGES");
  const limit = reader.take("LIMIT") ? reader.whole("a number of rows") : null;
  return {
    items,
    from,
    joins,
    window,
    where,
    groupBy,
    partitionBy,
    having,
    orderBy,
    emit,
    limit,
    at,
  };
}

function selectItem(reader: TokenReader): SelectItem {
  const { at } = reader.token;
  if (reader.take("*")) return { kind: "all", source: null, at };
  if (
    reader.isName && reader.peek(1).text === "." &&
    reader.peek(2).text === "*"
  ) {
    const source = reader.name();
    reader.expect(".", "*");
    return { kind: "all", source, at };
  }
  const expression = parseExpression(reader);
  return { kind: "expression", expression, alias: aliasOf(reader), at };
}

const AFTER_SOURCE = new Set(
  "WINDOW WHERE GROUP PARTITION HAVING EMIT LIMIT ORDER WITHIN ON JOIN".split(
    " ",
  ),
);

/** `[AS] name`; a clause's first word is none. */
function aliasOf(reader: TokenReader): string | null {
  if (reader.take("AS")) return reader.name();
  const { kind, upper } = reader.token;
  return reader.isName && !(kind === "word" && AFTER_SOURCE.has(upper))
    ? reader.name()
    : null;
}

function sourceName(reader: TokenReader): SourceName {
  const { kind, text, at } = reader.token;
  if (reader.take("(")) {
    const query = reader.nested(() => parseQuery(reader));
    const name = reader.text.slice(at, reader.token.end);
    reader.expect(")");
    return {
      name,
      isFile: false,
      query,
      asOf: null,
      alias: aliasOf(reader) ?? name,
      at,
    };
  }
  // A file, in one-shot queries.
  const isFile = kind === "string";
  const name = isFile
    ? (reader.next(), text)
    : reader.name("a stream or table");
  const asOf = reader.peek(2).kind === "string" && reader.take("AS", "OF")
    ? reader.next().text
    : null;
  return {
    name,
    isFile,
    query: null,
    asOf,
    alias: aliasOf(reader) ?? name,
    at,
  };
}

/** One expression, or several in brackets, or both alike without. */
function keyList(reader: TokenReader): Expression[] {
  if (reader.is("(")) {
    // `(a, b)` is a list, `(a + b) * 2` begins an expression.
    let depth = 0;
    for (let ahead = 0;; ahead++) {
      const { text, kind } = reader.peek(ahead);
      if (kind === "end") break;
      if (kind !== "symbol") continue;
      if (text === "(") depth++;
      if (text === ")") depth--;
      if (depth === 0) break;
      if (text === "," && depth === 1) {
        reader.expect("(");
        const list = reader.list(() => parseExpression(reader));
        reader.expect(")");
        return list;
      }
    }
  }
  return reader.list(() => parseExpression(reader));
}

function parseJoin(reader: TokenReader): Join | null {
  const { at } = reader.token;
  const kind = JOINS.find((word) => reader.is(word)) ?? null;
  if (kind === null && !reader.is("JOIN")) return null;
  if (kind !== null) {
    reader.next();
    if (kind !== "INNER") reader.take("OUTER");
  }
  reader.expect("JOIN");
  const source = sourceName(reader);
  const within = reader.take("WITHIN") ? parseWithin(reader) : null;
  reader.expect("ON");
  return {
    kind: kind ?? "INNER",
    source,
    within,
    on: parseExpression(reader),
    at,
  };
}

function parseWithin(reader: TokenReader): Join["within"] {
  let beforeMs: number;
  let afterMs: number;
  if (reader.take("(")) {
    beforeMs = span(reader);
    reader.expect(",");
    afterMs = span(reader);
    reader.expect(")");
  } else {
    beforeMs = afterMs = span(reader);
  }
  const graceMs = reader.take("GRACE", "PERIOD") ? span(reader) : null;
  return { beforeMs, afterMs, graceMs };
}

function parseWindow(reader: TokenReader): WindowClause {
  const { at } = reader.token;
  // A window may have a name, which nothing refers to.
  if (reader.isName && reader.peek(1).text !== "(") reader.name();
  const kind = (["TUMBLING", "HOPPING", "SESSION"] as const).find((word) =>
    reader.take(word)
  );
  if (kind === undefined) {
    throw reader.unexpected("TUMBLING, HOPPING or SESSION");
  }
  reader.expect("(");
  if (kind !== "SESSION") reader.expect("SIZE");
  const sizeMs = span(reader);
  let advanceMs = sizeMs;
  if (kind === "HOPPING") {
    reader.expect(",", "ADVANCE", "BY");
    advanceMs = span(reader);
    if (advanceMs > sizeMs || advanceMs === 0) {
      throw new SqlError(
        "ADVANCE BY must be above zero and no longer than SIZE",
        at,
      );
    }
  }
  if (sizeMs === 0) throw new SqlError("a window cannot be empty", at);
  const retentionMs = reader.take(",", "RETENTION") ? span(reader) : null;
  const graceMs = reader.take(",", "GRACE", "PERIOD") ? span(reader) : null;
  reader.expect(")");
  return { kind, sizeMs, advanceMs, retentionMs, graceMs, at };
}

/** `10 SECONDS` */
export function span(reader: TokenReader): number {
  const count = reader.whole("a length such as 10 SECONDS");
  const unit = reader.token.upper.replace(/S$/, "");
  if (!Object.hasOwn(UNITS_MS, unit)) {
    throw reader.unexpected("MILLISECONDS, SECONDS, MINUTES, HOURS or DAYS");
  }
  reader.next();
  return count * UNITS_MS[unit];
}
