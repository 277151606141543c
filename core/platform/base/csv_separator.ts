// Finds the separators with which the first lines of a CSV file form a table. Papa Parse reads them.

import Papa from "papaparse";

export const SEPARATORS: readonly string[] = [",", ";", "\t", "|"];

/** The cells of the rows in some lines; `null` for a row whose quotes do not fit the separator. */
export function sampleRows(
  lines: readonly string[],
  delimiter: string,
): (readonly string[] | null)[] {
  const { data, errors } = Papa.parse(lines.join("\n"), {
    delimiter,
    newline: "\n",
  }) as { data: (string[] | null)[]; errors: { row: number }[] };
  for (const { row } of errors) data[row] = null;
  return data;
}

/** How many rows from the first on have as many cells as the first; 0 if that has fewer than `cellCountMin`. */
export function tableHeight(
  rows: readonly (readonly string[] | null)[],
  cellCountMin = 2,
): number {
  const width = rows[0]?.length ?? 0;
  if (width < cellCountMin) return 0;
  const other = rows.findIndex((cells) => cells?.length !== width);
  return other < 0 ? rows.length : other;
}
