// Topics as rows: the first step of each source.

import type {
  Consumed,
  KStream,
  KTable,
  StreamsBuilder,
} from "../../streams/api.ts";
import type { Context, Processor } from "../../streams/processor.ts";
import type { Serde } from "../../streams/serde.ts";
import { serdes } from "../../streams/serdes.ts";
import { leaveOut, type RecordPlace } from "../engine/misfits.ts";
import { RecordReader } from "../engine/record_reader.ts";
import type { Relation } from "../plan/relation.ts";
import type { Scope } from "../plan/scope.ts";
import type { Source } from "../plan/source.ts";
import type { Row } from "../../values/sql_type.ts";
import type { Key } from "./keys.ts";

export type Rows = KStream<Key | null, Row | null>;
export type TableRows = KTable<Key, Row>;

type Builder = StreamsBuilder<unknown, unknown>;

export interface RowsOptions {
  readonly scope: Scope;
  /** The columns to read, if not all; the others stay NULL. */
  readonly needed?: readonly number[];
  /** The position of the current record, if the topology does not read the topic itself. */
  readonly place?: () => RecordPlace | null;
  /** Replaces the key of each record. */
  readonly recode?: (key: Key) => Key;
}

/** Reads each record into a row. */
class RowReader
  implements Processor<Key | null, Key | null, Key | null, Row | null> {
  readonly #reader: RecordReader;
  readonly #fill: ReturnType<RecordReader["filler"]>;
  readonly #width: number;
  readonly #options: RowsOptions;
  #context!: Context<Key | null, Row | null>;

  constructor(source: Source, width: number, options: RowsOptions) {
    this.#reader = new RecordReader(source);
    this.#fill = this.#reader.filler(options.needed ?? Array(width).keys());
    this.#width = width;
    this.#options = options;
  }

  init(context: Context<Key | null, Row | null>): void {
    this.#context = context;
  }

  process(
    message: Parameters<Processor<Key | null, Key | null>["process"]>[0],
  ) {
    const { key, value, timestampMs, headers = [] } = message;
    const source = this.#options.place?.() ?? this.#context.source;
    const record = {
      key,
      value,
      timestampMs,
      headers,
      partition: source?.partition ?? 0,
      offset: source?.offset ?? 0,
    };
    try {
      let row: Row | null = null;
      if (this.#reader.open(record)) {
        row = new Array(this.#width).fill(null);
        this.#fill(row, record);
      }
      this.#context.forward({
        key: key && (this.#options.recode?.(key) ?? key),
        value: row,
        timestampMs,
        headers,
      });
    } catch (error) {
      leaveOut(error, source, this.#options.scope);
    }
  }
}

/** Takes the timestamp from a column if the source declares one. */
export function timeOption(
  source: Source,
  scope: Scope,
): Consumed<Key | null, Key | null> {
  if (source.time === null) return {};
  const reader = new RecordReader(source);
  const { isStrict } = source.time;
  return {
    timestamp({ key, value, timestampMs, headers = [] }) {
      const record = { key, value, timestampMs, headers };
      try {
        reader.open({ ...record, partition: 0, offset: 0 });
        return reader.timestampMs;
      } catch (error) {
        if (isStrict) throw error;
        leaveOut(error, null, scope);
        return -1;
      }
    },
  };
}

export function sourceStream(
  builder: Builder,
  source: Source,
  { columns }: Relation,
  options: RowsOptions,
): Rows {
  return builder.stream<Key | null, Key | null>(source.topic, {
    key: serdes.bytes as Serde<Key | null>,
    value: serdes.bytes as Serde<Key | null>,
    ...timeOption(source, options.scope),
  }).processValues(() => new RowReader(source, columns.length, options));
}
