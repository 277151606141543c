// Prints a query's rows on standard output as they arrive.

import { csvField, type FormulaGuard } from "../../platform/base/csv.ts";
import { printable } from "../cli/formats/rows.ts";
import type { Listing } from "../../processing/sql/engine/listings.ts";
import { jsonWriter, quoted } from "../../processing/values/json_text.ts";
import { fitted, rowLines } from "../cli/formats/fit_table.ts";
import { widthOf } from "../cli/formats/text_width.ts";
import { textOf } from "../../processing/values/java_text.ts";
import {
  type Field,
  isNumber,
  isScalar,
  type Row,
  type Value,
} from "../../processing/values/sql_type.ts";

/** The last two are those of ksqlDB's shell. */
export const SQL_OUTPUTS = [
  "table",
  "csv",
  "raw-csv",
  "ndjson",
  "json",
  "parquet",
  "TABULAR",
  "JSON",
] as const;

export type SqlOutput = typeof SQL_OUTPUTS[number];

/** The names inside a value are data. */
const EXPORTED = { timesAsText: true, keepsSpelling: true };

/** Where rows are printed, and how wide they may be. */
export interface Paper {
  text(text: string): Promise<void>;
  /** The terminal's width; `Infinity` if there is no terminal. */
  readonly width: number;
  /** The maximum cell width; 0 derives it from the terminal's width. */
  readonly columnWidth: number;
  /** Whether a longer cell wraps to the next line; otherwise it is truncated. */
  readonly wraps: boolean;
}

/** Prints batches of rows; `end` completes the document. */
interface RowPrinter {
  print(rows: readonly Row[]): Promise<void>;
  end(): Promise<void>;
}

export function rowPrinter(
  out: Paper,
  output: Exclude<SqlOutput, "parquet">,
  columns: readonly Field[],
  formulas: FormulaGuard,
): RowPrinter {
  switch (output) {
    case "ndjson": {
      const write = objectWriter(out, columns);
      return {
        print: (rows) =>
          out.text(rows.map((row) => `${write(row)}\n`).join("")),
        end: () => Promise.resolve(),
      };
    }
    case "TABULAR":
      return boxPrinter(out, columns);
    case "JSON":
    case "json":
      return jsonPrinter(out, columns);
    case "csv":
      return csvPrinter(out, columns, (text) => formulas.escape(text));
    case "raw-csv":
      return csvPrinter(out, columns, (text) => text);
    case "table":
      return tablePrinter(out, columns);
  }
}

/** Times are text; numbers keep all their digits. */
function objectWriter(
  out: Paper,
  columns: readonly Field[],
): (row: Row) => string {
  const writers = columns.map(({ type }) => jsonWriter(type, EXPORTED));
  const names = columns.map(({ name }, index) =>
    `${index === 0 ? "{" : ","}${quoted(name)}:`
  );
  const isTerminal = out.width < Infinity;
  return (row) => {
    let text = "";
    for (let index = 0; index < writers.length; index++) {
      text += names[index] + writers[index](row[index]);
    }
    // JSON itself leaves the control characters from DEL on unescaped.
    return `${isTerminal ? printable(text) : text}}`;
  };
}

function jsonPrinter(out: Paper, columns: readonly Field[]): RowPrinter {
  const write = objectWriter(out, columns);
  let isFirst = true;
  return {
    print(rows) {
      let text = "";
      for (const row of rows) {
        text += `${isFirst ? "[\n  " : ",\n  "}${write(row)}`;
        isFirst = false;
      }
      return out.text(text);
    },
    end: () => out.text(isFirst ? "[]\n" : "\n]\n"),
  };
}

/** Strings are printed as they are, nested values as JSON. */
function cellWriters(
  columns: readonly Field[],
): readonly ((value: Value) => string)[] {
  return columns.map(({ type }) =>
    isScalar(type) ? textOf(type) : jsonWriter(type, EXPORTED)
  );
}

/** Text that needs no quotes, escapes or guard against formulas. */
const PLAIN_CELL = /^\w[\w.:@/+-]*$/;

function csvPrinter(
  out: Paper,
  columns: readonly Field[],
  guarded: (text: string) => string,
): RowPrinter {
  const writers = cellWriters(columns);
  const isTerminal = out.width < Infinity;
  const cell = (text: string) =>
    PLAIN_CELL.test(text)
      ? text
      : csvField(guarded(isTerminal ? printable(text) : text));
  const isPlain = columns.map(({ type }) => isNumber(type));
  let hasHeader = false;
  const header = async () => {
    if (hasHeader) return;
    hasHeader = true;
    await out.text(`${columns.map(({ name }) => cell(name)).join(",")}\n`);
  };
  return {
    async print(rows) {
      await header();
      let text = "";
      for (const row of rows) {
        for (let index = 0; index < writers.length; index++) {
          if (index > 0) text += ",";
          if (row[index] === null) continue;
          const own = writers[index](row[index]);
          text += isPlain[index] ? own : cell(own);
        }
        text += "\n";
      }
      await out.text(text);
    },
    end: header,
  };
}

function shownCells(
  columns: readonly Field[],
  nothing: string,
): (row: Row) => string[] {
  const writers = cellWriters(columns);
  return (row) =>
    writers.map((write, index) =>
      row[index] === null ? nothing : printable(write(row[index]))
    );
}

/** Columns are as wide as their cells so far, within the available width. */
function tablePrinter(out: Paper, columns: readonly Field[]): RowPrinter {
  const cellsOf = shownCells(columns, "-");
  const look = {
    wraps: out.wraps,
    isRight: columns.map(({ type }) => isNumber(type)),
  };
  const header = [columns.map(({ name }) => printable(name))];
  let wanted = columns.map(() => 0);
  const print = (rows: readonly Row[]) => {
    const cells = [...header.splice(0), ...rows.map(cellsOf)];
    wanted = wanted.map((before, index) =>
      Math.min(
        out.columnWidth || Infinity,
        cells.reduce(
          (most, row) => Math.max(most, widthOf(row[index])),
          before,
        ),
      )
    );
    const widths = fitted(wanted, out.width - 2 * (columns.length - 1));
    let text = "";
    for (const row of cells) {
      for (const line of rowLines(row, widths, look)) {
        text += `${line.join("  ").trimEnd()}\n`;
      }
    }
    return out.text(text);
  };
  return { print, end: () => print([]) };
}

const BOX_WIDTH = 120;

/** Prints boxes of equal width. */
function boxPrinter(out: Paper, columns: readonly Field[]): RowPrinter {
  const cellsOf = shownCells(columns, "null");
  const freeSpace = (out.width < Infinity ? out.width : BOX_WIDTH) -
    columns.length -
    1;
  const widths = out.columnWidth > 0
    ? columns.map(() => out.columnWidth)
    : fitted(columns.map(() => Infinity), freeSpace);
  const box = (cells: readonly string[]) =>
    rowLines(cells, widths, out).map((line) => `|${line.join("|")}|\n`).join(
      "",
    );
  const rule = `+${widths.map((width) => "-".repeat(width)).join("+")}+\n`;
  const header = [rule, box(columns.map(({ name }) => printable(name))), rule];
  const print = (rows: readonly Row[]) =>
    out.text([...header.splice(0), ...rows.map(cellsOf).map(box)].join(""));
  return { print, end: () => print([]) };
}

/** Formats a list as ksqlDB's shell does. */
export function dashedList({ columns, rows }: Listing): string[] {
  const cells = [columns, ...rows].map((row) => row.map(printable));
  const widths = columns.map((_, index) =>
    cells.reduce((most, row) => Math.max(most, widthOf(row[index])), 0)
  );
  const [header, ...lines] = cells.map((row) =>
    ` ${rowLines(row, widths, { wraps: false })[0].join(" | ")} `
  );
  const rule = "-".repeat(widthOf(header));
  return [header, rule, ...lines, rule];
}
