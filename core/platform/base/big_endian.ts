// Big-endian integers at a position of a byte array, for headers that are read
// or stamped in place: a DataView for each would cost more than the read.
//
// 64-bit values are numbers: exact within ±2^53, the nearest double beyond. Use
// `readWideInt64` for a value that will be written back.

import type { Int64 } from "./int64.ts";

const TWO_32 = 2 ** 32;

export function readInt16(bytes: Uint8Array, position: number): number {
  return (bytes[position] << 24 >> 16) | bytes[position + 1];
}

export function readInt32(bytes: Uint8Array, position: number): number {
  return bytes[position] << 24 | bytes[position + 1] << 16 |
    bytes[position + 2] << 8 | bytes[position + 3];
}

export function readUint32(bytes: Uint8Array, position: number): number {
  return readInt32(bytes, position) >>> 0;
}

export function readInt64(bytes: Uint8Array, position: number): number {
  const high = readInt32(bytes, position);
  const low = readInt32(bytes, position + 4);
  // V8 keeps the product as a double even if it is small, and boxes it in each field that holds it.
  return high === low >> 31 ? low : high * TWO_32 + (low >>> 0);
}

/** Reads with full precision. */
export function readWideInt64(bytes: Uint8Array, position: number): Int64 {
  const value = readInt64(bytes, position);
  if (Number.isSafeInteger(value)) return value;
  return BigInt(readInt32(bytes, position)) << 32n |
    BigInt(readUint32(bytes, position + 4));
}

export function writeInt16(
  bytes: Uint8Array,
  position: number,
  value: number,
): void {
  bytes[position] = value >>> 8;
  bytes[position + 1] = value;
}

/** Accepts signed and unsigned values. */
export function writeInt32(
  bytes: Uint8Array,
  position: number,
  value: number,
): void {
  bytes[position] = value >>> 24;
  bytes[position + 1] = value >>> 16;
  bytes[position + 2] = value >>> 8;
  bytes[position + 3] = value;
}

export function writeInt64(
  bytes: Uint8Array,
  position: number,
  value: Int64,
): void {
  if (typeof value === "bigint") {
    writeInt32(bytes, position, Number(value >> 32n));
    writeInt32(bytes, position + 4, Number(value & 0xffffffffn));
    return;
  }
  const high = Math.floor(value / TWO_32);
  writeInt32(bytes, position, high);
  writeInt32(bytes, position + 4, value - high * TWO_32);
}
