// The columns of a CSV file: names from its first line, types from those after it.

import { cellReader, delimited } from "../formats/delimited.ts";
import { type Format } from "../formats/format.ts";
import { CsvCells } from "./csv_cells.ts";
import { familiarRows } from "./familiar_rows.ts";
import { NumberPoints } from "./number_points.ts";
import { RUN_ROW_COUNT, type Runs } from "./text_rows.ts";
import type { TopicRecord } from "../engine/record_reader.ts";
import { ColumnNumbers, type StrayText } from "./inference_notes.ts";
import { integerType, widerNumber } from "./infer_columns.ts";
import { none } from "../formats/none.ts";
import { NEW_TOPIC, type Source } from "../plan/source.ts";
import {
  BIGINT,
  BOOLEAN,
  DATE_TEXT,
  DOUBLE,
  isNumber,
  type SqlType,
  STRING,
  TIME_TEXT,
  type Value,
} from "../../values/sql_type.ts";
import { looksLikeDate, looksLikeTimestamp } from "../../values/iso_time.ts";

export interface InferredCsv {
  readonly source: Source;
  /** Warnings for standard error. */
  readonly notes: readonly string[];
  /** For each column, its first number whose point may separate thousands, with its place. */
  readonly ambiguousCells: readonly (string | null)[];
  /** For each column, the text that keeps it from being a column of numbers. */
  readonly strayTexts: readonly (StrayText | null)[];
  /** For each column, whether any cell has a value. Without one, the type is STRING. */
  readonly haveValues: readonly boolean[];
  /** Whether the header looks like a row. */
  readonly isHeaderData: boolean;
}

/** The names in a header, made unique. */
export function columnNames(
  header: readonly string[],
  spell: (text: string) => string = (text) => text,
): string[] {
  const names = new Set<string>();
  for (const [index, cell] of header.entries()) {
    let name = spell(cell.trim()) || `COLUMN_${index + 1}`;
    while (names.has(name)) name += "_";
    names.add(name);
  }
  return [...names];
}

/**
 * @param read Reads the rows below the header.
 * @param isEscaped See `CsvCells`.
 */
export async function inferCsv(
  path: string,
  header: readonly string[],
  read: (runs: Runs) => AsyncIterable<readonly TopicRecord[]>,
  delimiter: string,
  isEscaped: boolean = false,
): Promise<InferredCsv> {
  const types = header.map((): SqlType | null => null);
  const numbers = header.map(() => new ColumnNumbers(path));
  const cells = new CsvCells(delimiter, header, isEscaped);
  const hasTimes = header.map(() => false);
  const hasDates = header.map(() => false);
  const points = header.map(() => new NumberPoints(path));
  // Files with decimal commas use another delimiter.
  const isPointUnclear = (index: number): boolean =>
    delimiter !== "," && !points[index].hasDecimalPoint;
  const empty = { count: 0, line: 0 };
  const add = (record: TopicRecord) => {
    if (cells.split(record.value!) !== types.length) return;
    if (types.length > 1 && cells.isEmpty && empty.count++ === 0) {
      empty.line = record.line!;
    }
    for (let index = 0; index < types.length; index++) {
      const known = types[index];
      if (known === STRING && numbers[index].isText) continue;
      if (!Number.isNaN(cells.number(index))) {
        types[index] = widened(known, cells.hasPoint ? DOUBLE : BIGINT);
        numbers[index].numberCount++;
        if (cells.hasPoint && isPointUnclear(index)) {
          points[index].add(cells.text(index), record.line!);
        }
        continue;
      }
      const text = cells.text(index).trim();
      const type = cellType(text, delimiter);
      if (type === null) continue;
      if (type === DOUBLE && isPointUnclear(index)) {
        points[index].add(text, record.line!);
      }
      if (type === BOOLEAN || type === STRING && !INTEGER.test(text)) {
        numbers[index].addText(text, record);
        hasTimes[index] ||= looksLikeTimestamp(text);
        hasDates[index] ||= looksLikeDate(text);
      } else numbers[index].add(text, record);
      types[index] = widened(types[index], type);
    }
  };
  const runs: Runs = {
    pattern: null,
    onRun: () =>
      types.forEach((type, index) => {
        if (type && isNumber(type)) numbers[index].numberCount += RUN_ROW_COUNT;
      }),
  };
  for await (const list of read(runs)) {
    list.forEach(add);
    const isUndecided = types.some((type, index) =>
      type === STRING && !numbers[index].isText ||
      type === DOUBLE && isPointUnclear(index)
    );
    runs.pattern = isUndecided ? null : familiarRows(types, delimiter);
  }
  const hasDecimalCommas = points.some((each, index) =>
    each.hasDecimalComma && types[index] === DOUBLE
  );
  const ambiguousCells = points.map((each, index) =>
    types[index] === DOUBLE && (hasDecimalCommas || delimiter === ";")
      ? each.ambiguousCell
      : null
  );
  const values = columnNames(
    header,
    (text) => /^[A-Za-z_][A-Za-z0-9_]*$/.test(text) ? text.toUpperCase() : text,
  ).map((name, index) => {
    if (hasDecimalCommas && ambiguousCells[index] !== null) {
      return { name, type: STRING };
    }
    if (hasTimes[index]) return { name, type: TIME_TEXT };
    return { name, type: hasDates[index] ? DATE_TEXT : types[index] ?? STRING };
  });
  const isHeaderData = isData(header, types, delimiter);
  const source: Source = {
    name: path,
    what: "STREAM",
    topic: path,
    keys: [],
    values,
    headers: [],
    key: { format: none, isBare: true, delimiter: "," },
    value: { format: csvFormat(header), isBare: false, delimiter },
    time: null,
    window: null,
    isReadOnly: true,
    isQueried: false,
    newTopic: NEW_TOPIC,
  };
  return {
    source,
    ambiguousCells,
    strayTexts: numbers.map((each) => each.strayText),
    haveValues: types.map((type) => type !== null),
    isHeaderData,
    notes: [
      ...isHeaderData
        ? [
          `${path}: the first line is used as column names, but it looks like a row; if it is one, add a header line`,
        ]
        : [],
      ...values.flatMap(({ name, type }, index) =>
        ambiguousCells[index] === null
          ? numbers[index].notes(name, type)
          : [ambiguityNote(name, type, ambiguousCells[index])]
      ),
      ...empty.count === 0 ? [] : [
        `${path}: ${empty.count} row(s) have only empty cells and are read as NULLs (first: line ${empty.line})`,
      ],
    ],
  };
}

function ambiguityNote(name: string, type: SqlType, cell: string): string {
  return type === STRING
    ? `column ${name} is read as STRING, because the file has decimal commas and a point may separate thousands (first: ${cell}); REPLACE the separators, then CAST the column`
    : `column ${name} is read with decimal points (first: ${cell}); if they separate thousands, remove them from the file`;
}

/**
 * Whether the header continues the columns of numbers and booleans: it has such a value or a null
 * above each, or such a value in its first cell. Other numbers may be names, as in `id,2026,2027`.
 */
function isData(
  header: readonly string[],
  types: readonly (SqlType | null)[],
  delimiter: string,
): boolean {
  /** `null` if a column shows nothing. */
  const fits = types.map((type, index) => {
    const cell = header[index].trim(), own = cellType(cell, delimiter);
    if (type === null || type === STRING || own === null) return null;
    return type === BOOLEAN
      ? own === BOOLEAN
      : isNumber(own) || /^\d+$/.test(cell);
  });
  return fits[0] === true || fits.includes(true) && !fits.includes(false);
}

/** Numbers with leading zeros are codes, not integers. */
const INTEGER = /^-?(0|[1-9]\d*)$/;

/** In a column of numbers or booleans, these mean NULL. */
export const MISSING = /^(#?N\/A|NA|NULL|None|\\N|-|)$/i;

/**
 * Rewrites a number with a decimal comma, thousands separators or a typographic minus sign.
 * Where commas do not separate cells, `1,5` is a number. `1,234` is ambiguous, and stays text.
 */
export function withPoint(cell: string, delimiter: string): string {
  const text = cell.replace(/^\u2212/, "-");
  if (/^-?[1-9]\d{0,2}([,'\u00a0\u202f]\d{3})+\.\d+$/.test(text)) {
    return text.replaceAll(/[^-\d.]/g, "");
  }
  const hasDecimalComma =
    /^-?[1-9]\d{0,2}([.\u00a0\u202f]\d{3})+,\d+$/.test(text) ||
    delimiter !== "," && /^-?(0,\d+|\d+,(\d\d?|\d{4,}))$/.test(text);
  return hasDecimalComma
    ? text.replaceAll(/[^-\d,]/g, "").replace(",", ".")
    : text;
}

/** The type of a trimmed cell; `null` for a missing value. */
function cellType(cell: string, delimiter: string): SqlType | null {
  const text = withPoint(cell, delimiter);
  if (INTEGER.test(text)) return integerType(text);
  if (MISSING.test(text)) return null;
  if (
    /^[+-]?((0|[1-9]\d*)(\.\d+)?|\.\d+)([eE][+-]?\d+)?$/.test(text) &&
    !/^\+\d+$/.test(text) &&
    // A code such as 123e456 is beyond any double.
    Number.isFinite(Number(text))
  ) return DOUBLE;
  return /^(true|false)$/i.test(text) ? BOOLEAN : STRING;
}

/** A type for a column's earlier cells and one more. */
function widened(known: SqlType | null, type: SqlType): SqlType {
  if (known === null || known === type) return type;
  return isNumber(known) && isNumber(type) ? widerNumber(known, type) : STRING;
}

const csvFormat = (header: readonly string[]): Format => ({
  ...delimited,
  reader(columns, { delimiter }) {
    const cells = new CsvCells(delimiter, header);
    const reads = columns.map(({ name, type }, column): () => Value => {
      const read = cellReader(name, type);
      if (type.kind === "STRING") return () => read(cells.text(column));
      const parse = () => {
        const text = cells.text(column).trim();
        return MISSING.test(text) ? null : read(withPoint(text, delimiter));
      };
      if (type.kind !== "BIGINT" && type.kind !== "DOUBLE") return parse;
      const isDouble = type.kind === "DOUBLE";
      return () => {
        const number = cells.number(column);
        if (Number.isNaN(number)) return parse();
        return isDouble ? number : cells.hasPoint ? parse() : BigInt(number);
      };
    });
    return {
      open: (bytes) => cells.open(bytes),
      read: (column) => reads[column](),
    };
  },
});
