// A record of a topic as a row of its source's columns. Only the columns that are
// needed are read, in two steps: those of the WHERE first.

import { type ColumnReader, RecordError } from "../formats/format.ts";
import type { Source, TimeColumn } from "../plan/source.ts";
import { cachedPattern } from "../../values/time_pattern.ts";
import type { Row, Value } from "../../values/sql_type.ts";
import { splitWindowedKey } from "./windowed_keys.ts";

export interface RecordHeader {
  readonly key: string;
  readonly value: Uint8Array | null;
}

/** A record as stored in a topic. */
export interface TopicRecord {
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly timestampMs: number;
  readonly headers: readonly RecordHeader[];
  readonly partition: number;
  readonly offset: number;
  /** The line number, for a row of a text file. */
  readonly line?: number;
  /** The value columns of a row that is already decoded. `value` is then empty. */
  readonly columns?: Row;
}

type Fill = (row: Row, record: TopicRecord) => void;

/** Reads records of one source; each `open` starts the next record. */
export class RecordReader {
  readonly #key: ColumnReader;
  readonly valueReader: ColumnReader;
  readonly #source: Source;
  readonly #timeAt: number;
  /** The timestamp of the open record, from its timestamp column if the source declares one. */
  timestampMs = 0;
  /** The window of a windowed key. */
  window: { readonly startMs: number; readonly endMs: number } | null = null;
  /** Whether a tombstone has a ROWTIME and the other pseudo columns. */
  keepsTombstoneMetadata = false;
  #hasKey = false;

  constructor(source: Source) {
    this.#source = source;
    this.#key = source.key.format.reader(source.keys, source.key);
    this.valueReader = source.value.format.reader(source.values, source.value);
    const { time, keys, values } = source;
    this.#timeAt = time === null
      ? -1
      : [...keys, ...values].findIndex(({ name }) => name === time.column);
  }

  /**
   * Starts reading a record.
   *
   * @returns Whether it has a value.
   * @throws {RecordError} If it does not fit the source, or its column has no time.
   */
  open(record: TopicRecord): boolean {
    this.timestampMs = record.timestampMs;
    const { window } = this.#source;
    let { key } = record;
    if (window !== null && key !== null) {
      const parts = splitWindowedKey(key, window);
      key = parts.key;
      this.window = parts;
    }
    this.#hasKey = key !== null && this.#source.keys.length > 0;
    if (this.#hasKey) this.#key.open(key!);
    if (record.value === null) return false;
    if (record.columns !== undefined) return true;
    this.valueReader.open(record.value);
    if (this.#timeAt >= 0) this.#readTime();
    return true;
  }

  #readTime(): void {
    const { keys, time } = this.#source;
    const at = this.#timeAt;
    const value = at < keys.length
      ? this.#key.read(at)
      : this.valueReader.read(at - keys.length);
    this.timestampMs = timeOf(value, time!);
  }

  /** Returns a function that decodes these columns into a row, starting at index `base`. */
  filler(columns: Iterable<number>, base = 0): Fill {
    const fills = [...columns].sort((a, b) => a - b).map((column) =>
      this.#fill(column, base)
    );
    return (row, record) => {
      for (let index = 0; index < fills.length; index++) {
        fills[index](row, record);
      }
    };
  }

  #fill(column: number, base: number): Fill {
    const { keys, values, headers } = this.#source;
    let place = column;
    if (place < keys.length) {
      return (row) => {
        row[base + column] = this.#hasKey ? this.#key.read(column) : null;
      };
    }
    place -= keys.length;
    if (place < values.length) {
      const own = place;
      return (row, { value, columns }) => {
        row[base + column] = columns !== undefined
          ? columns[own]
          : value === null
          ? null
          : this.valueReader.read(own);
      };
    }
    place -= values.length;
    if (place < headers.length) {
      const { header } = headers[place];
      return (row, record) => {
        row[base + column] = header === null
          ? record.headers.map(({ key, value }) => [key, value])
          : record.headers.findLast(({ key }) => key === header)?.value ?? null;
      };
    }
    const pseudo = place - headers.length;
    return (row, record) => {
      // They belong to the value, and a record without one has none.
      row[base + column] = record.value === null && !this.keepsTombstoneMetadata
        ? null
        : this.#pseudo(pseudo, record);
    };
  }

  #pseudo(place: number, record: TopicRecord): Value {
    switch (place) {
      case 0:
        return BigInt(this.timestampMs);
      case 1:
        return record.partition;
      case 2:
        return BigInt(record.offset);
      case 3:
        return this.window && BigInt(this.window.startMs);
      default:
        return this.window && BigInt(this.window.endMs);
    }
  }
}

/**
 * The time in a column.
 *
 * @throws {RecordError} If it is missing or invalid.
 */
export function timeOf(value: Value, { column, pattern }: TimeColumn): number {
  if (value === null) throw new RecordError(`${column}, the time, is NULL`);
  let ms: number;
  try {
    ms = pattern === null
      ? Number(value)
      : cachedPattern(pattern).parse(value as string);
  } catch (error) {
    throw new RecordError(`${column}: ${(error as Error).message}`);
  }
  if (ms < 0) throw new RecordError(`${column}: a time is not before 1970`);
  return ms;
}
