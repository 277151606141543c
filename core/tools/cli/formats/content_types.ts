// What the keys or values of a topic can be, and the conversions that need no schema.

import {
  decodeHex,
  decodeUtf8,
  decodeUtf8Lossy,
  encodeHex,
  encodeUtf8Pooled,
  isUtf8,
} from "../../../platform/base/bytes.ts";
import type { RegisteredSchema } from "../../../processing/schemas/store.ts";
import {
  isNumberType,
  NUMBER_TYPES,
  numberBytes,
  numberText,
} from "./java_numbers.ts";

export type Side = "key" | "value";

export const SIDES: readonly Side[] = ["key", "value"];

/** `bytes` are never converted; `hex` are the same bytes, which users read and write as hexadecimal digits. */
export const CONTENT_TYPES = [
  "schema",
  "json",
  "text",
  ...NUMBER_TYPES,
  "bytes",
  "hex",
] as const;

export type ContentType = typeof CONTENT_TYPES[number];

export type PlainType = Exclude<ContentType, "schema">;

/** A key or value whose type is known. */
export interface Decoded {
  readonly type: ContentType;
  /** JSON for a schema, digits for a number or `hex`, and otherwise the stored bytes. */
  readonly bytes: Uint8Array;
  /** The schema that it was written with. */
  readonly schema?: RegisteredSchema;
  /** The value of a field that the JSON leaves out, such as a zero in Protobuf; `undefined` if there is none. */
  readonly omitted?: (path: readonly string[]) => unknown;
  readonly problem?: undefined;
}

/** A key or value that is not of its type, or whose schema is unknown. */
export interface Undecodable {
  readonly problem: string;
}

/** `null` if the key or value is null, or nothing declares its type: the stored bytes are all there is. */
export type Decoding = Decoded | Undecodable | null;

/** Converts stored bytes to the form that users read. @throws {Error} If they are not of the type. */
export function decodePlain(bytes: Uint8Array, type: PlainType): Uint8Array {
  if (isNumberType(type)) return encodeUtf8Pooled(numberText(bytes, type));
  if (type === "hex") return encodeUtf8Pooled(encodeHex(bytes));
  if (type !== "bytes" && !isUtf8(bytes)) throw new Error("it is not UTF-8");
  if (type === "json") {
    try {
      JSON.parse(decodeUtf8(bytes));
    } catch {
      throw new Error("it is not JSON");
    }
  }
  return bytes;
}

/** The inverse of `decodePlain`. @throws {Error} If the input is not of the type. */
export function encodePlain(input: Uint8Array, type: PlainType): Uint8Array {
  if (isNumberType(type)) return numberBytes(decodeUtf8Lossy(input), type);
  if (type !== "hex") return decodePlain(input, type);
  const digits = decodeUtf8Lossy(input);
  if (digits.length % 2 === 0 && !/[^\da-f]/i.test(digits)) {
    return decodeHex(digits);
  }
  throw new Error("it is not pairs of hexadecimal digits");
}

/** It begins the color codes of log lines. */
const ESCAPE = 0x1b;

export function hasNumberSize({ length }: Uint8Array): boolean {
  return length === 8 || length === 4 || length === 2;
}

/**
 * Whether bytes of an undeclared type cannot be taken for text. Control characters other than zero
 * also separate the parts of text keys, so they count only in bytes that could be a number.
 */
export function isBinary(bytes: Uint8Array): boolean {
  const mayBeNumber = hasNumberSize(bytes);
  let bits = 0;
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at];
    bits |= byte;
    if (byte >= 0x20 || byte === ESCAPE) continue;
    if (byte === 0 || mayBeNumber && (byte < 0x09 || byte > 0x0d)) return true;
  }
  return bits >= 0x80 && !isUtf8(bytes);
}
