// Walks the batches of a `.log` file, by their headers or by their whole bytes.

import {
  BATCH_HEADER_BYTES,
  batchBaseOffset,
  batchLastOffsetDelta,
  batchMagic,
  batchPartitionLeaderEpoch,
  batchSize,
} from "../../platform/record/batch_header.ts";
import {
  BATCH_PREFIX_BYTES,
  type BatchSummary,
  checksumIsValid,
  prefixFault,
  summarize,
  summaryBytes,
} from "./batch_summary.ts";

/** What a scan reads from. */
interface ReadableFile {
  /** @returns Bytes read; fewer than requested only at the end of the file. */
  readAt(target: Uint8Array, position: number): number;
}

/** Where the bytes stop being valid batches. */
export interface ScanFault {
  readonly position: number;
  readonly reason: string;
}

/** Corrupt bytes between valid batches. */
export interface CorruptRange {
  /** Position of the first corrupt batch. */
  readonly start: number;
  /** The position where batches resume; the size of the file if they do not. */
  readonly end: number;
  /** The first offset that is lost. */
  readonly startOffset: number;
  /** The offset where records resume. */
  readonly endOffset: number;
}

/** Where to scan, and how. */
export interface ScanOptions {
  /** Position of a batch's first byte. */
  readonly from: number;
  /** Position where the scan ends; a batch across it is a fault. */
  readonly to: number;
  /** Bytes read at once; a walk by headers needs few. */
  readonly chunkBytes: number;
  /** Ranges to skip. */
  readonly leftOut?: readonly CorruptRange[];
  /**
   * Reads everything into the same memory, each byte once: views that the scan returned
   * are valid only until its next call.
   */
  readonly reusesMemory?: boolean;
  /** That memory, as long as it is large enough. */
  readonly memory?: Uint8Array;
  /** Reads only the header of a large batch, and many small batches at once. */
  readonly skipsBodies?: boolean;
}

/** Chunk for a walk that wants a few headers. */
export const HEADER_CHUNK_BYTES = 4096;
/** Chunk for a walk over whole batches. */
export const WHOLE_CHUNK_BYTES = 512 * 1024;

/** A batch of this size or more is skipped with a new read, which costs as much as copying that many bytes. */
const SKIPPED_MIN_BYTES = 16 * 1024;

/** A walk over the batches of a file, one `next` at a time. */
export class BatchScan {
  readonly #file: ReadableFile;
  readonly #to: number;
  readonly #chunkBytes: number;
  readonly #leftOut: readonly CorruptRange[];
  readonly #reusesMemory: boolean;
  readonly #skipsBodies: boolean;
  /** Size of the batch that was read last. */
  #lastSizeBytes = SKIPPED_MIN_BYTES;
  /** Holds the window, if memory is reused. */
  #memory: Uint8Array;
  #position: number;
  #nextPosition: number;
  #window: Uint8Array = EMPTY;
  /** The file's position of the window's first byte. */
  #windowStart = 0;
  #fault: ScanFault | null = null;

  constructor(file: ReadableFile, options: ScanOptions) {
    this.#file = file;
    this.#position = options.from;
    this.#nextPosition = options.from;
    this.#to = options.to;
    this.#chunkBytes = options.chunkBytes;
    this.#leftOut = options.leftOut ?? [];
    this.#reusesMemory = options.reusesMemory ?? false;
    this.#memory = options.memory ?? EMPTY;
    this.#skipsBodies = options.skipsBodies ?? false;
  }

  /** Why `next` returned `null`; `null` if the end was reached. */
  get fault(): ScanFault | null {
    return this.#fault;
  }

  /** Where the next batch starts. */
  get position(): number {
    return this.#nextPosition;
  }

  /** Continues at another position, for example after a batch that is to be skipped. */
  skipTo(position: number): void {
    this.#nextPosition = position;
    this.#fault = null;
  }

  /**
   * The next batch, by its header; `null` at the end, or at a fault.
   * Markers in control batches are read with `whole` only.
   */
  next(whole = false): BatchSummary | null {
    for (const range of this.#leftOut) {
      if (range.start === this.#nextPosition) this.#nextPosition = range.end;
    }
    const position = this.#position = this.#nextPosition;
    const availableBytes = this.#to - position;
    if (availableBytes <= 0 || this.#fault !== null) return null;
    if (position < 0) return this.#fail("the position is negative");
    if (availableBytes < BATCH_PREFIX_BYTES) {
      return this.#fail(`${availableBytes} bytes are no batch`);
    }
    let at = this.#require(position, BATCH_PREFIX_BYTES);
    if (at < 0) return this.#fail("the file ends inside of a batch");
    const fault = prefixFault(this.#window, at, availableBytes);
    if (fault !== null) return this.#fail(fault);
    const magic = batchMagic(this.#window, at);
    at = this.#require(position, summaryBytes(magic));
    if (at < 0) return this.#fail("the file ends inside of a batch");
    const brief = summarize(this.#window, at, position, false);
    this.#nextPosition = position + brief.sizeBytes;
    this.#lastSizeBytes = brief.sizeBytes;
    if (!whole || !brief.isControl) return brief;
    at = this.#require(position, brief.sizeBytes);
    if (at < 0) return this.#fail("the file ends inside of a batch");
    // The checksum detects a corrupt control record; here it yields no marker.
    if (!checksumIsValid(this.#window, at)) return brief;
    return summarize(this.#window, at, position, true);
  }

  /**
   * Skips batches in format 2 that continue the offsets and the leader epoch of `previous`,
   * which `next` has just returned. It reads and allocates nothing. The last such batch is left
   * for `next`, because only a successor confirms a batch's length.
   *
   * @param endPosition With `endOffset`, the exclusive limit of those batches.
   * @returns The offset after the skipped batches.
   */
  skipConsecutive(
    previous: BatchSummary,
    endPosition: number,
    endOffset: number,
  ): number {
    let offset = previous.lastOffset + 1;
    if (this.#leftOut.length > 0) return offset;
    const window = this.#window;
    const epoch = previous.partitionLeaderEpoch;
    const end = Math.min(window.length, endPosition - this.#windowStart);
    let at = this.#nextPosition - this.#windowStart;
    let lastAt = at;
    let lastBaseOffset = offset;
    while (at + BATCH_HEADER_BYTES <= end) {
      const sizeBytes = batchSize(window, at);
      const delta = batchLastOffsetDelta(window, at);
      if (
        batchMagic(window, at) !== 2 ||
        batchBaseOffset(window, at) !== offset ||
        batchPartitionLeaderEpoch(window, at) !== epoch ||
        sizeBytes < BATCH_HEADER_BYTES || at + sizeBytes > end ||
        delta < 0 || offset + delta >= endOffset
      ) break;
      lastAt = at;
      lastBaseOffset = offset;
      at += sizeBytes;
      offset += delta + 1;
    }
    this.#nextPosition = this.#windowStart + lastAt;
    return lastBaseOffset;
  }

  /** Walks to the end, or to a fault. @returns The offset after the last batch; `null` if there is none. */
  endOffset(): number | null {
    let endOffset: number | null = null;
    for (let batch = this.next(); batch !== null; batch = this.next()) {
      endOffset = batch.lastOffset + 1;
    }
    return endOffset;
  }

  /**
   * All bytes of the batch that `next` returned last, as a view until the next call;
   * `null` if the file ends inside it.
   */
  bytes(batch: BatchSummary): Uint8Array | null {
    const at = this.#require(batch.position, batch.sizeBytes);
    return at < 0 ? null : this.#window.subarray(at, at + batch.sizeBytes);
  }

  #fail(reason: string): null {
    this.#fault = { position: this.#position, reason };
    this.#nextPosition = this.#position;
    return null;
  }

  /** Loads bytes into the window. @returns Their position in it; -1 if the file ends before them. */
  #require(position: number, sizeBytes: number): number {
    const at = position - this.#windowStart;
    if (at >= 0 && at + sizeBytes <= this.#window.length) return at;
    const isSkipping = this.#skipsBodies &&
      this.#lastSizeBytes >= SKIPPED_MIN_BYTES;
    const chunkBytes = isSkipping ? HEADER_CHUNK_BYTES : this.#chunkBytes;
    const wanted = Math.min(
      Math.max(sizeBytes, chunkBytes),
      this.#to - position,
    );
    const kept = this.#reusesMemory ? this.#keep(at, wanted) : EMPTY;
    // Otherwise fresh memory: views of the old content may still be in use.
    const memory = this.#reusesMemory ? this.#memory : new Uint8Array(wanted);
    const count = kept.length + this.#file.readAt(
      memory.subarray(kept.length, wanted),
      position + kept.length,
    );
    this.#window = memory.subarray(0, count);
    this.#windowStart = position;
    return count < sizeBytes ? -1 : 0;
  }

  /**
   * Moves the window's content from a position on to the front of the memory, which then
   * has space for `wanted` bytes.
   */
  #keep(at: number, wanted: number): Uint8Array {
    const kept = at >= 0 && at < this.#window.length
      ? this.#window.subarray(at)
      : EMPTY;
    if (this.#memory.length < wanted) this.#memory = new Uint8Array(wanted);
    this.#memory.set(kept);
    return kept;
  }
}

const EMPTY = new Uint8Array(0);
