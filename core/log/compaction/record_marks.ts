// The records that earlier passes of a cleaner run have found superseded, one bit each.
//
// Records are numbered from the start of the log, which does not change before the run's
// rewrite. Offsets would take far more bits, because the clean part has large gaps.

import { freeBuffer } from "../../platform/base/free_buffer.ts";

/** Keeps record numbers within 32 bits. */
const MEMORY_BYTES_MAX = 2 ** 28;

export class RecordMarks {
  /** Only records with a lower number can be marked. */
  readonly capacity: number;
  readonly #bits: Uint8Array<ArrayBuffer>;
  #count = 0;

  constructor(memoryBytes: number) {
    this.#bits = new Uint8Array(
      Math.min(Math.ceil(memoryBytes), MEMORY_BYTES_MAX),
    );
    this.capacity = 8 * this.#bits.length;
  }

  get count(): number {
    return this.#count;
  }

  has(number: number): boolean {
    return number < this.capacity &&
      (this.#bits[number >>> 3] & 1 << (number & 7)) !== 0;
  }

  /** @param number Below the capacity, and not marked yet. */
  add(number: number): void {
    this.#bits[number >>> 3] |= 1 << (number & 7);
    this.#count++;
  }

  free(): void {
    freeBuffer(this.#bits);
  }
}
