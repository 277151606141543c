// Walks the batches of a chunk: whole batches of one segment, in memory.

import { VarintCursor } from "../../platform/base/varint.ts";
import {
  BATCH_HEADER_BYTES,
  batchCompressionId,
  batchSize,
} from "../../platform/record/batch_header.ts";
import {
  DECOMPRESSED_BYTES_MAX,
  decompressTransient,
} from "../../platform/record/decompress.ts";
import { CorruptFileError } from "../corrupt_file_error.ts";
import type { Segment } from "../segment/segment.ts";

/** Adjacent batches whose sizes and magic bytes are valid. */
export interface Chunk {
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** The segment's file. */
  readonly path: string;
  /** Where `bytes` starts in that file. */
  readonly position: number;
}

/** `bytes` from `start` to `end` is the batch that `next` advanced to. */
export class BatchReader {
  readonly bytes: Uint8Array;
  start = 0;
  end = 0;
  readonly #chunk: Chunk;

  constructor(chunk: Chunk) {
    this.bytes = chunk.bytes;
    this.#chunk = chunk;
  }

  /** Advances to the next batch. @returns False at the end of the chunk. */
  next(): boolean {
    if (this.end === this.bytes.length) return false;
    this.start = this.end;
    this.end += batchSize(this.bytes, this.start);
    return true;
  }

  /**
   * The records of the current batch, which has magic 2. They are valid until the next call.
   *
   * @throws {KafkaError} If they cannot be decompressed.
   */
  records(): VarintCursor {
    const { bytes, end } = this;
    const start = this.start + BATCH_HEADER_BYTES;
    const compressionId = batchCompressionId(bytes, this.start);
    if (compressionId === 0) return new VarintCursor(bytes, start, end);
    return new VarintCursor(
      decompressTransient(
        compressionId,
        bytes.subarray(start, end),
        DECOMPRESSED_BYTES_MAX,
      ),
    );
  }

  /** An error that names the current batch. */
  fault(reason: string): CorruptFileError {
    return faultIn(this.#chunk.path, this.#chunk.position + this.start, reason);
  }
}

/** An error that names a position in a segment's file. */
export function faultIn(
  path: string,
  position: number,
  reason: string,
): CorruptFileError {
  return new CorruptFileError(path, `at position ${position}: ${reason}`);
}

/** Readers skip corrupt ranges; a new segment would hide them. @throws {CorruptFileError} */
export function rejectCorrupt(segments: readonly Segment[]): void {
  for (const segment of segments) {
    const [range] = segment.corruptRanges;
    if (range !== undefined) {
      throw faultIn(segment.log.path, range.start, "it is corrupt");
    }
  }
}
