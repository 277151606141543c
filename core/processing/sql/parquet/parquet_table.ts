// One or more Parquet files as a table. Its columns are those of all files, combined by name,
// and then a column for each Hive partition key (the `NAME=VALUE` folders above the files).

import { castTo } from "../../values/cast.ts";
import { looksLikeDate } from "../../values/iso_time.ts";
import {
  mergeTypes,
  renamedField,
  widerType,
} from "../../values/merge_types.ts";
import {
  BIGINT,
  DATE_TEXT,
  type Field,
  type SqlType,
  STRING,
  typeText,
} from "../../values/sql_type.ts";
import type { Scan } from "../batch/table.ts";
import { RecordError } from "../formats/format.ts";
import { type FolderValues, isIntegerFolder } from "./hive_folders.ts";
import type { ByteSource } from "./leaf.ts";
import {
  type ColumnBatch,
  isPlainName,
  readBatches,
  readFooter,
  type RowBatch,
  rowsOf,
} from "./parquet_file.ts";
import { ONLY_NULLS, type ScalarOf } from "./scalars.ts";

export interface ParquetTable {
  readonly columns: readonly Field[];
  /** The columns that a scan does not need may be NULL. */
  batches(scan?: Scan): AsyncGenerator<RowBatch>;
  /** As `batches`, with the results of `convert`; see `readBatches`. */
  convertedBatches<T>(
    convert: (batch: ColumnBatch) => T,
    scan?: Scan,
  ): AsyncGenerator<T>;
}

/** @throws {RecordError} If a file is not Parquet, or two disagree on a column's type. */
export async function openParquet(
  sources: readonly ByteSource[],
  foldersOf: (source: ByteSource) => FolderValues,
  scalars?: ScalarOf,
): Promise<ParquetTable> {
  let columns: Field[] = [];
  for (const source of sources) {
    const file = await readFooter(source, scalars).catch((error) => {
      throw withFileName(source, error);
    });
    columns = addFileColumns(columns, source.name, file.fields);
  }
  const folders = sources.map((source) => normalizeNames(foldersOf(source)));
  const spellings = new Map(
    sources.flatMap((source) => [...foldersOf(source).keys()]).map((
      name,
    ) => [columnName(name), name]),
  );
  for (const name of spellings.keys()) {
    if (columns.some((column) => column.name === name)) continue;
    columns.push(
      renamedField(spellings.get(name)!, name, folderType(name, folders)),
    );
  }

  async function* convertedBatches<T>(
    convert: (batch: ColumnBatch) => T,
    scan?: Scan,
  ): AsyncGenerator<T> {
    let offset = 0;
    for (const [index, source] of sources.entries()) {
      // A column that the file lacks has its folder's value, or NULL.
      const constantOf = ({ name, type }: Field) =>
        castTo(STRING, type)?.(folders[index].get(name) ?? null) ?? null;
      try {
        const file = await readFooter(source, scalars);
        offset = yield* readBatches(
          file,
          { columns, constantOf, offset },
          convert,
          scan,
        );
      } catch (error) {
        throw withFileName(source, error);
      }
    }
  }
  return {
    columns,
    batches: (scan) => convertedBatches(rowsOf, scan),
    convertedBatches,
  };
}

/** @throws {RecordError} If two tables disagree on a column's type. */
export function checkSameTypes(
  tables: readonly {
    readonly name: string;
    readonly columns: readonly Field[];
  }[],
): void {
  tables.reduce(
    (all: Field[], { name, columns }) => addFileColumns(all, name, columns),
    [],
  );
}

/** Adds a file's new columns, and widens the types of the others. */
function addFileColumns(
  columns: readonly Field[],
  name: string,
  fields: readonly Field[],
): Field[] {
  const merged = new Map(columns.map((column) => [column.name, column]));
  for (const field of fields) {
    const widen = (known: SqlType, added: SqlType): SqlType => {
      const type = widerType(known, added);
      // STRING is also the result for types that have nothing in common.
      if (type !== STRING || known.kind === added.kind) return type;
      throw new RecordError(
        `${name} has ${typeText(added)} where the files before it have ` +
          `${typeText(known)}, in column ${
            field.spelling ?? field.name
          }; read them separately`,
      );
    };
    const column = merged.getOrInsert(field.name, field);
    if (column === field || field.type === ONLY_NULLS) continue;
    const type = column.type === ONLY_NULLS
      ? field.type
      : mergeTypes(column.type, field.type, {
        addsFields: true,
        others: widen,
      });
    merged.set(field.name, { ...column, type });
  }
  return [...merged.values()];
}

function columnName(name: string): string {
  return isPlainName(name) ? name.toUpperCase() : name;
}

function normalizeNames(values: FolderValues): FolderValues {
  const renamed = new Map<string, string | null>();
  for (const [name, text] of values) {
    renamed.set(columnName(name), text);
  }
  return renamed;
}

/** Infers the type of a folder column from its values for all files. */
function folderType(name: string, folders: readonly FolderValues[]): SqlType {
  if (isIntegerFolder(name, folders)) return BIGINT;
  return folders.some((values) => looksLikeDate(values.get(name) ?? ""))
    ? DATE_TEXT
    : STRING;
}

/** Adds the file's name to the errors of decoding, but not to errors of the disk or store, which have a `kind`. */
function withFileName({ name }: ByteSource, error: unknown): unknown {
  return error instanceof Error && !("kind" in error)
    ? new RecordError(`${name} cannot be read as Parquet: ${error.message}`, {
      cause: error,
    })
    : error;
}
