// Rows in every output format.
//
// JSON forms carry a row's whole object, with its own camelCase names; the
// others show columns.

import { csvField } from "../../../platform/base/csv.ts";
import { jsonText } from "./json_text.ts";
import type { OutputFormat } from "../args/flags.ts";
import type { Output } from "../output.ts";
import { withUnit } from "../expressions/setting_units.ts";
import { widthOf } from "./text_width.ts";
import { colored } from "./color.ts";
import {
  COLUMN_GAP,
  fitTable,
  type FittedColumn,
  wrapCell,
} from "./fit_table.ts";
import { toneOfCell, withFieldUnit, withoutUnit } from "./terminal_cells.ts";

/** A value of a row. */
export type Cell =
  | string
  | number
  | bigint
  | boolean
  | null
  | readonly Cell[]
  | { readonly [name: string]: Cell };

export type Row = { readonly [name: string]: Cell };

/** One column, by the name of the row's field. */
export interface Column {
  readonly field: string;
  /** Shown in `wide` and `csv`, not in `table`. */
  readonly wide?: true;
  /** A shorter heading for a terminal. */
  readonly heading?: string;
  /** Holds a value of the setting in the row's `name`; a terminal shows its unit. */
  readonly isSetting?: true;
  /** The cell at a terminal, if the name of the field does not give its unit. */
  readonly terminalText?: (row: Row) => string;
}

export interface RowShape {
  readonly columns: readonly Column[];
  /** The field that `name` prints, except for rows whose `error` shows that the item does not exist. */
  readonly nameField: string;
}

/** Prints rows; with no rows, still one valid document. */
export async function printRows(
  out: Output,
  format: OutputFormat,
  table: RowShape & { readonly rows: readonly Row[] },
): Promise<void> {
  const { columns } = table;
  const rows = table.rows.map((row) => marked(out, row));
  switch (format) {
    case "json":
      return await out.line(jsonText(rows, 2));
    case "ndjson":
      for (const row of rows) await out.line(jsonText(row));
      return;
    case "yaml":
      return await out.text(await toYaml(rows));
    case "csv":
    case "raw-csv":
      await out.line(columns.map(({ field }) => csvField(field)).join(","));
      for (const row of rows) {
        await out.line(csvLine(row, columns, cellGuard(out, format)));
      }
      return;
    case "name":
      for (const row of rows) {
        if (typeof row.error === "string") continue;
        await out.line(printable(cellText(row[table.nameField])));
      }
      return;
    case "table":
    case "wide":
      return await printTable(
        out,
        columns.filter((column) => format === "wide" || !column.wide),
        rows,
        format === "wide" ? Infinity : out.width,
      );
  }
}

/** Whether the output is a table on a terminal, whose cells no script parses. */
export function isTableForPerson(out: Output, format: OutputFormat): boolean {
  return out.isTerminal && (format === "table" || format === "wide");
}

/** Prints one item: a document in the JSON formats, otherwise one field per line. */
export async function printDocument(
  out: Output,
  format: OutputFormat,
  document: Row & { readonly [name: string]: Cell },
): Promise<void> {
  const fields = Object.keys(document);
  switch (format) {
    case "json":
      return await out.line(jsonText(marked(out, document), 2));
    case "ndjson":
      return await out.line(jsonText(marked(out, document)));
    case "yaml":
      return await out.text(await toYaml(marked(out, document)));
    case "csv":
    case "raw-csv":
      return await printRows(out, format, {
        columns: fields.map((field) => ({ field })),
        nameField: fields[0],
        rows: [document],
      });
    case "name":
      return await out.line(printable(cellText(document[fields[0]])));
    case "table":
    case "wide": {
      const names = fields.map((field) => headingOf(out, { field }));
      const width = Math.max(...names.map(({ length }) => length));
      for (const [index, field] of fields.entries()) {
        const text = colored(
          out,
          toneOfCell(document, field),
          wrapCell(
            shownText(out, document, { field }),
            format === "wide" ? Infinity : out.width - width - 2,
          ).join("\n".padEnd(width + 3)),
        );
        await out.line(`${names[index].padEnd(width)}  ${text}`);
      }
    }
  }
}

function marked({ isPartial, notChecked }: Output, row: Row): Row {
  if (!isPartial && notChecked.length === 0) return row;
  return {
    ...row,
    ...isPartial && { isPartial },
    ...notChecked.length > 0 &&
      {
        notChecked: notChecked.map(({ check, reason }) => ({ check, reason })),
      },
  };
}

/** `partitionCount` as `PARTITION COUNT`. */
function title(field: string): string {
  return field.replaceAll(/([a-z])([A-Z])/g, "$1 $2").toUpperCase();
}

/** A cell as text: lists comma-separated, objects as JSON, `-` for no value. */
export function cellText(cell: Cell | undefined): string {
  if (cell === null || cell === undefined) return "-";
  if (Array.isArray(cell)) return cell.map((item) => cellText(item)).join(",");
  return typeof cell === "object" ? jsonText(cell) : String(cell);
}

function headingOf({ isTerminal }: Output, { field, heading }: Column): string {
  return isTerminal ? heading ?? withoutUnit(title(field)) : title(field);
}

function shownText({ isTerminal }: Output, row: Row, column: Column): string {
  return printable(
    isTerminal && textWithUnit(row, column) || cellText(row[column.field]),
  );
}

function textWithUnit(
  row: Row,
  { field, isSetting, terminalText }: Column,
): string | null {
  if (terminalText !== undefined) return terminalText(row);
  const cell = row[field];
  if (isSetting) return withUnit(cellText(row.name), cellText(cell));
  return typeof cell === "number" ? withFieldUnit(field, cell) : null;
}

async function printTable(
  out: Output,
  columns: readonly Column[],
  rows: readonly Row[],
  widthMax: number,
): Promise<void> {
  if (rows.length === 0) return;
  const cells = rows.map((row) =>
    columns.map((column) => shownText(out, row, column))
  );
  const headings = columns.map((column) => headingOf(out, column));
  // A script that cuts a line by position counts characters.
  const lengthOf = out.isTerminal
    ? widthOf
    : (text: string) => [...text].length;
  const linesOf = (part: FittedColumn[], texts: string[], row?: Row) => {
    const wrapped = part.map(({ index, width }) =>
      widthMax === Infinity ? [texts[index]] : wrapCell(texts[index], width)
    );
    const length = Math.max(...wrapped.map((lines) => lines.length));
    return Array.from(
      { length },
      (_, line) =>
        part.map(({ index, width }, at) => {
          const text = wrapped[at][line] ?? "";
          const tone = row && text && out.isTerminal
            ? toneOfCell(row, columns[index].field)
            : null;
          return colored(out, tone, text) +
            " ".repeat(Math.max(0, width - lengthOf(text)));
        }).join(COLUMN_GAP).trimEnd(),
    ).join("\n");
  };
  for (
    const [number, part] of fitTable(headings, cells, widthMax, lengthOf)
      .entries()
  ) {
    if (number > 0) await out.line("");
    await out.line(linesOf(part, headings));
    for (const [index, row] of rows.entries()) {
      await out.line(linesOf(part, cells[index], row));
    }
  }
}

// deno-lint-ignore no-control-regex
const CONTROL = /[\x00-\x1f\x7f-\x9f]/g;

/** Escapes text so that it cannot move the cursor or forge a line. */
export function printable(text: string): string {
  if (text.search(CONTROL) < 0) return text;
  return text.replaceAll(CONTROL, (character) => {
    const escape = JSON.stringify(character).slice(1, -1);
    if (escape !== character) return escape;
    return `\\u00${character.charCodeAt(0).toString(16)}`;
  });
}

/** A row as a line of CSV (RFC 4180), without the line ending. */
export function csvLine(
  row: Row,
  columns: readonly Column[],
  guard: (text: string) => string,
): string {
  return columns.map(({ field }) => {
    const cell = row[field];
    return cell === null ? "" : csvField(guard(cellText(cell)));
  }).join(",");
}

/** Prints a value as YAML. */
export async function toYaml(value: unknown): Promise<string> {
  const { stringify } = await import("yaml");
  return stringify(value, { lineWidth: 0 });
}

/** For `csv`, makes cells that neither a spreadsheet nor a terminal acts on. */
export function cellGuard(
  out: Output,
  format: "csv" | "raw-csv",
): (text: string) => string {
  return format === "raw-csv"
    ? String
    : (text) => out.formulas.escape(printableLines(text));
}

/** As `printable`, but keeps line breaks and tabs, which CSV quotes. */
export function printableLines(text: string): string {
  return text.replaceAll(/[^\n\r\t]+/g, printable);
}
