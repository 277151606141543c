// EXPLODE and similar functions: extracted from the SELECT columns, and rejected
// everywhere else.

import { SqlError } from "../sql_error.ts";
import { expressionText } from "../text/format.ts";
import type { Expression } from "../text/syntax.ts";
import { childrenOf, everyExpression, withChildren } from "../text/walk.ts";
import type { SqlType } from "../../values/sql_type.ts";
import { compileTyped } from "./compile.ts";
import type { Item } from "./projection.ts";
import type { Relation } from "./relation.ts";
import type { Scope } from "./scope.ts";

function makesRows(expression: Expression, { functions }: Scope): boolean {
  return expression.kind === "call" &&
    functions.get(expression.name)?.[0].makesRows === true;
}

/** @throws {SqlError} If any of these expressions contains one. */
export function rejectExplodes(
  expressions: readonly (Expression | null)[],
  place: string,
  scope: Scope,
): void {
  for (const expression of expressions) {
    for (
      const inner of expression === null ? [] : everyExpression(expression)
    ) {
      if (makesRows(inner, scope)) {
        throw new SqlError(
          `${expressionText(inner)} makes rows, and cannot stand ${place}`,
          inner.at,
        );
      }
    }
  }
}

/** Replaces EXPLODE(…) by columns that follow the rows' own. */
export function takeExplodes(
  items: readonly Item[],
  relation: Relation,
  scope: Scope,
  isTable: boolean,
): { readonly expressions: Expression[]; readonly explodes: Expression[] } {
  const explodes: Expression[] = [];
  const take = (expression: Expression): Expression => {
    if (expression.kind !== "call" || !makesRows(expression, scope)) {
      return withChildren(expression, childrenOf(expression).map(take));
    }
    const { at, name, args } = expression;
    if (isTable) {
      throw new SqlError(`${name} is for streams, not for tables`, at);
    }
    rejectExplodes(args, `inside ${name}`, scope);
    const type = compileTyped(expression, scope).type as Extract<
      SqlType,
      { kind: "ARRAY" }
    >;
    const index = relation.columns.length + explodes.length;
    explodes.push(expression);
    const shown = expressionText(expression);
    return { kind: "column", index, name: shown, type: type.item, at };
  };
  const expressions = items.map(({ expression }) => take(expression));
  return { expressions, explodes };
}
