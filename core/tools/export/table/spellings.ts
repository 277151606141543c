// What a table's columns do not say about the stored bytes of its records: the spacing and order of
// JSON, and the encoding of a schema. A file keeps it beside each row group, so that a load restores
// each record exactly. See docs/internals/formats.md.

import { decodeUtf8, encodeUtf8 } from "../../../platform/base/bytes.ts";
import {
  eachField,
  eachItem,
  skipBlanks,
  stringValue,
} from "../../../processing/values/json_scan.ts";
import type { Value } from "../../../processing/values/sql_type.ts";
import { PrintBuffer } from "../../cli/print_buffer.ts";
import type { Column, ColumnType, Table } from "./columns.ts";
import { isSame, type JsonColumns, scalarText } from "./json_columns.ts";

/** The key of `TableMetadata` in a file's footer. */
export const METADATA_KEY = "kq.export";

export interface TableMetadata extends Table {
  readonly version: 1;
  /** For each row group: the position and size of its spellings in zstd, and their size. */
  readonly spellings: readonly (readonly [number, number, number])[];
}

/** The bits of a row's first byte. Their parts follow in this order. */
const Part = { TIMESTAMP: 1, KEY: 2, VALUE: 4, TEMPLATE: 8 } as const;
/** Stands for a scalar in a template. UTF-8 cannot contain it. */
const HOLE = 0xff;

/** A row is `begin`, and then its parts in the order of the methods. */
export class SpellingWriter {
  readonly #out = new PrintBuffer();
  #rowAt = 0;
  #templateAt = 0;
  #templateBytes = -1;

  /** Ends a row group. The result is valid until the next call. */
  take(): Uint8Array {
    this.#templateBytes = -1;
    return this.#out.take();
  }

  begin(): void {
    this.#rowAt = this.#out.sizeBytes;
    this.#out.byte(0);
  }

  timestamp(timeMs: number | bigint): void {
    this.#part(Part.TIMESTAMP, encodeUtf8(String(timeMs)));
  }

  key(stored: Uint8Array): void {
    this.#part(Part.KEY, stored);
  }

  value(stored: Uint8Array): void {
    this.#part(Part.VALUE, stored);
  }

  /** Keeps the JSON without its spans, unless that is the last template again. */
  template(json: JsonColumns, start: number, end: number): void {
    if (this.#isLastTemplate(json, start, end)) return;
    const out = this.#out, { spans, spansLength, bytes } = json;
    const target = out.reserve(end - start + 4), first = out.sizeBytes + 4;
    let to = first;
    for (let index = 0, at = start;; index += 2) {
      const stop = index < spansLength ? spans[index] : end;
      while (at < stop) target[to++] = bytes[at++];
      if (index >= spansLength) break;
      target[to++] = HOLE;
      at = spans[index + 1];
    }
    target[this.#rowAt] |= Part.TEMPLATE;
    out.view.setInt32(first - 4, to - first, true);
    out.sizeBytes = to;
    this.#templateAt = first;
    this.#templateBytes = to - first;
  }

  /** The value is the text or the bytes of its own column. */
  whole(): void {
    if (this.#templateBytes === 0) return;
    this.#part(Part.TEMPLATE, new Uint8Array(0));
    this.#templateBytes = 0;
  }

  #isLastTemplate(json: JsonColumns, at: number, end: number): boolean {
    const { spans, spansLength, view } = json, known = this.#out.view;
    let last = this.#templateAt;
    const lastEnd = last + this.#templateBytes;
    for (let index = 0;; index += 2) {
      const count = (index < spansLength ? spans[index] : end) - at;
      if (last + count > lastEnd || !isSame(view, at, known, last, count)) {
        return false;
      }
      last += count;
      if (index >= spansLength) return last === lastEnd;
      if (last === lastEnd || known.getUint8(last++) !== HOLE) return false;
      at = spans[index + 1];
    }
  }

  #part(part: number, bytes: Uint8Array): void {
    const out = this.#out;
    out.reserve(4)[this.#rowAt] |= part;
    out.view.setInt32(out.sizeBytes, bytes.length, true);
    out.sizeBytes += 4;
    out.bytes(bytes);
  }
}

/** The parts of one row that replace its columns. */
export interface Spelling {
  readonly timestamp?: Uint8Array;
  readonly key?: Uint8Array;
  readonly value?: Uint8Array;
  /** Restores the value from the columns of its fields, unless it is a tombstone or did not fit. */
  readonly restore: (cells: readonly Value[]) => Uint8Array;
}

/** The spellings of a row group's rows, in their order. */
export function* spellingsOf(
  bytes: Uint8Array,
  columns: readonly Column[],
): Generator<Spelling, void> {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let restore = restorer(new Uint8Array(0), columns);
  for (let at = 0; at < bytes.length;) {
    const parts = bytes[at++];
    const next = (part: number): Uint8Array | undefined => {
      if ((parts & part) === 0) return undefined;
      const start = at + 4;
      return bytes.subarray(start, at = start + view.getUint32(at, true));
    };
    const timestamp = next(Part.TIMESTAMP), key = next(Part.KEY);
    const value = next(Part.VALUE), template = next(Part.TEMPLATE);
    if (template !== undefined) restore = restorer(template, columns);
    yield { timestamp, key, value, restore };
  }
}

function restorer(
  template: Uint8Array,
  columns: readonly Column[],
): Spelling["restore"] {
  if (template.length === 0) {
    const index = columns.findIndex(({ field }) => field === null);
    return ({ [index]: cell }) =>
      typeof cell === "string" ? encodeUtf8(cell) : cell as Uint8Array;
  }
  type Find = (cells: readonly Value[]) => Value;
  const holes: { at: number; type: ColumnType; find: Find }[] = [];
  const walk = (at: number, type: ColumnType, find: Find): void => {
    const item = (index: number): Find => (cells) =>
      (find(cells) as Value[])[index];
    if (template[at] === HOLE) return void holes.push({ at, type, find });
    if (type.kind === "ARRAY" && template[at] === 0x5b) {
      let index = 0;
      eachItem(template, at, (start) => walk(start, type.item, item(index++)));
    } else if (template[at] === 0x7b) {
      eachField(template, at, (nameAt, nameEnd, start) => {
        const name = stringValue(template, nameAt, nameEnd);
        if (type.kind === "MAP") {
          const entry: Find = (cells) =>
            (find(cells) as Map<Value, Value>).get(name)!;
          return walk(start, type.value, entry);
        }
        const fields = type.kind === "STRUCT" ? type.fields : [];
        const index = fields.findIndex(({ field }) => field === name);
        if (index >= 0) walk(start, fields[index].type, item(index));
      });
    }
  };
  const root = { kind: "STRUCT", fields: columns } as const;
  walk(skipBlanks(template, 0), root, (cells) => cells);
  const texts = [...holes.map(({ at }) => at), template.length].map((
    end,
    index,
  ) => decodeUtf8(template.subarray((holes[index - 1]?.at ?? -1) + 1, end)));
  return (cells) => {
    let json = texts[0];
    holes.forEach(({ type, find }, index) => {
      json += scalarText(type, find(cells)) + texts[index + 1];
    });
    return encodeUtf8(json);
  };
}
