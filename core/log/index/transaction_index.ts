// The transactions that were aborted in one segment, for read_committed consumers. A
// segment without any has no such file.
//
// On disk, entries of 34 bytes, big endian, in order of lastOffset:
//   version: int16 = 0
//   producerId: int64
//   firstOffset: int64        of the transaction
//   lastOffset: int64         of its abort marker
//   lastStableOffset: int64   first offset undecided after this abort
//
// Source: KIP-98; observed in testdata/log/kafka-data.tar.gz, tx-0.

import { concatBytes } from "../../platform/base/bytes.ts";
import { CorruptFileError } from "../corrupt_file_error.ts";
import type { PooledFile } from "../segment/file_pool.ts";
import { findFirstIndex } from "../../platform/base/binary_search.ts";
import {
  readInt64,
  writeInt16,
  writeInt64,
} from "../../platform/base/big_endian.ts";
import { crc32c } from "../../platform/base/crc32c.ts";

/** Size of one entry, in bytes. */
const TRANSACTION_ENTRY_BYTES = 34;
const VERSION = 0;

/** A transaction that a `read_committed` consumer must skip. */
export interface AbortedTransaction {
  readonly producerId: number;
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly lastStableOffset: number;
}

/** Offsets that a fetch covers; `end` exclusive. */
interface OffsetRange {
  readonly start: number;
  readonly end: number;
}

/** The aborted transactions of one segment, read on first use. */
export class TransactionIndex {
  readonly file: PooledFile;
  #entries: AbortedTransaction[] | null = null;
  /** For each entry, the CRC-32C of the file up to its end. */
  #crcs: number[] = [];
  /** Entries that are in the file; those after them wait for `flush`. */
  #writtenCount = 0;
  #isUnsynced = false;
  /** Whether the file is empty, as long as its entries are not read. */
  #wasEmpty: boolean | undefined;
  /** Whether a write that failed may have left a piece of an entry. */
  #isTorn = false;
  /** Whether the file's directory entry may be lost in a crash. */
  isNew = false;

  constructor(file: PooledFile) {
    this.file = file;
  }

  /** Whether entries were written, or truncated, since the last sync. */
  get isUnsynced(): boolean {
    return this.#isUnsynced;
  }

  /** Does not read the entries. */
  get isEmpty(): boolean {
    if (this.#entries !== null) return this.#entries.length === 0;
    return this.#wasEmpty ??= this.file.size() === 0;
  }

  /** Whether the file should exist. Does not read the entries. */
  get isWritten(): boolean {
    return this.#entries === null ? !this.isEmpty : this.#writtenCount > 0;
  }

  /** An index of a segment that has no such file. */
  static without(file: PooledFile): TransactionIndex {
    const index = new TransactionIndex(file);
    index.#entries = [];
    return index;
  }

  /** @throws {CorruptFileError} If the file is malformed. */
  get entries(): readonly AbortedTransaction[] {
    return this.#entries ??= this.#read();
  }

  /** The CRC-32C of all entries; 0 for none. @throws {CorruptFileError} As `entries`. */
  get crc(): number {
    return this.entries.length === 0 ? 0 : this.#crcs.at(-1)!;
  }

  /** Adds an entry; `flush` writes it. */
  append(entry: AbortedTransaction): void {
    (this.#entries ??= this.#read()).push(entry);
    this.#crcs.push(crc32c(encodeAbortedTransaction(entry), this.#crcs.at(-1)));
  }

  /** Writes the entries that were added. */
  flush(): void {
    if (this.#entries === null) return;
    if (this.#entries.length === this.#writtenCount) return;
    // A deleted file must not come back with zeros in place of its earlier entries.
    if (this.#writtenCount > 0 && !this.file.exists()) this.#writtenCount = 0;
    const waiting = this.#entries.slice(this.#writtenCount);
    this.#isUnsynced = true;
    if (this.#writtenCount === 0) this.isNew = true;
    this.file.create();
    this.#isTorn = true;
    this.file.writeAt(
      concatBytes(waiting.map(encodeAbortedTransaction)),
      this.#writtenCount * TRANSACTION_ENTRY_BYTES,
    );
    this.#isTorn = false;
    this.#writtenCount = this.#entries.length;
  }

  /**
   * Adds to `found` the transactions that overlap a range.
   *
   * @returns True if later segments have no more of them.
   */
  collect(range: OffsetRange, found: AbortedTransaction[]): boolean {
    const { entries } = this;
    for (let i = this.#countBefore(range.start); i < entries.length; i++) {
      const entry = entries[i];
      if (entry.firstOffset < range.end) found.push(entry);
      if (entry.lastStableOffset >= range.end) return true;
    }
    return false;
  }

  /** Drops the transactions that ended at or after an offset. */
  truncate(offset: number): void {
    const keptCount = this.#countBefore(offset);
    if (keptCount === this.entries.length) return;
    const writtenCount = Math.min(keptCount, this.#writtenCount);
    if (writtenCount < this.#writtenCount || this.#isTorn) {
      this.#isUnsynced = true;
      this.file.truncate(writtenCount * TRANSACTION_ENTRY_BYTES);
      this.#writtenCount = writtenCount;
      this.#isTorn = false;
    }
    this.#entries!.length = this.#crcs.length = keptCount;
  }

  /** Empties the index, whatever was in it. */
  reset(): void {
    const isEmpty = this.#entries?.length === 0 && this.#writtenCount === 0;
    if (!isEmpty) this.file.remove();
    this.#entries = [];
    this.#crcs = [];
    this.#writtenCount = 0;
    this.#isTorn = false;
    this.#isUnsynced = false;
  }

  /** Makes what was flushed survive a crash; the file's name needs a sync of the folder. */
  async sync(): Promise<void> {
    if (!this.#isUnsynced) return;
    this.#isUnsynced = false;
    try {
      await this.file.sync();
    } catch (error) {
      this.#isUnsynced = true;
      throw error;
    }
  }

  /** How many transactions ended before an offset. */
  #countBefore(offset: number): number {
    const { entries } = this;
    return findFirstIndex(
      entries.length,
      (i) => entries[i].lastOffset >= offset,
    );
  }

  #read(): AbortedTransaction[] {
    const sizeBytes = this.file.size();
    // Otherwise aborted records would be served, and the manifest would forget the file.
    if (sizeBytes === 0 && this.#wasEmpty === false) {
      throw new CorruptFileError(
        this.file.path,
        "it was deleted; restart the broker to rebuild it",
      );
    }
    if (sizeBytes === 0) return [];
    const bytes = new Uint8Array(sizeBytes);
    const count = this.file.readAt(bytes, 0);
    const entries = decodeTransactionIndex(
      this.file.path,
      bytes.subarray(0, count),
    );
    this.#writtenCount = entries.length;
    for (let at = 0; at < count; at += TRANSACTION_ENTRY_BYTES) {
      this.#crcs.push(
        crc32c(bytes, this.#crcs.at(-1), at, at + TRANSACTION_ENTRY_BYTES),
      );
    }
    return entries;
  }
}

function encodeAbortedTransaction(
  entry: AbortedTransaction,
): Uint8Array {
  const bytes = new Uint8Array(TRANSACTION_ENTRY_BYTES);
  writeInt16(bytes, 0, VERSION);
  writeInt64(bytes, 2, entry.producerId);
  writeInt64(bytes, 10, entry.firstOffset);
  writeInt64(bytes, 18, entry.lastOffset);
  writeInt64(bytes, 26, entry.lastStableOffset);
  return bytes;
}

/** @throws {CorruptFileError} If an entry is torn, of another version, or out of order. */
export function decodeTransactionIndex(
  path: string,
  bytes: Uint8Array,
): AbortedTransaction[] {
  if (bytes.length % TRANSACTION_ENTRY_BYTES !== 0) {
    throw new CorruptFileError(
      path,
      `has ${bytes.length} bytes, need a multiple of ${TRANSACTION_ENTRY_BYTES}`,
    );
  }
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const entries: AbortedTransaction[] = [];
  let lastOffset = -1;
  for (let at = 0; at < bytes.length; at += TRANSACTION_ENTRY_BYTES) {
    const entry = {
      producerId: readInt64(bytes, at + 2),
      firstOffset: readInt64(bytes, at + 10),
      lastOffset: readInt64(bytes, at + 18),
      lastStableOffset: readInt64(bytes, at + 26),
    };
    const isPossible = view.getInt16(at) === VERSION &&
      entry.lastOffset > lastOffset && entry.firstOffset <= entry.lastOffset;
    if (!isPossible) {
      throw new CorruptFileError(path, `bad entry at position ${at}`);
    }
    lastOffset = entry.lastOffset;
    entries.push(entry);
  }
  return entries;
}
