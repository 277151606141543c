// The input of `produce`: standard input or files, as formatted text or JSON lines.

import {
  ByteScanner,
  type Line,
  partOf,
  type ReadChunk,
} from "../../core/tools/cli/formats/byte_scanner.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import {
  lineEndsOf,
  plainLineParser,
} from "../../core/tools/cli/formats/line_record.ts";
import type { InputRecord } from "../../core/tools/cli/formats/printed_record.ts";
import { recordFromJson } from "../../core/tools/cli/formats/record_json.ts";
import {
  type BytesForm,
  type FormatPart,
  parseRecordFormat,
} from "../../core/tools/cli/formats/record_format.ts";
import { recordReader } from "../../core/tools/cli/formats/record_reader.ts";
import { NO_HEADERS } from "../../core/platform/record/record.ts";
import { textStream } from "../../core/tools/cli/formats/text_stream.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { type File, HostError } from "../../core/platform/host/host.ts";
import { InputPlace } from "../../core/tools/cli/formats/input_place.ts";
import {
  LineReader,
  type RecordInputs,
} from "../../core/tools/cli/formats/line_reader.ts";
import {
  pipeChunks,
  stdinChunks,
} from "../../core/tools/records/input_chunks.ts";
import type { TopicLimit } from "../../core/tools/records/bulk_producer.ts";
import { inputLimit } from "../../core/tools/records/input_limit.ts";

export interface SourceOptions {
  readonly input: "text" | "ndjson" | "kcat";
  readonly format: string | undefined;
  /** Separates the key and the value in a line. */
  readonly separator: string | undefined;
  /** There is nothing to read: one record without value. */
  readonly isSingleTombstone: boolean;
  /** Only `\n` ends a line; `\r` and a byte order mark are data. */
  readonly isExact: boolean;
  /** `--tombstone` */
  readonly isEmptyNull: boolean;
  /** Each value is JSON for a schema, so a blank line cannot be one. */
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

/**
 * The sources that a command line names, opened one after another.
 *
 * @throws {UsageError} Immediately if the options conflict or the format cannot be used
 * for input; while reading, if a record is malformed.
 */
export function recordSources(
  context: CommandContext,
  files: readonly string[],
  options: SourceOptions,
): AsyncIterable<RecordSource> {
  const { input, separator, isSingleTombstone } = options;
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
  const sourceOf = input === "ndjson"
    ? jsonSources(options)
    : input === "kcat"
    ? kcatSources(format, options)
    : textSources(format, options);
  return isSingleTombstone ? single() : opened(context, files, sourceOf);
}

type OpenSource = (read: ReadChunk) => RecordInputs;

function jsonSources(
  { recordBytesMax, findTopicLimit }: SourceOptions,
): OpenSource {
  const limit = inputLimit(recordBytesMax, ["json"], findTopicLimit);
  return (read) =>
    new LineReader(new ByteScanner(textStream(read, "any"), limit), jsonLine);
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
    new LineReader(new ByteScanner(read, limit), (line) => {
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
  const lineEnds = options.isExact
    ? null
    : lineEndsOf(parts, options.format !== undefined);
  const open = (read: ReadChunk) => {
    const text = lineEnds === null ? read : textStream(read, lineEnds);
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

async function* single(): AsyncIterable<RecordSource> {
  let record: InputRecord | null = {
    key: null,
    value: null,
    headers: [],
  };
  yield await Promise.resolve({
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
  });
}

async function* opened(
  context: CommandContext,
  files: readonly string[],
  open: OpenSource,
): AsyncIterable<RecordSource> {
  const totalBytes = files.reduce(
    (sum, path) => sum + sizeOf(context, path),
    0,
  );
  let readBytes = 0;
  const shareRead = () => readBytes / totalBytes;
  for (const path of files.length === 0 ? ["-"] : files) {
    if (path === "-") {
      const records = open(stdinChunks(context));
      yield await Promise.resolve({ records, path: null, shareRead });
      continue;
    }
    const pipe = context.process.openPipe?.(path);
    if (pipe) {
      try {
        yield {
          records: open(pipeChunks(context, pipe.read)),
          path,
          shareRead: () => NaN,
        };
      } finally {
        pipe.close();
      }
      continue;
    }
    let file: File;
    try {
      file = context.host.disk.open(path, "read");
    } catch (error) {
      if (error instanceof HostError) throw new UsageError(error.message);
      throw error;
    }
    try {
      const records = open(fileChunks(file, (count) => readBytes += count));
      yield { records, path, shareRead };
    } finally {
      file.close();
    }
  }
}

function sizeOf({ host }: CommandContext, path: string): number {
  try {
    return path === "-" ? NaN : host.disk.stat(path)?.sizeBytes ?? NaN;
  } catch {
    return NaN; // Opening the file reports the reason.
  }
}

/** Each chunk costs several promises, and a larger one would leave the CPU's cache. */
const FILE_CHUNK_BYTES = 256 * 1024;

function fileChunks(
  file: File,
  onRead: (sizeBytes: number) => void,
): ReadChunk {
  const chunk = new Uint8Array(FILE_CHUNK_BYTES);
  let position = 0;
  return () => {
    const size = file.readAt(chunk, position);
    position += size;
    onRead(size);
    return Promise.resolve(size === 0 ? null : chunk.subarray(0, size));
  };
}

function jsonLine(line: Line, place: InputPlace): InputRecord | null {
  return recordFromJson(partOf(line, line.start), place);
}
