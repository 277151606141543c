// The formats of rows that `produce` reads, and what their readers have in common.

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

/** An empty cell has no value, except that for `required text` it is `""`. */
export type CellKind =
  | "text"
  | "required text"
  | "number"
  | "timestamp"
  | "boolean";

/** By the name of the field. */
export type CellKinds = ReadonlyMap<string, CellKind>;

export interface RowOptions extends FieldFlags, HarmFlags {
  readonly input: RowFormat;
  readonly delimiter: string | undefined;
  /** How the value's schema wants the cells of a CSV file; by default, they are inferred. */
  readonly cellKinds?: CellKinds;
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
