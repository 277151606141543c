// One Parquet file of a table. A scan reads only the columns and row groups that it needs.

import {
  type ColumnMetaData,
  parquetMetadataAsync,
  parquetSchema,
  type RowGroup,
} from "hyparquet";
import { castTo } from "../../values/cast.ts";
import { jsonWriter } from "../../values/json_text.ts";
import { inUpperCase } from "../../values/merge_types.ts";
import {
  type Field,
  hasType,
  type Row,
  sameType,
  type SqlType,
  typeText,
  type Value,
} from "../../values/sql_type.ts";
import type { Scan, ValueRange } from "../batch/table.ts";
import { type Assembler, assemblersOf } from "./assembly.ts";
import type { ByteSource, Leaf } from "./leaf.ts";
import { ONLY_NULLS, type ScalarOf, scalarOf } from "./scalars.ts";

/** Consecutive rows, and the number of the first among all rows of the table. */
export interface RowBatch {
  readonly offset: number;
  readonly rows: readonly Row[];
}

/** The next values of a column of the table. */
export interface ColumnReader {
  /** Of the column. */
  readonly index: number;
  readonly read: () => Value;
  /** If the column is plain text in the file and in the table: where its values come from. */
  readonly textLeaf: Leaf | null;
}

/** Consecutive rows before they are assembled. Each reader must be called once for each row. */
export interface ColumnBatch {
  readonly offset: number;
  readonly rowCount: number;
  /** The same list for all batches of a file. */
  readonly readers: readonly ColumnReader[];
  /** The values of the columns that have no reader. */
  readonly constants: Row;
}

/** What the footer of a file describes. */
export interface ParquetFile {
  readonly source: ByteSource;
  readonly fields: readonly Field[];
  /** One for each field. */
  readonly assemblers: readonly Assembler[];
  readonly rowGroups: readonly RowGroup[];
  /** What its writer has added to the footer. */
  readonly metadata: ReadonlyMap<string, string | undefined>;
}

/** Where a file stands in its table. */
interface TablePlace {
  /** The columns of all files. */
  readonly columns: readonly Field[];
  /** The value in every row of a column that the file lacks. */
  readonly constantOf: (column: Field) => Value;
  /** The number of the file's first row. */
  readonly offset: number;
}

const BATCH_ROW_COUNT = 1024;
/** Two magic numbers and the length of the footer. */
const FRAME_BYTES = 12;
const FOOTER_BYTES = 64 * 1024;
const identity = <T>(value: T): T => value;
/** With these, statistics keep their physical values. */
const PHYSICAL_PARSERS = {
  timestampFromMilliseconds: identity,
  timestampFromMicroseconds: identity,
  timestampFromNanoseconds: identity,
  dateFromDays: identity,
  stringFromBytes: identity,
};

/** Whether a name can do without quotes in SQL. Such a column is named in upper case. */
export function isPlainName(name: string): boolean {
  return /^\w+$/.test(name);
}

export async function readFooter(
  source: ByteSource,
  scalars: ScalarOf = scalarOf,
): Promise<ParquetFile> {
  if (source.sizeBytes < FRAME_BYTES) {
    throw new Error(
      `it has only ${source.sizeBytes} bytes; wait for its writer, or remove it`,
    );
  }
  const slice = async (start: number, end = source.sizeBytes) =>
    new Uint8Array(await source.read(start, end - start)).buffer;
  const metadata = await parquetMetadataAsync(
    { byteLength: source.sizeBytes, slice },
    {
      parsers: PHYSICAL_PARSERS,
      geoparquet: false,
      initialFetchSize: FOOTER_BYTES,
    },
  );
  const root = parquetSchema(metadata);
  const assemblers = assemblersOf(root, scalars);
  const fields = inUpperCase(
    assemblers.map(({ type }, index) => ({
      name: root.children[index].element.name,
      type,
    })),
    isPlainName,
  );
  return {
    source,
    fields,
    assemblers,
    rowGroups: metadata.row_groups,
    metadata: new Map(
      metadata.key_value_metadata?.map(({ key, value }) => [key, value]),
    ),
  };
}

/** Reads a file's rows in the columns of its table. @returns The offset after its last row. */
export function readRows(
  file: ParquetFile,
  place: TablePlace,
  scan?: Scan,
): AsyncGenerator<RowBatch, number> {
  return readBatches(file, place, rowsOf, scan);
}

/** As `readRows`, for a caller that needs no rows. @param convert Must read all values before it returns. */
export async function* readBatches<T>(
  { source, fields, assemblers, rowGroups }: ParquetFile,
  { columns, constantOf, offset }: TablePlace,
  convert: (batch: ColumnBatch) => T,
  scan?: Scan,
): AsyncGenerator<T, number> {
  // One for each column of the table; `null` if the file has no values of it.
  const readers = columns.map((column, index) => {
    const at = fields.findIndex(({ name }) => name === column.name);
    if (at < 0 || fields[at].type === ONLY_NULLS) return null;
    return {
      ...assemblers[at],
      index,
      castBound: castTo(fields[at].type, column.type)!,
      castValue: exactCast(fields[at].type, column),
    };
  });
  const constants: Row = columns.map((column, index) =>
    readers[index] ? null : constantOf(column)
  );
  const needed = readers.filter((reader) => reader !== null)
    .filter(({ index }) => scan?.columns.has(index) ?? true);
  const neededLeaves = needed.flatMap(({ leaves }) => leaves);
  const columnReaders = needed.map((
    { index, type, leaves: [leaf], read, castValue },
  ) => ({
    index,
    read: () => castValue(read()),
    textLeaf:
      leaf.scalar.isText && leaf.path.length === 2 && type.kind === "STRING" &&
        columns[index].type === type
        ? leaf
        : null,
  }));
  const allLeaves = assemblers.flatMap(({ leaves }) => leaves);

  for (const group of rowGroups) {
    const chunks = new Map(
      allLeaves.map((leaf, index) => [leaf, group.columns[index].meta_data!]),
    );
    const rangeOf = (index: number): ValueRange | null => {
      const reader = readers[index];
      if (!reader) return [constants[index], constants[index]];
      const range = statisticsRange(reader, chunks.get(reader.leaves[0])!);
      return range && [reader.castBound(range[0]), reader.castBound(range[1])];
    };
    const endOffset = offset + Number(group.num_rows);
    // Skip the rows if the statistics show that none passes the filter.
    if (scan?.mayMatch(rangeOf) === false) offset = endOffset;
    for (const leaf of neededLeaves) leaf.open(source, chunks.get(leaf)!);
    while (offset < endOffset) {
      const count = Math.min(BATCH_ROW_COUNT, endOffset - offset);
      await Promise.all(neededLeaves.map((leaf) => leaf.load(count)));
      yield convert({
        offset,
        rowCount: count,
        readers: columnReaders,
        constants,
      });
      offset += count;
    }
  }
  return offset;
}

export function rowsOf(
  { offset, rowCount, readers, constants }: ColumnBatch,
): RowBatch {
  const rows = Array.from({ length: rowCount }, () => constants.slice());
  for (const { index, read } of readers) {
    for (const row of rows) row[index] = read();
  }
  return { offset, rows };
}

/** Casts to the type of a column in all files, and throws for a number that a DOUBLE would round. */
function exactCast(
  from: SqlType,
  { name, type }: Field,
): (value: Value) => Value {
  const cast = castTo(from, type)!, back = castTo(type, from);
  const mayRound = !sameType(from, type) &&
    hasType(type, ({ kind }) => kind === "DOUBLE") &&
    hasType(from, ({ kind }) => kind === "BIGINT" || kind === "DECIMAL");
  if (!mayRound || back === null) return cast;
  const text = jsonWriter(from);
  return (value) => {
    const result = cast(value);
    if (value === null || text(back(result)) === text(value)) return result;
    throw new Error(
      `column ${name} is ${
        typeText(type)
      } because of other files, which would round ${
        text(value).slice(0, 100)
      }; query the files separately`,
    );
  };
}

/** The least and the greatest value of a column in a row group; `null` if they cannot be trusted. */
function statisticsRange(
  { type, leaves: [{ scalar }] }: Assembler,
  { statistics }: ColumnMetaData,
): Value[] | null {
  if (type !== scalar.type || !scalar.isOrdered) return null;
  const bounds: unknown[] = [statistics?.min_value, statistics?.max_value];
  // UTF-8 and JavaScript order text alike only against ASCII.
  const isUsable = (bound: unknown) =>
    bound instanceof Uint8Array
      ? type.kind === "STRING" && bound.every((byte) => byte < 0x80)
      : bound !== undefined && !Number.isNaN(bound);
  return bounds.every(isUsable) ? bounds.map(scalar.convert) : null;
}
