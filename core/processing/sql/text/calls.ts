// Function calls, including the keyword forms of standard SQL: EXTRACT(… FROM …),
// COUNT(DISTINCT …), FILTER, OVER, typed literals and intervals.

import { shown, SqlError } from "../sql_error.ts";
import { castTo } from "../../values/cast.ts";
import { INT, type SqlType, STRING } from "../../values/sql_type.ts";
import { stringLiteral } from "./literals.ts";
import type { Expression, SortKey, WindowSpec } from "./syntax.ts";
import type { TokenReader } from "./token_reader.ts";

/** Parses one expression; with `isOperand` it stops before comparison operators. */
export type ReadExpression = (isOperand?: boolean) => Expression;

const INTERVAL_UNIT =
  /^(MILLISECOND|SECOND|MINUTE|HOUR|DAY|WEEK|MONTH|QUARTER|YEAR)S?$/i;

export function parseCall(
  reader: TokenReader,
  read: ReadExpression,
): Expression {
  const { upper: name, at } = reader.next();
  reader.expect("(");
  const special = keywordCall(reader, read, name, at);
  if (special !== null) {
    reader.expect(")");
    return special;
  }
  const isDistinct = !reader.take("ALL") && reader.take("DISTINCT");
  const args = reader.is(")") || name === "COUNT" && reader.take("*")
    ? []
    : reader.list(() => read());
  if (name === "SUBSTRING" && reader.take("FROM")) {
    args.push(read());
    if (reader.take("FOR")) args.push(read());
  }
  if (reader.is("IGNORE", "NULLS")) {
    throw new SqlError(
      "IGNORE NULLS is not supported; the aggregates FIRST and LAST skip NULLs, and take OVER (…)",
      reader.token.at,
    );
  }
  let orderBy = parseOrderBy(reader, read) ?? [];
  reader.expect(")");
  if (reader.take("WITHIN", "GROUP", "(")) {
    orderBy = parseOrderBy(reader, read) ?? [];
    reader.expect(")");
  }
  let filter: Expression | null = null;
  if (reader.take("FILTER", "(", "WHERE")) {
    filter = read();
    reader.expect(")");
  }
  const over = parseOver(reader, read);
  const call = { kind: "call", name, args, at } as const;
  return isDistinct || orderBy.length > 0 || filter !== null || over !== null
    ? { kind: "analytic", call, isDistinct, orderBy, filter, over, at }
    : call;
}

/** EXTRACT, TIME_BUCKET, POSITION and TRIM, rewritten to plain calls. */
function keywordCall(
  reader: TokenReader,
  read: ReadExpression,
  name: string,
  at: number,
): Expression | null {
  const call = (name: string, ...args: Expression[]): Expression => ({
    kind: "call",
    name,
    args,
    at,
  });
  if (name === "EXTRACT" && reader.peek(1).upper === "FROM") {
    const unit = reader.next().text;
    reader.next();
    return call("DATE_PART", stringLiteral(unit, at), read());
  }
  if (name === "TIME_BUCKET" && reader.is("INTERVAL")) {
    const width = read();
    reader.expect(",");
    const parts = width.kind === "call" ? width.args : [width];
    return call(name, ...parts, read());
  }
  if (name === "POSITION") {
    const part = read(true);
    if (!reader.take(",")) reader.expect("IN");
    return call("STRPOS", read(), part);
  }
  if (name !== "TRIM") return null;
  const isSide = ["BOTH", "LEADING", "TRAILING"].includes(reader.token.upper) &&
    reader.peek(1).kind !== "symbol";
  const side = isSide ? reader.next().upper : "BOTH";
  const trim = { LEADING: "LTRIM", TRAILING: "RTRIM" }[side] ?? "TRIM";
  if (reader.take("FROM")) return call(trim, read());
  const args = reader.list(() => read());
  return reader.take("FROM")
    ? call(trim, read(), ...args)
    : call(trim, ...args);
}

export function parseOrderBy(
  reader: TokenReader,
  read: ReadExpression,
): SortKey[] | null {
  if (!reader.take("ORDER", "BY")) return null;
  return reader.list(() => {
    const of = read();
    const descending = reader.take("DESC");
    if (!descending) reader.take("ASC");
    const nullsFirst = reader.take("NULLS", "FIRST");
    if (!nullsFirst) reader.take("NULLS", "LAST");
    return { of, descending, nullsFirst };
  });
}

function parseOver(
  reader: TokenReader,
  read: ReadExpression,
): WindowSpec | null {
  const { kind, upper } = reader.peek(1);
  // OVER is also a valid column alias.
  const follows = upper === "(" || kind === "quoted" ||
    kind === "word" && upper !== "FROM";
  if (!follows || !reader.take("OVER")) return null;
  return reader.is("(")
    ? parseWindowSpec(reader, read)
    : { base: reader.name(), partitionBy: [], orderBy: [], frame: null };
}

const FRAME_UNITS = ["ROWS", "RANGE", "GROUPS"] as const;

/** `([name] [PARTITION BY …] [ORDER BY …] [frame])` */
export function parseWindowSpec(
  reader: TokenReader,
  read: ReadExpression,
): WindowSpec {
  reader.expect("(");
  const hasBase = reader.isName &&
    !["PARTITION", ...FRAME_UNITS].some((word) => reader.is(word));
  const base = hasBase ? reader.name() : null;
  const partitionBy = reader.take("PARTITION", "BY")
    ? reader.list(() => read())
    : [];
  const orderBy = parseOrderBy(reader, read) ?? [];
  const unit = FRAME_UNITS.find((word) => reader.take(word));
  const bound = () => {
    if (reader.take("CURRENT", "ROW")) {
      return { side: "CURRENT ROW" as const, offset: null };
    }
    const offset = reader.take("UNBOUNDED") ? null : read(true);
    const side = (["PRECEDING", "FOLLOWING"] as const).find((word) =>
      reader.take(word)
    );
    if (side === undefined) throw reader.unexpected("PRECEDING or FOLLOWING");
    return { side, offset };
  };
  let frame: WindowSpec["frame"] = null;
  if (unit !== undefined) {
    const isBetween = reader.take("BETWEEN");
    const start = bound();
    if (isBetween) reader.expect("AND");
    const end = isBetween
      ? bound()
      : { side: "CURRENT ROW" as const, offset: null };
    frame = { unit, start, end };
  }
  reader.expect(")");
  return { base, partitionBy, orderBy, frame };
}

/** `DATE '2024-05-01'` and `INTERVAL '2 hours'`; `null` if neither comes next. */
export function parseTypedLiteral(
  reader: TokenReader,
  read: ReadExpression,
): Expression | null {
  const { upper, at } = reader.token;
  const next = reader.peek(1);
  if (["DATE", "TIME", "TIMESTAMP"].includes(upper) && next.kind === "string") {
    reader.next();
    const type = { kind: upper } as SqlType;
    const value = castTo(STRING, type)!(reader.next().text);
    if (value === null) {
      throw new SqlError(`${shown(next.text)} is not a valid ${upper}`, at);
    }
    const isPrecise = upper === "TIMESTAMP" && /\.\d{3}0*[1-9]/.test(next.text);
    return {
      kind: "literal",
      type,
      value,
      at,
      ...isPrecise && { preciseText: next.text.trim() },
    };
  }
  const isInterval = upper === "INTERVAL" &&
    (next.kind === "string" || next.kind === "number" || next.text === "(");
  if (!isInterval) return null;
  reader.next();
  const args = next.kind === "string"
    ? intervalParts(reader.next().text, reader, at)
    : [read(true), stringLiteral(intervalUnit(reader), at)];
  return { kind: "call", name: "INTERVAL", args, at };
}

function intervalUnit(reader: TokenReader): string {
  const unit = INTERVAL_UNIT.exec(reader.token.upper);
  if (unit === null) throw reader.unexpected("a unit such as HOUR or DAY");
  reader.next();
  return unit[1];
}

/** Counts and units, alternating. */
function intervalParts(
  given: string,
  reader: TokenReader,
  at: number,
): Expression[] {
  const words = given.trim().split(/\s+/);
  if (words.length === 1) words.push(intervalUnit(reader));
  const parts: Expression[] = [];
  for (let index = 0; index < words.length; index += 2) {
    const unit = INTERVAL_UNIT.exec(words[index + 1] ?? "");
    if (unit === null || !/^[+-]?\d{1,9}$/.test(words[index])) {
      throw new SqlError(
        `${shown(given)} is not an interval; use whole numbers, ` +
          "such as INTERVAL '1 day 2 hours'",
        at,
      );
    }
    parts.push(
      { kind: "literal", type: INT, value: Number(words[index]), at },
      stringLiteral(unit[1].toUpperCase(), at),
    );
  }
  return parts;
}
