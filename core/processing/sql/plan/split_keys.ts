// Which columns of a result are its key.

import { SqlError } from "../sql_error.ts";
import { expressionText } from "../text/format.ts";
import type { Expression } from "../text/syntax.ts";
import type { PlanContext } from "./context.ts";
import type { OutputColumn } from "./query_plan.ts";

/** Separates the key columns from the others; each key may be any one of several expressions. */
export function splitKeys(
  columns: readonly OutputColumn[],
  wanted: readonly (readonly Expression[])[],
  { isPersistent, settings }: PlanContext,
  at: number,
): { readonly keys: OutputColumn[]; readonly values: OutputColumn[] } {
  const keys: OutputColumn[] = [];
  for (const choices of wanted) {
    const texts = choices.map(expressionText);
    const text = texts.join(" or ");
    const selected = (own: string) =>
      columns.filter(({ expression }) => expressionText(expression) === own);
    const found = texts.map(selected).find(({ length }) => length > 0) ?? [];
    if (found.length > 1 && isPersistent) {
      const names = found.map(({ name }) => name).join(" and ");
      throw new SqlError(
        `the key ${text} is selected twice, as ${names}; AS_VALUE(${text}) makes a copy`,
        at,
      );
    }
    if (found.length === 0) {
      if (!isPersistent || settings.keysMayBeLeftOut) continue;
      throw new SqlError(
        `the key ${text} is missing after SELECT`,
        at,
      );
    }
    keys.push(found[0]);
  }
  if (settings.keysMayBeLeftOut) {
    keys.sort((a, b) => columns.indexOf(a) - columns.indexOf(b));
  }
  const values = columns.filter((column) => !keys.includes(column));
  if (isPersistent && values.length === 0) {
    throw new SqlError(
      "there are only keys after SELECT; a result needs another column, " +
        "such as AS_VALUE(…) of a key",
      at,
    );
  }
  return { keys, values };
}
