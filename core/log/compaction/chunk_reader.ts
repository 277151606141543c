// Copies segments from the page cache into chunks for a cleaner thread. It looks only at
// batch headers, and reuses the buffers that the thread returns.

import { MIB } from "../../platform/base/units.ts";
import {
  batchBaseOffset,
  batchMagic,
  batchSize,
} from "../../platform/record/batch_header.ts";
import {
  BATCH_PREFIX_BYTES,
  prefixFault,
  summarize,
} from "../segment/batch_summary.ts";
import type { Segment } from "../segment/segment.ts";
import { type Chunk, faultIn } from "./batch_reader.ts";

const AHEAD_BYTES = 4 * MIB;

/** A chunk, and what its headers show. */
export interface SegmentChunk {
  readonly chunk: Chunk;
  readonly segment: Segment;
  /** `end` is exclusive. */
  readonly offsets: { readonly start: number; readonly end: number };
  /** Whether it has messages of magic 0 or 1. */
  readonly hasOldFormat: boolean;
}

/** The memory that moves to a cleaner thread with these chunks. */
export function buffersOf(reads: readonly SegmentChunk[]): ArrayBuffer[] {
  return reads.map(({ chunk }) => chunk.bytes.buffer);
}

export class ChunkReader {
  readonly chunkBytes: number;
  readonly #spare: ArrayBuffer[] = [];

  /** @param chunkBytes A larger batch is a chunk of its own. */
  constructor(chunkBytes: number) {
    this.chunkBytes = Math.max(Math.floor(chunkBytes), BATCH_PREFIX_BYTES);
  }

  /** Loads a chunk into the page cache. @returns `null` if it can be read without waiting. */
  prefetch(
    { log, sizeBytes }: Segment,
    position: number,
  ): Promise<void> | null {
    const chunkBytes = Math.min(this.chunkBytes, sizeBytes - position);
    const aheadBytes = Math.min(AHEAD_BYTES, sizeBytes - position - chunkBytes);
    return log.prefetch(position, chunkBytes, aheadBytes);
  }

  /**
   * Reads at least one batch.
   *
   * @throws {CorruptFileError} If there is no valid batch at the position.
   */
  read(segment: Segment, position: number, maxBytes: number): SegmentChunk {
    const { path } = segment.log;
    const leftBytes = segment.sizeBytes - position;
    let bytes = this.#load(
      segment,
      position,
      Math.min(
        this.chunkBytes,
        leftBytes,
        Math.max(maxBytes, BATCH_PREFIX_BYTES),
      ),
    );
    const fault = leftBytes < BATCH_PREFIX_BYTES
      ? `${leftBytes} bytes are no batch`
      : prefixFault(bytes, 0, leftBytes);
    if (fault !== null) throw faultIn(path, position, fault);
    if (batchSize(bytes) > bytes.length) {
      this.recycle(bytes);
      bytes = this.#load(segment, position, batchSize(bytes));
    }
    let last = 0;
    let end = 0;
    let hasOldFormat = false;
    // A batch that is incomplete or invalid here starts the next chunk.
    do {
      last = end;
      hasOldFormat ||= batchMagic(bytes, last) < 2;
      end += batchSize(bytes, last);
    } while (
      end + BATCH_PREFIX_BYTES <= bytes.length &&
      prefixFault(bytes, end, bytes.length - end) === null
    );
    return {
      chunk: { bytes: bytes.subarray(0, end), path, position },
      segment,
      offsets: {
        start: batchBaseOffset(bytes),
        end: summarize(bytes, last, 0, false).lastOffset + 1,
      },
      hasOldFormat,
    };
  }

  /** Takes back the memory behind a view. */
  recycle({ buffer }: Uint8Array<ArrayBuffer>): void {
    this.#spare.push(buffer);
  }

  #load(
    { log }: Segment,
    position: number,
    sizeBytes: number,
  ): Uint8Array<ArrayBuffer> {
    const spare = this.#spare.pop();
    const bytes = spare !== undefined && spare.byteLength >= sizeBytes
      ? new Uint8Array(spare, 0, sizeBytes)
      : new Uint8Array(sizeBytes);
    if (log.readAt(bytes, position) === sizeBytes) return bytes;
    throw faultIn(log.path, position, "the file ends inside of a batch");
  }
}
