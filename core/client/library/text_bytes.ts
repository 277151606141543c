// Gives the library's keys, values and headers the `toString` of a Node Buffer.
//
// That of a Uint8Array lists the bytes, so `JSON.parse(value.toString())` would turn "0" into 48.
// They are not Buffers, because programs copy them with `slice`, which a Buffer does not do.
// They must also equal a plain Uint8Array in tests.

import { readRecord } from "../../platform/record/record.ts";

const { Buffer } = process.getBuiltinModule("node:buffer");

class TextBytes extends Uint8Array {
  override toString(
    encoding?: NodeJS.BufferEncoding,
    start?: number,
    end?: number,
  ): string {
    return Buffer.from(this.buffer, this.byteOffset, this.length).toString(
      encoding,
      start,
      end,
    );
  }

  override slice(start?: number, end?: number): Uint8Array<ArrayBuffer> {
    return textBytes(super.slice(start, end));
  }

  override filter(
    keeps: (byte: number, index: number, bytes: this) => unknown,
    thisArg?: unknown,
  ): Uint8Array<ArrayBuffer> {
    return textBytes(super.filter(keeps, thisArg));
  }

  override map(
    change: (byte: number, index: number, bytes: this) => number,
    thisArg?: unknown,
  ): Uint8Array<ArrayBuffer> {
    return textBytes(super.map(change, thisArg));
  }

  override subarray(start?: number, end?: number): Uint8Array<ArrayBuffer> {
    return textBytes(super.subarray(start, end));
  }
}
// Jest, Vitest and node:assert compare constructors.
TextBytes.prototype.constructor = Uint8Array;

function textBytes(view: Uint8Array): Uint8Array<ArrayBuffer> {
  const { buffer, byteOffset, length } = view as Uint8Array<ArrayBuffer>;
  return new TextBytes(buffer, byteOffset, length);
}

/** As `readRecord`, with bytes whose `toString` decodes them. */
export const readTextRecord: typeof readRecord = (cursor, base) => {
  const record = readRecord(cursor, base);
  if (record === null) return null;
  const fields: {
    key: Uint8Array | null;
    value: Uint8Array | null;
    headers: readonly { value: Uint8Array | null }[];
  } = record;
  fields.key &&= textBytes(fields.key);
  fields.value &&= textBytes(fields.value);
  for (const header of fields.headers) header.value &&= textBytes(header.value);
  return record;
};
