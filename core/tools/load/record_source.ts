// The input of `produce`: standard input or files, as formatted text, JSON records or rows.

import {
  ByteScanner,
  type Line,
  partOf,
  type ReadChunk,
} from "../cli/formats/byte_scanner.ts";
import type { CommandContext } from "../cli/command.ts";
import { lineEndsOf, plainLineParser } from "../cli/formats/line_record.ts";
import type { InputRecord } from "../cli/formats/printed_record.ts";
import { recordFromJson } from "../cli/formats/record_json.ts";
import {
  type BytesForm,
  type FormatPart,
  parseRecordFormat,
} from "../cli/formats/record_format.ts";
import { recordReader } from "../cli/formats/record_reader.ts";
import { CompressError } from "../../platform/compress/compress_error.ts";
import { unpacked } from "../../platform/compress/gunzip_chunks.ts";
import { NO_HEADERS } from "../../platform/record/record.ts";
import { textStream, withoutBinaryFile } from "../cli/formats/text_stream.ts";
import { UsageError } from "../cli/usage_error.ts";
import { InputPlace } from "../cli/formats/input_place.ts";
import { LineReader, type RecordInputs } from "../cli/formats/line_reader.ts";
import type { TopicLimit } from "../records/bulk_producer.ts";
import { inputLimit } from "../records/input_limit.ts";
import { InputFile } from "./input_files.ts";
import { OwnExports } from "./own_exports.ts";
import type { RecordEncoder } from "./record_encoder.ts";
import {
  isRowFormat,
  ROW_FORMATS,
  type RowFormat,
  type RowOptions,
} from "./row_formats.ts";
import type { ReadRows } from "./row_sources.ts";

export interface SourceOptions
  extends Omit<RowOptions, "input" | "ruleOf" | "keyForm" | "isRejected"> {
  readonly input: "text" | "ndjson" | "kcat" | RowFormat;
  /** The Protobuf message of the values. */
  readonly message: string | undefined;
  readonly format: string | undefined;
  /** Separates the key and the value in a line. */
  readonly separator: string | undefined;
  /** There is nothing to read: one record without value. */
  readonly isSingleTombstone: boolean;
  /** Only `\n` ends a line; `\r` and a byte order mark are data. */
  readonly isExact: boolean;
  /** `--tombstone` */
  readonly isEmptyNull: boolean;
  /** Keys or values are converted, as JSON is for a schema, so a blank line cannot be a record. */
  readonly isEncoded: boolean;
  /** `max.request.size`: no record can be larger. */
  readonly recordBytesMax: number;
  /** See `inputLimit`. */
  readonly findTopicLimit: () => Promise<TopicLimit | null>;
}

export interface RecordSource {
  readonly records: RecordInputs;
  /** The file; `null` for standard input. */
  readonly path: string | null;
  /** How much of all files has been read, from 0 to 1; `NaN` if their size is unknown. */
  readonly shareRead: () => number;
}

/** The sources that a command line names. */
export class RecordSources {
  readonly #context: CommandContext;
  readonly #options: SourceOptions;
  readonly #cleanup = new DisposableStack();
  readonly #files: readonly InputFile[];
  /** `null` for a format of rows. */
  readonly #openLines: OpenSource | null;
  #rows: ReadRows | null = null;
  readonly #exports: OwnExports;
  readonly #checked = new Set<InputFile>();
  encoder: RecordEncoder | null = null;

  /** @throws {UsageError} If the options conflict, or the format cannot be used for input. */
  constructor(
    context: CommandContext,
    paths: readonly string[],
    options: SourceOptions,
  ) {
    this.#context = context;
    this.#options = options;
    checkRowOptions(options);
    this.#exports = new OwnExports(context, paths, options, this.#cleanup);
    this.#openLines = isRowFormat(options.input) ? null : lineSources(options);
    this.#files = (paths.length === 0 ? ["-"] : paths).map((path) =>
      this.#cleanup.use(new InputFile(context, path, this.mayCheck))
    );
  }

  /** Whether the input has a structure that can be wrong. */
  get mayCheck(): boolean {
    const { input, isEncoded, isSingleTombstone } = this.#options;
    return !isSingleTombstone &&
      (isEncoded || input !== "text" && input !== "kcat");
  }

  /** The sources that can be read twice. */
  async *toCheck(): AsyncIterable<RecordSource> {
    // This saves a pipe of CSV or Parquet in a file.
    await this.#openRows();
    for (const file of this.#files) {
      if (file.isPipe) continue;
      yield await this.#source(file, () => NaN);
      this.#checked.add(file);
      file.release();
    }
  }

  /** All sources, opened one after another. A malformed record throws a `UsageError`. */
  async *all(): AsyncIterable<RecordSource> {
    if (this.#options.isSingleTombstone) return yield single();
    const sizes = this.#files.map(({ sizeBytes }) => sizeBytes);
    const totalBytes = sizes.reduce((sum, size) => sum + size, 0);
    let doneBytes = 0;
    for (const [index, file] of this.#files.entries()) {
      yield await this.#source(
        file,
        () => (doneBytes + file.positionBytes) / totalBytes,
      );
      doneBytes += sizes[index];
      file.release();
    }
  }

  [Symbol.dispose](): void {
    this.#cleanup.dispose();
  }

  async #source(
    file: InputFile,
    shareRead: () => number,
  ): Promise<RecordSource> {
    const rows = await this.#openRows();
    const records = await this.#exports.recordsOf(
      file,
      () =>
        rows?.(file, this.#checked.has(file)) ??
          this.#openLines!(file.chunks()),
    );
    return {
      records: this.encoder?.encoded(records) ?? records,
      path: file.path,
      shareRead,
    };
  }

  async #openRows(): Promise<ReadRows | null> {
    const { input } = this.#options;
    if (!isRowFormat(input) || this.#rows !== null) return this.#rows;
    const { openRows } = await import("./row_sources.ts");
    const { encoder } = this;
    const key = encoder?.schemaOf("key") ?? null;
    const value = encoder?.schemaOf("value") ?? null;
    const fields = key || value ? await import("./schema_fields.ts") : null;
    return this.#rows = await openRows(this.#context, this.#files, {
      ...this.#options,
      input,
      keyForm: encoder?.contentOf("key")?.type === "json" ? "json" : "plain",
      ...fields?.rowRulesOf(key, value, this.#options),
    }, this.#cleanup);
  }
}

function checkRowOptions(options: SourceOptions): void {
  const { input } = options;
  if (options.delimiter !== undefined && input !== "csv" && input !== "tsv") {
    throw new UsageError(
      "--delimiter needs -i csv; -k separates a key from its value",
    );
  }
  if (
    input !== "csv" && input !== "tsv" &&
    ((options.columnNames ?? options.escapes) !== undefined ||
      options.columnTypes.size > 0)
  ) {
    throw new UsageError(
      "--columns, --column-type and --escapes need -i csv or -i tsv",
    );
  }
  if (isRowFormat(input)) {
    if (
      (options.format ?? options.separator) === undefined && !options.isExact &&
      !options.isEmptyNull
    ) return;
    throw new UsageError(
      `-i ${input} sends each row as a value: omit --format, -k, -Z and --exact; --key-field names the key`,
    );
  }
  for (const flag of ["key-field", "timestamp-field"] as const) {
    if (options[flag] === undefined) continue;
    throw new UsageError(
      `--${flag} needs the format of the rows: add -i with one of ${
        ROW_FORMATS.join(", ")
      }`,
    );
  }
}

function lineSources(options: SourceOptions): OpenSource {
  const { input, separator } = options;
  if (input === "ndjson" && (options.format ?? separator) !== undefined) {
    throw new UsageError(
      "-i ndjson defines the whole record: omit --format and -k",
    );
  }
  if (options.format !== undefined && separator !== undefined) {
    throw new UsageError("--format and -k are mutually exclusive");
  }
  if (input === "kcat" && options.format !== undefined) {
    throw new UsageError("-i kcat and --format are mutually exclusive");
  }
  if (separator === "") throw new UsageError("-k: expected a separator");
  const format = options.format ??
    (separator === undefined ? "%v\\n" : `%k${escaped(separator)}%v\\n`);
  return input === "ndjson"
    ? jsonSources(options)
    : input === "kcat"
    ? kcatSources(format, options)
    : textSources(format, options);
}

type OpenSource = (read: ReadChunk) => RecordInputs;

function jsonSources(
  { recordBytesMax, findTopicLimit }: SourceOptions,
): OpenSource {
  const limit = inputLimit(recordBytesMax, ["json"], findTopicLimit);
  return (read) =>
    new LineReader(
      new ByteScanner(textStream(unpackedRecords(read), "any"), limit),
      jsonLine,
    );
}

function kcatSources(format: string, options: SourceOptions): OpenSource {
  const { recordBytesMax, findTopicLimit, isEmptyNull } = options;
  const parts = parseRecordFormat(format), parse = plainLineParser(parts);
  if (parse === null) throw new UsageError("-k: expected a separator");
  const limit = inputLimit(
    recordBytesMax,
    parts.flatMap(formsOf),
    findTopicLimit,
  );
  return (read) =>
    new LineReader(new ByteScanner(withoutBinaryFile(read), limit), (line) => {
      if (line.start === line.end) return null;
      const record = parse(line) ??
        { key: null, value: partOf(line, line.start), headers: NO_HEADERS };
      return isEmptyNull && record.key?.length === 0
        ? { ...record, key: null }
        : record;
    });
}

function textSources(format: string, options: SourceOptions): OpenSource {
  const parts = parseRecordFormat(format);
  const limit = inputLimit(
    options.recordBytesMax,
    parts.flatMap(formsOf),
    options.findTopicLimit,
  );
  const lineEnds = lineEndsOf(parts, options.format !== undefined);
  const open = (read: ReadChunk) => {
    const lines = lineEnds === null ? read : withoutBinaryFile(read);
    const text = lineEnds === null || options.isExact
      ? lines
      : textStream(lines, lineEnds);
    return recordReader(format, new ByteScanner(text, limit), {
      skipsBlankLines: options.separator !== undefined ||
        options.isEncoded && !options.isEmptyNull,
      firstLineHint: options.separator === undefined
        ? ""
        : "; -k names the separator between key and value, and --key sets one key for all records",
    });
  };
  // Rejects an invalid format before anything is sent.
  open(() => Promise.resolve(null));
  return open;
}

function formsOf(part: FormatPart): BytesForm[] {
  if (part.kind === "headers") return part.parts.flatMap(formsOf);
  return part.kind === "bytes" ? [part.form] : [];
}

/** Turns a literal text into a format; `\\t` and other format escapes still apply. */
function escaped(separator: string): string {
  return separator.replaceAll("%", "%%");
}

function single(): RecordSource {
  let record: InputRecord | null = {
    key: null,
    value: null,
    headers: [],
  };
  return {
    path: null,
    shareRead: () => NaN,
    records: {
      place: new InputPlace("tombstone"),
      next: () => {
        const given = record;
        record = null;
        return given;
      },
    },
  };
}

/** A dump is often compressed. */
function unpackedRecords(read: ReadChunk): ReadChunk {
  const text = withoutBinaryFile(unpacked(read));
  return () =>
    text().catch((error) => {
      throw error instanceof CompressError
        ? new UsageError(error.message)
        : error;
    });
}

function jsonLine(line: Line, place: InputPlace): InputRecord | null {
  return recordFromJson(partOf(line, line.start), place);
}
