// A topic or file as the input of a bounded query.

import type { TopicRecord } from "../engine/record_reader.ts";
import { relationOf } from "../plan/relation.ts";
import { HEADERS_TYPE, type Source } from "../plan/source.ts";
import { decodeUtf8Lossy } from "../../../platform/base/bytes.ts";
import {
  BIGINT,
  BOOLEAN,
  BYTES,
  type Field,
  type SqlType,
  STRING,
  type Value,
} from "../../values/sql_type.ts";

/** The least and the greatest value of a column in a part of a table. */
export type ValueRange = readonly [min: Value, max: Value];

/** What a query needs of a table. A columnar file leaves out the rest. */
export interface Scan {
  /** Indexes among the source's columns. */
  readonly columns: ReadonlySet<number>;
  /**
   * False if no row of a part with these ranges passes the filter. `rangeOf` returns
   * `null` for an unknown range.
   */
  mayMatch(rangeOf: (column: number) => ValueRange | null): boolean;
}

export interface Table {
  readonly source: Source;
  /** False for CSV, JSON and Parquet files, whose rows have no Kafka metadata. */
  readonly hasMetadata: boolean;
  /** Whether a malformed record fails the query unless a setting says otherwise. */
  readonly isStrict: boolean;

  records(scan: Scan): AsyncIterable<readonly TopicRecord[]>;
  /** Is called for every record of a scan. See `ColumnReader.isFamiliar`. */
  readonly observe?: (record: TopicRecord, isFamiliar: boolean) => void;
}

interface RecordColumn extends Field {
  read(record: TopicRecord, sequence: number): Value;
}

const TEXT_MAP: SqlType = { kind: "MAP", key: STRING, value: STRING };

/** The columns that a scan offers after those of its source. Lower-case names are internal. */
export const RECORD_COLUMNS: readonly RecordColumn[] = [
  { name: "raw key", type: BYTES, read: ({ key }) => key },
  { name: "is tombstone", type: BOOLEAN, read: ({ value }) => value === null },
  { name: "sequence", type: BIGINT, read: (_, sequence) => BigInt(sequence) },
  {
    name: "ROWHEADERS",
    type: HEADERS_TYPE,
    read: ({ headers }) => headers.map(({ key, value }) => [key, value]),
  },
  {
    name: "HEADERS",
    type: TEXT_MAP,
    read: ({ headers }) =>
      new Map(headers.map((
        { key, value },
      ) => [key, value && decodeUtf8Lossy(value)])),
  },
];

/** The columns that `RecordReader` fills, in its order. */
export function sourceColumns({ source }: Table) {
  return relationOf(source, source.name).columns;
}
