// Expressions, by the binding power of their operators (Pratt).
//
// Tightest first: `-> [] .`, signs, `* / %`, `+ - ||`, comparisons with BETWEEN,
// LIKE and IN, IS, NOT, AND, OR.

import { SqlError } from "../sql_error.ts";
import { BOOLEAN, STRING } from "../../values/sql_type.ts";
import { parseCall, parseTypedLiteral, type ReadExpression } from "./calls.ts";
import { numberLiteral, stringLiteral } from "./literals.ts";
import { equalsAnyRow, isRowValue, rowValue } from "./row_values.ts";
import type { BinaryOperator, Expression, Query } from "./syntax.ts";
import type { TokenReader } from "./token_reader.ts";
import { parseType } from "./type_names.ts";

const OR = 1;
const AND = 2;
const NOT = 3;
const IS = 4;
const COMPARISON = 5;
const SUM = 6;
const PRODUCT = 7;
const SIGN = 8;
const MEMBER = 9;

const BINARY: {
  readonly [text: string]: readonly [power: number, BinaryOperator];
} = {
  OR: [OR, "OR"],
  AND: [AND, "AND"],
  "=": [COMPARISON, "="],
  "<>": [COMPARISON, "<>"],
  "!=": [COMPARISON, "<>"],
  "<": [COMPARISON, "<"],
  "<=": [COMPARISON, "<="],
  ">": [COMPARISON, ">"],
  ">=": [COMPARISON, ">="],
  "+": [SUM, "+"],
  "-": [SUM, "-"],
  "||": [SUM, "+"],
  "*": [PRODUCT, "*"],
  "/": [PRODUCT, "/"],
  "%": [PRODUCT, "%"],
};

/** The parser of subqueries; `null` where none is allowed. */
type ReadQuery = ((reader: TokenReader) => Query) | null;

export function parseExpression(
  reader: TokenReader,
  readQuery: ReadQuery = null,
  power = 0,
): Expression {
  return reader.nested(() => {
    let left = prefix(reader, readQuery);
    while (true) {
      const longer = extended(reader, readQuery, left, power);
      if (longer === null) return left;
      reader.deeper();
      left = longer;
    }
  });
}

/** Extends an expression with the operator that follows it; `null` if none binds tightly enough. */
function extended(
  reader: TokenReader,
  readQuery: ReadQuery,
  left: Expression,
  power: number,
): Expression | null {
  const { kind, upper, at } = reader.token;
  if (kind !== "word" && kind !== "symbol") return null;
  if (MEMBER > power) {
    if (reader.take(":", ":")) {
      return { kind: "cast", of: left, to: parseType(reader), at };
    }
    const hasKey = reader.peek(1).kind === "string";
    if (reader.take("->>") || hasKey && reader.take("->")) {
      const index = stringLiteral(reader.string("a key in quotes"), at);
      const of: Expression = { kind: "item", of: left, index, at };
      const to = { kind: "simple", type: STRING, at } as const;
      return upper === "->" ? of : { kind: "cast", of, to, at };
    }
    if (reader.take("->") || reader.take(".")) {
      return reader.take("*")
        ? { kind: "fields", of: left, at }
        : { kind: "field", of: left, name: reader.member("a field"), at };
    }
    if (reader.take("AT", "TIME", "ZONE")) {
      const zone = parseExpression(reader, readQuery, MEMBER);
      const args = [left, stringLiteral("UTC", at), zone];
      return { kind: "call", name: "CONVERT_TZ", args, at };
    }
    if (reader.take("[")) {
      const index = parseExpression(reader, readQuery);
      reader.expect("]");
      return { kind: "item", of: left, index, at };
    }
  }
  if (Object.hasOwn(BINARY, upper)) {
    const [own, operator] = BINARY[upper];
    if (own <= power) return null;
    reader.next();
    if (own === COMPARISON && isQuantifier(reader)) {
      return quantified(reader, readQuery, left, operator);
    }
    const right = parseExpression(reader, readQuery, own);
    if (isRowValue(left) && (operator === "=" || operator === "<>")) {
      return negated(equalsAnyRow(left, [right]), operator === "<>");
    }
    const binary = { kind: "binary", operator, left, right, at } as const;
    return upper === "||" ? { ...binary, isConcat: true } : binary;
  }
  if (IS > power && reader.take("IS")) {
    const isNot = reader.take("NOT");
    if (reader.take("DISTINCT")) {
      reader.expect("FROM");
      const right = parseExpression(reader, readQuery, IS);
      const test: Expression = {
        kind: "binary",
        operator: "DISTINCT",
        left,
        right,
        at,
      };
      return negated(test, isNot);
    }
    if (reader.is("TRUE") || reader.is("FALSE")) {
      const right = prefix(reader, readQuery);
      return negated(
        { kind: "binary", operator: "DISTINCT", left, right, at },
        !isNot,
      );
    }
    reader.expect("NULL");
    return negated({ kind: "isNull", of: left, at }, isNot);
  }
  return COMPARISON > power ? membership(reader, readQuery, left) : null;
}

function isQuantifier(reader: TokenReader): boolean {
  return ["ANY", "SOME", "ALL"].some((word) => reader.is(word, "("));
}

/** `= ANY (…)` and `<> ALL (…)`, of a subquery or an array. */
function quantified(
  reader: TokenReader,
  readQuery: ReadQuery,
  left: Expression,
  operator: BinaryOperator,
): Expression {
  const { upper, at } = reader.next();
  const isNot = upper === "ALL";
  if (operator !== (isNot ? "<>" : "=")) {
    throw new SqlError(
      `${operator} ${upper} is not supported; use IN, EXISTS, or a comparison with MIN or MAX`,
      at,
    );
  }
  reader.expect("(");
  if (startsQuery(reader)) {
    return negated(subquery(reader, readQuery, "in", left), isNot);
  }
  const args = [parseExpression(reader, readQuery), left];
  reader.expect(")");
  return negated({ kind: "call", name: "LIST_CONTAINS", args, at }, isNot);
}

/** `[NOT] BETWEEN | LIKE | IN`, `~` and `!~` */
function membership(
  reader: TokenReader,
  readQuery: ReadQuery,
  left: Expression,
): Expression | null {
  const { at } = reader.token;
  const isNot = reader.is("NOT") &&
    ["BETWEEN", "LIKE", "ILIKE", "IN"].includes(reader.peek(1).upper);
  if (isNot) reader.next();
  if (reader.is("~") || reader.is("!~")) {
    const isNegated = reader.next().text === "!~";
    const args = [left, parseExpression(reader, readQuery, COMPARISON)];
    return negated({ kind: "call", name: "REGEXP_LIKE", args, at }, isNegated);
  }
  if (reader.take("BETWEEN")) {
    const low = parseExpression(reader, readQuery, COMPARISON);
    reader.expect("AND");
    const high = parseExpression(reader, readQuery, COMPARISON);
    return negated({ kind: "between", of: left, low, high, at }, isNot);
  }
  const ignoresCase = reader.take("ILIKE");
  if (ignoresCase || reader.take("LIKE")) {
    const pattern = parseExpression(reader, readQuery, COMPARISON);
    const escape = reader.take("ESCAPE")
      ? reader.string("a character in quotes")
      : null;
    if (escape !== null && [...escape].length !== 1) {
      throw new SqlError("ESCAPE takes one character", at);
    }
    const folded = (of: Expression): Expression =>
      ignoresCase ? { kind: "call", name: "LCASE", args: [of], at } : of;
    return negated({
      kind: "like",
      of: folded(left),
      pattern: folded(pattern),
      escape,
      at,
    }, isNot);
  }
  if (reader.take("IN")) {
    reader.expect("(");
    if (startsQuery(reader)) {
      return negated(subquery(reader, readQuery, "in", left), isNot);
    }
    const list = reader.list(() => parseExpression(reader, readQuery));
    reader.expect(")");
    if (isRowValue(left)) return negated(equalsAnyRow(left, list), isNot);
    return negated({ kind: "in", of: left, list, at }, isNot);
  }
  return null;
}

/** Whether the next token begins a query. */
export function startsQuery(reader: TokenReader): boolean {
  return ["SELECT", "WITH", "VALUES"].some((word) => reader.is(word));
}

/** Parses a subquery and its closing parenthesis. */
function subquery(
  reader: TokenReader,
  readQuery: ReadQuery,
  form: "scalar" | "exists" | "in",
  of: Expression | null = null,
): Expression {
  const { at } = reader.token;
  if (readQuery === null) {
    throw new SqlError("a subquery is not allowed here", at);
  }
  const query = readQuery(reader);
  reader.expect(")");
  return { kind: "subquery", form, of, query, at };
}

function negated(of: Expression, isNot: boolean): Expression {
  return isNot ? { kind: "not", of, at: of.at } : of;
}

function prefix(reader: TokenReader, readQuery: ReadQuery): Expression {
  const { kind, text, upper, at } = reader.token;
  if (kind === "string") {
    return stringLiteral(reader.next().text, at);
  }
  if (kind === "number") {
    reader.next();
    return numberLiteral(text, at, false);
  }
  if (kind === "symbol") return symbolPrefix(reader, readQuery);
  const read: ReadExpression = (isOperand) =>
    parseExpression(reader, readQuery, isOperand ? COMPARISON : 0);
  if (kind === "word") {
    switch (upper) {
      case "NULL":
        reader.next();
        return { kind: "null", at };
      case "TRUE":
      case "FALSE":
        reader.next();
        return { kind: "literal", type: BOOLEAN, value: upper === "TRUE", at };
      case "NOT":
        reader.next();
        return { kind: "not", of: parseExpression(reader, readQuery, NOT), at };
      case "CASE":
        return caseOf(reader, readQuery);
      case "CAST":
        return castOf(reader, readQuery);
      case "EXISTS":
        reader.expect("EXISTS", "(");
        return subquery(reader, readQuery, "exists");
      default: {
        if (reader.is("TRY_CAST", "(")) return castOf(reader, readQuery);
        const made = parseTypedLiteral(reader, read) ??
          constructorOf(reader, readQuery);
        if (made !== null) return made;
      }
    }
  }
  if (kind === "word" && reader.peek(1).upper === "(") {
    return parseCall(reader, read);
  }
  const name = reader.name("an expression");
  if (reader.take("=>")) {
    return {
      kind: "lambda",
      names: [name],
      body: parseExpression(reader, readQuery),
      at,
    };
  }
  if (reader.take(".")) {
    return { kind: "name", source: name, name: reader.member("a column"), at };
  }
  return { kind: "name", source: null, name, at };
}

function symbolPrefix(reader: TokenReader, readQuery: ReadQuery): Expression {
  const { at } = reader.token;
  if (reader.is("-") || reader.is("+")) {
    const isNegative = reader.next().text === "-";
    const { kind, text, at: numberAt } = reader.token;
    // So that the lowest BIGINT can be written.
    if (kind === "number" && isNegative) {
      reader.next();
      return numberLiteral(text, numberAt, true);
    }
    const of = parseExpression(reader, readQuery, SIGN);
    return isNegative ? { kind: "negative", of, at } : of;
  }
  if (isLambda(reader)) {
    reader.expect("(");
    const names = reader.list(() => reader.name("a parameter"));
    reader.expect(")", "=>");
    return {
      kind: "lambda",
      names,
      body: parseExpression(reader, readQuery),
      at,
    };
  }
  if (reader.take("(")) {
    if (startsQuery(reader)) return subquery(reader, readQuery, "scalar");
    const items = reader.list(() => parseExpression(reader, readQuery));
    reader.expect(")");
    return items.length === 1 ? items[0] : rowValue(items, at);
  }
  throw reader.unexpected("an expression");
}

/** `(x, y) =>` */
function isLambda(reader: TokenReader): boolean {
  if (!reader.is("(")) return false;
  let ahead = 1;
  while (["word", "quoted"].includes(reader.peek(ahead).kind)) {
    const after = reader.peek(ahead + 1).text;
    if (after === ")") return reader.peek(ahead + 2).text === "=>";
    if (after !== ",") return false;
    ahead += 2;
  }
  return false;
}

function caseOf(reader: TokenReader, readQuery: ReadQuery): Expression {
  const { at } = reader.next();
  // `CASE x WHEN 1` compares x with each.
  const of = reader.is("WHEN") ? null : parseExpression(reader, readQuery);
  const whens = [];
  while (reader.take("WHEN")) {
    const test = parseExpression(reader, readQuery);
    const when: Expression = of === null ? test : {
      kind: "binary",
      operator: "=",
      left: of,
      right: test,
      at: test.at,
    };
    reader.expect("THEN");
    whens.push({ when, then: parseExpression(reader, readQuery) });
  }
  if (whens.length === 0) throw reader.unexpected("WHEN");
  const otherwise = reader.take("ELSE")
    ? parseExpression(reader, readQuery)
    : null;
  reader.expect("END");
  return { kind: "case", whens, otherwise, at };
}

function castOf(reader: TokenReader, readQuery: ReadQuery): Expression {
  const isTry = reader.is("TRY_CAST");
  const { at } = reader.next();
  reader.expect("(");
  const of = parseExpression(reader, readQuery);
  reader.expect("AS");
  const to = parseType(reader);
  reader.expect(")");
  return { kind: "cast", of, to, at, ...isTry && { isTry } };
}

/** `ARRAY[…]`, `MAP(k := v)`, `STRUCT(n := e)` */
function constructorOf(
  reader: TokenReader,
  readQuery: ReadQuery,
): Expression | null {
  const { at } = reader.token;
  if (reader.take("ARRAY", "[")) {
    const items = reader.is("]")
      ? []
      : reader.list(() => parseExpression(reader, readQuery));
    reader.expect("]");
    return { kind: "array", items, at };
  }
  if (reader.take("MAP", "(")) {
    const entries = reader.is(")") ? [] : reader.list(() => {
      const key = parseExpression(reader, readQuery);
      reader.expect(":=");
      return [key, parseExpression(reader, readQuery)] as const;
    });
    reader.expect(")");
    return { kind: "map", entries, at };
  }
  if (reader.take("STRUCT", "(")) {
    const fields = reader.is(")") ? [] : reader.list(() => {
      const name = reader.name("a field's name");
      reader.expect(":=");
      return [name, parseExpression(reader, readQuery)] as const;
    });
    reader.expect(")");
    return { kind: "struct", fields, at };
  }
  return null;
}
