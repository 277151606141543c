// Recognizes runs of CSV rows that cannot change the inferred types, so that inference passes
// over them with one regular expression instead of splitting their cells.

import type { SqlType } from "../../values/sql_type.ts";
import { RUN_ROW_COUNT } from "./text_rows.ts";

const COLUMN_COUNT_MAX = 256;
/** Integers that a DOUBLE holds exactly. */
const INTEGER = "(?:0|[1-9]\\d{0,14})";

/** The pattern of cells that add nothing to what is known of a column. */
function cellPattern(type: SqlType | null, delimiter: string): string {
  switch (type?.kind) {
    case undefined:
      return "";
    case "STRING":
      return `(?:[^"${delimiter}\\r\\n]*|(?:"[^"\\r\\n]*")+)`;
    case "BOOLEAN":
      return "(?:true|false|TRUE|FALSE|True|False|)";
    case "DOUBLE":
      // At most 17 digits, because more need a warning.
      return `(?:-?(?![\\d.]{19})${INTEGER}(?:\\.\\d+)?|)`;
    default:
      return `(?:-?${INTEGER}|)`;
  }
}

/**
 * A sticky pattern that matches from the end of one row to the end of a run of rows.
 *
 * @param types `null` for a column without values. STRING columns accept any cell.
 * @returns `null` if rows of this shape must be checked one by one.
 */
export function familiarRows(
  types: readonly (SqlType | null)[],
  delimiter: string,
): RegExp | null {
  if (types.length > COLUMN_COUNT_MAX || !/[,;\t|]/.test(delimiter)) {
    return null;
  }
  const row = types.map((type) => cellPattern(type, delimiter))
    .join(`[${delimiter}]`);
  const notEmpty = `(?![${delimiter}]*[\\r\\n])`;
  return new RegExp(
    `(?:\\r?\\n${notEmpty}${row}(?=[\\r\\n])){${RUN_ROW_COUNT}}`,
    "y",
  );
}
