// Walks the batches of a log by their headers, for share fetches and dead letters. The
// records stay in the file unless the caller asks for them.

import type { AbortedTransaction } from "../../log/index/transaction_index.ts";
import {
  LogSlice,
  MemorySlice,
  type ReadableLog,
} from "../../log/log_slice.ts";
import {
  readMessage,
  recordsOfMessage,
} from "../../platform/record/message_set.ts";
import {
  BATCH_HEADER_BYTES,
  batchBaseOffset,
  batchIsControl,
  batchIsTransactional,
  batchLastOffset,
  batchMagic,
  batchProducerId,
  batchRecordCount,
  batchSize,
  decodeBatch,
  MAGIC_POSITION,
  type Record,
} from "../../platform/record/record_batch.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";

/** A batch and where its bytes are. */
export interface LocatedBatch {
  readonly baseOffset: number;
  readonly lastOffset: number;
  /** See `LogBatch`. */
  readonly isSkipped: boolean;
  readonly slice: LogSlice | MemorySlice;
  /** Within `slice`. */
  readonly position: number;
  readonly sizeBytes: number;
}

/** The extent of one read of the log. Only headers are read from the file. */
const SLICE_BYTES = 1024 * 1024;
/** After a small batch, one read of this size fetches many headers. */
const WINDOW_BYTES = 16 * 1024;
const SMALL_BATCH_BYTES = 2048;

/** Shared by all cursors. */
const headers = new Uint8Array(WINDOW_BYTES);

/** Use one at a time, within one synchronous step, and with ascending offsets. */
export class LogCursor {
  readonly #log: ReadableLog;
  readonly #endOffset: number;
  readonly #isReadCommitted: boolean;
  #aborted: readonly AbortedTransaction[] = [];
  #current: LocatedBatch | null = null;
  /** The part of the current slice that is in `headers`. */
  #windowStart = 0;
  #windowEnd = 0;

  constructor(log: ReadableLog, isReadCommitted: boolean) {
    this.#log = log;
    this.#isReadCommitted = isReadCommitted;
    this.#endOffset = visibleEndOf(log, isReadCommitted);
  }

  /**
   * The first visible batch that ends at or after an offset; `null` if there is none,
   * or while it is loaded from tiered storage.
   *
   * @throws {KafkaError} As `PartitionLog.read`.
   */
  batchAt(offset: number): LocatedBatch | null {
    if (offset >= this.#endOffset) return null;
    const current = this.#current;
    if (current !== null && offset <= current.lastOffset) return current;
    const next = current?.lastOffset === offset - 1
      ? this.#parse(current.slice, current.position + current.sizeBytes, offset)
      : null;
    return this.#current = next ?? this.#read(offset);
  }

  #read(offset: number): LocatedBatch | null {
    const { source, abortedTransactions } = this.#log.read(offset, {
      maxBytes: SLICE_BYTES,
      minOneBatch: true,
      upToOffset: this.#endOffset,
      withAborted: this.#isReadCommitted,
    });
    if (!(source instanceof LogSlice || source instanceof MemorySlice)) {
      return null;
    }
    this.#aborted = abortedTransactions ?? [];
    this.#windowEnd = 0;
    return this.#parse(source, 0, offset);
  }

  /** `null` if the slice ends before the batch does. */
  #parse(
    slice: LocatedBatch["slice"],
    position: number,
    offset: number,
  ): LocatedBatch | null {
    const leftBytes = slice.sizeBytes - position;
    if (leftBytes <= MAGIC_POSITION) return null;
    const at = this.#fillWindow(slice, position);
    const sizeBytes = batchSize(headers, at);
    if (sizeBytes > leftBytes) return null;
    // In the old formats, the offset field has the last offset of a compressed set.
    const isOld = batchMagic(headers, at) < 2;
    const baseOffset = isOld ? offset : batchBaseOffset(headers, at);
    const lastOffset = isOld
      ? batchBaseOffset(headers, at)
      : batchLastOffset(headers, at);
    if (
      sizeBytes <= MAGIC_POSITION || lastOffset < offset ||
      lastOffset >= this.#log.logEndOffset
    ) {
      throw new KafkaError(
        "CORRUPT_MESSAGE",
        `The batch at offset ${offset} of ${this.#log.name} has a corrupt header.`,
      );
    }
    const isSkipped = !isOld && this.#isSkipped(at, baseOffset);
    return { baseOffset, lastOffset, isSkipped, slice, position, sizeBytes };
  }

  /** Makes sure that `headers` has the header at a position, and returns where. */
  #fillWindow(slice: LocatedBatch["slice"], position: number): number {
    const headerEnd = Math.min(slice.sizeBytes, position + BATCH_HEADER_BYTES);
    if (headerEnd > this.#windowEnd) {
      const isSmall =
        (this.#current?.sizeBytes ?? Infinity) < SMALL_BATCH_BYTES;
      this.#windowStart = position;
      this.#windowEnd = isSmall
        ? Math.min(slice.sizeBytes, position + WINDOW_BYTES)
        : headerEnd;
      const sizeBytes = this.#windowEnd - position;
      slice.part(position, sizeBytes).readInto(headers.subarray(0, sizeBytes));
    }
    return position - this.#windowStart;
  }

  #isSkipped(at: number, baseOffset: number): boolean {
    if (batchIsControl(headers, at) || batchRecordCount(headers, at) === 0) {
      return true;
    }
    if (this.#aborted.length === 0 || !batchIsTransactional(headers, at)) {
      return false;
    }
    const producerId = batchProducerId(headers, at);
    return this.#aborted.some((each) =>
      each.producerId === producerId && each.firstOffset <= baseOffset &&
      baseOffset <= each.lastOffset
    );
  }
}

/** One past the last offset that a consumer may read. */
export function visibleEndOf(
  log: ReadableLog,
  isReadCommitted: boolean,
): number {
  return isReadCommitted ? log.lastStableOffset : log.highWatermark;
}

/** Reads a batch as it is stored. */
export function bytesOf(
  { slice, position, sizeBytes }: LocatedBatch,
): Uint8Array {
  const bytes = new Uint8Array(sizeBytes);
  slice.part(position, sizeBytes).readInto(bytes);
  return bytes;
}

/**
 * Reads and decodes the records of a batch.
 *
 * @throws {KafkaError} As `decodeBatch`.
 */
export function recordsOf(batch: LocatedBatch): Record[] {
  const bytes = bytesOf(batch);
  return batchMagic(bytes) < 2
    ? recordsOfMessage(readMessage(bytes, 0))
    : decodeBatch(bytes);
}
