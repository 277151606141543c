// Files as streams: CSV, NDJSON, and the log of a partition whose broker is stopped.

import { decodeUtf8Lossy } from "../../../platform/base/bytes.ts";
import {
  type Disk,
  type File,
  HostError,
} from "../../../platform/host/host.ts";
import { batchIsControl } from "../../../platform/record/batch_header.ts";
import {
  batchAt,
  recordsOfBatch,
} from "../../../platform/record/record_stream.ts";
import type { TopicRecord } from "../engine/record_reader.ts";
import { cellsOf } from "../formats/delimited.ts";
import { likelyName } from "../likely_name.ts";
import type { Source } from "../plan/source.ts";
import { SqlError } from "../sql_error.ts";
import { inferSource } from "./infer_columns.ts";
import { delimiterOf, inferCsv } from "./infer_csv.ts";
import { inferenceNotes } from "./inference_notes.ts";
import type { Prefix } from "./prefix.ts";
import {
  csvRowEnd,
  type Gunzip,
  lineEnd,
  objectEnd,
  openText,
  type ReadAt,
  type Runs,
  textRows,
} from "./text_rows.ts";
import { Witnesses } from "./witnesses.ts";
import {
  fileNameOf,
  folderOf,
  withoutTrailingSlash,
} from "../../../platform/host/paths.ts";

interface FileStream {
  readonly source: Source;
  /** Each list as it comes from the disk. */
  records(): Iterable<readonly TopicRecord[]>;
  /** True for a log, whose records have keys and timestamps. */
  readonly hasMetadata: boolean;
  /** Messages for standard error. */
  readonly notes: readonly string[];
}

const CHUNK_BYTES = 1024 * 1024;

/** Which records the columns are inferred from; by default, all. */
export interface Inference {
  /** Is filled with the first records, and only these are inferred from. */
  readonly prefix?: Prefix;
  /** Of all records of a JSON file or a log, which then is not read. */
  readonly witnesses?: Witnesses;
}

export function isCsvPath(path: string): boolean {
  return /\.(csv|tsv)(\.gz)?$/i.test(path);
}

/** @throws {SqlError} If the file does not exist or is empty. */
export function openFile(
  disk: Disk,
  path: string,
  at: number,
  gunzip: Gunzip,
  { prefix, witnesses }: Inference = {},
): FileStream {
  const info = disk.stat(path);
  if (info === null) {
    const folder = folderOf(path);
    const names = disk.stat(folder)?.isDirectory ? disk.list(folder) : [];
    const near = likelyName(fileNameOf(path), names);
    throw new SqlError(`there is no file ${path}${near}`, at);
  }
  if (info.isDirectory || path.endsWith(".log")) {
    return logStream(disk, path, info.isDirectory, at, { prefix, witnesses });
  }
  const read = openText(disk, path, gunzip);
  const chunk = new Uint8Array(64 * 1024);
  const head = decodeUtf8Lossy(chunk.subarray(0, read(chunk, 0)));
  if (isCsvPath(path)) {
    return csvStream(read, head, path, at, prefix);
  }
  // A JSON array, or objects that span several lines.
  const rowEnd = /^\s*(\[\s*(\{|\]\s*$)|\{\s*[\r\n])/.test(head)
    ? objectEnd
    : lineEnd;
  return inferred(path, () => textRows(read, path, rowEnd), false, {
    prefix,
    witnesses,
  });
}

function inferred(
  path: string,
  records: FileStream["records"],
  hasMetadata: boolean,
  { prefix, witnesses }: Inference,
): FileStream {
  if (witnesses === undefined) {
    witnesses = new Witnesses(path);
    for (const list of prefix?.fill(records) ?? records()) {
      for (const record of list) witnesses.add(record);
    }
  }
  const source = inferSource(path, path, witnesses.samples);
  return {
    source,
    records,
    hasMetadata,
    notes: inferenceNotes(source, witnesses.samples),
  };
}

export function fileRecord(value: Uint8Array, offset: number): TopicRecord {
  return {
    key: null,
    value,
    timestampMs: 0,
    headers: [],
    partition: 0,
    offset,
  };
}

function csvStream(
  read: ReadAt,
  head: string,
  path: string,
  at: number,
  prefix?: Prefix,
): FileStream {
  const lines = head.split(/[\r\n]+/).filter((line) => !/^ *$/.test(line));
  if (lines.length === 0) {
    throw new SqlError(
      `${path} is empty; its first line must name the columns`,
      at,
    );
  }
  const declared = /^sep=(.)$/i.exec(lines[0])?.[1];
  // A title has one cell at most, and a header without empty or numeric cells follows it.
  const isTitle = (line: string) => /^[^,;\t|]*[,;\t|]*$/.test(line);
  const candidate = lines.slice(0, 10).findIndex((line, index) =>
    !isTitle(line) && (index > 0 || declared === undefined)
  );
  const isHeader = candidate > 0 && candidate + 1 < lines.length &&
    lines.slice(candidate, candidate + 3).every((line) => !isTitle(line)) &&
    lines[candidate].split(delimiterOf(lines[candidate])).every((cell) =>
      /\p{L}/u.test(cell)
    );
  const titleCount = isHeader ? candidate : Number(declared !== undefined);
  const header = lines[titleCount] ?? "";
  const hasDecimalCommas = isTitle(header) &&
    lines.some((line) => /^-?\d+,\d+$/.test(line));
  const delimiter = declared ??
    (hasDecimalCommas && !header.includes(",") ? ";" : delimiterOf(header));
  const rows = (skippedCount: number, runs?: Runs) =>
    textRows(read, path, csvRowEnd(delimiter), skippedCount, runs);
  const [names = []] = rows(titleCount).flatMap((list) => list).map((
    { value },
  ) => cellsOf(decodeUtf8Lossy(value!), delimiter));
  const records = () => rows(titleCount + 1);
  const { source, notes } = inferCsv(
    path,
    names,
    (runs) => prefix?.fill(records) ?? rows(titleCount + 1, runs),
    delimiter,
  );
  return {
    source,
    records,
    hasMetadata: false,
    notes: isHeader
      ? [`${path}: skipped ${titleCount} line(s) above the header`, ...notes]
      : notes,
  };
}

/** The segments of a partition's folder, or one of them. */
function logStream(
  disk: Disk,
  path: string,
  isFolder: boolean,
  at: number,
  inference: Inference,
): FileStream {
  const folder = withoutTrailingSlash(path);
  const files = isFolder
    ? disk.list(folder).filter((name) => name.endsWith(".log"))
      .map((name) => `${folder}/${name}`)
    : [path];
  if (files.length === 0) {
    throw new SqlError(
      `${path} has no segments; a partition's folder is such as kq-data/orders-0`,
      at,
    );
  }
  const partition = Number(/-(\d+)$/.exec(folder)?.[1] ?? 0);
  return inferred(
    path,
    () => segments(disk, files, partition),
    true,
    inference,
  );
}

function* segments(
  disk: Disk,
  files: readonly string[],
  partition: number,
): Iterable<readonly TopicRecord[]> {
  for (const path of files) {
    const file = disk.open(path, "read");
    try {
      yield* batchesOf(file, path, partition);
    } finally {
      file.close();
    }
  }
}

function* batchesOf(
  file: File,
  path: string,
  partition: number,
): Iterable<readonly TopicRecord[]> {
  let sizeBytes = CHUNK_BYTES;
  for (let position = 0;;) {
    const chunk = new Uint8Array(sizeBytes);
    const bytes = chunk.subarray(0, file.readAt(chunk, position));
    let end = 0;
    for (
      let span = batchAt(bytes, end);
      span !== null;
      span = batchAt(bytes, end)
    ) {
      end = span.position + span.sizeBytes;
      if (span.magic === 2 && batchIsControl(bytes, span.position)) continue;
      yield recordsOfBatch(bytes, span, { checkCrc: true }).map((each) => ({
        key: each.key,
        value: each.value,
        timestampMs: each.timestampMs,
        headers: each.headers,
        partition,
        offset: each.offset,
      }));
    }
    // A batch that is larger than the chunk, or the end.
    if (end === 0) {
      if (bytes.length < sizeBytes) return;
      if (sizeBytes > 1 << 30) {
        throw new HostError("other", `${path}: no batch at byte ${position}`);
      }
      sizeBytes *= 2;
    }
    position += end;
  }
}
