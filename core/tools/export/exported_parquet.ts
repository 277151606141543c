// Reads the records back from the Parquet files that `kq consume` writes: those of a table, and those
// with one column for the whole value.

import { decodeUtf8, encodeUtf8 } from "../../platform/base/bytes.ts";
import { decompress } from "../../platform/compress/codecs.ts";
import { RecordError } from "../../processing/sql/formats/format.ts";
import type { ByteSource } from "../../processing/sql/parquet/leaf.ts";
import {
  type ParquetFile,
  readFooter,
  readRows,
} from "../../processing/sql/parquet/parquet_file.ts";
import {
  type Row,
  typeText,
  type Value,
} from "../../processing/values/sql_type.ts";
import { SIDES } from "../cli/formats/content_types.ts";
import type { InputRecord } from "../cli/formats/printed_record.ts";
import { HEADERS, recordColumns } from "./table/columns.ts";
import { spellingsOf, type TableMetadata } from "./table/spellings.ts";
import { tableMetadataOf } from "./table/table_file.ts";

export interface ExportedRecord extends InputRecord {
  readonly offset: number;
}

const RECORD_COLUMNS = new RegExp(
  "^TOPIC STRING,PARTITION INTEGER,OFFSET BIGINT,TIMESTAMP TIMESTAMP," +
    `KEY (BYTES|STRING),VALUE (BYTES|STRING),HEADERS ${typeText(HEADERS)}$`,
  "i",
);
const FIELDS_AT = recordColumns("BYTES").length;

/** False also for a file that is not Parquet. */
export async function isExportedParquet(source: ByteSource): Promise<boolean> {
  const file = await readFooter(source).catch(() => null);
  return file !== null &&
    (tableMetadataOf(file) !== null || hasRecordColumns(file));
}

/** @throws {RecordError} If the file is something else. */
export async function* exportedParquet(
  source: ByteSource,
): AsyncGenerator<ExportedRecord[]> {
  try {
    const file = await readFooter(source), table = tableMetadataOf(file);
    if (table !== null) return yield* tableRecords(file, table);
    if (!hasRecordColumns(file)) {
      throw new Error("its columns differ from the other files'");
    }
    const decoded = SIDES.filter((_, index) =>
      file.fields[4 + index].type.kind === "STRING"
    );
    for await (const rows of rowsOf(file)) {
      yield rows.map((row) => ({
        ...recordOf(row, row[6]),
        value: bytesOf(row[5]),
        decoded,
      }));
    }
  } catch (error) {
    if (!(error instanceof Error) || "kind" in error) throw error;
    throw new RecordError(
      `${source.name} cannot be read as an export: ${error.message}`,
    );
  }
}

function hasRecordColumns({ fields }: ParquetFile): boolean {
  return RECORD_COLUMNS.test(
    fields.map(({ name, type }) => `${name} ${typeText(type)}`).join(),
  );
}

async function* tableRecords(
  file: ParquetFile,
  { columns, spellings: blocks }: TableMetadata,
): AsyncGenerator<ExportedRecord[]> {
  if (blocks.length !== file.rowGroups.length) {
    throw new Error("another program has rewritten it");
  }
  for (const [index, [position, sizeBytes, maxBytes]] of blocks.entries()) {
    const block = await file.source.read(position, sizeBytes);
    const spellings = spellingsOf(
      decompress("zstd", block, { maxBytes }),
      columns,
    );
    const group = { ...file, rowGroups: [file.rowGroups[index]] };
    for await (const rows of rowsOf(group)) {
      yield rows.map((row) => {
        const { timestamp, key, value, restore } = spellings.next().value!;
        const record = recordOf(row, row[5]), { 6: isTombstone, 7: raw } = row;
        const time = timestamp && BigInt(decodeUtf8(timestamp));
        const isWide = time !== undefined && time > Number.MAX_SAFE_INTEGER;
        return {
          ...record,
          timestampMs: time === undefined ? record.timestampMs : Number(time),
          wideTimestampMs: isWide ? time : undefined,
          key: key ?? record.key,
          value: isTombstone
            ? null
            : value ?? bytesOf(raw) ?? restore(row.slice(FIELDS_AT)),
          decoded: [],
        };
      });
    }
  }
}

async function* rowsOf(file: ParquetFile): AsyncGenerator<readonly Row[]> {
  const place = { columns: file.fields, constantOf: () => null, offset: 0 };
  for await (const { rows } of readRows(file, place)) yield rows;
}

/** Both forms begin with the same columns. */
function recordOf(
  [, partition, offset, timestampMs, key]: Row,
  headers: Value,
): Omit<ExportedRecord, "value"> {
  return {
    partition: partition as number,
    offset: Number(offset),
    timestampMs: timestampMs as number | null ?? undefined,
    key: bytesOf(key),
    headers: (headers as Row[]).map(([key, value]) => ({
      key: key as string,
      value: bytesOf(value),
    })),
  };
}

function bytesOf(cell: Value): Uint8Array | null {
  return typeof cell === "string"
    ? encodeUtf8(cell)
    : cell as Uint8Array | null;
}
