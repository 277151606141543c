// Shared code of a segment's offset index and time index: a file of fixed-size entries
// in ascending order, to which the log appends occasionally.
//
// New entries collect in a small buffer and are written together, so most appends cause
// no index write. Older entries are read in blocks when a search needs them. An
// index therefore costs a few hundred bytes of memory, however long its file. While its
// segment is active, a non-empty index file is preallocated (sparse, with trailing
// zeroes); it is truncated to its entries when the segment is closed. An index left by
// a crash is recognized by its size and rebuilt from the log.

import type { Int64 } from "../../platform/base/int64.ts";
import { fail } from "../../platform/base/assert.ts";
import { CorruptFileError } from "../corrupt_file_error.ts";
import type { PooledFile } from "../segment/file_pool.ts";
import {
  BLOCK_ENTRIES,
  type CachedBlocks,
  type IndexBlock,
} from "./index_blocks.ts";

/** How many entries are buffered before they are written. */
const PENDING_MAX = 64;

/** Where an entry is, in memory: valid until the next call. */
interface EntryView {
  readonly view: DataView;
  readonly at: number;
}

type KeyReader = (view: DataView, at: number) => Int64;

/** Ascending entries of one size, in a file. */
export class SparseIndex {
  readonly file: PooledFile;
  readonly #entryBytes: number;
  #count: number;
  /** Entries below are in the file, the rest in `#pending`. */
  #writtenCount: number;
  #pending: DataView | null = null;
  #blocks: CachedBlocks | null = null;
  /** The block in which the last search ended. A reader's next search often ends there too. */
  #lastBlockNumber = 0;
  /** Size that the file gets with its first write, 0 for no more than its entries. */
  #preallocatedBytes = 0;
  /** Whether the file has that size. */
  #isGrown = false;
  /** Whether the file, if there is one, holds only stale content. */
  #isStale = false;
  /** Whether a call may have failed half-way, so that the file may be longer. */
  #isSizeInDoubt = false;

  /** @param count Entries that the file holds. */
  constructor(file: PooledFile, entryBytes: number, count: number) {
    this.file = file;
    this.#entryBytes = entryBytes;
    this.#count = count;
    this.#writtenCount = count;
  }

  /** An empty index; the file is created, or emptied, before it is first written. */
  static inPlaceOf(file: PooledFile, entryBytes: number): SparseIndex {
    const index = new SparseIndex(file, entryBytes, 0);
    index.#isStale = true;
    return index;
  }

  /**
   * Entries in a closed segment's file, judged by its size.
   *
   * @throws {CorruptFileError} If an entry is torn.
   */
  static countIn(file: PooledFile, entryBytes: number): number {
    const sizeBytes = file.size();
    if (sizeBytes % entryBytes !== 0) {
      throw new CorruptFileError(
        file.path,
        `has ${sizeBytes} bytes, need a multiple of ${entryBytes}`,
      );
    }
    return sizeBytes / entryBytes;
  }

  get writtenCount(): number {
    return this.#writtenCount;
  }

  get count(): number {
    return this.#count;
  }

  /** Space for one more entry at the end; the caller writes it at once. */
  add(): EntryView {
    if (this.#count - this.#writtenCount === PENDING_MAX) this.flush();
    this.#pending ??= new DataView(
      new ArrayBuffer(PENDING_MAX * this.#entryBytes),
    );
    const at = (this.#count - this.#writtenCount) * this.#entryBytes;
    this.#count++;
    return { view: this.#pending, at };
  }

  /** The entry at an index; valid until the next call. */
  entry(index: number): EntryView {
    if (!(index >= 0 && index < this.#count)) fail(`No index entry ${index}`);
    if (index >= this.#writtenCount) {
      const at = (index - this.#writtenCount) * this.#entryBytes;
      return { view: this.#pending!, at };
    }
    const { view } = this.#block(Math.floor(index / BLOCK_ENTRIES));
    return { view, at: index % BLOCK_ENTRIES * this.#entryBytes };
  }

  /**
   * Finds the last entry whose key is at or below a target.
   *
   * @param key Reads the key of an entry; keys ascend.
   * @returns Its index, or -1 if all keys are above the target.
   */
  floor(target: Int64, key: KeyReader): number {
    const pendingCount = this.#count - this.#writtenCount;
    if (pendingCount > 0 && key(this.#pending!, 0) <= target) {
      return this.#writtenCount +
        this.#floorIn(this.#pending!, pendingCount, target, key);
    }
    // Invariant: the blocks before `low` are at or below the target, those from `high` on above it.
    let low = 0;
    let high = Math.ceil(this.#writtenCount / BLOCK_ENTRIES);
    let number = Math.min(this.#lastBlockNumber, high - 1);
    for (let isFirst = true; low < high; isFirst = false) {
      const { view, count } = this.#block(number);
      if (key(view, 0) > target) high = number;
      else if (key(view, (count - 1) * this.#entryBytes) <= target) {
        low = number + 1;
      } else {
        this.#lastBlockNumber = number;
        return number * BLOCK_ENTRIES + this.#floorIn(view, count, target, key);
      }
      // A reader that has left its block is in the next one.
      number = isFirst && low > 0 ? low : (low + high) >>> 1;
    }
    return Math.min(low * BLOCK_ENTRIES, this.#writtenCount) - 1;
  }

  /** The same among the first `count` entries of a view. */
  #floorIn(
    view: DataView,
    count: number,
    target: Int64,
    key: KeyReader,
  ): number {
    let low = 0;
    let high = count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (key(view, middle * this.#entryBytes) <= target) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }

  /** Drops the entries from an index on. */
  truncate(count: number): void {
    if (count >= this.#count) return;
    this.#blocks = null;
    if (count < this.#writtenCount) {
      // Preallocated zeroes must follow the last entry, not old entries.
      this.file.truncate(count * this.#entryBytes);
      if (this.#isGrown) this.file.truncate(this.#preallocatedBytes);
      this.#writtenCount = count;
    }
    this.#count = count;
  }

  /** Writes the buffered entries to the file. */
  flush(): void {
    const count = this.#count - this.#writtenCount;
    if (count === 0) return;
    this.#clearFile();
    if (this.#preallocatedBytes > 0 && !this.#isGrown) {
      this.#isGrown = true;
      this.file.truncate(this.#preallocatedBytes);
    }
    const wasInDoubt = this.#isSizeInDoubt;
    this.#isSizeInDoubt = true;
    const bytes = new Uint8Array(
      this.#pending!.buffer,
      0,
      count * this.#entryBytes,
    );
    this.file.writeBehind(bytes, this.#writtenCount * this.#entryBytes);
    this.#writtenCount = this.#count;
    this.#isSizeInDoubt = wasInDoubt;
  }

  /** Preallocates the file with zeroes on its first write, as for an active segment; 0 leaves it as it is. */
  preallocate(sizeBytes: number): void {
    if (sizeBytes === 0) return;
    const whole = Math.max(
      sizeBytes - sizeBytes % this.#entryBytes,
      this.#count * this.#entryBytes,
    );
    if (this.#preallocatedBytes >= whole) return;
    this.#preallocatedBytes = whole;
    this.#isGrown = false;
  }

  get isPreallocated(): boolean {
    return this.#preallocatedBytes > 0;
  }

  /** Writes the buffered entries and truncates the file to its entries. */
  trim(): void {
    if (this.#isStale && this.#count > 0) {
      // Overwritten in place: file systems immediately flush a file that was emptied
      // first.
      this.file.create();
      this.#isStale = false;
      this.#isSizeInDoubt = true;
    }
    this.#clearFile();
    this.#isSizeInDoubt ||= this.#isGrown;
    this.#preallocatedBytes = 0;
    this.#isGrown = false;
    this.flush();
    if (this.#isSizeInDoubt) {
      this.file.truncate(this.#count * this.#entryBytes);
      this.#isSizeInDoubt = false;
    }
    this.#pending = null;
  }

  #clearFile(): void {
    if (!this.#isStale) return;
    this.file.create();
    this.file.truncate(0);
    this.#isStale = false;
  }

  /** A block with all of its written entries; valid until the next call. */
  #block(number: number): IndexBlock {
    const first = number * BLOCK_ENTRIES;
    const count = Math.min(BLOCK_ENTRIES, this.#writtenCount - first);
    const blocks = this.#blocks ??= new Map();
    const block = blocks.get(number) ??
      this.file.indexBlocks.add(blocks, number);
    block.wasUsed = true;
    if (block.count === count) return block;
    const size = this.#entryBytes;
    const target = block.bytes.subarray(0, count * size);
    block.count = 0;
    const read = this.file.readAt(target, first * size);
    if (read !== target.length) {
      throw new CorruptFileError(
        this.file.path,
        `ends inside of entry ${first + Math.floor(read / size)}`,
      );
    }
    block.count = count;
    return block;
  }
}
