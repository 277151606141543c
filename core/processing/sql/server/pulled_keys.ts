// The keys that a WHERE names, so that a table need not be scanned.

import { compile } from "../plan/compile.ts";
import type { QueryPlan } from "../plan/query_plan.ts";
import type { Scope } from "../plan/scope.ts";
import type { Expression } from "../text/syntax.ts";
import { partsOf } from "../text/walk.ts";
import { widenTo } from "../../values/cast.ts";
import type { Row, SqlType, Value } from "../../values/sql_type.ts";

/** Beyond this many keys, a scan is no worse. */
const KEYS_MAX = 10_000;

/** All keys that result rows can have; `null` if WHERE does not restrict them. */
export function pulledKeys(
  { where, source }: QueryPlan,
  scope: Scope,
): Row[] | null {
  if (where === null) return null;
  const all: Row[] = [];
  for (const way of partsOf(where, "OR")) {
    let keys: Row[] = [[]];
    for (const [index, { type }] of source.keys.entries()) {
      const values = partsOf(way, "AND").map((part) =>
        valuesOf(comparedWith(part, index), type, scope)
      ).find((own) => own !== null);
      if (values === undefined || keys.length * values.length > KEYS_MAX) {
        return null;
      }
      keys = keys.flatMap((key) => values.map((value) => [...key, value]));
    }
    all.push(...keys);
  }
  return all;
}

/** The values of which a column must equal one. */
function comparedWith(part: Expression, index: number): readonly Expression[] {
  const isIt = (side: Expression) =>
    side.kind === "column" && side.index === index;
  if (part.kind === "in") return isIt(part.of) ? part.list : [];
  if (part.kind !== "binary" || part.operator !== "=") return [];
  return isIt(part.left) ? [part.right] : isIt(part.right) ? [part.left] : [];
}

function valuesOf(
  expressions: readonly Expression[],
  type: SqlType,
  scope: Scope,
): Value[] | null {
  const values: Value[] = [];
  for (const expression of expressions) {
    const own = compile(expression, scope);
    const widen = own.isConstant && own.type !== null
      ? widenTo(own.type, type)
      : null;
    const value = widen && widen(own.f([]));
    if (value === null) return null;
    values.push(value);
  }
  return values.length === 0 ? null : values;
}
