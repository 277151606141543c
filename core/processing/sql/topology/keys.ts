// Keys between the steps of a query: the bytes that the topics have, with what is
// needed to read their columns.

import type { Serde } from "../../streams/serde.ts";
import { serdes } from "../../streams/serdes.ts";
import type { WindowBounds } from "../engine/record_writer.ts";
import { joinWindowedKey, splitWindowedKey } from "../engine/windowed_keys.ts";
import type { ColumnReader } from "../formats/format.ts";
import type { KeyWindow, SideFormat, Source } from "../plan/source.ts";
import type { Field, Row } from "../../values/sql_type.ts";

export type Key = Uint8Array;

export const keySerde: Serde<Key> = serdes.bytes;

interface DecodedKey {
  readonly columns: Row;
  readonly window: WindowBounds | null;
}

/** What the bytes of keys hold at a step. */
export class KeyForm {
  readonly #write: (row: Row) => Key | null;
  readonly #reader: ColumnReader;

  constructor(
    readonly columns: readonly Field[],
    readonly format: SideFormat,
    readonly window: KeyWindow | null = null,
  ) {
    // The keys of a store keep their bytes when their schema gets another id.
    const schemas = format.schemas &&
      { ...format.schemas, currentId: undefined };
    this.#write = format.format.writer(columns, { ...format, schemas });
    this.#reader = format.format.reader(columns, format);
  }

  encode(columns: Row): Key {
    const key = this.#write(columns);
    if (key === null) throw new Error("a key that stands for rows is not NULL");
    return key;
  }

  /** Converts a key from another form to this one, with its window. */
  recode(key: Key, from: KeyForm): Key {
    const { columns, window } = from.decode(key);
    const own = this.encode(columns);
    return window === null
      ? own
      : joinWindowedKey({ ...window, key: own }, from.window!.kind);
  }

  /** The columns of a key without its window. */
  columnsOf(key: Key): Row {
    this.#reader.open(key);
    return this.columns.map((_, index) => this.#reader.read(index));
  }

  decode(key: Key): DecodedKey {
    const parts = this.window === null
      ? null
      : splitWindowedKey(key, this.window);
    return { columns: this.columnsOf(parts?.key ?? key), window: parts };
  }
}

export function keyFormOf({ keys, key, window }: Source): KeyForm {
  return new KeyForm(keys, key, window);
}
