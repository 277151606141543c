// Writes the rows of a Parquet table as JSON objects, straight from its columns.

import type {
  ColumnBatch,
  ColumnReader,
} from "../../processing/sql/parquet/parquet_file.ts";
import { jsonWriter, quoted } from "../../processing/values/json_text.ts";
import type { Field, SqlType } from "../../processing/values/sql_type.ts";
import { tokenOf, writeToken } from "../cli/formats/token.ts";
import { PrintBuffer } from "../cli/print_buffer.ts";

const [SPACE, QUOTE, BACKSLASH, CLOSE_OBJECT, ASCII_MAX] = [
  0x20,
  0x22,
  0x5c,
  0x7d,
  0x7f,
];
const [POINT, ZERO] = [0x2e, 0x30];
const OPTIONS = { timesAsText: true, marksUtc: true, keepsSpelling: true };

/** The result gives an object for each row of a batch. They are valid until its next call. */
export function parquetJson(
  columns: readonly Field[],
): (batch: ColumnBatch) => Uint8Array[] {
  const out = new PrintBuffer();
  const names = columns.map(({ name, spelling }, index) =>
    tokenOf(`${index === 0 ? "{" : ","}${quoted(spelling || name)}:`)
  );
  let lastReaders: ColumnBatch["readers"] | undefined, writers: (() => void)[];
  return ({ rowCount, readers, constants }) => {
    if (readers !== lastReaders) {
      lastReaders = readers;
      const byIndex = new Map(readers.map((reader) => [reader.index, reader]));
      writers = columns.map(({ type }, index) =>
        cellWriter(
          out,
          type,
          byIndex.get(index) ??
            { index, read: () => constants[index], textLeaf: null },
        )
      );
    }
    const ends = [out.sizeBytes = 0];
    for (let row = 0; row < rowCount; row++) {
      for (let column = 0; column < names.length; column++) {
        writeToken(out, names[column]);
        writers[column]();
      }
      if (names.length === 0) out.text("{");
      out.byte(CLOSE_OBJECT);
      ends.push(out.sizeBytes);
    }
    const { buffer } = out.view, rows: Uint8Array[] = [];
    for (let row = 0; row < rowCount; row++) {
      rows.push(new Uint8Array(buffer, ends[row], ends[row + 1] - ends[row]));
    }
    return rows;
  };
}

/** Writes the column's next value. */
function cellWriter(
  out: PrintBuffer,
  type: SqlType,
  { read, textLeaf }: ColumnReader,
): () => void {
  const textOf = jsonWriter(type, OPTIONS);
  if (textLeaf !== null) {
    const isOptional = textLeaf.path[1].element.repetition_type !== "REQUIRED";
    const use = (bytes: Uint8Array) => writePlainBytes(out, bytes);
    return () => {
      const value = isOptional && textLeaf.definitionLevel === 0
        ? read()
        : textLeaf.takeBytes(use);
      if (
        value === undefined ||
        value !== null && writePlainText(out, value as string)
      ) return;
      out.text(textOf(value));
    };
  }
  if (type.kind === "INT" || type.kind === "BIGINT") {
    return () => {
      const value = read(), number = Number(value);
      if (value !== null && Number.isSafeInteger(number)) out.decimal(number);
      else out.text(textOf(value));
    };
  }
  if (type.kind !== "DOUBLE") return () => out.text(textOf(read()));
  return () => {
    const value = read();
    if (value === null || !writeAmount(out, value as number)) {
      out.text(textOf(value));
    }
  };
}

/** Writes a positive number of at most two decimal places, as `doubleText` would. @returns Whether it is one. */
function writeAmount(out: PrintBuffer, value: number): boolean {
  const cents = Math.round(100 * value);
  if (!(cents > 0 && cents < 1e9) || cents / 100 !== value) return false;
  out.decimal(Math.floor(value));
  out.byte(POINT);
  out.byte(ZERO + Math.floor(cents % 100 / 10));
  if (cents % 10 > 0) out.byte(ZERO + cents % 10);
  return true;
}

/** Writes ASCII that needs no escape, in quotes. @returns Whether the bytes are such a text. */
function writePlainBytes(out: PrintBuffer, bytes: Uint8Array): boolean {
  const target = out.reserve(bytes.length + 2);
  let to = out.sizeBytes;
  target[to++] = QUOTE;
  for (let at = 0; at < bytes.length; at++) {
    if (!isPlain(target[to++] = bytes[at])) return false;
  }
  target[to++] = QUOTE;
  out.sizeBytes = to;
  return true;
}

/** As `writePlainBytes`. */
function writePlainText(out: PrintBuffer, text: string): boolean {
  const target = out.reserve(text.length + 2);
  let to = out.sizeBytes;
  target[to++] = QUOTE;
  for (let at = 0; at < text.length; at++) {
    if (!isPlain(target[to++] = text.charCodeAt(at))) return false;
  }
  target[to++] = QUOTE;
  out.sizeBytes = to;
  return true;
}

function isPlain(code: number): boolean {
  return code >= SPACE && code <= ASCII_MAX && code !== QUOTE &&
    code !== BACKSLASH;
}
