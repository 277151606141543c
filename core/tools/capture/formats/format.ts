// What a format does: it turns rows and changes into records.

import type {
  Column,
  Lsn,
  TableName,
  ValueType,
} from "../../../platform/host/postgres.ts";
import type { RecordHeader } from "../../../platform/record/record.ts";
import type { Begin, RowChange, Tuple } from "../messages.ts";

/** A table's columns at one point of the stream. */
export interface Layout extends TableName {
  readonly columns: readonly (Column & {
    readonly type: ValueType;
    readonly isNotNull: boolean;
  })[];
  /** The indexes of the key's columns. */
  readonly key: readonly number[];
}

export interface OutputRecord {
  readonly key: string;
  readonly value: string | null;
  readonly headers: readonly RecordHeader[];
}

/** The transaction or the snapshot that a record comes from. */
export interface Provenance extends Omit<Begin, "kind"> {
  /** Where the previous transaction committed; 0 if that is unknown. */
  readonly previousLsn: Lsn;
  /** Set if the transaction was replicated from another server. */
  readonly origin: { readonly lsn: Lsn; readonly name: string } | null;
}

/** A row's place in a copy, by Debezium's names. */
export type CopyPlace =
  | "first"
  | "first_in_data_collection"
  | "true"
  | "last_in_data_collection"
  | "last";

/** The key is the row's key, and the result is its newest value in the topic. */
export type PreviousValue = (key: string) => string | null;

export interface TableEncoder {
  copied(row: Tuple, from: Provenance, place: CopyPlace): OutputRecord;
  /** `null` if the change lacks a value that `previous` does not have either. */
  changed(
    change: RowChange,
    from: Provenance,
    previous: PreviousValue,
  ): OutputRecord[] | null;
}

export interface Format {
  /** Whether a topic always equals its table. Otherwise it has only the changes of rows. */
  readonly isTable: boolean;
  topicOf(table: TableName): string;
  encoderOf(layout: Layout): TableEncoder;
  /** The records for a key whose row is gone without a delete in the stream. */
  removed(
    table: TableName,
    key: string,
    from: Provenance,
    cause: "truncate" | "delete",
  ): OutputRecord[];
  /** The part of a value that describes the row; `null` if it says that the row is deleted. */
  rowOf(value: string): string | null;
}

/** Joins the parts of a topic's name, and replaces the characters that Kafka does not allow. */
export function topicName(...parts: readonly string[]): string {
  return parts.join(".").replace(/[^\w.-]/g, "_");
}

/** An update's new row, with the unchanged large values that its old row has. */
export function withOldValues({ before, after }: RowChange): Tuple {
  return before === null || !after!.includes(undefined)
    ? after!
    : after!.map((text, index) =>
      text === undefined ? before[index] ?? undefined : text
    );
}
