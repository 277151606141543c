// Scans JSON bytes for the bounds of values, without parsing them.

import { decodeUtf8, decodeUtf8At } from "../../platform/base/bytes.ts";

/** Bytes that are not valid JSON. */
export class JsonError extends Error {
  override readonly name = "JsonError";
}

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const COMMA = 0x2c;
const COLON = 0x3a;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
const OPEN_ARRAY = 0x5b;
const CLOSE_ARRAY = 0x5d;

/** The position after any whitespace. */
export function skipBlanks(bytes: Uint8Array, at: number): number {
  while (at < bytes.length && bytes[at] <= 0x20) at++;
  return at;
}

function fault(at: number, wanted: string): JsonError {
  return new JsonError(`expected ${wanted} at byte ${at}`);
}

/** @param at The position of the opening quote. @returns The position after the closing one. */
export function stringEnd(bytes: Uint8Array, at: number): number {
  const { length } = bytes;
  for (let end = at + 1; end < length; end++) {
    const byte = bytes[end];
    // Most bytes are lower-case letters.
    if (byte > BACKSLASH) continue;
    if (byte === QUOTE) return end + 1;
    if (byte === BACKSLASH) end++;
  }
  throw fault(bytes.length, "the end of a text");
}

/**
 * The position after the value that begins here.
 *
 * @throws {JsonError} If brackets or quotes are not closed.
 */
export function valueEnd(bytes: Uint8Array, at: number): number {
  const first = bytes[at];
  if (first === QUOTE) return stringEnd(bytes, at);
  if (first === OPEN_OBJECT || first === OPEN_ARRAY) {
    let depth = 0;
    for (let end = at; end < bytes.length; end++) {
      const byte = bytes[end];
      if (byte === QUOTE) end = stringEnd(bytes, end) - 1;
      else if (byte === OPEN_OBJECT || byte === OPEN_ARRAY) depth++;
      else if (byte === CLOSE_OBJECT || byte === CLOSE_ARRAY) {
        if (--depth === 0) return end + 1;
      }
    }
    throw fault(bytes.length, "a closing bracket");
  }
  let end = at;
  while (end < bytes.length) {
    const byte = bytes[end];
    if (
      byte === COMMA || byte === CLOSE_OBJECT || byte === CLOSE_ARRAY ||
      byte <= 0x20
    ) {
      break;
    }
    end++;
  }
  if (end === at) throw fault(at, "a value");
  return end;
}

/**
 * Walks over an object's fields.
 *
 * @param meet Receives the positions of the name's quotes and of the value.
 * @returns The position after the object.
 */
export function eachField(
  bytes: Uint8Array,
  start: number,
  meet: (
    nameAt: number,
    nameEnd: number,
    valueAt: number,
    valueEnd: number,
  ) => void,
): number {
  if (bytes[start] !== OPEN_OBJECT) throw fault(start, "an object");
  let at = skipBlanks(bytes, start + 1);
  if (bytes[at] === CLOSE_OBJECT) return at + 1;
  while (true) {
    if (bytes[at] !== QUOTE) throw fault(at, "a field's name");
    const nameEnd = stringEnd(bytes, at);
    const colon = skipBlanks(bytes, nameEnd);
    if (bytes[colon] !== COLON) throw fault(colon, ":");
    const valueAt = skipBlanks(bytes, colon + 1);
    const end = valueEnd(bytes, valueAt);
    meet(at, nameEnd, valueAt, end);
    at = skipBlanks(bytes, end);
    if (bytes[at] === CLOSE_OBJECT) return at + 1;
    if (bytes[at] !== COMMA) throw fault(at, ", or }");
    at = skipBlanks(bytes, at + 1);
  }
}

/** Walks over an array's items. */
export function eachItem(
  bytes: Uint8Array,
  start: number,
  meet: (valueAt: number, valueEnd: number) => void,
): number {
  if (bytes[start] !== OPEN_ARRAY) throw fault(start, "an array");
  let at = skipBlanks(bytes, start + 1);
  if (bytes[at] === CLOSE_ARRAY) return at + 1;
  while (true) {
    const end = valueEnd(bytes, at);
    meet(at, end);
    at = skipBlanks(bytes, end);
    if (bytes[at] === CLOSE_ARRAY) return at + 1;
    if (bytes[at] !== COMMA) throw fault(at, ", or ]");
    at = skipBlanks(bytes, at + 1);
  }
}

/** A part of the bytes as text. */
export function sliceText(
  bytes: Uint8Array,
  start: number,
  end: number,
): string {
  return decodeUtf8At(bytes, start, end - start);
}

/** The string between the quotes, unescaped. */
export function stringValue(
  bytes: Uint8Array,
  start: number,
  end: number,
): string {
  let at = start + 1;
  while (at < end - 1 && bytes[at] !== BACKSLASH) at++;
  if (at === end - 1) return sliceText(bytes, start + 1, end - 1);
  try {
    return JSON.parse(decodeUtf8(bytes.subarray(start, end)));
  } catch {
    throw fault(start, "a text with valid escapes");
  }
}

export function isNull(bytes: Uint8Array, start: number, end: number): boolean {
  return end - start === 4 && bytes[start] === 0x6e &&
    bytes[start + 1] === 0x75;
}

/** The source text without the blanks between its parts. */
export function compactText(
  bytes: Uint8Array,
  start: number,
  end: number,
): string {
  let text = "";
  let from = start;
  for (let at = start; at < end; at++) {
    if (bytes[at] === QUOTE) at = stringEnd(bytes, at) - 1;
    else if (bytes[at] <= 0x20) {
      text += sliceText(bytes, from, at);
      from = at + 1;
    }
  }
  return text + sliceText(bytes, from, end);
}
