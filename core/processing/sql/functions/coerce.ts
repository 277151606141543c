// Implicit casts of function arguments in standard SQL, tried when no signature matches as is.

import { castExpression, unifiedType } from "../plan/standard.ts";
import { isTimeName } from "../plan/comparisons.ts";
import type { Expression } from "../text/syntax.ts";
import {
  isScalar,
  isTime,
  sameType,
  type SqlType,
} from "../../values/sql_type.ts";
import { type Argument, matchSignature, spread } from "./resolve.ts";
import { parseSignature, type Pattern } from "./signature.ts";

/** Functions that take a value of any scalar type as its text. */
const TAKE_TEXT = new Set([
  "CONCAT",
  "CONCAT_WS",
  "STRING_AGG",
  "LPAD",
  "RPAD",
]);

/** The arguments with the casts that make them match a signature; `null` if there are none. */
export function coerceArguments(
  name: string,
  args: readonly Expression[],
  rows: readonly { readonly signature: string }[],
  types: readonly Argument[],
): Expression[] | null {
  const plain = types.map((type) =>
    type === null || "lambda" in type ? null : type
  );
  for (const row of rows) {
    const signature = parseSignature(row.signature);
    const patterns = spread(signature.parameters, args.length);
    if (patterns === null) continue;
    const targets = plain.map((type, index) => {
      if (type === null) return null;
      const pattern = patterns[index];
      if (pattern.kind === "type" && !pattern.isExact) {
        return converts(name, args[index], type, pattern.type)
          ? pattern.type
          : type;
      }
      return sharedType(pattern, patterns, plain) ?? type;
    });
    const coerced = targets.map((type, index) => type ?? types[index]);
    if (matchSignature(signature, coerced) === null) continue;
    return args.map((arg, index) => {
      const to = targets[index];
      return to === null || sameType(to, plain[index]!)
        ? arg
        : castExpression(arg, to);
    });
  }
  return null;
}

function converts(
  name: string,
  expression: Expression,
  type: SqlType,
  to: SqlType,
): boolean {
  if (to.kind === "INT") return type.kind === "BIGINT";
  if (to.kind === "STRING") {
    return TAKE_TEXT.has(name) && isScalar(type) && type.kind !== "BYTES";
  }
  if (type.kind === "STRING") return isTime(to);
  const compiled = { type, f: () => null, isConstant: false };
  return to.kind === "TIMESTAMP" &&
    (type.kind === "DATE" || isTimeName({ expression, compiled }));
}

/** The common type of all arguments that must have the same type as this one. */
function sharedType(
  pattern: Pattern,
  patterns: readonly Pattern[],
  types: readonly (SqlType | null)[],
): SqlType | null {
  const key = JSON.stringify(pattern);
  const shared = types.flatMap((type, index) => {
    const other = patterns[index];
    if (type === null) return [];
    if (JSON.stringify(other) === key) return [type];
    const isItem = other.kind === "array" && JSON.stringify(other.item) === key;
    return isItem && type.kind === "ARRAY" ? [type.item] : [];
  });
  if (pattern.kind === "any" && pattern.name === "ANY") return null;
  return shared.reduce<SqlType | null>(
    (a, b) => a && unifiedType(a, b),
    shared[0],
  );
}
