// Reusable memory for the frames that a client reads, recycled when the client releases
// a frame. Unlike with a `BufferPool`, releasing is optional: unreleased frames are
// garbage collected.

import { MIB } from "../base/units.ts";
import { sizeClass } from "./buffer_pool.ts";

const SPARE_MAX_BYTES = 32 * MIB;
const UNUSED_COUNT_MAX = 10;

export class FrameMemory {
  readonly #lent = new WeakSet<ArrayBufferLike>();
  readonly #spare: ArrayBufferLike[] = [];
  readonly #isExact: boolean;
  #spareBytes = 0;
  #unusedCount = 0;

  /** @param isExact Lends only buffers of the right size class, for callers that keep them. */
  constructor({ isExact = false } = {}) {
    this.#isExact = isExact;
  }

  /** Returns exactly this many bytes, with undefined content. */
  take(sizeBytes: number): Uint8Array {
    // The most recent buffer is still in the CPU caches; one that does not fit is
    // dropped.
    this.#unusedCount = 0;
    const classBytes = sizeClass(sizeBytes);
    const fits = ({ byteLength }: ArrayBufferLike) =>
      this.#isExact ? byteLength === classBytes : byteLength >= sizeBytes;
    const index = this.#isExact
      ? Math.max(0, this.#spare.findLastIndex(fits))
      : -1;
    let buffer = this.#spare.splice(index, 1).at(0);
    this.#spareBytes -= buffer?.byteLength ?? 0;
    if (buffer === undefined || !fits(buffer)) {
      buffer = new ArrayBuffer(classBytes);
    }
    this.#lent.add(buffer);
    return new Uint8Array(buffer, 0, sizeBytes);
  }

  /** Releases the frame of which this is a part; it need not be from this memory. */
  give({ buffer }: Uint8Array): void {
    if (!this.#lent.delete(buffer)) return;
    if (this.#spareBytes + buffer.byteLength > SPARE_MAX_BYTES) return;
    this.#spare.push(buffer);
    this.#spareBytes += buffer.byteLength;
  }

  /** Notes a long poll that has needed no memory. After several in a row, the spare memory goes. */
  noteUnused(): void {
    if (++this.#unusedCount === UNUSED_COUNT_MAX) this.clear();
  }

  /** Leaves the released frames to the garbage collector. */
  clear(): void {
    this.#spare.length = this.#spareBytes = 0;
  }
}
