// Formats the keys and values of an application's state stores as text, by their type
// or by what their bytes look like.

import { decodeUtf8, encodeHex } from "../../core/platform/base/bytes.ts";
import {
  JAVA_NUMBERS,
  type NumberType,
} from "../../core/tools/cli/formats/java_numbers.ts";
import type { Cell } from "../../core/tools/cli/formats/rows.ts";
import { Reader } from "../../core/platform/wire/reader.ts";

export const VALUE_KINDS = [
  "auto",
  "text",
  "json",
  "long",
  "int32",
  "double",
  "hex",
] as const;

export type ValueKind = typeof VALUE_KINDS[number];

// deno-lint-ignore no-control-regex
const CONTROLS = /[\0-\x08\x0e-\x1f]/;

/** Decodes bytes as the given kind; bytes that do not match it are shown as hex. */
export function storedValue(bytes: Uint8Array, kind: ValueKind): Cell {
  try {
    return read(bytes, kind);
  } catch {
    return encodeHex(bytes);
  }
}

function read(bytes: Uint8Array, kind: ValueKind): Cell {
  const reader = new Reader(bytes);
  if (
    kind in JAVA_NUMBERS && JAVA_NUMBERS[kind as NumberType][0] !== bytes.length
  ) {
    return encodeHex(bytes);
  }
  switch (kind) {
    case "text":
      return decodeUtf8(bytes);
    case "json":
      return JSON.parse(decodeUtf8(bytes));
    case "long":
      return reader.wideInt64();
    case "int32":
      return reader.int32();
    case "double":
      return reader.float64();
    case "hex":
      return encodeHex(bytes);
    case "auto":
      return guess(bytes);
  }
}

/** Tries text first, then an integer, as used for counts. */
function guess(bytes: Uint8Array): Cell {
  try {
    const text = decodeUtf8(bytes);
    if (!CONTROLS.test(text)) return text;
  } catch {
    // Most numbers are not valid text.
  }
  const kind = bytes.length === 8
    ? "long"
    : bytes.length === 4
    ? "int32"
    : "hex";
  return read(bytes, kind);
}
