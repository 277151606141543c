// The files that queries read, within the range given on the command line: by offset
// and time in a log, and by row number, from 0, in other files.

import type { CommandContext } from "../cli/command.ts";
import type { OffsetExpression } from "../cli/expressions/offset_expression.ts";
import { UsageError } from "../cli/usage_error.ts";
import { type Input, inputOf } from "../../processing/sql/cluster/cluster.ts";
import type { TopicRecord } from "../../processing/sql/engine/record_reader.ts";
import { streamOfColumns } from "../../processing/sql/input/derived_records.ts";
import {
  fileRecord,
  type Inference,
  openFile,
} from "../../processing/sql/input/file_records.ts";
import type { Source } from "../../processing/sql/plan/source.ts";
import { occasionalPause } from "./pauses.ts";
import { type Span, withoutLaterRecords } from "./topics.ts";
import { findParquetFiles, isParquetPath } from "./parquet_location.ts";
import type { Scan } from "../../processing/sql/batch/table.ts";
import { NO_BYTES } from "../../platform/base/bytes.ts";

type Lists =
  | Iterable<readonly TopicRecord[]>
  | AsyncIterable<readonly TopicRecord[]>;

/** @param onClose Receives the function that closes the connections to an object store. */
export async function fileInput(
  context: CommandContext,
  path: string,
  at: number,
  inference: Inference = {},
  onClose: (close: () => void) => void = () => {},
): Promise<
  {
    readonly source: Source;
    readonly hasMetadata: boolean;
    /** Messages for standard error. */
    readonly notes: readonly string[];
    open(span: Span, scan?: Scan): Input;
    /** Reads only the records of `inference.prefix`. */
    openPrefix?(span: Span): Input;
  }
> {
  const { disk } = context.host;
  const opener = (lists: () => Lists) => (span: Span) =>
    withoutLaterRecords(inputOf(within(context, lists(), span)), span);
  if (!isParquetPath(disk, path)) {
    const file = await openFile(disk, path, at, inference);
    const { prefix } = inference;
    return {
      ...file,
      open: opener(file.records),
      openPrefix: prefix && opener(() => prefix.lists),
    };
  }
  const { openParquet } = await import(
    "../../processing/sql/parquet/parquet_table.ts"
  );
  const { sources, foldersOf, notes, close } = await findParquetFiles(
    context,
    path,
    at,
  );
  onClose(close);
  const { columns, batches } = await openParquet(sources, foldersOf);
  // The options of an S3 URL do not belong in messages.
  const source = {
    ...streamOfColumns(path, columns),
    topic: path.replace(/^(s3:.*?)\?.*/, "$1"),
  };
  const write = source.value.format.writer(columns, source.value);
  async function* records(scan?: Scan): AsyncGenerator<TopicRecord[]> {
    for await (const { offset, rows } of batches(scan)) {
      yield rows.map((columns, index) =>
        scan === undefined ? fileRecord(write(columns)!, offset + index) : {
          key: null,
          value: NO_BYTES,
          columns,
          timestampMs: 0,
          headers: NO_HEADERS,
          partition: 0,
          offset: offset + index,
        }
      );
    }
  }
  return {
    source,
    hasMetadata: false,
    notes,
    open: (span, scan) => inputOf(within(context, records(scan), span, 0)),
  };
}

const NO_HEADERS: TopicRecord["headers"] = [];

/** @param first The offset of the source's first record, if that may be filtered out. */
async function* within(
  context: CommandContext,
  lists: Lists,
  { from, to }: Span,
  first?: number,
): AsyncGenerator<readonly TopicRecord[]> {
  let hasBegun = false;
  const pause = occasionalPause(context.host.clock);
  for await (const list of lists) {
    first ??= list[0]?.offset;
    const indexOf = (place: OffsetExpression) =>
      list.findIndex((record) => hasReached(record, place, first!));
    // Rows without timestamps are all read.
    const start: number =
      hasBegun || from.kind === "time" && list[0]?.timestampMs === 0
        ? 0
        : indexOf(from);
    const end = to === null ? -1 : indexOf(to);
    hasBegun = start >= 0;
    if (hasBegun) yield list.slice(start, end < 0 ? undefined : end);
    await pause();
    if (end >= 0 || context.interrupted.aborted) return;
  }
}

function hasReached(
  { offset, timestampMs }: TopicRecord,
  place: OffsetExpression,
  first: number,
): boolean {
  switch (place.kind) {
    case "offset":
      return offset >= place.offset;
    case "afterStart":
      return offset >= first + place.count;
    case "time":
      return timestampMs >= place.timestampMs;
    case "earliest":
    case "latest":
      return place.kind === "earliest";
    default:
      throw new UsageError("a file is read from and to an offset, +N or @TIME");
  }
}
