// JSON: an object with a field for each column, or a single one's bare value.
//
// The top level is walked once, recording the positions of the wanted fields; only what
// the query asks for is read.

import { type Field, hasType, type Value } from "../../values/sql_type.ts";
import {
  type ColumnReader,
  type Format,
  type FormatOptions,
  RecordError,
} from "./format.ts";
import {
  JsonError,
  skipBlanks,
  sliceText,
  stringEnd,
  stringValue,
  valueEnd,
} from "../../values/json_scan.ts";
import { jsonWriter, quoted } from "../../values/json_text.ts";
import { JsonShapes } from "./json_shapes.ts";
import { guessedReader, jsonReader, type ReadJson } from "./json_values.ts";
import { textBytes } from "../../values/text_bytes.ts";
import { RESERVED_COLUMNS } from "../plan/source.ts";

export const json: Format = {
  name: "JSON",
  forKeys: true,
  forValues: true,
  wraps: "either",
  whyNot(columns) {
    const bad = columns.find(({ type }) =>
      hasType(
        type,
        (inner) => inner.kind === "MAP" && inner.key.kind !== "STRING",
      )
    );
    return bad === undefined
      ? null
      : `${bad.name} has a MAP, whose keys must be STRING in this format`;
  },
  reader: (columns, options) =>
    options.isBare ? bareReader(columns) : new ObjectReader(columns, options),
  writer(columns, { isBare }) {
    const writers = columns.map(({ type }) => jsonWriter(type));
    if (isBare) {
      const [write] = writers;
      return (row) => textBytes(write(row[0]));
    }
    const names = columns.map(({ name }, index) =>
      `${index === 0 ? "{" : ","}${quoted(name)}:`
    );
    return (row) => {
      let text = columns.length === 0 ? "{" : "";
      for (let index = 0; index < writers.length; index++) {
        text += names[index] + writers[index](row[index]);
      }
      return textBytes(`${text}}`);
    };
  },
};

function asRecordError(error: unknown): Error {
  return error instanceof JsonError || error instanceof TypeError
    ? new RecordError(`no JSON for these columns: ${error.message}`)
    : error as Error;
}

function bareReader([column]: readonly Field[]): ColumnReader {
  const read = jsonReader(column.type);
  let bytes: Uint8Array;
  return {
    open(next) {
      bytes = next;
    },
    read() {
      try {
        const start = skipBlanks(bytes, 0);
        const end = valueEnd(bytes, start);
        if (skipBlanks(bytes, end) < bytes.length) {
          throw new JsonError(`expected nothing more at byte ${end}`);
        }
        return read(bytes, start, end);
      } catch (error) {
        throw asRecordError(error);
      }
    },
  };
}

/** The field that was at this position of the object in the previous record. */
interface Expected {
  /** Its name's bytes, quotes included. */
  readonly name: Uint8Array;
  /** The column that it fills; -1 for none. */
  readonly column: number;
}

class ObjectReader implements ColumnReader {
  readonly #readers: readonly ReadJson[];
  readonly #names: ReadonlyMap<string, number>;
  readonly #exact: ReadonlyMap<string, number>;
  readonly #rejectsRest: boolean;
  readonly #starts: Int32Array;
  readonly #ends: Int32Array;
  readonly #expected: Expected[] = [];
  #bytes: Uint8Array = new Uint8Array(0);
  /** Shapes are noted from the first call of `isFamiliar` on. */
  #shapes: JsonShapes | null = null;
  #hasOtherField = false;

  constructor(columns: readonly Field[], { isGuessed }: FormatOptions) {
    this.#readers = columns.map((column) =>
      isGuessed ? guessedReader(column) : jsonReader(column.type)
    );
    this.#names = new Map(
      // An inferred column such as ROWTIME_ holds the field without the underscore.
      columns.map(({ name }, index) => [
        isGuessed && name.endsWith("_") &&
          RESERVED_COLUMNS.has(name.slice(0, -1))
          ? name.slice(0, -1)
          : name.toUpperCase(),
        index,
      ]),
    );
    this.#exact = new Map(columns.map(({ name }, index) => [name, index]));
    this.#rejectsRest = isGuessed === true;
    this.#starts = new Int32Array(columns.length);
    this.#ends = new Int32Array(columns.length);
  }

  open(bytes: Uint8Array): void {
    this.#bytes = bytes;
    this.#hasOtherField = false;
    // `fill` costs more than this for so few.
    const starts = this.#starts;
    for (let index = 0; index < starts.length; index++) starts[index] = -1;
    try {
      this.#scan(bytes);
    } catch (error) {
      // Inference cannot use a malformed record, so its shapes must count as new again.
      if (this.#shapes?.isFamiliar === false) this.#shapes = new JsonShapes();
      throw asRecordError(error);
    }
  }

  read(column: number): Value {
    const start = this.#starts[column];
    if (start < 0) return null;
    try {
      return this.#readers[column](this.#bytes, start, this.#ends[column]);
    } catch (error) {
      throw asRecordError(error);
    }
  }

  isFamiliar(): boolean {
    const isFamiliar = this.#shapes?.isFamiliar === true &&
      !this.#hasOtherField;
    (this.#shapes ??= new JsonShapes()).isFamiliar = true;
    return isFamiliar;
  }

  #scan(bytes: Uint8Array): void {
    let at = skipBlanks(bytes, 0);
    if (bytes[at] !== 0x7b) throw new JsonError("expected an object");
    at = skipBlanks(bytes, at + 1);
    if (bytes[at] === 0x7d) return;
    for (let field = 0;; field++) {
      const nameAt = at;
      const column = this.#columnAt(bytes, nameAt, field);
      at = skipBlanks(bytes, this.#nameEnd);
      if (bytes[at] !== 0x3a) throw new JsonError(`expected : at byte ${at}`);
      const start = skipBlanks(bytes, at + 1);
      const end = this.#shapes === null || column < 0
        ? valueEnd(bytes, start)
        : this.#shapes.valueEnd(bytes, start, column);
      if (column >= 0 && this.#starts[column] < 0) {
        this.#starts[column] = start;
        this.#ends[column] = end;
      } else this.#hasOtherField = true;
      at = skipBlanks(bytes, end);
      if (bytes[at] === 0x7d) {
        if (!this.#rejectsRest || skipBlanks(bytes, at + 1) === bytes.length) {
          return;
        }
        throw new JsonError(
          `unexpected text after the object at byte ${at + 1}`,
        );
      }
      if (bytes[at] !== 0x2c) {
        throw new JsonError(`expected , or } at byte ${at}`);
      }
      at = skipBlanks(bytes, at + 1);
    }
  }

  /** The position after the name that `#columnAt` has read. */
  #nameEnd = 0;

  /** Records of a topic mostly have the same fields in the same order. */
  #columnAt(bytes: Uint8Array, at: number, field: number): number {
    const expected = this.#expected[field];
    if (expected !== undefined) {
      const { name } = expected;
      let index = 0;
      while (index < name.length && bytes[at + index] === name[index]) index++;
      if (index === name.length) {
        this.#nameEnd = at + index;
        return expected.column;
      }
    }
    if (bytes[at] !== 0x22) {
      throw new JsonError(
        `expected a field's name at byte ${at}, got ${
          JSON.stringify(sliceText(bytes, at, Math.min(at + 1, bytes.length)))
        }`,
      );
    }
    const end = stringEnd(bytes, at);
    this.#nameEnd = end;
    const name = stringValue(bytes, at, end);
    const column = this.#exact.get(name) ??
      this.#names.get(name.toUpperCase()) ?? -1;
    if (field < 1000) {
      this.#expected[field] = { name: bytes.slice(at, end), column };
    }
    return column;
  }
}
