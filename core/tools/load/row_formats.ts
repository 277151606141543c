// The formats of rows that `produce` reads, and what their readers have in common.

import type { RowLimit } from "../../processing/sql/input/text_rows.ts";
import type { HarmFlags } from "../cli/harm.ts";
import type { FieldFlags } from "./row_records.ts";

/** The formats of `kq sql`. Each row is the value of a record. */
export const ROW_FORMATS = ["csv", "tsv", "jsonl", "json", "parquet"] as const;

export type RowFormat = typeof ROW_FORMATS[number];

export function isRowFormat(input: string): input is RowFormat {
  return ROW_FORMATS.includes(input as RowFormat);
}

/** The format that a file's name promises, if its lines are not its rows. */
export function tableFormatOf(path: string): string | undefined {
  return /\.(csv|tsv|parquet)(\.gz)?$/.exec(path.toLowerCase())?.[1];
}

export const CELL_KINDS = ["text", "number", "boolean"] as const;

export type CellKind = typeof CELL_KINDS[number];

/** How the cells of a CSV column become JSON. */
export interface CellRule {
  readonly kind: CellKind;
  /**
   * What stands for a null cell. Where a schema allows no null, that is an empty text, no field,
   * or an error.
   */
  readonly forNull: "null" | "empty text" | "nothing" | "error";
}

export interface CsvFlags extends HarmFlags {
  readonly delimiter: string | undefined;
  /** The columns of files without a header. */
  readonly columnNames: readonly string[] | undefined;
  readonly columnTypes: ReadonlyMap<string, CellKind>;
  readonly escapes: "psql" | "none" | undefined;
}

export interface RowOptions extends FieldFlags, CsvFlags {
  readonly input: RowFormat;
  readonly rowLimit: RowLimit;
  /** How the value's schema wants the cells of a CSV column; by default, they are inferred. */
  readonly ruleOf?: (name: string) => CellRule;
  /** What the value's schema wants in a field; `undefined` if it names no such field. */
  readonly kindInSchema?: (name: string) => CellKind | undefined;
}

/** One reading of a file. */
export interface Rows<T> {
  readonly unit: "line" | "row";
  readonly lists: AsyncIterator<readonly T[]>;
  /** The line of a row; by default, rows are counted. */
  lineOf?(row: T): number;
  /**
   * @returns A JSON object, which is valid until the next call; `null` skips the row.
   * @throws {RecordError}
   */
  toJson(row: T): Uint8Array | null;
}
