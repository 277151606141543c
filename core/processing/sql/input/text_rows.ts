// Splits a text file into rows: lines, CSV rows, or the objects of a JSON array.

import {
  decodeLatin1,
  decodeUtf8Lossy,
  encodeUtf8,
} from "../../../platform/base/bytes.ts";
import {
  checkUtf8,
  EncodingError,
  utf8Chunks,
} from "../../../platform/base/decode_text.ts";
import { binaryKindOf } from "../../../platform/base/file_signature.ts";
import { byHead, type ReadChunk } from "../../../platform/base/read_chunk.ts";
import { MIB } from "../../../platform/base/units.ts";
import { CompressError } from "../../../platform/compress/compress_error.ts";
import { unpacked } from "../../../platform/compress/gunzip_chunks.ts";
import type { TopicRecord } from "../engine/record_reader.ts";
import { RecordError } from "../formats/format.ts";

const { Buffer } = process.getBuiltinModule("node:buffer");

/** Longer lists would survive minor garbage collections. */
const LIST_LENGTH_MAX = 2048;
export const SAMPLE_BYTES_MAX = MIB;
const NO_HEADERS: TopicRecord["headers"] = [];
const [LF, CR, SPACE, QUOTE] = [10, 13, 32, 34];
const [OPEN_ARRAY, CLOSE_ARRAY] = [0x5b, 0x5d];

/** The longest row. A reader holds a row many times over, as bytes, as text and as objects. */
export interface RowLimit {
  readonly sizeBytes: number;
  /** How to raise it, for the error. */
  readonly advice?: string;
}

const ROW_LIMIT: RowLimit = { sizeBytes: 16 * MIB };

/** A file cannot be read from some line on. */
export class FileError extends RecordError {
  /** The message without the file's name. */
  readonly problem: string;

  /** @param line `null` if the error is about the whole file. */
  constructor(path: string, line: number | null, reason: string) {
    const problem = line === null ? reason : `line ${line}: ${reason}`;
    super(`${path}${line === null ? ":" : ""} ${problem}`);
    this.problem = problem;
  }
}

/** A file's text as UTF-8, which `textRows` checks. */
function textChunks(read: ReadChunk, path: string): ReadChunk {
  const text = byHead(unpacked(read), (head, whole) => {
    const kind = binaryKindOf(head);
    if (kind === null) return utf8Chunks(whole);
    throw new FileError(
      path,
      null,
      `it is a binary or compressed file (${kind}); kq reads CSV and JSON, also with gzip, and Parquet`,
    );
  });
  return () =>
    text().catch((error) => {
      throw withFileName(error, path);
    });
}

function withFileName(error: unknown, path: string): unknown {
  if (error instanceof EncodingError) {
    return new FileError(path, error.line, error.message);
  }
  return error instanceof CompressError
    ? new FileError(path, null, error.message)
    : error;
}

/** The start of a file, with a character for each byte of its UTF-8. */
export async function firstText(
  file: ReadChunk,
  path: string,
): Promise<string> {
  const chunk = await textChunks(file, path)();
  return chunk === null ? "" : decodeLatin1(chunk.subarray(0, 64 * 1024));
}

/** The first lines of a file that are not empty: at most `count`. If they are long, the sample ends early, even inside a line. */
export async function firstLines(
  file: ReadChunk,
  path: string,
  count: number,
  limit?: RowLimit,
): Promise<{ lines: string[]; isWhole: boolean }> {
  const lines: string[] = [];
  let sizeBytes = 0;
  for await (const list of textRows(file, path, lineEnd, 0, undefined, limit)) {
    for (const { value } of list) {
      sizeBytes += value!.length;
      if (
        lines.push(decodeUtf8Lossy(value!.subarray(0, SAMPLE_BYTES_MAX))) ===
          count || sizeBytes > SAMPLE_BYTES_MAX
      ) {
        return { lines, isWhole: false };
      }
    }
  }
  return { lines, isWhole: true };
}

/** The end of the row that starts here; -1 if the bytes end inside quotes or braces. */
export type RowEnd = (bytes: Uint8Array, start: number) => number;

export const lineEnd: RowEnd = (bytes, at) => {
  while (at < bytes.length && bytes[at] !== LF && bytes[at] !== CR) at++;
  return at;
};

/** A quote counts only at the start of a cell. */
export function csvRowEnd(delimiter: string): RowEnd {
  const code = delimiter.charCodeAt(0);
  return (bytes, start) => {
    let at = start;
    for (; at < bytes.length && bytes[at] !== LF && bytes[at] !== CR; at++) {
      if (bytes[at] !== QUOTE || at > start && bytes[at - 1] !== code) continue;
      do {
        at = bytes.indexOf(QUOTE, at + 1);
        if (at < 0) return -1;
      } while (bytes[at + 1] === QUOTE && ++at);
    }
    return at;
  };
}

export const objectEnd: RowEnd = (bytes, start) => {
  if (bytes[start] !== 0x7b) return lineEnd(bytes, start);
  for (let at = start, depth = 0; at < bytes.length; at++) {
    if (bytes[at] === QUOTE) {
      for (at++; at < bytes.length && bytes[at] !== QUOTE; at++) {
        if (bytes[at] === 0x5c) at++;
      }
    } else if (bytes[at] === 0x7b) depth++;
    else if (bytes[at] === 0x7d && --depth === 0) return at + 1;
  }
  return -1;
};

export const RUN_ROW_COUNT = 64;

/** Lets a reader pass over runs of `RUN_ROW_COUNT` lines, for which it gets no records. */
export interface Runs {
  /** Sticky; matches from the end of the previous row to the end of a run. */
  pattern: RegExp | null;
  onRun(): void;
}

/**
 * The rows that are not empty, without the first `skippedCount`. Each is valid UTF-8.
 *
 * @param file Its bytes, which may be gzipped, and may be UTF-16.
 * @throws {FileError}
 */
export async function* textRows(
  file: ReadChunk,
  path: string,
  rowEnd: RowEnd,
  skippedCount = 0,
  runs?: Runs,
  limit: RowLimit = ROW_LIMIT,
): AsyncGenerator<TopicRecord[]> {
  const read = textChunks(file, path);
  const splitter = new RowSplitter(path, rowEnd, -skippedCount, limit, runs);
  for (let rest: Uint8Array = new Uint8Array(0);;) {
    const { bytes, isLast } = await extended(rest, read, limit);
    splitter.checkText(isLast ? bytes : withoutPartialCharacter(bytes));
    // As Latin-1 text, the chunk can be searched natively, and its indexes stay the same.
    const text = Buffer.from(bytes.buffer, 0, bytes.length).toString("latin1");
    let end = 0;
    while (true) {
      const records: TopicRecord[] = [];
      end = splitter.split({ bytes, text, isLast }, end, records);
      if (records.length === 0) break;
      yield records;
    }
    rest = bytes.subarray(end);
    splitter.checkRest(rest, isLast);
    if (isLast) return;
  }
}

/** Appends a chunk to an incomplete row, in new memory. A long row doubles, so that it is searched only a few times. */
async function extended(
  rest: Uint8Array,
  read: ReadChunk,
  limit: RowLimit,
): Promise<{ bytes: Uint8Array; isLast: boolean }> {
  const wantedBytes = rest.length > MIB / 4
    ? Math.min(2 * rest.length, limit.sizeBytes)
    : 0;
  let [bytes, size] = [rest, rest.length];
  do {
    const chunk = await read();
    if (chunk === null) return { bytes: bytes.slice(0, size), isLast: true };
    if (bytes === rest || size + chunk.length > bytes.length) {
      const grown = new Uint8Array(Math.max(size, wantedBytes) + chunk.length);
      grown.set(bytes.subarray(0, size));
      bytes = grown;
    }
    bytes.set(chunk, size);
    size += chunk.length;
  } while (size < wantedBytes);
  return { bytes: bytes.subarray(0, size), isLast: false };
}

/** Ends after the last ASCII byte. */
function withoutPartialCharacter(bytes: Uint8Array): Uint8Array {
  return bytes.subarray(0, bytes.findLastIndex((byte) => byte < 0x80) + 1);
}

const BETWEEN_OBJECTS = encodeUtf8(" \t,[]");

interface Chunk {
  readonly bytes: Uint8Array;
  readonly text: string;
  readonly isLast: boolean;
}

class RowSplitter {
  #line = 1;
  /** The offset from which the next run is tried. */
  #runOffset = 0;
  #openArrayCount = 0;

  /** @param offset Of the first row. Rows with a negative offset are skipped. */
  constructor(
    readonly path: string,
    readonly rowEnd: RowEnd,
    private offset: number,
    readonly rowLimit: RowLimit,
    readonly runs?: Runs,
  ) {}

  /** @param bytes From the start of the next row. */
  checkText(bytes: Uint8Array): void {
    try {
      checkUtf8(bytes, this.#line);
    } catch (error) {
      throw withFileName(error, this.path);
    }
  }

  /** @param rest The bytes after the last complete row of a chunk. */
  checkRest(rest: Uint8Array, isLast: boolean): void {
    // The rest may end with a line break.
    this.#checkSize(rest.length - 1);
    if (isLast && this.#openArrayCount > 0) {
      throw this.#error(
        "the array is never closed, so the file may be truncated",
      );
    }
  }

  #checkSize(rowBytes: number): void {
    const { sizeBytes, advice } = this.rowLimit;
    if (rowBytes <= sizeBytes) return;
    const size = sizeBytes % MIB === 0
      ? `${sizeBytes / MIB} MiB`
      : `${sizeBytes} bytes`;
    throw this.#error(
      `the row is longer than the limit of ${size}; check that its quotes and braces are closed${
        advice ? `, or ${advice}` : ""
      }`,
    );
  }

  #error(reason: string): FileError {
    return new FileError(this.path, this.#line, reason);
  }

  /** Passes over the runs that follow the end of a row, and returns where they end. */
  #skipRuns(runs: Runs, text: string, at: number): number {
    const { pattern } = runs;
    if (pattern === null || this.offset < this.#runOffset) return at;
    for (pattern.lastIndex = at; pattern.test(text); at = pattern.lastIndex) {
      this.#line += RUN_ROW_COUNT;
      this.offset += RUN_ROW_COUNT;
      runs.onRun();
    }
    this.#runOffset = this.offset + RUN_ROW_COUNT;
    return at;
  }

  /** Adds the next complete rows of a chunk to `records`, and returns where they end. */
  split(
    { bytes, text, isLast }: Chunk,
    at: number,
    records: TopicRecord[],
  ): number {
    const { rowEnd, runs } = this;
    const { buffer } = bytes;
    // The last byte may be the first of `\r\n` or of `""`.
    const limit = isLast ? bytes.length : bytes.length - 1;
    const isByLine = rowEnd === lineEnd ||
      rowEnd !== objectEnd && !text.includes('"', at);
    let [nextLf, nextCr] = [-1, -1];
    while (at < limit && records.length < LIST_LENGTH_MAX) {
      const byte = bytes[at];
      if (
        byte === LF || byte === CR ||
        rowEnd === objectEnd && BETWEEN_OBJECTS.includes(byte)
      ) {
        if (byte === LF || byte === CR && bytes[at + 1] !== LF) this.#line++;
        else if (byte === OPEN_ARRAY) this.#openArrayCount++;
        else if (byte === CLOSE_ARRAY) this.#openArrayCount--;
        at++;
        continue;
      }
      if (nextLf < at) nextLf = indexOrEnd(text, "\n", at);
      if (nextCr < at) nextCr = indexOrEnd(text, "\r", at);
      const end = isByLine ? Math.min(nextLf, nextCr) : rowEnd(bytes, at);
      if (end < 0 && isLast) {
        throw this.#error("a quote or brace is never closed");
      }
      if (end < 0 || end > limit) break;
      this.#checkSize(end - at);
      const isBlank = byte === SPACE && /^ +$/.test(text.slice(at, end));
      if (!isBlank && this.offset++ >= 0) {
        records.push({
          key: null,
          value: new Uint8Array(buffer, at, end - at),
          timestampMs: 0,
          headers: NO_HEADERS,
          partition: 0,
          offset: this.offset - 1,
          line: this.#line,
        });
      }
      for (; nextLf < end; this.#line++) {
        nextLf = indexOrEnd(text, "\n", nextLf + 1);
      }
      at = runs === undefined ? end : this.#skipRuns(runs, text, end);
    }
    return at;
  }
}

function indexOrEnd(text: string, part: string, start: number): number {
  const index = text.indexOf(part, start);
  return index < 0 ? text.length : index;
}
