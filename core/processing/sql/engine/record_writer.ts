// Rows of a result as records of its topic.

import type { Source } from "../plan/source.ts";
import type { Row } from "../../values/sql_type.ts";
import { type RecordHeader, timeOf } from "./record_reader.ts";
import { joinWindowedKey } from "./windowed_keys.ts";

/** The record written for a row. */
export interface ResultRecord {
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly timestampMs: number;
  readonly headers: readonly RecordHeader[];
}

export interface WindowBounds {
  readonly startMs: number;
  readonly endMs: number;
}

/** A result row before it is encoded. */
export interface ResultRow {
  /** `null`: the record has no key. */
  readonly keys: Row | null;
  /** `null`: a tombstone. */
  readonly values: Row | null;
  readonly timestampMs: number;
  readonly headers: readonly RecordHeader[];
  readonly window: WindowBounds | null;
}

/** @returns A function that builds the records; it throws `RecordError` for an invalid timestamp. */
export function recordWriter(sink: Source): (row: ResultRow) => ResultRecord {
  const writeKey = sink.key.format.writer(sink.keys, sink.key);
  const writeValue = sink.value.format.writer(sink.values, sink.value);
  const { time, window } = sink;
  const timeAt = time === null
    ? -1
    : [...sink.keys, ...sink.values].findIndex(({ name }) =>
      name === time.column
    );
  const keyCount = sink.keys.length;
  const columnAt = (keys: Row | null, values: Row, column: number) =>
    column < keyCount ? keys?.[column] ?? null : values[column - keyCount];
  return (row) => {
    const { keys, values } = row;
    const isKeyless = keys === null || keys.length === 0 ||
      keys.length === 1 && keys[0] === null;
    let key = isKeyless ? null : writeKey(keys);
    if (key !== null && window !== null && row.window !== null) {
      key = joinWindowedKey({ ...row.window, key }, window.kind);
    }
    const timestampMs = timeAt < 0 || values === null
      ? row.timestampMs
      : timeOf(columnAt(keys, values, timeAt), time!);
    return {
      key,
      value: values === null ? null : writeValue(values),
      timestampMs,
      headers: row.headers,
    };
  };
}
