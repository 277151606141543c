// Reads Java's serialized form into plain values. No class is looked up and nothing is
// run, so the attacks that RMI is known for do not apply.
//
// Source: Java Object Serialization Specification, chapter 6.

import type { Reader } from "../../wire/reader.ts";
import {
  ClassFlag,
  FIRST_HANDLE,
  Mark,
  readUtf,
  STREAM_START,
} from "./java_stream.ts";

/** The bytes are invalid, however many more arrive. */
export class RmiError extends Error {
  override readonly name = "RmiError";
}

/** Only what an object's classes write after their fields is kept. */
export class ReadObject {
  readonly more: unknown[] = [];
}

class ReadClass {
  flags = 0;
  /** The first letter of each field's type. */
  readonly fields: string[] = [];
  /** Its superclasses, and itself. */
  line: readonly ReadClass[] = [];
  constructor(readonly name: string) {}
}

const PRIMITIVE_BYTES: Readonly<Record<string, number>> = {
  B: 1,
  Z: 1,
  C: 2,
  S: 2,
  I: 4,
  F: 4,
  J: 8,
  D: 8,
};
const DEPTH_MAX = 32;

/**
 * Reads one stream.
 *
 * @throws {DecodeError} If the bytes end too early.
 * @throws {RmiError}
 */
export class JavaReader {
  readonly #reader: Reader;
  readonly #handles: unknown[] = [];

  constructor(reader: Reader) {
    this.#reader = reader;
    if (reader.int32() !== STREAM_START) {
      throw new RmiError("a call that is not in Java's serialized form");
    }
  }

  /** `null`, a string, an array, a `ReadObject`, or the bytes of primitives. */
  next(depth = 0): unknown {
    if (depth > DEPTH_MAX) {
      throw new RmiError("objects that are nested too deeply");
    }
    const reader = this.#reader;
    const mark = reader.uint8();
    switch (mark) {
      case Mark.NULL:
        return null;
      case Mark.REFERENCE:
        return this.#handles[reader.int32() - FIRST_HANDLE] ?? null;
      case Mark.STRING:
        return this.#kept(readUtf(reader));
      case Mark.BLOCK:
        return reader.view(reader.uint8());
      case Mark.CLASS:
        return this.#newClass(depth + 1);
      case Mark.ARRAY:
        return this.#array(depth + 1);
      case Mark.OBJECT:
        return this.#object(depth + 1);
      default:
        throw new RmiError(
          `a value of type 0x${mark.toString(16)}, which no call of JMX has`,
        );
    }
  }

  #kept<T>(value: T): T {
    this.#handles.push(value);
    return value;
  }

  #newClass(depth: number): ReadClass {
    const reader = this.#reader;
    const made = this.#kept(new ReadClass(readUtf(reader)));
    reader.skip(8);
    made.flags = reader.uint8();
    for (let left = reader.uint16(); left > 0; left--) {
      const type = String.fromCharCode(reader.uint8());
      made.fields.push(type);
      reader.skip(reader.uint16());
      if (!(type in PRIMITIVE_BYTES)) this.next(depth);
    }
    this.#untilEnd([], depth);
    const above = this.next(depth);
    made.line = [...above instanceof ReadClass ? above.line : [], made];
    if (made.line.length > DEPTH_MAX) {
      throw new RmiError("a class with too many superclasses");
    }
    return made;
  }

  #class(depth: number): ReadClass {
    const found = this.next(depth);
    if (found instanceof ReadClass) return found;
    throw new RmiError("an object without a class");
  }

  #array(depth: number): unknown[] {
    const itemBytes = PRIMITIVE_BYTES[this.#class(depth).name[1]];
    const items = this.#kept<unknown[]>([]);
    const count = this.#reader.int32() >>> 0;
    if (itemBytes !== undefined) this.#reader.skip(count * itemBytes);
    else while (items.length < count) items.push(this.next(depth));
    return items;
  }

  #object(depth: number): ReadObject {
    const { line } = this.#class(depth);
    const object = this.#kept(new ReadObject());
    for (const { fields, flags } of line) {
      for (const type of fields) {
        if (type in PRIMITIVE_BYTES) this.#reader.skip(PRIMITIVE_BYTES[type]);
        else this.next(depth);
      }
      if (flags & ClassFlag.WRITES_MORE) this.#untilEnd(object.more, depth);
    }
    return object;
  }

  #untilEnd(values: unknown[], depth: number): void {
    while (this.#reader.uint8() !== Mark.END) {
      this.#reader.position--;
      values.push(this.next(depth));
    }
  }
}
