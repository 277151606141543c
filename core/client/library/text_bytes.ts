// Gives the library's keys, values and headers the `toString` of a Node Buffer.
//
// That of a Uint8Array lists the bytes, so `JSON.parse(value.toString())` would turn "0" into 48.
// They are not Buffers, because programs copy them with `slice`, which a Buffer does not do.
// They must also equal a plain Uint8Array in tests.

import { readRecord } from "../../platform/record/record.ts";

const { Buffer } = process.getBuiltinModule("node:buffer");
const { isDeepStrictEqual } = process.getBuiltinModule("node:util");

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
// Jest, Vitest and recent versions of node:assert compare constructors.
TextBytes.prototype.constructor = Uint8Array;

const METHODS = Object.entries(
  Object.getOwnPropertyDescriptors(TextBytes.prototype),
)
  .filter(([name]) => name !== "constructor");

const { moduleLoadList = [] } = process as { moduleLoadList?: string[] };
let checkedModuleCount = 0;
let needsOwnMethods = false;

/**
 * Node 20's assertions compare prototypes, so there the methods must be own properties. Defining
 * them costs more than reading the record, which only a program that has loaded node:assert pays.
 */
function comparesPrototypes(): boolean {
  if (checkedModuleCount !== moduleLoadList.length) {
    checkedModuleCount = moduleLoadList.length;
    needsOwnMethods = moduleLoadList.includes("NativeModule assert") &&
      !isDeepStrictEqual(new TextBytes(), new Uint8Array());
  }
  return needsOwnMethods;
}

/** @param view A view that no other code holds. */
function textBytes(view: Uint8Array): Uint8Array<ArrayBuffer> {
  const bytes = view as Uint8Array<ArrayBuffer>;
  if (!comparesPrototypes()) {
    return new TextBytes(bytes.buffer, bytes.byteOffset, bytes.length);
  }
  for (const [name, method] of METHODS) {
    Object.defineProperty(bytes, name, method);
  }
  return bytes;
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
