// Rewrites comparisons of row values, such as `(a, b) IN ((1, 2), (3, 4))`, to comparisons of
// their fields, so that NULLs follow three-valued logic.

import { SqlError } from "../sql_error.ts";
import type { Expression, ExpressionOf } from "./syntax.ts";

/** `(a, b)`. Outside comparisons it is a STRUCT. */
export function rowValue(items: readonly Expression[], at: number): Expression {
  const fields = items.map((item, index) => [`V${index + 1}`, item] as const);
  return { kind: "struct", fields, isRow: true, at };
}

export function isRowValue(of: Expression): of is ExpressionOf<"struct"> {
  return of.kind === "struct" && of.isRow === true;
}

/** A balanced tree, so that a long list does not nest deeply. */
function connected(
  operator: "AND" | "OR",
  parts: readonly Expression[],
): Expression {
  if (parts.length === 1) return parts[0];
  const middle = parts.length >> 1;
  const left = connected(operator, parts.slice(0, middle));
  const right = connected(operator, parts.slice(middle));
  return { kind: "binary", operator, left, right, at: left.at };
}

/** Whether a row value equals any of the others. */
export function equalsAnyRow(
  { fields }: ExpressionOf<"struct">,
  others: readonly Expression[],
): Expression {
  const equals = (other: Expression) => {
    if (!isRowValue(other) || other.fields.length !== fields.length) {
      throw new SqlError(
        `expected a list of ${fields.length} values in parentheses`,
        other.at,
      );
    }
    return connected(
      "AND",
      other.fields.map(([, right], index) => ({
        kind: "binary",
        operator: "=",
        left: fields[index][1],
        right,
        at: right.at,
      })),
    );
  };
  return connected("OR", others.map(equals));
}
