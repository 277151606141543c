// Finds what the quotes and backslashes of a CSV file mean. That depends on the program that wrote it.

import { decodeUtf8 } from "../../platform/base/bytes.ts";
import type { ReadChunk } from "../../platform/base/read_chunk.ts";
import { RecordError } from "../../processing/sql/formats/format.ts";
import { CsvCells } from "../../processing/sql/input/csv_cells.ts";
import type { CsvFile } from "../../processing/sql/input/csv_file.ts";
import { MISSING } from "../../processing/sql/input/infer_csv.ts";
import {
  lineEnd,
  type RowLimit,
  RUN_ROW_COUNT,
  type Runs,
  textRows,
} from "../../processing/sql/input/text_rows.ts";

export interface Quoting {
  /** Whether `""` is an empty text. In a file that quotes every cell, it is null. */
  readonly hasEmptyTexts: boolean;
  /** The columns whose values are all in needless quotes, while other columns have none. */
  readonly textColumns: ReadonlySet<number>;
}

/** A sticky pattern for a run of such lines. */
function runOf(line: string): RegExp {
  return new RegExp(`(?:\\r?\\n${line}(?=[\\r\\n])){${RUN_ROW_COUNT}}`, "y");
}

/**
 * Reads until the result is certain, which in most files is after the first rows.
 *
 * @param columns Those that look like numbers or booleans.
 */
export async function quotingOf(
  file: CsvFile,
  columns: readonly number[],
): Promise<Quoting> {
  const { delimiter, header } = file;
  if (file.isEscaped) return { hasEmptyTexts: false, textColumns: new Set() };
  const cells = new CsvCells(delimiter, header);
  const alwaysQuoted = new Set(columns), needlesslyQuoted = new Set<number>();
  let hasBareCell = !file.isHeaderQuoted, hasBareValue = false;
  const separator = `\\x${
    delimiter.charCodeAt(0).toString(16).padStart(2, "0")
  }`;
  const quotedRows = runOf(`"[^"\\r\\n]*"(?:${separator}?"[^"\\r\\n]*")*`);
  const runs: Runs = { pattern: null, onRun: () => {} };
  for await (const list of file.rows(runs)) {
    for (const { value } of list) {
      if (cells.split(value!) !== header.length) continue;
      // A spreadsheet's blank row has no quotes in any file.
      if (cells.isEmpty && !cells.areQuoted.includes(1)) continue;
      for (let column = 0; column < header.length; column++) {
        const isQuoted = cells.areQuoted[column] === 1;
        const isEmpty = cells.starts[column] === cells.ends[column];
        // A separator at the end of each line is no cell.
        hasBareCell ||= !isQuoted && header[column] !== "";
        hasBareValue ||= !isQuoted && !isEmpty;
        if (
          !alwaysQuoted.has(column) || isQuoted && needlesslyQuoted.has(column)
        ) continue;
        const text = cells.text(column).trim();
        if (MISSING.test(text)) continue;
        if (!isQuoted) alwaysQuoted.delete(column);
        else if (!text.includes(delimiter)) needlesslyQuoted.add(column);
      }
    }
    if (alwaysQuoted.size === 0 && hasBareCell) break;
    runs.pattern = hasBareValue ? null : quotedRows;
  }
  return {
    hasEmptyTexts: hasBareCell,
    textColumns: hasBareValue
      ? alwaysQuoted.intersection(needlesslyQuoted)
      : new Set(),
  };
}

const BACKSLASH = 0x5c;
const PLAIN_LINES = runOf(String.raw`[^\\\r\n]+`);
const PSQL_LINES = runOf(
  String.raw`(?=[^\r\n])[^\\\r\n]*(?:\\[\\bfnrtvN][^\\\r\n]*){0,99}`,
);

/**
 * Whether tab-separated files are in PostgreSQL's text format: they have the cell `\N`, and only
 * escapes that PostgreSQL writes. Any other backslash, without a `\N`, shows plain text.
 *
 * @returns The place of the first `\N`; `null` for plain text.
 * @throws {RecordError} If the files can be read in both ways.
 */
export async function findPsqlNull(
  files: Iterable<{ readonly name: string; readonly read: ReadChunk }>,
  rowLimit: RowLimit,
): Promise<string | null> {
  const first: Partial<Record<"null" | "escape" | "other", string>> = {};
  const runs: Runs = { pattern: PLAIN_LINES, onRun: () => {} };
  for (const { name, read } of files) {
    for await (const list of textRows(read, name, lineEnd, 0, runs, rowLimit)) {
      for (const { value, line } of list) {
        if (!value!.includes(BACKSLASH)) continue;
        for (
          const [text, isNull, isEscape] of decodeUtf8(value!)
            .matchAll(/(?<![^\t])(\\N)(?![^\t])|(\\[\\bfnrtv])|\\.?/gu)
        ) {
          first[isNull ? "null" : isEscape ? "escape" : "other"] ??=
            `${name} line ${line} has ${text}`;
        }
      }
      if (first.null !== undefined) runs.pattern = PSQL_LINES;
    }
  }
  if (first.null !== undefined && first.other === undefined) return first.null;
  const doubt = first.null ??
    (first.other === undefined ? first.escape : undefined);
  if (doubt === undefined) return null;
  throw new RecordError(
    `${doubt}, which may be an escape or plain text; pass --escapes psql for PostgreSQL's text format, or --escapes none`,
  );
}
