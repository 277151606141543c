// Prints records as they arrive, in any format.

import type { OutputFormat } from "../cli/args/flags.ts";
import type { Output } from "../cli/output.ts";
import type { PrintedRecord } from "../cli/formats/printed_record.ts";
import {
  jsonBytes,
  jsonRecordWriter,
  recordToJson,
} from "../cli/formats/record_json.ts";
import {
  recordWriter,
  terminalRecordWriter,
} from "../cli/formats/record_writer.ts";
import {
  cellText,
  printable,
  printableLines,
  type Row,
  toYaml,
} from "../cli/formats/rows.ts";
import { writeCsvBytes } from "../cli/formats/quoted_bytes.ts";
import { padded, widthOf } from "../cli/formats/text_width.ts";
import { undeclaredSchemaId } from "../../processing/schemas/framing.ts";
import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { FormulaGuard } from "../../platform/base/csv.ts";
import type { RecordDecoder } from "../registry/record_decoder.ts";

/** Prints records one by one; `end` completes the document. */
export interface RecordPrinter {
  /** Whether the output appears only with `end`, so that a failed read can leave none. */
  readonly isAtomic?: boolean;
  /** The memory of the records that it has not written yet. */
  heldBytes?(): number;
  /** Must not keep the record or its bytes. @returns What to wait for before the next record, if anything. */
  print(record: PrintedRecord): Promise<void> | void;
  end(): Promise<void>;
}

/** What a printer needs of standard output. */
export type PrinterOutput = Pick<
  Output,
  "buffer" | "isTerminal" | "sendIfFull" | "text" | "line"
>;

interface PrinterOptions {
  /** In CSV, also in a pipe. */
  readonly escapesControls?: boolean;
  readonly note?: (line: string) => void;
}

const LINE_FEED = 10;
const COMMA = 0x2c;
/** One long key does not widen all later rows beyond this, which fits a UUID. */
const GROWN_WIDTH_MAX = 36;

const COLUMNS = [
  { field: "topic", width: 0 },
  { field: "partition", width: 9 },
  { field: "offset", width: 12 },
  { field: "timestamp", width: 24 },
  { field: "key", width: 16 },
  { field: "value", width: 0 },
];

/** @throws {UsageError} If `format` is invalid. */
export function recordPrinter(
  out: PrinterOutput,
  output: OutputFormat | "text",
  format: string,
  options: PrinterOptions = {},
): RecordPrinter {
  switch (output) {
    case "text":
    case "name": {
      const write = (out.isTerminal ? terminalRecordWriter : recordWriter)(
        output === "name" ? "%t:%p:%o\\n" : format,
      );
      return printer((record) => {
        write(out.buffer, record);
        return out.sendIfFull();
      });
    }
    case "ndjson": {
      const write = jsonRecordWriter();
      return printer((record) => {
        write(out.buffer, record);
        out.buffer.byte(LINE_FEED);
        return out.sendIfFull();
      });
    }
    case "json":
      return jsonPrinter(out);
    case "yaml":
      return printer(async (record) =>
        await out.text(await toYaml([recordToJson(record)]))
      );
    case "csv":
      return csvPrinter(
        out,
        options,
        new FormulaGuard(options.note ?? (() => {})),
      );
    case "raw-csv":
      return csvPrinter(out, options, null);
    case "table":
    case "wide":
      return tablePrinter(out, output === "wide", options);
  }
}

/** Suggests `--decode` once, at the first record that it would decode. */
export function withDecodeHint(
  inner: RecordPrinter,
  note: (line: string) => void,
): RecordPrinter {
  let owesHint = true;
  return {
    ...inner,
    print(record) {
      if (owesHint && record.topic === "__consumer_offsets") {
        owesHint = false;
        note("note: --decode both prints this topic's keys and values as JSON");
      }
      const id = owesHint ? undeclaredSchemaId(record.value) : null;
      if (id !== null) {
        owesHint = false;
        note(
          `note: a value seems to begin with schema id ${id}; --decode auto prints it as JSON`,
        );
      }
      return inner.print(record);
    },
  };
}

/** Decodes each record before it is printed. */
export function withDecoder(
  inner: RecordPrinter,
  decoder: RecordDecoder | null,
): RecordPrinter {
  return decoder === null ? inner : {
    print(record) {
      const decoded = decoder.decode(record);
      return decoded instanceof Promise
        ? decoded.then((each) => inner.print(each))
        : inner.print(decoded);
    },
    end: () => inner.end(),
  };
}

function printer(print: RecordPrinter["print"]): RecordPrinter {
  return { print, end: () => Promise.resolve() };
}

function jsonPrinter(out: PrinterOutput): RecordPrinter {
  const write = jsonRecordWriter();
  let count = 0;
  return {
    print(record) {
      out.buffer.text(count++ === 0 ? "[\n  " : ",\n  ");
      write(out.buffer, record);
      return out.sendIfFull();
    },
    async end() {
      await out.line(count === 0 ? "[]" : "\n]");
    },
  };
}

/** By its first byte, whether a cell may be a formula: these begin its sign, or white space before it. */
const MAY_BE_FORMULA = new Uint8Array(256);
for (const start of "=+-@ \t\n\v\f\r\u00a0\u1680\u2000\u3000\ufeff") {
  MAY_BE_FORMULA[encodeUtf8(start)[0]] = 1;
}

function csvPrinter(
  out: PrinterOutput,
  { escapesControls }: PrinterOptions,
  formulas: FormulaGuard | null,
): RecordPrinter {
  const { buffer } = out;
  const guarded = (bytes: Uint8Array | null): Uint8Array | null => {
    if (
      bytes === null || formulas === null ||
      !escapesControls && MAY_BE_FORMULA[bytes[0]] !== 1
    ) return bytes;
    const text = jsonBytes(bytes);
    return typeof text === "string"
      ? encodeUtf8(
        formulas.escape(escapesControls ? printableLines(text) : text),
      )
      : bytes;
  };
  let head = `${COLUMNS.map(({ field }) => field).join(",")}\n`;
  let timeMs = -1, time = encodeUtf8(",,");
  return {
    print(record) {
      const { topic, partition, offset, key, value } = record;
      buffer.text(head);
      head = "";
      if (record.timestampMs !== timeMs) {
        timeMs = record.timestampMs;
        const text = isoTime(timeMs) ?? "";
        // A year after 9999 has a sign.
        time = encodeUtf8(
          `,${
            formulas !== null && text[0] === "+" ? formulas.escape(text) : text
          },`,
        );
      }
      // No character of a topic's name needs quotes.
      buffer.text(
        formulas !== null && topic[0] === "-" ? formulas.escape(topic) : topic,
      );
      buffer.byte(COMMA);
      buffer.decimal(partition);
      buffer.byte(COMMA);
      buffer.decimal(offset);
      buffer.bytes(time);
      writeCsvBytes(buffer, guarded(key));
      buffer.byte(COMMA);
      writeCsvBytes(buffer, guarded(value));
      buffer.byte(LINE_FEED);
      return out.sendIfFull();
    },
    end: () => out.text(head),
  };
}

/**
 * The rows to come are not known. A pipe gets fixed columns, which scripts rely on. On a terminal,
 * columns start narrow and grow with their cells.
 */
function tablePrinter(
  out: PrinterOutput,
  isWide: boolean,
  { note }: PrinterOptions,
): RecordPrinter {
  const { isTerminal } = out;
  const fields = COLUMNS.map(({ field }) => field);
  if (isWide && isTerminal) fields.splice(-1, 0, "headers");
  const headings = fields.map((field) =>
    isTerminal && field === "partition" ? "PART" : field.toUpperCase()
  );
  const widths = headings.map(({ length }, index) =>
    Math.max(length, isTerminal ? 0 : COLUMNS[index].width)
  );
  let hasHead = false, notesHeaders = isWide && !isTerminal;
  const line = (cells: readonly string[]) =>
    out.line(
      cells.map((cell, index) =>
        isTerminal ? padded(cell, widths[index]) : cell.padEnd(widths[index])
      ).join("  ")
        .trimEnd(),
    );
  const head = async () => {
    if (!hasHead) await line(headings);
    hasHead = true;
  };
  return {
    async print(record) {
      if (notesHeaders && record.headers.length > 0) {
        notesHeaders = false;
        note?.(
          "note: -o wide shows headers only on a terminal; -o ndjson always has them",
        );
      }
      const row = rowOf(record);
      const cells = fields.map((field) => printable(cellText(row[field])));
      widths[0] = Math.max(widths[0], cells[0].length);
      for (let index = 1; isTerminal && index < cells.length - 1; index++) {
        widths[index] = Math.max(
          widths[index],
          Math.min(widthOf(cells[index]), GROWN_WIDTH_MAX),
        );
      }
      await head();
      await line(cells);
    },
    end: head,
  };
}

function rowOf(record: PrintedRecord): Row {
  const { topic, partition, offset, key, value, headers } = recordToJson(
    record,
  );
  return {
    topic,
    partition,
    offset,
    timestamp: isoTime(record.timestampMs),
    key,
    value,
    headers: headers.length === 0
      ? null
      : headers.map(({ key, value }) => `${key}=${cellText(value)}`),
  };
}

function isoTime(timeMs: number): string | null {
  const time = new Date(timeMs);
  return timeMs < 0 || Number.isNaN(time.getTime()) ? null : time.toISOString();
}
