// Reads the batches of a segment one by one, whole, through one reused buffer, because
// a cleaner run reads gigabytes.

import { MIB } from "../../platform/base/units.ts";
import { batchSize } from "../../platform/record/batch_header.ts";
import { BATCH_PREFIX_BYTES, prefixFault } from "../segment/batch_summary.ts";
import { CorruptFileError } from "../corrupt_file_error.ts";
import type { Segment } from "../segment/segment.ts";

/** Work in steps. A step that yields a promise has to wait for it. */
export type Steps<Result = void> = Generator<Promise<void> | null, Result>;

/** An iterator over whole batches; `bytes` from `start` to `end` is the batch that `next` advanced to. */
export class BatchReader {
  /** The buffer: valid until the next call of `next`. */
  bytes: Uint8Array;
  start = 0;
  end = 0;
  /** Bytes read from files so far. */
  readBytes = 0;
  readonly #usualBuffer: Uint8Array;
  #segment: Segment | null = null;
  /** The file position of the batch at `start`. */
  #position = 0;
  /** Bytes of the file that are in the buffer, from its first byte on. */
  #filledBytes = 0;
  /** Where the last `prefetch` began in the file. */
  #prefetchedAt = -1;

  /** @param bufferBytes Read at once; a larger batch gets a larger buffer, until the next segment. */
  constructor(bufferBytes: number) {
    this.bytes = this.#usualBuffer = new Uint8Array(
      Math.max(bufferBytes, BUFFER_BYTES_MIN),
    );
  }

  /** Positions the reader before the batch at a position of a segment. */
  open(segment: Segment, position: number): void {
    this.#segment = segment;
    this.#position = position;
    this.#filledBytes = 0;
    this.#prefetchedAt = -1;
    this.bytes = this.#usualBuffer;
    this.start = this.end = 0;
  }

  /**
   * Advances to the next batch.
   *
   * @returns False at the end of the segment.
   * @throws {CorruptFileError} If the bytes are not a valid batch.
   */
  next(): boolean {
    const segment = this.#segment!;
    this.#position += this.end - this.start;
    this.start = this.end;
    const availableBytes = segment.sizeBytes - this.#position;
    if (availableBytes <= 0) return false;
    this.#require(Math.min(BATCH_PREFIX_BYTES, availableBytes));
    const fault = availableBytes < BATCH_PREFIX_BYTES
      ? `${availableBytes} bytes are no batch`
      : prefixFault(this.bytes, this.start, availableBytes);
    if (fault !== null) throw this.fault(fault);
    const sizeBytes = batchSize(this.bytes, this.start);
    this.#require(sizeBytes);
    this.end = this.start + sizeBytes;
    return true;
  }

  /** Loads what follows the buffer into the page cache. @returns `null` if it can be read without waiting. */
  prefetch(): Promise<void> | null {
    const from = this.#position - this.start + this.#filledBytes;
    if (from === this.#prefetchedAt) return null;
    this.#prefetchedAt = from;
    const { log, sizeBytes } = this.#segment!;
    const bufferBytes = Math.min(this.bytes.length, sizeBytes - from);
    const aheadBytes = Math.min(AHEAD_BYTES, sizeBytes - from - bufferBytes);
    return log.prefetch(from, bufferBytes, aheadBytes);
  }

  /** An error that names the current batch. */
  fault(reason: string): CorruptFileError {
    return faultIn(this.#segment!, this.#position, reason);
  }

  #require(sizeBytes: number): void {
    if (this.start + sizeBytes <= this.#filledBytes) return;
    const kept = this.#filledBytes - this.start;
    if (sizeBytes > this.bytes.length) {
      const larger = new Uint8Array(sizeBytes);
      larger.set(this.bytes.subarray(this.start, this.#filledBytes));
      this.bytes = larger;
    } else this.bytes.copyWithin(0, this.start, this.#filledBytes);
    this.start = this.end = 0;
    const segment = this.#segment!;
    const from = this.#position + kept;
    const to = Math.min(
      this.#position + this.bytes.length,
      segment.sizeBytes,
    );
    const count = segment.log.readAt(
      this.bytes.subarray(kept, kept + to - from),
      from,
    );
    this.readBytes += count;
    this.#filledBytes = kept + count;
    if (this.#filledBytes < sizeBytes) {
      throw this.fault("the file ends inside of a batch");
    }
  }
}

/** An error that names a position in a segment. */
export function faultIn(
  segment: Segment,
  position: number,
  reason: string,
): CorruptFileError {
  return new CorruptFileError(
    segment.log.path,
    `at position ${position}: ${reason}`,
  );
}

const BUFFER_BYTES_MIN = 4096;
const AHEAD_BYTES = 4 * MIB;
