// Turns the rows of a CSV file into JSON objects. Names and text stay as they are.

import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { shortened } from "../../processing/schemas/errors.ts";
import { RecordError } from "../../processing/sql/formats/format.ts";
import { CsvCells } from "../../processing/sql/input/csv_cells.ts";
import type { CsvFile } from "../../processing/sql/input/csv_file.ts";
import {
  columnNames,
  MISSING,
  withPoint,
} from "../../processing/sql/input/infer_csv.ts";
import { quoted } from "../../processing/values/json_text.ts";
import { type Token, tokenOf, writeToken } from "../cli/formats/token.ts";
import { PrintBuffer } from "../cli/print_buffer.ts";
import type { CellRule } from "./row_formats.ts";

const [SPACE, QUOTE, BACKSLASH, CLOSE_OBJECT] = [0x20, 0x22, 0x5c, 0x7d];
const LETTER_N = 0x4e;
const NUMBER = /^\+?(-?)0*(0|[1-9]\d*|(?=\.))((?:\.\d+)?(?:[eE][+-]?\d+)?)$/;
/** As psql, pandas, Spark and MySQL write them. */
const [TRUE, FALSE] = [/^(true|t|1)$/i, /^(false|f|0)$/i];

export interface CsvJsonOptions {
  readonly ruleOf: (name: string) => CellRule;
  /** Whether `""` is an empty text, and not null. */
  readonly hasEmptyTexts: boolean;
  /** A schema converts or rejects the text in a column of numbers, such as a time. */
  readonly hasSchema: boolean;
}

export class CsvJson {
  readonly #cells: CsvCells;
  readonly #out = new PrintBuffer();
  /** Each with the comma before it, and its colon. */
  readonly #tokens: readonly Token[];
  readonly #names: readonly string[];
  readonly #rules: readonly CellRule[];

  constructor(
    private readonly file: CsvFile,
    private readonly options: CsvJsonOptions,
  ) {
    const { delimiter, header, isEscaped } = file;
    this.#cells = new CsvCells(delimiter, header, isEscaped);
    this.#names = columnNames(header);
    this.#tokens = this.#names.map((name) => tokenOf(`,${quoted(name)}:`));
    this.#rules = this.#names.map((name, column) => {
      const { kind, forNull } = options.ruleOf(name);
      // A separator at the end of each line is no field.
      return { kind, forNull: header[column] === "" ? "nothing" : forNull };
    });
  }

  /** @returns `null` for a row with only empty cells. @throws {RecordError} */
  write(row: Uint8Array): Uint8Array | null {
    const cells = this.#cells, out = this.#out, rules = this.#rules;
    cells.open(row);
    if (
      cells.isEmpty && !this.#hasEmptyText()
    ) return null;
    out.sizeBytes = 0;
    for (let column = 0; column < rules.length; column++) {
      const fieldStart = out.sizeBytes;
      writeToken(out, this.#tokens[column]);
      if (this.#writeCell(row, column)) continue;
      const { forNull } = rules[column];
      if (forNull === "null") out.text("null");
      else if (forNull === "nothing") out.sizeBytes = fieldStart;
      else if (forNull === "empty text" && !this.file.isEscaped) out.text('""');
      else {
        throw this.#error(
          column,
          `${
            JSON.stringify(cells.text(column))
          } is null, but the schema's field cannot be null; fill in the cell, or make the field optional`,
        );
      }
    }
    if (out.sizeBytes === 0) return encodeUtf8("{}");
    out.byte(CLOSE_OBJECT);
    const json = out.reserve(0);
    // In place of the first comma.
    json[0] = 0x7b;
    return new Uint8Array(out.view.buffer, 0, out.sizeBytes);
  }

  #hasEmptyText(): boolean {
    return this.#rules.some((_, column) => this.#isEmptyText(column));
  }

  /** For an empty cell. */
  #isEmptyText(column: number): boolean {
    return this.#rules[column].kind === "text" &&
      (this.file.isEscaped ||
        this.options.hasEmptyTexts && this.#cells.areQuoted[column] === 1);
  }

  /** @returns Whether the cell has a value. */
  #writeCell(row: Uint8Array, column: number): boolean {
    const cells = this.#cells, out = this.#out, { kind } = this.#rules[column];
    const start = cells.starts[column], end = cells.ends[column];
    if (start === end && !this.#isEmptyText(column)) return false;
    const target = out.reserve(end - start + 2);
    let to = out.sizeBytes;
    if (kind !== "text") {
      if (kind === "boolean" || Number.isNaN(cells.number(column))) {
        return this.#writeScalar(column);
      }
      for (let at = start; at < end; at++) target[to++] = row[at];
    } else {
      target[to++] = QUOTE;
      for (let at = start; at < end; at++) {
        const byte = row[at];
        if (byte < SPACE || byte === QUOTE || byte === BACKSLASH) {
          const isNull = this.file.isEscaped && end - start === 2 &&
            row[start] === BACKSLASH && row[start + 1] === LETTER_N;
          if (!isNull) out.text(quoted(cells.text(column)));
          return !isNull;
        }
        target[to++] = byte;
      }
      target[to++] = QUOTE;
    }
    out.sizeBytes = to;
    return true;
  }

  /** A number keeps its digits. */
  #writeScalar(column: number): boolean {
    const text = this.#cells.text(column).trim(),
      { kind } = this.#rules[column];
    if (MISSING.test(text)) return false;
    const json = kind === "boolean"
      ? booleanJson(text)
      : numberJson(withPoint(text, this.file.delimiter));
    if (json === null && !this.options.hasSchema) {
      throw this.#error(
        column,
        `expected a ${kind}, got ${
          JSON.stringify(shortened(text, 40))
        }; correct the cell, or its --column-type`,
      );
    }
    this.#out.text(json ?? quoted(text));
    return true;
  }

  #error(column: number, problem: string): RecordError {
    return new RecordError(`column ${this.#names[column]}: ${problem}`);
  }
}

function booleanJson(text: string): string | null {
  return TRUE.test(text) ? "true" : FALSE.test(text) ? "false" : null;
}

/** JSON has no NaN or infinity, so they become the texts that schemas accept and Parquet loads write. */
function numberJson(text: string): string | null {
  if (/^nan$/i.test(text)) return '"NaN"';
  const sign = /^\+?(-?)inf(inity)?$/i.exec(text)?.[1];
  if (sign !== undefined) return `"${sign}Infinity"`;
  const parts = /\d/.test(text) ? NUMBER.exec(text) : null;
  return parts && `${parts[1]}${parts[2] || "0"}${parts[3]}`;
}
