// A pool of reusable buffers, with one free list per power of two.
//
// Allocating a large buffer costs more than using it, since the system has to clear its
// pages. The caller owns a buffer until it returns it, exactly once. Returning a buffer
// while a write still reads it would leak one client's bytes into another's response.

import { assert, fail } from "../base/assert.ts";
import { freeBuffer } from "../base/free_buffer.ts";
import { KIB, MIB } from "../base/units.ts";

/** The smallest buffer that the pool lends. */
const POOLED_MIN_BYTES = 4 * KIB;

/** The largest buffer that the pool takes back. Larger ones are freed at once. */
const POOLED_MAX_BYTES = 16 * MIB;

/** Lends buffers by size class and keeps at most `idleMaxBytes` for later. */
export class BufferPool {
  /** Bytes that are idle in the pool. */
  idleBytes = 0;
  /** Bytes lent and not yet given back. */
  lentBytes = 0;
  readonly #idleMaxBytes: number;
  readonly #classes = new Map<number, Uint8Array[]>();

  constructor(idleMaxBytes = 32 * MIB) {
    this.#idleMaxBytes = idleMaxBytes;
  }

  /**
   * Lends a whole buffer of at least `sizeBytes`, its content undefined: the next
   * power of two, or exactly the size above `POOLED_MAX_BYTES`.
   */
  take(sizeBytes: number): Uint8Array {
    const classBytes = sizeClass(sizeBytes);
    this.lentBytes += classBytes;
    const buffer = this.#classes.get(classBytes)?.pop();
    if (buffer === undefined) return new Uint8Array(classBytes);
    this.idleBytes -= classBytes;
    return buffer;
  }

  /** Takes back a buffer that `take` lent; it must not be touched any more. */
  give(buffer: Uint8Array): void {
    const classBytes = buffer.length;
    if (sizeClass(classBytes) !== classBytes || buffer.byteOffset !== 0) {
      fail(`Not a buffer of the pool: ${classBytes} bytes`);
    }
    this.lentBytes -= classBytes;
    assert(this.lentBytes >= 0, "A buffer was given back twice");
    if (
      classBytes > POOLED_MAX_BYTES ||
      this.idleBytes + classBytes > this.#idleMaxBytes
    ) return freeBuffer(buffer);
    const list = this.#classes.get(classBytes);
    if (list === undefined) this.#classes.set(classBytes, [buffer]);
    else list.push(buffer);
    this.idleBytes += classBytes;
  }

  /** Frees the idle buffers. */
  clear(): void {
    for (const list of this.#classes.values()) list.forEach(freeBuffer);
    this.#classes.clear();
    this.idleBytes = 0;
  }
}

/** The size of the buffer that a request for `sizeBytes` gets. */
export function sizeClass(sizeBytes: number): number {
  if (sizeBytes <= POOLED_MIN_BYTES) return POOLED_MIN_BYTES;
  if (sizeBytes > POOLED_MAX_BYTES) return sizeBytes;
  return 1 << (32 - Math.clz32(sizeBytes - 1));
}
