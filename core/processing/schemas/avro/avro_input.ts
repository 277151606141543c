// Reads Avro's primitives with avsc's `Tap`, and adds the bounds checks that it leaves out.

import { decodeUtf8At } from "../../../platform/base/bytes.ts";
import { SchemaMismatchError } from "../errors.ts";
import libraries from "../libraries.cjs";
import { VALUE_DEPTH_MAX } from "../limits.ts";

interface Tap {
  buf: Buffer;
  pos: number;
  readLong(): number;
  readFloat(): number;
  readDouble(): number;
  unpackLongBytes(): Buffer;
}

/** A varint of up to this many bytes fits a double exactly. */
const EXACT_VARINT_BYTES = 7;
const VARINT_BYTES_MAX = 10;

/** Nulls and records take no bytes, so a short payload could claim any number of them. */
const VALUES_PER_PAYLOAD = 100_000;
const VALUES_PER_BYTE = 8;

export class AvroInput {
  readonly #tap: Tap;
  #depth = 0;
  #valuesLeft = 0;

  constructor() {
    const { Tap } = libraries.avscUtils() as { Tap: new (buf: Buffer) => Tap };
    this.#tap = new Tap(Buffer.alloc(0));
  }

  open({ buffer, byteOffset, length }: Uint8Array): void {
    this.#tap.buf = Buffer.from(buffer, byteOffset, length);
    this.#tap.pos = 0;
    this.#depth = 0;
    this.#valuesLeft = VALUES_PER_PAYLOAD + VALUES_PER_BYTE * length;
  }

  get remainingBytes(): number {
    return this.#tap.buf.length - this.#tap.pos;
  }

  /** Enters a record, an array or a map. */
  enter(): void {
    if (++this.#depth <= VALUE_DEPTH_MAX) return;
    throw new SchemaMismatchError(
      `the value is nested more than ${VALUE_DEPTH_MAX} levels deep`,
    );
  }

  leave(): void {
    this.#depth--;
  }

  /** Accounts for values that are about to be read. */
  expect(valueCount: number): void {
    if ((this.#valuesLeft -= valueCount) >= 0) return;
    throw new SchemaMismatchError("the data claims more values than it holds");
  }

  /** A bigint only if the value may exceed 2^48. */
  long(): number | bigint {
    const tap = this.#tap;
    const start = tap.pos;
    const value = tap.readLong();
    this.#checkEnd();
    const size = tap.pos - start;
    if (size <= EXACT_VARINT_BYTES) return value;
    if (size > VARINT_BYTES_MAX || (size === 10 && tap.buf[start + 9] > 1)) {
      throw new SchemaMismatchError("a number has more than 64 bits");
    }
    tap.pos = start;
    return tap.unpackLongBytes().readBigInt64LE();
  }

  int(): number {
    const value = Number(this.long());
    if (value === (value | 0)) return value;
    throw new SchemaMismatchError(`${value} is out of range for int`);
  }

  boolean(): boolean {
    const byte = this.#tap.buf[this.#tap.pos++];
    this.#checkEnd();
    if (byte <= 1) return byte === 1;
    throw new SchemaMismatchError(`${byte} is not a boolean`);
  }

  float(): number {
    const value = this.#tap.readFloat();
    this.#checkEnd();
    return value;
  }

  double(): number {
    const value = this.#tap.readDouble();
    this.#checkEnd();
    return value;
  }

  /** @param size Read from the data if left out. */
  bytes(size = this.#length()): Uint8Array {
    const { buffer, byteOffset } = this.#tap.buf;
    return new Uint8Array(buffer, byteOffset + this.#skip(size), size);
  }

  string(): string {
    const size = this.#length();
    const start = this.#skip(size);
    try {
      return decodeUtf8At(this.#tap.buf, start, size);
    } catch {
      throw new SchemaMismatchError("the string is not valid UTF-8");
    }
  }

  /** The number of items in the next block of an array or a map; 0 at the end. */
  blockCount(): number {
    const count = Number(this.long());
    // A negative count is followed by the block's size in bytes.
    if (count < 0) this.long();
    this.expect(Math.abs(count));
    return Math.abs(count);
  }

  #length(): number {
    const size = Number(this.long());
    if (size >= 0) return size;
    throw new SchemaMismatchError(`the length ${size} is negative`);
  }

  #skip(size: number): number {
    this.#tap.pos += size;
    this.#checkEnd();
    return this.#tap.pos - size;
  }

  #checkEnd(): void {
    if (this.#tap.pos <= this.#tap.buf.length) return;
    throw new SchemaMismatchError("the data ends too early");
  }
}
