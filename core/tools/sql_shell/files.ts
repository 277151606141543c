// The files that queries read, within the range given on the command line: by offset
// and time in a log, and by row number, from 0, in other files.

import type { CommandContext } from "../cli/command.ts";
import type { OffsetExpression } from "../cli/expressions/offset_expression.ts";
import { UsageError } from "../cli/usage_error.ts";
import { decompress } from "../../platform/compress/codecs.ts";
import { type Input, inputOf } from "../../processing/sql/cluster/cluster.ts";
import type { TopicRecord } from "../../processing/sql/engine/record_reader.ts";
import {
  recordsOfRows,
  streamOfColumns,
} from "../../processing/sql/input/derived_records.ts";
import {
  type Inference,
  openFile,
} from "../../processing/sql/input/file_records.ts";
import type { Source } from "../../processing/sql/plan/source.ts";
import { occasionalPause } from "./pauses.ts";
import type { Span } from "./topics.ts";

/** Those of Parquet that its reader does not bring. */
const INFLATERS = {
  GZIP: (bytes: Uint8Array, maxBytes: number) =>
    decompress("gzip", bytes, { maxBytes }),
  ZSTD: (bytes: Uint8Array, maxBytes: number) =>
    decompress("zstd", bytes, { maxBytes }),
};

type Lists =
  | Iterable<readonly TopicRecord[]>
  | AsyncIterable<readonly TopicRecord[]>;

export async function fileInput(
  context: CommandContext,
  path: string,
  at: number,
  inference: Inference = {},
): Promise<
  {
    readonly source: Source;
    readonly hasMetadata: boolean;
    /** Messages for standard error. */
    readonly notes: readonly string[];
    open(span: Span): Input;
    /** Reads only the records of `inference.prefix`. */
    openPrefix?(span: Span): Input;
  }
> {
  const { disk } = context.host;
  const opener = (lists: () => Lists) => (span: Span) =>
    inputOf(within(context, lists(), span));
  if (!/\.parquet$/i.test(path) || disk.stat(path) === null) {
    const file = openFile(
      disk,
      path,
      at,
      (bytes) => INFLATERS.GZIP(bytes, 2 ** 30),
      inference,
    );
    const { prefix } = inference;
    return {
      ...file,
      open: opener(file.records),
      openPrefix: prefix && opener(() => prefix.lists),
    };
  }
  const { openParquet } = await import(
    "../../processing/sql/input/parquet_rows.ts"
  );
  const { columns, rows } = await openParquet(disk, path, INFLATERS);
  const source = streamOfColumns(path, columns);
  return {
    source,
    hasMetadata: false,
    notes: [],
    open: opener(() => recordsOfRows(source, rows())),
  };
}

async function* within(
  context: CommandContext,
  lists: Lists,
  { from, to }: Span,
): AsyncGenerator<readonly TopicRecord[]> {
  let first: number | undefined;
  let hasBegun = false;
  const pause = occasionalPause(context.host.clock);
  for await (const list of lists) {
    first ??= list[0]?.offset;
    const indexOf = (place: OffsetExpression) =>
      list.findIndex((record) => hasReached(record, place, first!));
    // Rows that have no times are all read, as what a topic is joined with.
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
