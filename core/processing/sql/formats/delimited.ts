// DELIMITED: columns as comma-separated values, quoted as Apache Commons CSV does it.

import { csvField, splitCsvLine } from "../../../platform/base/csv.ts";
import { decodeUtf8 } from "../../../platform/base/bytes.ts";
import { castTo } from "../../values/cast.ts";
import { textOf } from "../../values/java_text.ts";
import {
  isScalar,
  isTime,
  type SqlType,
  STRING,
  typeText,
  type Value,
} from "../../values/sql_type.ts";
import { textBytes } from "../../values/text_bytes.ts";
import { type Format, RecordError } from "./format.ts";

export const delimited: Format = {
  name: "DELIMITED",
  forKeys: true,
  forValues: true,
  wraps: "never",
  whyNot(columns) {
    const bad = columns.find(({ type }) => !isScalar(type));
    return bad === undefined
      ? null
      : `${bad.name} is ${typeText(bad.type)}, which DELIMITED cannot hold`;
  },
  reader(columns, { delimiter }) {
    const reads = columns.map(({ name, type }) => cellReader(name, type));
    let cells: readonly string[] = [];
    return {
      open(bytes) {
        cells = cellsOf(decodeUtf8(bytes), delimiter);
        if (cells.length !== columns.length) {
          throw new RecordError(
            `${cells.length} values for ${columns.length} columns`,
          );
        }
      },
      read: (column) => reads[column](cells[column]),
    };
  },
  writer(columns, { delimiter }) {
    const texts = columns.map(({ type }) => cellWriter(type));
    return (row) => {
      let line = "";
      for (let index = 0; index < texts.length; index++) {
        const value = row[index];
        if (index > 0) line += delimiter;
        if (value === null) continue;
        line += quotedCell(texts[index](value), delimiter, index === 0);
      }
      return textBytes(line);
    };
  },
};

export function cellReader(
  name: string,
  type: SqlType,
): (cell: string) => Value {
  if (type.kind === "STRING") return (cell) => cell === "" ? null : cell;
  // Times are numbers in all formats.
  const read = isTime(type)
    ? (cell: string) => /^-?\d{1,16}$/.test(cell) ? Number(cell) : null
    : castTo(STRING, type)!;
  return (cell) => {
    const text = cell.trim();
    if (text === "") return null;
    const value = read(text);
    if (value === null) {
      throw new RecordError(
        `${name}: ${JSON.stringify(text.slice(0, 60))} is no ${typeText(type)}`,
      );
    }
    return value;
  };
}

function cellWriter(type: SqlType): (value: Value) => string {
  return isTime(type) ? String : textOf(type);
}

/** The values of one line. */
export function cellsOf(line: string, delimiter: string): string[] {
  const cells = splitCsvLine(line, delimiter);
  if (cells === null) throw new RecordError("a quote without its pair");
  return cells;
}

/**
 * A value is quoted if it contains the delimiter, a quote or a line break, begins with a
 * character up to `#`, or ends in a space. In the first column, it is also quoted unless
 * it begins with a letter or digit.
 */
function quotedCell(
  text: string,
  delimiter: string,
  isFirst: boolean,
): string {
  const needsQuotes = text === ""
    ? isFirst
    : text.includes(delimiter) || /["\r\n]/.test(text) || text[0] <= "#" ||
      text[text.length - 1] <= " " ||
      isFirst && !/^[0-9A-Za-z]/.test(text);
  return csvField(text, needsQuotes);
}
