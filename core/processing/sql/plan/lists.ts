// Lists of one type: IN, ARRAY, MAP, COALESCE. The first type decides; literals are
// coerced to it (`'10'` to a number), other expressions only widen.

import { SqlError } from "../sql_error.ts";
import { expressionText } from "../text/format.ts";
import type { Expression } from "../text/syntax.ts";
import { castTo, commonType, widenTo } from "../../values/cast.ts";
import { doubleText, textOf } from "../../values/java_text.ts";
import { readDecimal } from "../../values/decimal.ts";
import {
  BIGINT,
  DOUBLE,
  INT,
  isNumber,
  type SqlType,
  STRING,
  typeText,
} from "../../values/sql_type.ts";
import type { Compiled, Typed } from "./scope.ts";

type Compile = (expression: Expression) => Compiled;

/** The common type of all items; `null` if each is the NULL literal. */
export function leadingType(
  items: readonly Expression[],
  compile: Compile,
): SqlType | null {
  let lead: SqlType | null = null;
  for (const item of items) {
    const { type } = compile(item);
    if (type === null) continue;
    lead = lead === null ? type : joined(lead, type, item, compile);
  }
  return lead;
}

function joined(
  lead: SqlType,
  type: SqlType,
  item: Expression,
  compile: Compile,
): SqlType {
  if (item.kind === "array" && lead.kind === "ARRAY") {
    const inner = innerType(lead.item, item.items, compile);
    return { kind: "ARRAY", item: inner };
  }
  if (item.kind === "map" && lead.kind === "MAP") {
    const [keys, values] = [0, 1].map((side) =>
      item.entries.map((entry) => entry[side])
    );
    return {
      kind: "MAP",
      key: innerType(lead.key, keys, compile),
      value: innerType(lead.value, values, compile),
    };
  }
  if (item.kind === "struct" && lead.kind === "STRUCT") {
    const fields = [...lead.fields];
    for (const [name, value] of item.fields) {
      const index = fields.findIndex((field) => field.name === name);
      if (index >= 0) {
        const own = innerType(fields[index].type, [value], compile);
        fields[index] = { name, type: own };
        continue;
      }
      const own = compile(value).type;
      if (own !== null) fields.push({ name, type: own });
    }
    return { kind: "STRUCT", fields };
  }
  if (item.kind === "literal") return bentType(lead, item, type);
  const common = commonType(lead, type);
  if (common === null) throw misfit(lead, type, item);
  return common;
}

function innerType(
  lead: SqlType,
  items: readonly Expression[],
  compile: Compile,
): SqlType {
  return items.reduce<SqlType>((type, item) => {
    const own = compile(item).type;
    return own === null ? type : joined(type, own, item, compile);
  }, lead);
}

/** The type of a list after a literal is added to it. */
function bentType(
  lead: SqlType,
  item: Extract<Expression, { kind: "literal" }>,
  type: SqlType,
): SqlType {
  const common = commonType(lead, type);
  if (common !== null) return common;
  if (lead.kind === "STRING") return lead;
  if (type.kind !== "STRING") throw misfit(lead, type, item);
  const text = (item.value as string).trim();
  const own = isNumber(lead) ? numberTypeOf(text) : lead;
  const isFit = own !== null && castTo(STRING, own)!(text) !== null &&
    (own.kind !== "BOOLEAN" || /^(t|f|y|n)/i.test(text) && isBoolean(text));
  if (!isFit) {
    throw new SqlError(
      `${expressionText(item)} is no ${typeText(lead)}`,
      item.at,
    );
  }
  return commonType(lead, own) ?? lead;
}

function isBoolean(text: string): boolean {
  return ["true", "yes", "false", "no"].some((word) =>
    word.startsWith(text.toLowerCase())
  );
}

/** The narrowest type for a number in quotes. */
function numberTypeOf(text: string): SqlType | null {
  if (castTo(STRING, INT)!(text) !== null) return INT;
  if (castTo(STRING, BIGINT)!(text) !== null) return BIGINT;
  const decimal = readDecimal(text);
  if (decimal === null) {
    return castTo(STRING, DOUBLE)!(text) === null ? null : DOUBLE;
  }
  const digits = String(decimal.unscaled).replace("-", "").length;
  const precision = Math.max(digits, decimal.scale, 1);
  return { kind: "DECIMAL", precision, scale: decimal.scale };
}

function misfit(lead: SqlType, type: SqlType, item: Expression): SqlError {
  return new SqlError(
    `a list has one type: ${typeText(lead)} is first, and ${
      expressionText(item)
    } is ${typeText(type)}; CAST(… AS …) converts`,
    item.at,
  );
}

/** An item of a list in the list's type. */
export function inType(
  item: Expression,
  to: SqlType,
  compile: Compile,
): Typed {
  const { type, f, isConstant } = compile(item);
  if (type === null) return { type: to, f: () => null, isConstant: true };
  if (item.kind === "array" && to.kind === "ARRAY") {
    const items = item.items.map((each) => inType(each, to.item, compile).f);
    return {
      type: to,
      f: (row) => items.map((each) => each(row)),
      isConstant: false,
    };
  }
  if (item.kind === "literal" && to.kind === "STRING") {
    const text = item.type.kind === "DOUBLE"
      ? doubleText(item.value as number)
      : textOf(item.type)(item.value);
    return { type: to, f: () => text, isConstant: true };
  }
  const mayCast = item.kind === "literal" || item.kind === "map" ||
    item.kind === "struct";
  const cast = mayCast ? castTo(type, to) : widenTo(type, to);
  if (cast === null) throw misfit(to, type, item);
  return { type: to, f: (row) => cast(f(row)), isConstant };
}
