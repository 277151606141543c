// Plans the parts of a select list that change the number of rows: table functions and DISTINCT ON.

import type { Expression } from "../text/syntax.ts";
import { BIGINT, type SqlType, type Value } from "../../values/sql_type.ts";
import type { Output, Plan, Sort, WindowCall } from "./plan.ts";
import type { Planner } from "./planner.ts";

/** Several table functions run side by side; the shorter arrays are padded with NULL. */
export function zippedItems(
  planner: Planner,
  input: Plan,
  explodes: readonly Output[],
): Plan {
  if (explodes.length === 0) return input;
  const fields = explodes.map(({ column: { type } }, index) => ({
    name: `F${index}`,
    type,
  }));
  const item: SqlType = { kind: "STRUCT", fields };
  const array = planner.call(
    { kind: "ARRAY", item },
    explodes.map(({ expression }) => expression),
    (...arrays: (Value[] | null)[]) =>
      Array.from(
        { length: Math.max(...arrays.map((items) => items?.length ?? 0)) },
        (_, index) => arrays.map((items) => items?.[index] ?? null),
      ),
  );
  const of = planner.newColumn("item", item);
  return {
    kind: "compute",
    input: { kind: "explode", input, array, column: of },
    outputs: explodes.map(({ column }, index) => ({
      column,
      expression: { kind: "field", of, name: fields[index].name, at: 0 },
    })),
  };
}

/** Keeps the first row, in the given order, of each combination of keys. */
export function firstOfEach(
  planner: Planner,
  input: Plan,
  partitionBy: readonly Expression[],
  orderBy: readonly Sort[],
): Plan {
  const column = planner.newColumn("ROW_NUMBER()", BIGINT);
  const call: WindowCall = {
    column,
    function: "ROW_NUMBER",
    args: [],
    isDistinct: false,
    filter: null,
    partitionBy,
    orderBy,
    frame: null,
  };
  return planner.filter({ kind: "window", input, calls: [call] }, {
    kind: "binary",
    operator: "=",
    left: column,
    right: { kind: "literal", type: BIGINT, value: 1n, at: 0 },
    at: 0,
  });
}
