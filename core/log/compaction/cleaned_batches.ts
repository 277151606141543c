// Collects the retained batches of a chunk in one reused buffer. Adjacent batches that stay
// as they are cost one copy together.

import { NO_BYTES } from "../../platform/base/bytes.ts";
import {
  BATCH_HEADER_BYTES,
  type BatchHeaderFields,
  writeBatchHeader,
} from "../../platform/record/batch_header.ts";

export class CleanedBatches {
  #buffer: Uint8Array<ArrayBuffer> = new Uint8Array(0);
  #usedBytes = 0;
  /** The range that was added last, and is not copied yet. */
  #source: Uint8Array = NO_BYTES;
  #start = 0;
  #end = 0;

  /** Adds a whole batch, as it is. `bytes` must not change before `take`. */
  add(bytes: Uint8Array, start: number, end: number): void {
    if (bytes !== this.#source || start !== this.#end) {
      this.#copyRange();
      this.#source = bytes;
      this.#start = start;
    }
    this.#end = end;
  }

  /** Adds a magic 2 batch. @param records What follows the header. */
  build(fields: BatchHeaderFields, records: Uint8Array): void {
    this.#copyRange();
    const at = this.#reserve(BATCH_HEADER_BYTES + records.length);
    this.#buffer.set(records, at + BATCH_HEADER_BYTES);
    writeBatchHeader(this.#buffer.subarray(at, this.#usedBytes), fields);
  }

  /** Hands over the batches, and continues in the memory of `spare`. */
  take(spare: ArrayBuffer): Uint8Array<ArrayBuffer> {
    this.#copyRange();
    const batches = this.#buffer.subarray(0, this.#usedBytes);
    this.#buffer = new Uint8Array(spare);
    this.#usedBytes = 0;
    return batches;
  }

  #copyRange(): void {
    if (this.#start === this.#end) return;
    const at = this.#reserve(this.#end - this.#start);
    this.#buffer.set(this.#source.subarray(this.#start, this.#end), at);
    this.#start = this.#end;
  }

  /** @returns The position of the reserved bytes. */
  #reserve(sizeBytes: number): number {
    const at = this.#usedBytes;
    this.#usedBytes += sizeBytes;
    if (this.#usedBytes > this.#buffer.length) {
      const larger = new Uint8Array(Math.max(this.#usedBytes, 2 * at));
      larger.set(this.#buffer.subarray(0, at));
      this.#buffer = larger;
    }
    return at;
  }
}
