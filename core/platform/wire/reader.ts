// A big-endian cursor that reads one frame and never passes its end.
//
// Kafka's messages and ZooKeeper's jute records are both read with it. A size or a
// count comes from outside, so nothing is allocated for it until the frame is known to
// hold that much.
//
// Source: Kafka protocol guide, "Protocol Primitive Types"; KIP-482 (varints).

import {
  readInt16,
  readInt32,
  readInt64,
  readWideInt64,
} from "../base/big_endian.ts";
import type { Int64 } from "../base/int64.ts";
import { asciiName, NAME_BYTES_MAX } from "./names.ts";

/** Bytes that do not decode. */
export class DecodeError extends Error {
  override readonly name = "DecodeError";
  constructor(
    message: string,
    /** Where in the frame, in bytes from its start. */
    readonly position: number,
  ) {
    super(message);
  }
}

/** How many array elements that live on the heap one message may hold. */
const ELEMENT_COUNT_MAX = 1 << 20;

/** The same for the elements of arrays of numbers. The default is no limit in practice. */
const NUMBER_COUNT_MAX = 2 ** 30 - 1;

const TOO_MANY = "too many array elements in all; split the request";

/** Called when a count is used up; returns by how much to raise it. */
export type AllowMore = (count: "elements" | "numbers") => number;

const strictUtf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/**
 * A cursor over untrusted input bytes.
 *
 * Every method moves `position` past what it returns.
 *
 * @throws {DecodeError} From every method, if the bytes end too early or are not valid
 * for the type.
 */
export class Reader {
  readonly bytes: Uint8Array;
  /** Where the next byte is read. */
  position: number;
  /** One past the last byte that may be read. */
  readonly end: number;
  /** Makes `view` return copies, so that nothing that is decoded refers to the frame. */
  copiesViews = false;
  /** The elements of the arrays so far, except those of numbers. */
  elementCount = 0;
  #elementsLeft: number;
  #numbersLeft: number;
  readonly #allowMore: AllowMore | undefined;

  /** @param options What `countElements` and `countNumbers` allow in all. */
  constructor(
    bytes: Uint8Array,
    options: {
      position?: number;
      end?: number;
      elementCountMax?: number;
      numberCountMax?: number;
      allowMore?: AllowMore;
    } = {},
  ) {
    this.bytes = bytes;
    this.position = options.position ?? 0;
    this.end = options.end ?? bytes.length;
    this.#elementsLeft = options.elementCountMax ?? ELEMENT_COUNT_MAX;
    this.#numbersLeft = options.numberCountMax ?? NUMBER_COUNT_MAX;
    this.#allowMore = options.allowMore;
  }

  get remaining(): number {
    return this.end - this.position;
  }

  int8(): number {
    return this.uint8() << 24 >> 24;
  }

  uint8(): number {
    return this.bytes[this.#advance(1)];
  }

  /** One byte; all but 0 is true. */
  bool(): boolean {
    return this.bytes[this.#advance(1)] !== 0;
  }

  int16(): number {
    return readInt16(this.bytes, this.#advance(2));
  }

  uint16(): number {
    return this.int16() & 0xffff;
  }

  int32(): number {
    return readInt32(this.bytes, this.#advance(4));
  }

  /** Beyond ±2^53 the nearest double. */
  int64(): number {
    return readInt64(this.bytes, this.#advance(8));
  }

  /** With full precision: a bigint only if a number cannot hold it. */
  wideInt64(): Int64 {
    return readWideInt64(this.bytes, this.#advance(8));
  }

  bigInt64(): bigint {
    return BigInt(this.wideInt64());
  }

  float64(): number {
    const { buffer, byteOffset } = this.view(8);
    return new DataView(buffer).getFloat64(byteOffset);
  }

  /** An unsigned varint of at most 5 bytes and 32 bits, low groups first. */
  uvarint(): number {
    const start = this.position;
    let value = 0;
    for (let shift = 0; shift < 35; shift += 7) {
      const byte = this.bytes[this.#advance(1)];
      value |= (byte & 0x7f) << shift;
      if (byte < 0x80) {
        // The fifth byte holds only the top 4 of 32 bits.
        if (shift === 28 && byte > 0x0f) break;
        return value >>> 0;
      }
    }
    throw new DecodeError("varint passes 32 bits", start);
  }

  /** The next `size` bytes as a view of the frame: copy what must outlive it. */
  view(size: number): Uint8Array {
    const at = this.#advance(size);
    return this.copiesViews
      ? this.bytes.slice(at, at + size)
      : this.bytes.subarray(at, at + size);
  }

  skip(size: number): void {
    this.#advance(size);
  }

  /** `size` bytes of UTF-8, strictly: no surrogates, no overlong forms. */
  utf8(size: number): string {
    const at = this.#advance(size);
    const end = at + size;
    const bytes = this.bytes;
    const name = size <= NAME_BYTES_MAX ? asciiName(bytes, at, end) : null;
    if (name !== null) return name;
    try {
      return strictUtf8.decode(bytes.subarray(at, end));
    } catch {
      throw new DecodeError("string is not UTF-8", at);
    }
  }

  /**
   * Accounts for array elements about to be allocated, so that a frame of tiny ones
   * cannot exhaust memory.
   *
   * @param sizeMin The minimum size of each, in bytes.
   */
  countElements(count: number, sizeMin: number): void {
    if (count * sizeMin > this.remaining) {
      throw new DecodeError(
        `array of ${count} elements in ${this.remaining} bytes`,
        this.position,
      );
    }
    this.elementCount += count;
    this.#elementsLeft -= count;
    if (this.#elementsLeft >= 0) return;
    this.#elementsLeft += this.#allowMore?.("elements") ?? 0;
    if (this.#elementsLeft < 0) throw new DecodeError(TOO_MANY, this.position);
  }

  /** Accounts for the elements of an array of numbers, of `size` bytes each. */
  countNumbers(count: number, size: number): void {
    this.expectSpace(count * size);
    this.#numbersLeft -= count;
    if (this.#numbersLeft >= 0) return;
    this.#numbersLeft += this.#allowMore?.("numbers") ?? 0;
    if (this.#numbersLeft < 0) throw new DecodeError(TOO_MANY, this.position);
  }

  /** @throws {DecodeError} If less than `size` bytes are left. */
  expectSpace(size: number): void {
    if (size <= this.end - this.position) return;
    throw new DecodeError(
      `${size} bytes said to follow, ${this.end - this.position} do`,
      this.position,
    );
  }

  /** @throws {DecodeError} If bytes are left. */
  expectEnd(): void {
    if (this.position !== this.end) {
      throw new DecodeError(
        `${this.remaining} bytes after the end`,
        this.position,
      );
    }
  }

  #advance(size: number): number {
    const at = this.position;
    if (size < 0) throw new DecodeError(`size ${size} is negative`, at);
    if (size > this.end - at) {
      throw new DecodeError(
        `${size} bytes asked for, ${this.end - at} left`,
        at,
      );
    }
    this.position = at + size;
    return at;
  }
}
