// Compacts a run of records in memory while a shard loads. Most of an uncompacted log is
// values that a later record replaces, and comparing a key's bytes costs a fraction of
// decoding and applying its record.

import { readInt16 } from "../../platform/base/big_endian.ts";
import { KIB, MIB } from "../../platform/base/units.ts";
import { BatchCursor } from "../../platform/record/batch_cursor.ts";
import {
  batchIsControl,
  batchIsTransactional,
} from "../../platform/record/batch_header.ts";
import type { IsReplaceable } from "./shard_content.ts";

/** About 20,000 committed offsets. A broker may load many shards at the same time. */
const MEMORY_BYTES_MAX = 2 * MIB;
const VERSION_BYTES = 2;

// An entry has these fields, then the key, then space for the value.
const KEY_SIZE = 0;
const VALUE_SIZE = 4;
const VALUE_CAPACITY = 8;
const OFFSET = 12;
const KEY = 20;

export interface StoredRecord {
  readonly offset: number;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
}

export class LatestRecords {
  readonly #isReplaceable: IsReplaceable;
  /** The position of each entry, by the hash of its key or the next free number after it. */
  readonly #positions = new Map<number, number>();
  #memory = new Uint8Array(KIB);
  #fields = new DataView(this.#memory.buffer);
  #usedBytes = 0;

  constructor(isReplaceable: IsReplaceable) {
    this.#isReplaceable = isReplaceable;
  }

  get isEmpty(): boolean {
    return this.#usedBytes === 0;
  }

  /**
   * Adds the records of a batch.
   *
   * @returns False if a record is not replaceable or does not fit. The caller then applies
   * the result of `drain`, and after it the whole batch.
   * @throws {KafkaError} As `decodeBatch`.
   */
  add(batch: Uint8Array, position: number): boolean {
    if (
      batchIsTransactional(batch, position) || batchIsControl(batch, position)
    ) return false;
    const cursor = new BatchCursor(batch, position);
    while (cursor.next()) {
      const { bytes, keyAt, keySize, valueAt, valueSize } = cursor;
      const isReplaceable = keySize >= VERSION_BYTES &&
        valueSize >= VERSION_BYTES &&
        this.#isReplaceable(readInt16(bytes, keyAt), readInt16(bytes, valueAt));
      if (!isReplaceable || !this.#put(cursor)) return false;
    }
    return true;
  }

  /** Removes the latest record of each key, in the order in which the keys first appeared. */
  *drain(): Generator<StoredRecord> {
    const fields = this.#fields;
    for (const at of this.#positions.values()) {
      const valueAt = at + KEY + fields.getInt32(at + KEY_SIZE);
      yield {
        offset: fields.getFloat64(at + OFFSET),
        key: this.#memory.subarray(at + KEY, valueAt),
        value: this.#memory.subarray(
          valueAt,
          valueAt + fields.getInt32(at + VALUE_SIZE),
        ),
      };
    }
    this.#positions.clear();
    this.#usedBytes = 0;
  }

  #put(record: BatchCursor): boolean {
    const { bytes, keyAt, keySize, valueAt, valueSize } = record;
    let slot = hashOfKey(record);
    let at = this.#positions.get(slot);
    while (at !== undefined && !this.#hasKey(at, record)) {
      at = this.#positions.get(++slot);
    }
    if (
      at === undefined || this.#fields.getInt32(at + VALUE_CAPACITY) < valueSize
    ) {
      at = this.#usedBytes;
      if (!this.#allocate(KEY + keySize + valueSize)) return false;
      this.#positions.set(slot, at);
      this.#fields.setInt32(at + KEY_SIZE, keySize);
      this.#fields.setInt32(at + VALUE_CAPACITY, valueSize);
      this.#copy(bytes, keyAt, keySize, at + KEY);
    }
    this.#fields.setInt32(at + VALUE_SIZE, valueSize);
    this.#fields.setFloat64(at + OFFSET, record.offset);
    this.#copy(bytes, valueAt, valueSize, at + KEY + keySize);
    return true;
  }

  #hasKey(at: number, { bytes, keyAt, keySize }: BatchCursor): boolean {
    if (this.#fields.getInt32(at + KEY_SIZE) !== keySize) return false;
    const memory = this.#memory;
    for (let i = 0; i < keySize; i++) {
      if (memory[at + KEY + i] !== bytes[keyAt + i]) return false;
    }
    return true;
  }

  /** For a few bytes, a loop is cheaper than the view that `set` needs. */
  #copy(bytes: Uint8Array, from: number, sizeBytes: number, to: number): void {
    const memory = this.#memory;
    for (let i = 0; i < sizeBytes; i++) memory[to + i] = bytes[from + i];
  }

  #allocate(sizeBytes: number): boolean {
    const usedBytes = this.#usedBytes + sizeBytes;
    if (usedBytes > MEMORY_BYTES_MAX) return false;
    if (usedBytes > this.#memory.length) {
      const grown = new Uint8Array(Math.min(2 * usedBytes, MEMORY_BYTES_MAX));
      grown.set(this.#memory);
      this.#memory = grown;
      this.#fields = new DataView(grown.buffer);
    }
    this.#usedBytes = usedBytes;
    return true;
  }
}

/** FNV-1a, reduced to 30 bits so that V8 stores it as a small integer. */
function hashOfKey({ bytes, keyAt, keySize }: BatchCursor): number {
  let hash = 0x811c9dc5 | 0;
  for (let i = 0; i < keySize; i++) {
    hash = Math.imul(hash ^ bytes[keyAt + i], 0x01000193);
  }
  return hash >>> 2;
}
