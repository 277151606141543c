// Steps through the records of a batch of magic 2 without creating an object for each.
// It makes the same checks as `decodeBatch`, and is much cheaper for small batches.

import { VarintCursor } from "../base/varint.ts";
import { KafkaError } from "../wire/kafka/errors.ts";
import {
  BATCH_HEADER_BYTES,
  batchAttributes,
  batchBaseOffset,
  batchCompressionId,
  batchRecordCount,
  batchSize,
} from "./batch_header.ts";
import { DECOMPRESSED_BYTES_MAX, decompressRecords } from "./decompress.ts";
import { readHeaders } from "./record.ts";
import { checkBatch } from "./record_batch.ts";

export class BatchCursor {
  readonly #cursor: VarintCursor;
  readonly #baseOffset: number;
  #recordsLeft: number;
  #offsetDelta = 0;
  /** The key and value of the current record in `bytes`; a size of -1 means null. */
  keyAt = 0;
  keySize = -1;
  valueAt = 0;
  valueSize = -1;

  /** Starts before the first record. @throws {KafkaError} As `decodeBatch`. */
  constructor(
    bytes: Uint8Array,
    position: number,
    maxDecompressedBytes = DECOMPRESSED_BYTES_MAX,
  ) {
    checkBatch(bytes, position, true);
    const start = position + BATCH_HEADER_BYTES;
    const end = position + batchSize(bytes, position);
    this.#baseOffset = batchBaseOffset(bytes, position);
    this.#recordsLeft = batchRecordCount(bytes, position);
    this.#cursor = batchCompressionId(bytes, position) === 0
      ? new VarintCursor(bytes, start, end)
      : new VarintCursor(decompressRecords(
        batchAttributes(bytes, position),
        bytes.subarray(start, end),
        maxDecompressedBytes,
      ));
  }

  /** The memory that holds the decompressed records. */
  get bytes(): Uint8Array {
    return this.#cursor.bytes;
  }

  /** Where the next record starts in `bytes`. */
  get position(): number {
    return this.#cursor.position;
  }

  get offset(): number {
    return this.#baseOffset + this.#offsetDelta;
  }

  get key(): Uint8Array | null {
    return this.#view(this.keyAt, this.keySize);
  }

  get value(): Uint8Array | null {
    return this.#view(this.valueAt, this.valueSize);
  }

  /** Moves to the next record; false after the last one. @throws {KafkaError} INVALID_RECORD. */
  next(): boolean {
    const cursor = this.#cursor;
    if (this.#recordsLeft <= 0) {
      this.#expectPosition(cursor.end);
      return false;
    }
    this.#recordsLeft--;
    const bodySize = cursor.varint();
    const end = cursor.position + bodySize;
    cursor.skip(1);
    cursor.wideVarlong();
    this.#offsetDelta = cursor.varint();
    this.keySize = cursor.varint();
    this.keyAt = cursor.position;
    if (this.keySize !== -1) cursor.skip(this.keySize);
    this.valueSize = cursor.varint();
    this.valueAt = cursor.position;
    if (this.valueSize !== -1) cursor.skip(this.valueSize);
    readHeaders(cursor);
    this.#expectPosition(end);
    return true;
  }

  #expectPosition(position: number): void {
    if (!this.#cursor.failed && this.#cursor.position === position) return;
    throw new KafkaError(
      "INVALID_RECORD",
      `The records of the batch at offset ${this.#baseOffset} are corrupt.`,
    );
  }

  #view(at: number, size: number): Uint8Array | null {
    return size < 0 ? null : this.bytes.subarray(at, at + size);
  }
}
