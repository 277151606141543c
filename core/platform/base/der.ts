// ASN.1 values in DER, as far as certificates need them.
//
//   value = tag, length (one byte, or 0x80 + count and the bytes), content
//
// Source: ITU-T X.690.

import { concatBytes } from "./bytes.ts";

export const Tag = {
  BOOLEAN: 0x01,
  INTEGER: 0x02,
  BIT_STRING: 0x03,
  OCTET_STRING: 0x04,
  OID: 0x06,
  UTF8: 0x0c,
  UTC_TIME: 0x17,
  GENERALIZED_TIME: 0x18,
  SEQUENCE: 0x30,
  SET: 0x31,
} as const;

/** One encoded value. */
export interface DerValue {
  readonly tag: number;
  readonly content: Uint8Array;
  /** Tag and length included. */
  readonly whole: Uint8Array;
}

/**
 * The values that follow one another in `bytes`.
 *
 * @throws {RangeError} If one does not fit.
 */
export function derValues(bytes: Uint8Array): DerValue[] {
  const values: DerValue[] = [];
  for (let start = 0; start < bytes.length;) {
    const tag = bytes[start];
    let length = bytes[start + 1] ?? NaN;
    let position = start + 2;
    if (length > 0x80) {
      const count = length - 0x80;
      if (count > 4) throw new RangeError("A DER length of more than 4 bytes");
      length = 0;
      for (let i = 0; i < count; i++) length = length * 256 + bytes[position++];
    }
    const end = position + length;
    if (!(end <= bytes.length)) throw new RangeError("A DER value is cut off");
    const content = bytes.subarray(position, end);
    values.push({ tag, content, whole: bytes.subarray(start, end) });
    start = end;
  }
  return values;
}

/** Encodes a value from a tag and the parts of its content. */
export function der(tag: number, ...parts: readonly Uint8Array[]): Uint8Array {
  const content = concatBytes([...parts]);
  const { length } = content;
  if (length < 0x80) return concatBytes([Uint8Array.of(tag, length), content]);
  const size: number[] = [];
  for (let rest = length; rest > 0; rest = Math.floor(rest / 256)) {
    size.unshift(rest % 256);
  }
  return concatBytes([
    Uint8Array.of(tag, 0x80 + size.length, ...size),
    content,
  ]);
}

/** An object identifier as `2.5.4.3`. */
export function readOid(content: Uint8Array): string {
  const numbers: number[] = [];
  let number = 0;
  for (const byte of content) {
    number = number * 128 + (byte & 0x7f);
    if (byte < 0x80) {
      numbers.push(number);
      number = 0;
    }
  }
  const [first = 0, ...rest] = numbers;
  const root = Math.min(Math.floor(first / 40), 2);
  return [root, first - root * 40, ...rest].join(".");
}

/** The reverse of `readOid`, as a whole value. */
export function oid(text: string): Uint8Array {
  const [root, second, ...rest] = text.split(".").map(Number);
  const bytes = [root * 40 + second, ...rest].flatMap((number) => {
    const digits = [number % 128];
    for (let left = Math.floor(number / 128); left > 0;) {
      digits.unshift(0x80 + left % 128);
      left = Math.floor(left / 128);
    }
    return digits;
  });
  return der(Tag.OID, Uint8Array.from(bytes));
}
