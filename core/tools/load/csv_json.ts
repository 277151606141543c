// Turns the rows of a CSV file into JSON objects. Names and text stay as they are.

import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { isoDateParts } from "../../platform/base/iso_date.ts";
import type { ReadChunk } from "../../platform/base/read_chunk.ts";
import type { TopicRecord } from "../../processing/sql/engine/record_reader.ts";
import { CsvCells } from "../../processing/sql/input/csv_cells.ts";
import { type CsvFile, openCsv } from "../../processing/sql/input/csv_file.ts";
import {
  columnNames,
  inferCsv,
  MISSING,
  withPoint,
} from "../../processing/sql/input/infer_csv.ts";
import { quoted } from "../../processing/values/json_text.ts";
import { isNumber } from "../../processing/values/sql_type.ts";
import type { CommandContext } from "../cli/command.ts";
import { printable } from "../cli/formats/rows.ts";
import { type Token, tokenOf, writeToken } from "../cli/formats/token.ts";
import { confirmHarms, type Harm } from "../cli/harm.ts";
import { PrintBuffer } from "../cli/print_buffer.ts";
import type { CellKind, RowOptions, Rows } from "./row_formats.ts";

const [SPACE, QUOTE, BACKSLASH, CLOSE_OBJECT] = [0x20, 0x22, 0x5c, 0x7d];
const NUMBER = /^\+?(-?)(0|[1-9]\d*|(?=\.))((?:\.\d+)?(?:[eE][+-]?\d+)?)$/;

/**
 * Reads the header and, unless a schema gives the types, all rows.
 *
 * @throws {RecordError}
 */
export async function csvRows(
  context: CommandContext,
  open: () => ReadChunk,
  name: string,
  options: RowOptions,
): Promise<(read: ReadChunk, isChecked: boolean) => Rows<TopicRecord>> {
  const note = (line: string) => context.note(`note: ${printable(line)}`);
  const file = await openCsv(
    open,
    name,
    options.delimiter,
    options.input === "tsv",
  );
  file.notes.forEach(note);
  const names = columnNames(file.header);
  const ofSchema = options.cellKinds;
  const kinds = ofSchema === undefined
    ? await inferredKinds(context, file, name, options)
    : names.map((name) => ofSchema.get(name) ?? "text");
  const writer = new CsvJson(file, names, kinds, ofSchema !== undefined);
  let owesNote = true;
  return (read, isChecked) => ({
    unit: "line",
    lists: file.rows(undefined, read),
    lineOf: ({ line }) => line!,
    toJson({ value, line }) {
      const json = writer.write(value!);
      if (json === null && owesNote && !isChecked) {
        owesNote = false;
        note(
          `${name}: rows with only empty cells are skipped (first: line ${line})`,
        );
      }
      return json;
    },
  });
}

async function inferredKinds(
  context: CommandContext,
  file: CsvFile,
  name: string,
  options: RowOptions,
): Promise<CellKind[]> {
  const { source, ambiguousCells, strayTexts, isHeaderData } = await inferCsv(
    name,
    file.header,
    file.rows,
    file.delimiter,
  );
  const found: Harm[] = [];
  if (isHeaderData) {
    found.push("take a row for the header");
    context.note(
      `warning: ${
        printable(name)
      }: the first line names the fields, but looks like a row; if it is one, add a header line`,
    );
  }
  for (const [index, stray] of strayTexts.entries()) {
    if (stray === null) continue;
    const column = printable(`column ${file.header[index].trim()}`);
    const first = printable(stray.first);
    if (stray.isOnlyOne) {
      found.push("send numbers as text");
      context.note(
        `warning: ${column} has only numbers, except ${first}; correct that cell, or remove a row of totals or units`,
      );
    } else {
      context.note(
        `note: ${column} stays text, because not all its cells are plain numbers (first: ${first})`,
      );
    }
  }
  await confirmHarms(
    context,
    options,
    { found, flag: "yes" },
    "nothing was sent",
  );
  return source.values.map(({ type }, index) => {
    if (ambiguousCells[index] === null) {
      return isNumber(type)
        ? "number"
        : type.kind === "BOOLEAN"
        ? "boolean"
        : "text";
    }
    context.note(printable(
      `note: column ${
        file.header[index]
      } stays text, because its point may separate thousands (first: ${
        ambiguousCells[index]
      })`,
    ));
    return "text";
  });
}

class CsvJson {
  readonly #cells: CsvCells;
  readonly #out = new PrintBuffer();
  /** Each with the comma before it, and its colon. */
  readonly #names: readonly Token[];

  /** @param omitsNulls For a schema, whose defaults then apply. */
  constructor(
    private readonly file: CsvFile,
    names: readonly string[],
    private readonly kinds: readonly CellKind[],
    private readonly omitsNulls: boolean,
  ) {
    this.#cells = new CsvCells(file.delimiter, file.header);
    this.#names = names.map((name) => tokenOf(`,${quoted(name)}:`));
  }

  /** @returns `null` for a row with only empty cells. @throws {RecordError} */
  write(row: Uint8Array): Uint8Array | null {
    const cells = this.#cells, out = this.#out, { kinds } = this;
    cells.open(row);
    if (cells.isEmpty) return null;
    out.sizeBytes = 0;
    for (let column = 0; column < kinds.length; column++) {
      const fieldStart = out.sizeBytes;
      writeToken(out, this.#names[column]);
      if (this.#writeCell(row, column)) continue;
      // A separator at the end of each line is no field.
      if (this.omitsNulls || this.file.header[column] === "") {
        out.sizeBytes = fieldStart;
      } else out.text("null");
    }
    if (out.sizeBytes === 0) return encodeUtf8("{}");
    out.byte(CLOSE_OBJECT);
    const json = out.reserve(0);
    // In place of the first comma.
    json[0] = 0x7b;
    return new Uint8Array(out.view.buffer, 0, out.sizeBytes);
  }

  /** @returns Whether the cell has a value. */
  #writeCell(row: Uint8Array, column: number): boolean {
    const cells = this.#cells, out = this.#out, kind = this.kinds[column];
    const start = cells.starts[column], end = cells.ends[column];
    if (start === end && kind !== "required text") return false;
    const target = out.reserve(end - start + 2);
    let to = out.sizeBytes;
    if (kind !== "text" && kind !== "required text") {
      if (kind === "boolean" || Number.isNaN(cells.number(column))) {
        return this.#writeScalar(cells.text(column).trim(), kind);
      }
      for (let at = start; at < end; at++) target[to++] = row[at];
    } else {
      target[to++] = QUOTE;
      for (let at = start; at < end; at++) {
        const byte = row[at];
        if (byte < SPACE || byte === QUOTE || byte === BACKSLASH) {
          out.text(quoted(cells.text(column)));
          return true;
        }
        target[to++] = byte;
      }
      target[to++] = QUOTE;
    }
    out.sizeBytes = to;
    return true;
  }

  /** A number keeps its digits. Other text is left for the schema to convert or reject. */
  #writeScalar(text: string, kind: CellKind): boolean {
    if (MISSING.test(text)) return false;
    const time = kind === "timestamp" ? isoDateParts(text) : null;
    // A time without a zone is in UTC, as for `--timestamp-field`.
    if (time?.minute !== undefined && time.zone === undefined) text += "Z";
    const number = kind !== "boolean" &&
      NUMBER.exec(withPoint(text, this.file.delimiter));
    this.#out.text(
      number && /\d/.test(text)
        ? `${number[1]}${number[2] || "0"}${number[3]}`
        : kind === "boolean" && /^(true|false)$/i.test(text)
        ? text.toLowerCase()
        : quoted(text),
    );
    return true;
  }
}
