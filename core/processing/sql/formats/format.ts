// The interface of a key or value format: which columns it supports, and how they are
// read and written.

import type { SchemaOptions } from "../../schemas/columns/language.ts";
import type { RegisteredSchema, SchemaStore } from "../../schemas/store.ts";
import type { Field, Row, Value } from "../../values/sql_type.ts";

/** Bytes that do not match the columns: they are counted, reported and skipped. */
export class RecordError extends Error {
  override readonly name = "RecordError";
}

/** A valid record whose values the inferred columns cannot hold. It fails the query. */
export class UnresolvedRecordError extends RecordError {}

/** A record of an undeclared topic whose schema is not in the registry. It fails a bounded query. */
export class UnknownSchemaError extends RecordError {}

export interface FormatOptions {
  /** A single column without an object around it. */
  readonly isBare: boolean;
  /** The column separator of DELIMITED. */
  readonly delimiter: string;
  /** Whether the columns were inferred from a sample of records. */
  readonly isGuessed?: boolean;
  /** Where schemas come from, for formats that have them. */
  readonly schemas?: SideSchemas;
}

/** The schemas of one side of a topic. */
export interface SideSchemas {
  readonly store: SchemaStore;
  /** `orders-value` */
  readonly subject: string;
  /** The name of the schema's record or message. */
  readonly fullName: string | null;
  /** The id of the schema to write with, if a statement names one. */
  readonly writeId: number | null;
  /** Only for a running query: the id that the schema of `writeId` has in the registry now. */
  readonly currentId?: () => number;
  readonly nullable: SchemaOptions["nullable"];
  /** Only for inferred columns: by schema id, the newest version of its event type. */
  readonly readers?: ReadonlyMap<number, RegisteredSchema>;
}

/**
 * Reads a record's columns in two steps, so that those after a WHERE cost nothing
 * for records that it drops.
 */
export interface ColumnReader {
  /**
   * Starts reading the next record.
   *
   * @throws {RecordError} If the bytes are not in this format.
   */
  open(bytes: Uint8Array): void;
  /** One column of the record, by its index among the format's columns. */
  read(column: number): Value;
  /**
   * Whether each field of the open record is a column, and has a kind of value that this
   * method has seen in it before. Such a record cannot change the inferred columns.
   */
  isFamiliar?(): boolean;
}

export interface Format {
  readonly name: string;
  readonly forKeys: boolean;
  readonly forValues: boolean;
  /** Why the format cannot hold these columns; `null` if it can. */
  whyNot(columns: readonly Field[], isKey: boolean): string | null;
  /** What `WRAP_SINGLE_VALUE` may be; `null` if it means nothing. */
  readonly wraps: "either" | "never" | "always";
  reader(columns: readonly Field[], options: FormatOptions): ColumnReader;
  /** @returns A function that encodes a row; `null` for a tombstone. */
  writer(
    columns: readonly Field[],
    options: FormatOptions,
  ): (row: Row) => Uint8Array | null;
}
