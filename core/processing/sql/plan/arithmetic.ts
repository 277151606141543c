// `+ - * / %` and signs. DECIMAL is exact. A result that is undefined, or overflows INT or
// BIGINT, is NULL and counts as a failure.

import { SqlError } from "../sql_error.ts";
import { expressionText } from "../text/format.ts";
import { castTo } from "../../values/cast.ts";
import { calculation, decimalOf, numberResult } from "../../values/decimal.ts";
import { fitBigint, fitInt, overflowText } from "../../values/integers.ts";
import {
  BIGINT,
  DOUBLE,
  INT,
  isNumber,
  type SqlType,
  STRING,
  typeText,
  type Value,
} from "../../values/sql_type.ts";
import type { Side } from "./comparisons.ts";
import type { Compiled, Evaluate, Faults } from "./scope.ts";

export type Arithmetic = "+" | "-" | "*" | "/" | "%";

const INTS: {
  readonly [K in Arithmetic]: (a: number, b: number) => number | null;
} = {
  "+": (a, b) => fitInt(a + b),
  "-": (a, b) => fitInt(a - b),
  "*": (a, b) => fitInt(a * b),
  "/": (a, b) => fitInt(Math.trunc(a / b)),
  "%": (a, b) => (a % b) | 0,
};

const BIGINTS: {
  readonly [K in Arithmetic]: (a: bigint, b: bigint) => bigint | null;
} = {
  "+": (a, b) => fitBigint(a + b),
  "-": (a, b) => fitBigint(a - b),
  "*": (a, b) => fitBigint(a * b),
  "/": (a, b) => fitBigint(a / b),
  "%": (a, b) => a % b,
};

export const DOUBLES: {
  readonly [K in Arithmetic]: (a: number, b: number) => number;
} = {
  "+": (a, b) => a + b,
  "-": (a, b) => a - b,
  "*": (a, b) => a * b,
  "/": (a, b) => a / b,
  "%": (a, b) => a % b,
};

export function calculate(
  operator: Arithmetic,
  left: Side,
  right: Side,
  at: number,
  faults: Faults,
  isInLambda: boolean,
): Compiled {
  const nullable = isInLambda ? strict : lenient;
  const a = left.compiled.type;
  const b = right.compiled.type;
  if (operator === "+" && a?.kind === "STRING" && b?.kind === "STRING") {
    const f = nullable(
      left.compiled.f,
      right.compiled.f,
      (x, y) => `${x}${y}`,
    );
    return { type: STRING, f, isConstant: false };
  }
  if (a === null || b === null || !isNumber(a) || !isNumber(b)) {
    const show = ({ compiled, expression }: Side) =>
      compiled.type === null
        ? "NULL"
        : `${expressionText(expression)} (${typeText(compiled.type)})`;
    throw new SqlError(
      `cannot calculate ${show(left)} ${operator} ${show(right)}`,
      at,
    );
  }
  const type = a.kind === "INT" && b.kind === "INT"
    ? INT
    : isWhole(a) && isWhole(b)
    ? BIGINT
    : numberResult(operator, a, b);
  const calculated = operation(operator, a, b, type);
  const fail = (problem: string): null => {
    faults.count++;
    faults.last = `${expressionText(left.expression)} ${operator} ${
      expressionText(right.expression)
    } ${problem}`;
    return null;
  };
  const divides = operator === "/" || operator === "%";
  const safe = isWhole(type)
    ? (x: Value, y: Value) =>
      divides && y == 0
        ? fail("has no exact result")
        : calculated(x, y) ?? fail(overflowText(type))
    : divides && type.kind === "DECIMAL"
    ? (x: Value, y: Value) => calculated(x, y) ?? fail("has no exact result")
    : calculated;
  const x = converted(left.compiled, type);
  const y = converted(right.compiled, type);
  return { type, f: nullable(x, y, safe), isConstant: false };
}

function isWhole({ kind }: SqlType): boolean {
  return kind === "INT" || kind === "BIGINT";
}

/** Converts operands for the operation: each decimal keeps its own scale. */
function converted({ f, type }: Compiled, result: SqlType): Evaluate {
  const to = result.kind === "DECIMAL" ? decimalOf(type!)! : result;
  if (type!.kind === to.kind) return f;
  const cast = castTo(type!, to)!;
  return (row) => cast(f(row));
}

function operation(
  operator: Arithmetic,
  a: SqlType,
  b: SqlType,
  result: SqlType,
): (a: Value, b: Value) => Value {
  const by = result.kind === "INT"
    ? INTS[operator]
    : result.kind === "BIGINT"
    ? BIGINTS[operator]
    : result.kind === "DOUBLE"
    ? DOUBLES[operator]
    : calculation(operator, decimalOf(a)!, decimalOf(b)!);
  return by as (a: Value, b: Value) => Value;
}

function lenient(
  a: Evaluate,
  b: Evaluate,
  f: (a: Value, b: Value) => Value,
): Evaluate {
  return (row) => {
    const left = a(row);
    if (left === null) return null;
    const right = b(row);
    return right === null ? null : f(left, right);
  };
}

/** Within a lambda, a NULL fails the whole call, not only this result. */
function strict(
  a: Evaluate,
  b: Evaluate,
  f: (a: Value, b: Value) => Value,
): Evaluate {
  return (row) => {
    const left = a(row);
    const right = b(row);
    if (left === null || right === null) {
      throw new Error("there is nothing to calculate with a NULL");
    }
    return f(left, right);
  };
}

/** `-e` */
export function negate(
  { compiled, expression }: Side,
  faults: Faults,
): Compiled {
  const { type, f } = compiled;
  if (type === null || !isNumber(type)) {
    throw new SqlError(
      `cannot negate ${expressionText(expression)}${
        type === null ? "" : ` (${typeText(type)})`
      }`,
      expression.at,
    );
  }
  const by: (value: Value) => Value = type.kind === "INT"
    ? (value) => fitInt(-(value as number))
    : type.kind === "DOUBLE"
    ? (value) => -(value as number)
    : type.kind === "BIGINT"
    ? (value) => fitBigint(-(value as bigint))
    : (value) => -(value as bigint);
  return {
    type: type === DOUBLE ? DOUBLE : type,
    f: (row) => {
      const value = f(row);
      if (value === null) return null;
      const result = by(value);
      if (result === null) {
        faults.count++;
        faults.last = `-${expressionText(expression)} ${overflowText(type)}`;
      }
      return result;
    },
    isConstant: false,
  };
}
