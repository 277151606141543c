// The type codes and strings of Java's serialized form.
//
// Source: Java Object Serialization Specification, chapter 6; java.io.DataInput.

import type { Reader } from "../../wire/reader.ts";
import type { Writer } from "../../wire/writer.ts";

/** Magic number and version, as one int. */
export const STREAM_START = 0xaced0005 | 0;
export const FIRST_HANDLE = 0x7e0000;

export const Mark = {
  NULL: 0x70,
  REFERENCE: 0x71,
  CLASS: 0x72,
  OBJECT: 0x73,
  STRING: 0x74,
  ARRAY: 0x75,
  BLOCK: 0x77,
  END: 0x78,
  LONG_STRING: 0x7c,
  ENUM: 0x7e,
} as const;

export const ClassFlag = {
  WRITES_MORE: 1,
  SERIALIZABLE: 2,
  ENUM: 0x10,
} as const;

/** Java's UTF-8 has two bytes for 0, and three for each half of a surrogate pair. */
function unitSize(unit: number): number {
  return unit > 0 && unit < 0x80 ? 1 : unit < 0x800 ? 2 : 3;
}

export function utfSize(text: string): number {
  let size = 0;
  for (let at = 0; at < text.length; at++) {
    size += unitSize(text.charCodeAt(at));
  }
  return size;
}

/** Writes a string with its size in front: two bytes if that fits, otherwise eight. */
export function writeUtf(
  writer: Writer,
  text: string,
  size = utfSize(text),
): void {
  if (size > 0xffff) writer.int64(size);
  else writer.uint16(size);
  if (size === text.length) return writer.text(text, size);
  for (let at = 0; at < text.length; at++) {
    const unit = text.charCodeAt(at);
    const last = 0x80 | unit & 0x3f;
    const forms = [[unit], [0xc0 | unit >> 6, last], [
      0xe0 | unit >> 12,
      0x80 | unit >> 6 & 0x3f,
      last,
    ]];
    writer.raw(Uint8Array.from(forms[unitSize(unit) - 1]));
  }
}

/** @throws {DecodeError} If the bytes end too early. */
export function readUtf(reader: Reader): string {
  const bytes = reader.view(reader.uint16());
  let text = "";
  for (let at = 0; at < bytes.length;) {
    let unit = bytes[at++];
    if (unit >= 0xe0) {
      unit = (unit & 0xf) << 12 | (bytes[at++] & 0x3f) << 6 |
        bytes[at++] & 0x3f;
    } else if (unit >= 0x80) unit = (unit & 0x1f) << 6 | bytes[at++] & 0x3f;
    text += String.fromCharCode(unit);
  }
  return text;
}
