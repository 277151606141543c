// `=`, `<`, IS DISTINCT FROM, BETWEEN and IN. A comparison with NULL is false
// in ksqlDB and NULL in standard SQL.

import { compareBytes } from "../../../platform/base/bytes.ts";
import { SqlError } from "../sql_error.ts";
import { expressionText } from "../text/format.ts";
import type { BinaryOperator, Expression } from "../text/syntax.ts";
import { castTo, commonType } from "../../values/cast.ts";
import {
  BOOLEAN,
  DATE_TEXT,
  isNumber,
  isTime,
  isTimeText,
  preciseDigits,
  type SqlType,
  STRING,
  TIMESTAMP,
  typeText,
  type Value,
} from "../../values/sql_type.ts";
import { compareCodePoints } from "../../values/code_points.ts";
import { sameValue } from "../../values/same_value.ts";
import type { Compiled, Evaluate } from "./scope.ts";
import {
  looksLikeTimestamp,
  parseNanos,
  preciseText,
  timeKey,
  timestampText,
} from "../../values/iso_time.ts";

export type Comparison = Extract<
  BinaryOperator,
  "=" | "<>" | "<" | "<=" | ">" | ">=" | "DISTINCT"
>;

/** One operand, with its source expression. */
export interface Side {
  readonly compiled: Compiled;
  readonly expression: Expression;
}

const DAY_MS = 86_400_000;

/** Names of BIGINT columns that hold times, and so accept quoted dates. */
const TIME_NAMES = new Set(["ROWTIME", "WINDOWSTART", "WINDOWEND"]);

/** @param unknown The result if an operand is NULL: false in ksqlDB, NULL in standard SQL. */
export function compare(
  operator: Comparison,
  left: Side,
  right: Side,
  at: number,
  unknown: false | null = false,
): Compiled {
  const { type: leftType } = left.compiled;
  const { type: rightType } = right.compiled;
  if (leftType === null || rightType === null) {
    if (operator === "DISTINCT") {
      const [a, b] = [left.compiled.f, right.compiled.f];
      const f: Evaluate = (row) => (a(row) === null) !== (b(row) === null);
      return { type: BOOLEAN, f, isConstant: false };
    }
    if (unknown === null) {
      return {
        type: BOOLEAN,
        f: () => null,
        isConstant: true,
      };
    }
    throw new SqlError(
      `a comparison with NULL is never true; ask ${
        expressionText(
          leftType === null ? right.expression : left.expression,
        )
      } IS NULL`,
      at,
    );
  }
  if (comparesAsTimes(operator, left.compiled, right.compiled)) {
    const f = test(
      operator,
      STRING,
      timeKeyOf(left, rightType),
      timeKeyOf(right, leftType),
      unknown,
    );
    return { type: BOOLEAN, f, isConstant: false };
  }
  const common = comparable(left, right);
  const isOrdered = operator !== "=" && operator !== "<>" &&
    operator !== "DISTINCT";
  const cannotOrder = common !== null && isOrdered &&
    ["BOOLEAN", "ARRAY", "MAP", "STRUCT"].includes(common.kind);
  if (common === null || cannotOrder) {
    const operation = operator === "DISTINCT" ? "IS DISTINCT FROM" : operator;
    throw new SqlError(
      `cannot compare ${expressionText(left.expression)} (${
        typeText(leftType)
      }) ${operation} ${expressionText(right.expression)} (${
        typeText(rightType)
      })`,
      at,
    );
  }
  const f = test(
    operator,
    common,
    converted(left, common),
    converted(right, common),
    unknown,
  );
  return { type: BOOLEAN, f, isConstant: false };
}

/** Whether two columns hold times as text, and may spell the same time differently. */
export function needsTimeKeys(a: SqlType | null, b: SqlType | null): boolean {
  if (a === DATE_TEXT || b === DATE_TEXT) return isTimeText(a) || isTimeText(b);
  return isTimeText(a) && isTimeText(b) &&
    (preciseDigits(a) === null || preciseDigits(b) === null);
}

function isQuotedTimestamp({ type, isConstant, f }: Compiled): boolean {
  return isConstant && type?.kind === "STRING" &&
    looksLikeTimestamp(String(f([])));
}

/** A column of times equals a column of other text only if the texts are equal. */
export function comparesAsTimes(
  operator: string,
  ...sides: Compiled[]
): boolean {
  if (
    sides.some(({ type }) => type === DATE_TEXT) &&
    sides.some(isQuotedTimestamp)
  ) return true;
  const kinds = sides.map(({ type }) => type?.kind ?? "");
  if (
    !sides.some(({ type }) => isTimeText(type)) ||
    !kinds.every((kind) => /^(STRING|TIMESTAMP|DATE)$/.test(kind))
  ) return false;
  return /^[<>]=?$/.test(operator) || kinds[0] !== kinds[1] ||
    sides.some(({ isConstant }) => isConstant) ||
    needsTimeKeys(sides[0].type, sides[1].type);
}

/** The text of a TIMESTAMP literal with more than three decimal places. */
export function preciseTextOf(expression: Expression): string | undefined {
  return expression.kind === "literal" ? expression.preciseText : undefined;
}

function timeKeyOf(
  { compiled: { type, f, isConstant }, expression }: Side,
  other: SqlType,
): Evaluate {
  if (preciseDigits(type) !== null) return f;
  const keyOf = (value: Value) =>
    value === null
      ? null
      : typeof value === "string"
      ? timeKey(value)
      : timestampText(Number(value) * (type!.kind === "DATE" ? DAY_MS : 1));
  if (!isConstant) return (row) => keyOf(f(row));
  let key = keyOf(preciseTextOf(expression) ?? f([]));
  if (key !== null && preciseDigits(other) !== null) {
    const nanos = parseNanos(key);
    if (nanos === null) {
      throw new SqlError(
        `${expressionText(expression)} is no TIMESTAMP`,
        expression.at,
      );
    }
    key = preciseText(nanos, 9);
  }
  return () => key;
}

/** The type in which both sides are compared; `null` if they cannot be. */
function comparable(left: Side, right: Side): SqlType | null {
  const a = left.compiled.type!;
  const b = right.compiled.type!;
  if (a.kind === "STRING" && isTime(b)) return b;
  if (b.kind === "STRING" && isTime(a)) return a;
  if (isTime(a) && isTime(b) && a.kind !== b.kind) {
    return a.kind === "TIME" || b.kind === "TIME" ? null : TIMESTAMP;
  }
  if (isTimeName(left) && b.kind === "STRING" && right.compiled.isConstant) {
    return TIMESTAMP;
  }
  if (isTimeName(right) && a.kind === "STRING" && left.compiled.isConstant) {
    return TIMESTAMP;
  }
  return commonType(a, b);
}

/** Whether it is a BIGINT column that holds a time, such as ROWTIME. */
export function isTimeName({ expression, compiled }: Side): boolean {
  return expression.kind === "column" &&
    TIME_NAMES.has(expression.name.replace(/^.*\./, "")) &&
    compiled.type?.kind === "BIGINT";
}

function converted({ compiled, expression }: Side, to: SqlType): Evaluate {
  const { f, type, isConstant } = compiled;
  if (to.kind === "TIMESTAMP" && type!.kind === "BIGINT") {
    return (row) => {
      const value = f(row);
      return value === null ? null : Number(value);
    };
  }
  // Numbers of different types are compared as they are, except exact decimals.
  if (isNumber(to) && to.kind !== "DECIMAL" && type!.kind !== "DECIMAL") {
    return f;
  }
  const cast = castTo(type!, to)!;
  if (!isConstant) return (row) => cast(f(row));
  const value = cast(f([]));
  if (value === null && f([]) !== null) {
    throw new SqlError(
      `${expressionText(expression)} is no ${typeText(to)}`,
      expression.at,
    );
  }
  return () => value;
}

function test(
  operator: Comparison,
  type: SqlType,
  a: Evaluate,
  b: Evaluate,
  unknown: false | null,
): Evaluate {
  const equal = equality(type);
  switch (operator) {
    case "DISTINCT":
      return (row) => {
        const [left, right] = [a(row), b(row)];
        if (left === null || right === null) return left !== right;
        return !equal(left, right);
      };
    case "=":
      return (row) => {
        const left = a(row);
        const right = b(row);
        return left === null || right === null ? unknown : equal(left, right);
      };
    case "<>":
      return (row) => {
        const left = a(row);
        const right = b(row);
        return left === null || right === null ? unknown : !equal(left, right);
      };
  }
  if (type.kind === "BYTES") {
    const order = orderTest(operator);
    return (row) => {
      const left = a(row);
      const right = b(row);
      return left === null || right === null
        ? unknown
        : order(compareBytes(left as Uint8Array, right as Uint8Array));
    };
  }
  // Standard SQL must agree with ORDER BY.
  if (type.kind === "STRING" && unknown === null) {
    const order = orderTest(operator);
    return (row) => {
      const left = a(row) as string | null;
      const right = b(row) as string | null;
      return left === null || right === null
        ? null
        : order(compareCodePoints(left, right));
    };
  }
  // JavaScript orders texts by UTF-16 units as Java does, and numbers of either kind exactly.
  switch (operator) {
    case "<":
      return (row) => {
        const left = a(row);
        const right = b(row);
        return left === null || right === null ? unknown : left < right;
      };
    case "<=":
      return (row) => {
        const left = a(row);
        const right = b(row);
        return left === null || right === null ? unknown : left <= right;
      };
    case ">":
      return (row) => {
        const left = a(row);
        const right = b(row);
        return left === null || right === null ? unknown : left > right;
      };
    case ">=":
      return (row) => {
        const left = a(row);
        const right = b(row);
        return left === null || right === null ? unknown : left >= right;
      };
  }
}

function orderTest(operator: Comparison): (order: number) => boolean {
  switch (operator) {
    case "<":
      return (order) => order < 0;
    case "<=":
      return (order) => order <= 0;
    case ">":
      return (order) => order > 0;
    default:
      return (order) => order >= 0;
  }
}

function equality(type: SqlType): (a: Value, b: Value) => boolean {
  // An INT and a BIGINT of the same value are `==`, not `===`.
  return isNumber(type) ? (a, b) => a == b : sameValue;
}
