// Table functions, which turn one row into several. Each returns an array of results
// here, and the plan expands it into rows.

import type { Value } from "../../values/sql_type.ts";
import type { FunctionRow } from "./table.ts";

/** Each item doubles the rows. */
const CUBE_ITEMS_MAX = 16;

function cube(items: readonly Value[]): Value[][] {
  if (items.length > CUBE_ITEMS_MAX) {
    throw new Error(`more than ${CUBE_ITEMS_MAX} items`);
  }
  return items.reduce<Value[][]>(
    (rows, item) =>
      rows.flatMap((row) =>
        item === null ? [[...row, null]] : [[...row, null], [...row, item]]
      ),
    [[]],
  );
}

export const tableFunctions: readonly FunctionRow[] = [
  {
    signature: "EXPLODE(ARRAY<T>) ARRAY<T>",
    does: "A row for each item; several in one SELECT are zipped",
    makesRows: true,
    f: (items: Value) => items,
  },
  {
    signature: "CUBE_EXPLODE(ARRAY<T>) ARRAY<ARRAY<T>>",
    does: "A row for each combination of items and NULLs",
    makesRows: true,
    f: cube,
  },
];
