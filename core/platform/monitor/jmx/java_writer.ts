// Writes values in Java's serialized form, as RMI requires it.
//
// Source: Java Object Serialization Specification, chapter 6.

import { Writer } from "../../wire/writer.ts";
import {
  ClassFlag,
  FIRST_HANDLE,
  Mark,
  STREAM_START,
  utfSize,
  writeUtf,
} from "./java_stream.ts";

export interface JavaClass {
  readonly name: string;
  /** Its `serialVersionUID`. */
  readonly uid: bigint;
  readonly above?: JavaClass;
  /** Their types as the JVM writes them, by name: primitives first, then alphabetically. */
  readonly fields?: Readonly<Record<string, string>>;
  /** In addition to the serializable flag. */
  readonly flags?: number;
}

interface JavaObject {
  readonly of: JavaClass;
  readonly fields?: Readonly<Record<string, JavaValue | number>>;
  /** What one of its classes writes after its fields. */
  readonly more?: Iterable<JavaValue>;
}

/** Bytes are a block of primitives. */
export type JavaValue =
  | null
  | string
  | Uint8Array
  | JavaObject
  | { readonly of: JavaClass; readonly items: readonly JavaValue[] }
  | { readonly of: JavaClass; readonly constant: string };

const BLOCK_BYTES_MAX = 255;
/** Built in a fraction of a millisecond. */
const PIECE_BYTES = 8192;

/** A block of primitives, as written between objects. */
export function block(write: (writer: Writer) => void): Uint8Array {
  const writer = new Writer(new Uint8Array(32));
  write(writer);
  return writer.written();
}

/** One stream after a first byte, in pieces: each is valid until the next is requested. */
export function* serialized(
  firstByte: number,
  values: readonly JavaValue[],
): Generator<Uint8Array> {
  const out = new Writer();
  out.int8(firstByte);
  out.int32(STREAM_START);
  const stream = new JavaWriter(out);
  for (const value of values) yield* stream.write(value);
  yield out.written();
}

class JavaWriter {
  readonly #out: Writer;
  readonly #classes = new Map<JavaClass, number>();
  #nextHandle = FIRST_HANDLE;

  constructor(out: Writer) {
    this.#out = out;
  }

  *write(value: JavaValue): Generator<Uint8Array> {
    const out = this.#out;
    if (out.position >= PIECE_BYTES) {
      yield out.written();
      out.position = 0;
    }
    if (value === null) out.int8(Mark.NULL);
    else if (typeof value === "string") this.#string(value);
    else if (value instanceof Uint8Array) this.#block(value);
    else if ("constant" in value) {
      this.#begin(Mark.ENUM, value.of);
      this.#string(value.constant);
    } else if ("items" in value) {
      this.#begin(Mark.ARRAY, value.of);
      out.int32(value.items.length);
      for (const item of value.items) yield* this.write(item);
    } else {
      this.#begin(Mark.OBJECT, value.of);
      yield* this.#content(value, value.of);
    }
  }

  *#content(
    object: JavaObject,
    { above, fields, flags }: JavaClass,
  ): Generator<Uint8Array> {
    if (above !== undefined) yield* this.#content(object, above);
    for (const name in fields) {
      const value = object.fields?.[name] ?? null;
      if (typeof value === "number") this.#primitive(fields[name], value);
      else yield* this.write(value);
    }
    if (flags !== ClassFlag.WRITES_MORE) return;
    for (const value of object.more ?? []) yield* this.write(value);
    this.#out.int8(Mark.END);
  }

  #primitive(type: string, value: number): void {
    if (type === "D") this.#out.float64(value);
    else if (type === "J") this.#out.int64(Math.trunc(value));
    else if (type === "I") this.#out.int32(value | 0);
    else this.#out.int8(value);
  }

  #begin(mark: number, of: JavaClass): void {
    this.#out.int8(mark);
    this.#class(of);
    this.#nextHandle++;
  }

  #string(text: string): void {
    const size = utfSize(text);
    this.#out.int8(size > 0xffff ? Mark.LONG_STRING : Mark.STRING);
    writeUtf(this.#out, text, size);
    this.#nextHandle++;
  }

  #block(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length; at += BLOCK_BYTES_MAX) {
      const part = bytes.subarray(at, at + BLOCK_BYTES_MAX);
      this.#out.uint16(Mark.BLOCK << 8 | part.length);
      this.#out.raw(part);
    }
  }

  #class(of: JavaClass | undefined): void {
    const out = this.#out;
    if (of === undefined) return out.int8(Mark.NULL);
    const handle = this.#classes.get(of);
    out.int8(handle === undefined ? Mark.CLASS : Mark.REFERENCE);
    if (handle !== undefined) return out.int32(handle);
    this.#classes.set(of, this.#nextHandle++);
    writeUtf(out, of.name);
    out.bigInt64(of.uid);
    out.int8(ClassFlag.SERIALIZABLE | (of.flags ?? 0));
    const fields = Object.entries(of.fields ?? {});
    out.uint16(fields.length);
    for (const [name, type] of fields) {
      out.int8(type.charCodeAt(0));
      writeUtf(out, name);
      if (type.length > 1) this.#string(type);
    }
    // RMI would put the class's code base here.
    out.int8(Mark.NULL);
    out.int8(Mark.END);
    this.#class(of.above);
  }
}
