// A Parquet file as rows, a group of them at a time.

import {
  parquetMetadataAsync,
  parquetReadObjects,
  parquetSchema,
  type SchemaTree,
} from "hyparquet";
import type { Disk } from "../../../platform/host/host.ts";
import { SqlError } from "../sql_error.ts";
import {
  BIGINT,
  BOOLEAN,
  BYTES,
  DOUBLE,
  INT,
  type Row,
  type SqlType,
  STRING,
  TIMESTAMP,
  type Value,
} from "../../values/sql_type.ts";

const DAY_MS = 86_400_000;

const PLAIN: Readonly<Record<string, SqlType>> = {
  BOOLEAN,
  INT32: INT,
  INT64: BIGINT,
  INT96: TIMESTAMP,
  FLOAT: DOUBLE,
  DOUBLE,
};

/** A column's type, and what makes its values of those that the reader gives. */
// deno-lint-ignore no-explicit-any -- only the file's schema says what they are
type Column = readonly [type: SqlType, convert: (value: any) => Value];

type Inflaters = Readonly<
  Record<string, (bytes: Uint8Array, sizeBytes: number) => Uint8Array>
>;

/** @throws {SqlError} If it is no such file. */
export async function openParquet(
  disk: Disk,
  path: string,
  compressors: Inflaters,
) {
  const byteLength = disk.stat(path)!.sizeBytes;
  const file = {
    byteLength,
    slice(start: number, end = byteLength) {
      const bytes = new Uint8Array(Math.min(end, byteLength) - start);
      const opened = disk.open(path, "read");
      try {
        opened.readAt(bytes, start);
      } finally {
        opened.close();
      }
      return bytes.buffer;
    },
  };
  const reject = (error: Error): never => {
    throw new SqlError(`${path} cannot be read as Parquet: ${error.message}`);
  };
  const metadata = await parquetMetadataAsync(file).catch(reject);
  const [type, convert] = structOf(parquetSchema(metadata).children);
  async function* rows(): AsyncGenerator<Row[]> {
    let rowStart = 0;
    for (const group of metadata.row_groups) {
      const rowEnd = rowStart + Number(group.num_rows);
      const objects = await parquetReadObjects({
        file,
        metadata,
        compressors,
        utf8: false,
        rowStart,
        rowEnd,
      }).catch(reject);
      yield objects.map(convert);
      rowStart = rowEnd;
    }
  }
  return { columns: type.fields, rows };
}

function structOf(children: readonly SchemaTree[]) {
  const columns = children.map(columnOf);
  const names = children.map(({ element }) => element.name);
  const fields = names.map((name, index) => ({
    name: /^\w+$/.test(name) ? name.toUpperCase() : name,
    type: columns[index][0],
  }));
  const convert = (object: Record<string, unknown>) =>
    names.map((name, index) => columns[index][1](object[name]));
  return [{ kind: "STRUCT", fields }, convert] as const;
}

function columnOf(tree: SchemaTree): Column {
  const [type, convert] = tree.children.length > 0
    ? groupOf(tree)
    : scalarOf(tree);
  return [
    type,
    (value) => value === null || value === undefined ? null : convert(value),
  ];
}

function groupOf({ element, children }: SchemaTree): Column {
  const inner = children[0].children;
  if (element.converted_type === "LIST") {
    const [item, convert] = columnOf(
      inner.length === 1 ? inner[0] : children[0],
    );
    return [{ kind: "ARRAY", item }, (items) => Array.from(items, convert)];
  }
  if (element.converted_type !== "MAP") return structOf(children);
  const [value, convert] = columnOf(inner[1]);
  return [
    { kind: "MAP", key: STRING, value },
    (object) =>
      new Map(
        Object.entries(object).map(([key, item]) => [key, convert(item)]),
      ),
  ];
}

function scalarOf({ element }: SchemaTree): Column {
  const meaning = element.converted_type ?? element.logical_type?.type ?? "";
  if (meaning === "DATE") {
    return [{ kind: "DATE" }, (date) => Number(date) / DAY_MS];
  }
  if (meaning.startsWith("TIMESTAMP")) return [TIMESTAMP, Number];
  // The reader gives no more digits.
  if (meaning === "DECIMAL") {
    return [DOUBLE, (number) => Number(number.toFixed(element.scale))];
  }
  if (meaning === "JSON") return [STRING, (json) => JSON.stringify(json)];
  if (["UTF8", "STRING", "UUID"].includes(meaning)) return [STRING, String];
  const type = meaning === "UINT_32" ? BIGINT : PLAIN[element.type!] ?? BYTES;
  return [
    type,
    type === BIGINT ? BigInt : type === TIMESTAMP ? Number : (value) => value,
  ];
}
