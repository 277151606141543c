// The growing output of a decompressor: it never holds more than the caller's limit,
// and grows with the bytes actually decompressed, never from a declared size.

import { MIB } from "../base/units.ts";
import { tooLarge } from "./compress_error.ts";

const START_BYTES = 256;

/**
 * A larger output gets one buffer for all that it may become, instead of growing by copies
 * that stay in memory until they are collected. Only the pages that it writes use memory.
 */
export const LARGE_OUTPUT_BYTES = 8 * MIB;
export const LARGE_BUFFER_BYTES_MAX = 128 * MIB;

/** Memory that a codec may overwrite, and return a view of. */
export type Scratch = Uint8Array<ArrayBuffer>;

/** The part of `scratch` that an output of at most `maxBytes` may use. */
export function within(scratch: Scratch, maxBytes: number): Scratch {
  return scratch.length <= maxBytes ? scratch : scratch.subarray(0, maxBytes);
}

/** Memory for a compressor's output: `scratch`, if that is large enough. */
export function targetOf(sizeBytes: number, scratch?: Scratch): Scratch {
  return scratch !== undefined && scratch.length >= sizeBytes
    ? scratch
    : new Uint8Array(sizeBytes);
}

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Bytes inflated so far; `bytes` may be replaced by `reserve`. */
export class OutputBuffer {
  bytes: Uint8Array<ArrayBuffer>;
  /** Bytes in use, from the start. */
  sizeBytes = 0;
  readonly #codec: string;
  readonly #maxBytes: number;

  /**
   * @param expectedBytes Only a guess, for the first allocation.
   * @param scratch Used instead of that allocation.
   */
  constructor(
    codec: string,
    maxBytes: number,
    expectedBytes: number,
    scratch?: Scratch,
  ) {
    this.#codec = codec;
    this.#maxBytes = maxBytes;
    this.bytes = scratch === undefined
      ? new Uint8Array(
        Math.min(maxBytes, Math.max(START_BYTES, expectedBytes)),
      )
      : within(scratch, maxBytes);
  }

  /**
   * Reserves space for `count` more bytes.
   *
   * @throws {CompressError} `tooLarge` if they would exceed the limit.
   */
  reserve(count: number): void {
    const needed = this.sizeBytes + count;
    if (needed <= this.bytes.length) return;
    if (needed > this.#maxBytes) throw tooLarge(this.#codec, this.#maxBytes);
    const wanted = Math.max(
      needed,
      this.bytes.length * 2,
      needed > LARGE_OUTPUT_BYTES ? LARGE_BUFFER_BYTES_MAX : 0,
    );
    const grown = new Uint8Array(Math.min(this.#maxBytes, wanted));
    grown.set(this.bytes.subarray(0, this.sizeBytes));
    this.bytes = grown;
  }

  /** Appends bytes, growing the buffer as needed. */
  append(source: Uint8Array): void {
    this.reserve(source.length);
    this.bytes.set(source, this.sizeBytes);
    this.sizeBytes += source.length;
  }

  /** What was inflated; a view. */
  result(): Uint8Array<ArrayBuffer> {
    return this.bytes.subarray(0, this.sizeBytes);
  }
}
