// Decides from the ranges of columns whether a part of a table may have rows that pass a filter.

import { compile } from "../plan/compile.ts";
import type { Scope } from "../plan/scope.ts";
import type { BinaryOperator, Expression } from "../text/syntax.ts";
import { isTime, isTimeText, type Row } from "../../values/sql_type.ts";
import type { ValueRange } from "./table.ts";

/** @param rangeOf By column id. */
type RangeTest = (rangeOf: (id: number) => ValueRange | null) => boolean;

const MIRRORED: Readonly<Record<string, BinaryOperator>> = {
  "=": "=",
  "<": ">",
  "<=": ">=",
  ">": "<",
  ">=": "<=",
};
const ANY_ROW: RangeTest = () => true;

export function rangeTest(condition: Expression, scope: Scope): RangeTest {
  const { at } = condition;
  const compared = (
    operator: BinaryOperator,
    left: Expression,
    right: Expression,
  ) => rangeTest({ kind: "binary", operator, left, right, at }, scope);
  const all = (...tests: RangeTest[]): RangeTest => (rangeOf) =>
    tests.every((test) => test(rangeOf));
  const any = (...tests: RangeTest[]): RangeTest => (rangeOf) =>
    tests.some((test) => test(rangeOf));
  if (condition.kind === "between") {
    return all(
      compared(">=", condition.of, condition.low),
      compared("<=", condition.of, condition.high),
    );
  }
  if (condition.kind === "in") {
    const { of, list } = condition;
    // A number in the list of a string is its text, which `=` does not accept.
    const isText = (each: Expression) =>
      compile(each, scope).type?.kind === "STRING";
    return isText(of) && !list.every(isText)
      ? ANY_ROW
      : any(...list.map((item) => compared("=", of, item)));
  }
  if (condition.kind !== "binary") return ANY_ROW;
  const { operator, left, right } = condition;
  if (operator === "AND" || operator === "OR") {
    return (operator === "AND" ? all : any)(
      rangeTest(left, scope),
      rangeTest(right, scope),
    );
  }
  if (!Object.hasOwn(MIRRORED, operator)) return ANY_ROW;
  if (left.kind !== "column") {
    return right.kind === "column"
      ? compared(MIRRORED[operator], right, left)
      : ANY_ROW;
  }
  const { type, isConstant } = compile(right, scope);
  // Text that is compared with a time does not keep its order.
  const isParsed = left.type.kind === "STRING" && !isTimeText(left.type) &&
    type !== null && isTime(type);
  if (
    !isConstant || isParsed ||
    ["BOOLEAN", "ARRAY", "MAP", "STRUCT"].includes(left.type.kind)
  ) return ANY_ROW;
  if (operator === "=") {
    return all(compared(">=", left, right), compared("<=", left, right));
  }
  const passes = compile(condition, scope).f;
  return (rangeOf) => {
    const range = rangeOf(left.index);
    if (range === null) return true;
    const row: Row = [];
    row[left.index] = range[operator.startsWith("<") ? 0 : 1];
    return passes(row) === true;
  };
}
