// Files as streams: CSV, NDJSON, and the log of a partition whose broker is stopped.

import {
  fileChunks,
  type ReadChunk,
} from "../../../platform/base/read_chunk.ts";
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
import { RecordError } from "../formats/format.ts";
import { likelyName } from "../likely_name.ts";
import type { Source } from "../plan/source.ts";
import { SqlError } from "../sql_error.ts";
import { inferSource } from "./infer_columns.ts";
import { openCsv } from "./csv_file.ts";
import { inferCsv } from "./infer_csv.ts";
import { inferenceNotes } from "./inference_notes.ts";
import type { Prefix } from "./prefix.ts";
import { firstText, lineEnd, objectEnd, textRows } from "./text_rows.ts";
import { Witnesses } from "./witnesses.ts";
import {
  fileNameOf,
  folderOf,
  withoutTrailingSlash,
} from "../../../platform/host/paths.ts";

interface FileStream {
  readonly source: Source;
  /** Each list as it comes from the disk. */
  records():
    | Iterable<readonly TopicRecord[]>
    | AsyncIterable<readonly TopicRecord[]>;
  /** True for a log, whose records have keys and timestamps. */
  readonly hasMetadata: boolean;
  /** Messages for standard error. */
  readonly notes: readonly string[];
}

const CHUNK_BYTES = 1024 * 1024;

/** How the columns are inferred; by default, from all records. */
export interface Inference {
  /** Is filled with the first records, and only these are inferred from. */
  readonly prefix?: Prefix;
  /** Of all records of a JSON file or a log, which then is not read. */
  readonly witnesses?: Witnesses;
  /** Separates the cells of a CSV file; by default it is detected. */
  readonly delimiter?: string;
}

export function isCsvPath(path: string): boolean {
  return /\.(csv|tsv)(\.gz)?$/i.test(path);
}

/** @throws {SqlError} If the file does not exist. */
export async function openFile(
  disk: Disk,
  path: string,
  at: number,
  inference: Inference = {},
): Promise<FileStream> {
  const info = disk.stat(path);
  if (info === null) {
    const folder = folderOf(path);
    const names = disk.stat(folder)?.isDirectory ? disk.list(folder) : [];
    const near = likelyName(fileNameOf(path), names);
    throw new SqlError(`there is no file ${path}${near}`, at);
  }
  if (info.isDirectory || path.endsWith(".log")) {
    return await logStream(disk, path, info.isDirectory, at, inference);
  }
  const readAt = (target: Uint8Array, position: number): number => {
    const file = disk.open(path, "read");
    try {
      return file.readAt(target, position);
    } finally {
      file.close();
    }
  };
  if (info.sizeBytes === 0 && readAt(new Uint8Array(1), 0) > 0) {
    throw new RecordError(
      `${path} is a pipe or device, and kq reads a file more than once; save the data to a file`,
    );
  }
  const open = () => fileChunks(readAt);
  if (isCsvPath(path)) return await csvStream(open, path, inference);
  const text = await firstText(open(), path);
  // A JSON array, or objects that span several lines. A .json file may have a comment above them.
  const hasObjects = /^\s*(\[\s*(\{|\]\s*$)|\{\s*[\r\n])/.test(text) ||
    /\.json(\.gz)?$/i.test(path) && /^(\[\s*\{|\{$)/m.test(text);
  const rowEnd = hasObjects ? objectEnd : lineEnd;
  return await inferred(
    path,
    () => textRows(open(), path, rowEnd),
    false,
    inference,
  );
}

async function inferred(
  path: string,
  records: FileStream["records"],
  hasMetadata: boolean,
  { prefix, witnesses }: Inference,
): Promise<FileStream> {
  if (witnesses === undefined) {
    witnesses = new Witnesses(path);
    for await (const list of prefix?.fill(records) ?? records()) {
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

async function csvStream(
  open: () => ReadChunk,
  path: string,
  { prefix, delimiter }: Inference,
): Promise<FileStream> {
  const isTsv = /\.tsv(\.gz)?$/i.test(path);
  const file = await openCsv(open, path, { delimiter, isTsv });
  const records = () => file.rows();
  const { source, notes } = await inferCsv(
    path,
    file.header,
    (runs) => prefix?.fill(records) ?? file.rows(runs),
    file.delimiter,
  );
  return {
    source,
    records,
    hasMetadata: false,
    notes: [...file.notes, ...notes],
  };
}

/** The segments of a partition's folder, or one of them. */
function logStream(
  disk: Disk,
  path: string,
  isFolder: boolean,
  at: number,
  inference: Inference,
): Promise<FileStream> {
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
