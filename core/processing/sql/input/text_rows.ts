// Splits a text file into rows: lines, CSV rows, or the objects of a JSON array.

import { decodeText } from "../../../platform/base/decode_text.ts";
import { encodeUtf8 } from "../../../platform/base/bytes.ts";
import type { Disk } from "../../../platform/host/host.ts";
import type { TopicRecord } from "../engine/record_reader.ts";
import { RecordError } from "../formats/format.ts";

const { Buffer } = process.getBuiltinModule("node:buffer");

export type Gunzip = (bytes: Uint8Array) => Uint8Array;
/** Reads the next bytes into `target`; fewer than fit only at the end. */
export type ReadAt = (target: Uint8Array, position: number) => number;

const CHUNK_BYTES = 256 * 1024;
/** Longer lists would survive minor garbage collections. */
const LIST_LENGTH_MAX = 2048;
const NO_HEADERS: TopicRecord["headers"] = [];
const [LF, CR, SPACE, QUOTE] = [10, 13, 32, 34];
// deno-lint-ignore no-control-regex -- magic numbers
const BINARY = /^(PK\x03\x04|\x28\xb5\x2f\xfd|BZh\d1AY|\xfd7zXZ|PAR1|Obj\x01)/;

/** A file's text as UTF-8. Gzip and UTF-16 files are converted in memory. */
export function openText(disk: Disk, path: string, gunzip: Gunzip): ReadAt {
  let read: ReadAt = (target, position) => {
    const file = disk.open(path, "read");
    try {
      return file.readAt(target, position);
    } finally {
      file.close();
    }
  };
  let sizeBytes = disk.stat(path)!.sizeBytes;
  const first = (count: number) => {
    const bytes = new Uint8Array(count);
    return bytes.subarray(0, read(bytes, 0));
  };
  if (sizeBytes === 0 && first(1).length > 0) {
    throw new RecordError(
      `${path} is a pipe or device, and kq reads a file more than once; save the data to a file`,
    );
  }
  const head = () => String.fromCharCode(...first(8));
  const convert = (to: Gunzip) => {
    const bytes = to(first(sizeBytes));
    sizeBytes = bytes.length;
    read = (target, position) => {
      const part = bytes.subarray(position, position + target.length);
      target.set(part);
      return part.length;
    };
  };
  if (head().startsWith("\x1f\x8b")) {
    try {
      convert(gunzip);
    } catch (cause) {
      throw new RecordError(`${path}: ${(cause as Error).message}`, { cause });
    }
  }
  if (/^(\xff\xfe|\xfe\xff)/.test(head())) {
    convert((bytes) => encodeUtf8(decodeText(bytes)));
  }
  if (BINARY.test(head())) {
    throw new RecordError(
      `${path} is a binary or compressed file; CSV, JSON, gzip and .parquet files can be read`,
    );
  }
  const skipped = head().startsWith("\xef\xbb\xbf") ? 3 : 0;
  return (target, position) => read(target, position + skipped);
}

/** The end of the row that starts here; -1 if the bytes end inside quotes or braces. */
type RowEnd = (bytes: Uint8Array, start: number) => number;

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

/** The rows that are not empty, without the first `skippedCount`. */
export function* textRows(
  read: ReadAt,
  path: string,
  rowEnd: RowEnd,
  skippedCount = 0,
  runs?: Runs,
): Generator<TopicRecord[]> {
  const splitter = new RowSplitter(path, rowEnd, -skippedCount, runs);
  for (let position = 0, sizeBytes = CHUNK_BYTES;;) {
    const chunk = new Uint8Array(sizeBytes);
    const bytes = chunk.subarray(0, read(chunk, position));
    const isLast = bytes.length < sizeBytes;
    // As Latin-1 text, the chunk can be searched natively, and its indexes stay the same.
    const text = Buffer.from(chunk.buffer, 0, bytes.length).toString("latin1");
    let end = 0;
    while (true) {
      const records: TopicRecord[] = [];
      end = splitter.split({ bytes, text, isLast }, end, records);
      if (records.length === 0) break;
      yield records;
    }
    if (isLast) return;
    if (end === 0) sizeBytes *= 2;
    position += end;
  }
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

  /** @param offset Of the first row. Rows with a negative offset are skipped. */
  constructor(
    readonly path: string,
    readonly rowEnd: RowEnd,
    private offset: number,
    readonly runs?: Runs,
  ) {}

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
        at++;
        continue;
      }
      if (nextLf < at) nextLf = indexOrEnd(text, "\n", at);
      if (nextCr < at) nextCr = indexOrEnd(text, "\r", at);
      const end = isByLine ? Math.min(nextLf, nextCr) : rowEnd(bytes, at);
      if (end < 0 && isLast) {
        throw new RecordError(
          `${this.path} line ${this.#line}: a quote or brace is never closed`,
        );
      }
      if (end < 0 || end > limit) break;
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
