// Reduces a large batch to the records that a share fetch has acquired. Otherwise a worker
// that acquires one record at a time would receive the whole batch for each of them.
//
// The result looks like a compacted batch: it keeps the offsets and timestamps of its
// header, and the bytes of its records. It is never compressed. Batches that are being
// consumed are cached with an index of their records, so each is read only once.

import { findFirstIndex } from "../../platform/base/binary_search.ts";
import { writeInt32 } from "../../platform/base/big_endian.ts";
import { concatBytes, encodeHex } from "../../platform/base/bytes.ts";
import { KIB, MIB } from "../../platform/base/units.ts";
import { BatchCursor } from "../../platform/record/batch_cursor.ts";
import {
  ATTRIBUTES_POSITION,
  BATCH_HEADER_BYTES,
  BATCH_LENGTH_POSITION,
  batchMagic,
  COMPRESSION_MASK,
  LOG_OVERHEAD_BYTES,
  RECORD_COUNT_POSITION,
  sealBatch,
} from "../../platform/record/batch_header.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { AcquiredRecords } from "./acquisition.ts";
import { bytesOf, type LocatedBatch } from "./log_cursor.ts";
import { offsetCount } from "./state_batch.ts";

/** A smaller batch is cheaper to send whole. */
const BATCH_BYTES_MIN = 4 * KIB;
/** Bounds the work of one fetch. It applies before and after decompression. */
const BATCH_BYTES_MAX = 8 * MIB;
const CACHE_BYTES_MAX = 32 * MIB;
const INDEX_BYTES_PER_RECORD = 16;

interface IndexedBatch {
  /** Holds the decompressed records. */
  readonly bytes: Uint8Array;
  readonly offsets: readonly number[];
  /** Where each record starts in `bytes`, and then where the last one ends. */
  readonly positions: readonly number[];
}

/** Sent as it is stored, so that the consumer sees a corrupt batch as corrupt. */
const UNREADABLE: IndexedBatch = {
  bytes: new Uint8Array(),
  offsets: [],
  positions: [0],
};

/** One per broker. */
export class BatchTrimmer {
  /** By log name and batch header, which includes the checksum. Least recently used first. */
  readonly #cache = new Map<string, IndexedBatch>();
  #cachedBytes = 0;

  /**
   * Returns a smaller batch with only the acquired records, or `null` to send it whole.
   *
   * @param acquired In ascending order; may extend beyond the batch.
   * @throws {KafkaError} If the log cannot be read.
   */
  trim(
    logName: string,
    batch: LocatedBatch,
    acquired: readonly AcquiredRecords[],
  ): Uint8Array | null {
    const { baseOffset, lastOffset, sizeBytes } = batch;
    if (sizeBytes < BATCH_BYTES_MIN || sizeBytes > BATCH_BYTES_MAX) return null;
    const ranges = acquired.map((range) => ({
      firstOffset: Math.max(range.firstOffset, baseOffset),
      lastOffset: Math.min(range.lastOffset, lastOffset),
    })).filter((range) => offsetCount(range) > 0);
    const count = ranges.reduce((sum, range) => sum + offsetCount(range), 0);
    if (2 * count > lastOffset - baseOffset + 1) return null;
    const header = bytesOf({ ...batch, sizeBytes: BATCH_HEADER_BYTES });
    if (batchMagic(header) < 2) return null;

    const key = `${logName} ${encodeHex(header)}`;
    const indexed = this.#remove(key) ?? indexBatch(bytesOf(batch));
    if (ranges.at(-1)?.lastOffset !== lastOffset) this.#add(key, indexed);

    const { bytes, offsets, positions } = indexed;
    const parts = [header];
    let recordCount = 0;
    let trimmedBytes = header.length;
    for (const range of ranges) {
      const from = countBelow(offsets, range.firstOffset);
      const to = countBelow(offsets, range.lastOffset + 1);
      parts.push(bytes.subarray(positions[from], positions[to]));
      recordCount += to - from;
      trimmedBytes += positions[to] - positions[from];
    }
    if (recordCount === 0 || trimmedBytes >= sizeBytes) return null;
    const trimmed = concatBytes(parts);
    trimmed[ATTRIBUTES_POSITION + 1] &= ~COMPRESSION_MASK;
    writeInt32(
      trimmed,
      BATCH_LENGTH_POSITION,
      trimmedBytes - LOG_OVERHEAD_BYTES,
    );
    writeInt32(trimmed, RECORD_COUNT_POSITION, recordCount);
    sealBatch(trimmed);
    return trimmed;
  }

  #add(key: string, batch: IndexedBatch): void {
    this.#cache.set(key, batch);
    this.#cachedBytes += memoryOf(batch);
    for (const oldest of this.#cache.keys()) {
      if (this.#cachedBytes <= CACHE_BYTES_MAX) break;
      this.#remove(oldest);
    }
  }

  #remove(key: string): IndexedBatch | undefined {
    const batch = this.#cache.get(key);
    if (batch !== undefined) this.#cachedBytes -= memoryOf(batch);
    this.#cache.delete(key);
    return batch;
  }
}

function memoryOf({ bytes, offsets }: IndexedBatch): number {
  return KIB + bytes.buffer.byteLength +
    offsets.length * INDEX_BYTES_PER_RECORD;
}

function indexBatch(stored: Uint8Array): IndexedBatch {
  try {
    const cursor = new BatchCursor(stored, 0, BATCH_BYTES_MAX);
    const offsets: number[] = [];
    const positions = [cursor.position];
    while (cursor.next()) {
      offsets.push(cursor.offset);
      positions.push(cursor.position);
    }
    return { bytes: cursor.bytes, offsets, positions };
  } catch (error) {
    if (error instanceof KafkaError) return UNREADABLE;
    throw error;
  }
}

/** How many of the ascending offsets are below `offset`. */
function countBelow(offsets: readonly number[], offset: number): number {
  return findFirstIndex(offsets.length, (index) => offsets[index] >= offset);
}
