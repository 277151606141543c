// The map from a key to the offset of its last record, for one run of the cleaner: its
// size is bounded by the memory that it may use.
//
// Entries are six 32-bit words: the key's hash (four of them) and its offset plus 1,
// high word first; all zero where a slot is empty. They are stored in one flat array,
// found by open addressing with double hashing: the number of slots is a prime, so
// every step visits them all.
//
// There is also one bit per offset of the dirty part, set once a later record with the
// same key is seen. So the second phase looks up only the keys of the previously clean
// part, and the map, which fits in no CPU cache, is traversed once instead of twice.

import { freeBuffer } from "../../platform/base/free_buffer.ts";
import { KeyHash } from "./key_hash.ts";

/** Memory of one entry. */
const MAP_ENTRY_BYTES = 24;

/** How large a map may get. */
export interface OffsetMapOptions {
  /** `log.cleaner.dedupe.buffer.size`, divided by `log.cleaner.threads`. */
  readonly memoryBytes: number;
  /**
   * A map with much more memory starts at this size, and grows with its keys. Hashes spread
   * over all its pages, so even few keys would otherwise make all of it resident.
   */
  readonly initialBytes?: number;
  /** `log.cleaner.io.buffer.load.factor`: the fraction of the slots that may be used. */
  readonly loadFactor: number;
  /** No key has a lower offset. */
  readonly firstOffset: number;
  /** Exclusive. There are no more keys than offsets up to here, which saves memory for small logs. */
  readonly endOffset: number;
  /** The secret key of `KeyHash`. */
  readonly hashKey: Uint8Array;
}

/** A map from key hashes to offsets. */
export class OffsetMap {
  /** The maximum number of keys. */
  readonly capacity: number;
  #slotCount = 0;
  #entries = new Int32Array(0);
  /** The slot counts that it will grow to, in order. */
  readonly #nextSlotCounts: number[];
  readonly #loadFactor: number;
  #growAtSize = 0;
  #supersededCount = 0;
  readonly #hash: KeyHash;
  readonly #firstOffset: number;
  /** Empty if the dirty part has too many offsets. */
  readonly #superseded: Uint8Array;
  /** The hashes of keys waiting to be inserted; each costs a memory access, and several at once little more. */
  readonly #waitingHashes = new Int32Array(4 * WAITING_MAX);
  readonly #waitingOffsets = new Float64Array(WAITING_MAX);
  #waitingCount = 0;
  /** Unused; keeps the accesses from being optimized away. */
  #fetched = 0;
  #size = 0;
  #latestOffset = -1;

  /** @throws {RangeError} If the memory is too small for one key. */
  constructor(options: OffsetMapOptions) {
    const sizes = slotCountsOf(options);
    this.capacity = Math.floor(sizes.at(-1)! * options.loadFactor);
    if (this.capacity < 1) {
      throw new RangeError(
        `A map of ${options.memoryBytes} bytes cannot hold a single key ` +
          `(${MAP_ENTRY_BYTES} bytes each); raise log.cleaner.dedupe.buffer.size`,
      );
    }
    const { firstOffset, endOffset } = options;
    const keyCountMax = Math.max(0, endOffset - firstOffset);
    const needed = Math.ceil((keyCountMax + 1) / options.loadFactor);
    this.#nextSlotCounts = [
      ...new Set(sizes.map((count) => Math.min(count, needed))),
    ];
    this.#loadFactor = options.loadFactor;
    this.#grow();
    this.#hash = new KeyHash(options.hashKey);
    this.#firstOffset = firstOffset;
    const bitBytes = Math.ceil(keyCountMax / 8);
    const isSmall = bitBytes <= options.memoryBytes / BITS_PART;
    this.#superseded = new Uint8Array(isSmall ? bitBytes : 0);
  }

  /** Number of keys. */
  get size(): number {
    this.#putWaiting();
    return this.#size;
  }

  get isFull(): boolean {
    if (this.#size + this.#waitingCount < this.capacity) return false;
    this.#putWaiting();
    return this.#size >= this.capacity;
  }

  /** The fraction of the slots that is used. */
  get utilization(): number {
    return this.size / this.#slotCount;
  }

  /** The fraction of the inserted records that a later one has superseded. */
  get supersededShare(): number {
    const { size } = this;
    return size === 0
      ? 0
      : this.#supersededCount / (size + this.#supersededCount);
  }

  /** The map covers no records after this offset; -1 if it covers none. */
  get latestOffset(): number {
    return this.#latestOffset;
  }

  set latestOffset(offset: number) {
    this.#latestOffset = offset;
  }

  /** Sets the offset of the key in `bytes` from `start` to `end`; the map is not full. */
  put(bytes: Uint8Array, start: number, end: number, offset: number): void {
    this.#hash.update(bytes, start, end);
    const { words } = this.#hash;
    const index = this.#waitingCount++;
    const hashes = this.#waitingHashes;
    hashes[4 * index] = words[0];
    hashes[4 * index + 1] = words[1];
    hashes[4 * index + 2] = words[2];
    hashes[4 * index + 3] = words[3];
    this.#waitingOffsets[index] = offset;
    this.#latestOffset = offset;
    if (this.#waitingCount === WAITING_MAX) this.#putWaiting();
  }

  /** The offset of a key; -1 if it has none. */
  get(bytes: Uint8Array, start: number, end: number): number {
    this.#putWaiting();
    this.#hash.update(bytes, start, end);
    const { words } = this.#hash;
    const at = this.#find(words[0], words[1], words[2], words[3]);
    return offsetAt(this.#entries, at);
  }

  /** Whether the key in `bytes` was seen at a later offset than this one. */
  supersedes(
    bytes: Uint8Array,
    start: number,
    end: number,
    offset: number,
  ): boolean {
    this.#putWaiting();
    const bit = offset - this.#firstOffset;
    if (bit < 0 || bit >= this.#superseded.length * 8) {
      return offset < this.get(bytes, start, end);
    }
    return this.#isSet(bit);
  }

  /** Whether all offsets of a range are known to be superseded, without their keys. */
  supersedesAll(firstOffset: number, lastOffset: number): boolean {
    this.#putWaiting();
    const first = firstOffset - this.#firstOffset;
    const last = lastOffset - this.#firstOffset;
    if (first < 0 || last < first || last >= this.#superseded.length * 8) {
      return false;
    }
    for (let bit = first; bit <= last; bit++) {
      if (!this.#isSet(bit)) return false;
    }
    return true;
  }

  /** Releases the memory at once: an idle thread collects no garbage. */
  free(): void {
    freeBuffer(new Uint8Array(this.#entries.buffer));
    freeBuffer(this.#superseded);
  }

  #isSet(bit: number): boolean {
    return (this.#superseded[Math.floor(bit / 8)] & 1 << (bit & 7)) !== 0;
  }

  /** Moves the entries to an array of the next size. */
  #grow(): void {
    const old = this.#entries;
    this.#slotCount = primeFrom(this.#nextSlotCounts.shift()!);
    this.#growAtSize = this.#nextSlotCounts.length === 0
      ? Infinity
      : this.#slotCount * this.#loadFactor * GROW_AT_SHARE;
    const entries = this.#entries = new Int32Array(
      this.#slotCount * ENTRY_WORDS,
    );
    for (let from = 0; from < old.length; from += ENTRY_WORDS) {
      if ((old[from + 4] | old[from + 5]) === 0) continue;
      const to = this.#find(
        old[from],
        old[from + 1],
        old[from + 2],
        old[from + 3],
      );
      for (let k = 0; k < ENTRY_WORDS; k++) entries[to + k] = old[from + k];
    }
    freeBuffer(new Uint8Array(old.buffer));
  }

  #supersede(offset: number): void {
    this.#supersededCount++;
    const bit = offset - this.#firstOffset;
    const index = Math.floor(bit / 8);
    // The array ignores out-of-range writes.
    this.#superseded[index] |= 1 << (bit & 7);
  }

  /** Inserts the waiting keys, after prefetching all their slots into the CPU cache. */
  #putWaiting(): void {
    const count = this.#waitingCount;
    if (count === 0) return;
    this.#waitingCount = 0;
    while (this.#size + count > this.#growAtSize) this.#grow();
    const entries = this.#entries;
    const hashes = this.#waitingHashes;
    let fetched = 0;
    for (let i = 0; i < count; i++) {
      const at = (hashes[4 * i] >>> 1) % this.#slotCount * ENTRY_WORDS;
      fetched ^= entries[at] ^ entries[at + 5];
    }
    this.#fetched = fetched;
    for (let i = 0; i < count; i++) {
      const at = this.#find(
        hashes[4 * i],
        hashes[4 * i + 1],
        hashes[4 * i + 2],
        hashes[4 * i + 3],
      );
      const offset = this.#waitingOffsets[i];
      if ((entries[at + 4] | entries[at + 5]) === 0) {
        for (let k = 0; k < 4; k++) entries[at + k] = hashes[4 * i + k];
        this.#size++;
      } else this.#supersede(offsetAt(entries, at));
      entries[at + 4] = (offset + 1) / TWO_32;
      entries[at + 5] = offset + 1;
    }
  }

  /** The slot of the key with this hash, or the empty slot where it would go. */
  #find(a: number, b: number, c: number, d: number): number {
    const count = this.#slotCount;
    const entries = this.#entries;
    let slot = (a >>> 1) % count;
    const step = 1 + (b >>> 1) % (count - 1);
    for (;;) {
      const at = slot * ENTRY_WORDS;
      const isSame = entries[at] === a && entries[at + 1] === b &&
        entries[at + 2] === c && entries[at + 3] === d;
      if (isSame || (entries[at + 4] | entries[at + 5]) === 0) return at;
      slot += step;
      if (slot >= count) slot -= count;
    }
  }
}

/** The sizes that a map goes through. While it grows, the old and the new array fit its memory together. */
function slotCountsOf(
  { memoryBytes, initialBytes = Infinity }: OffsetMapOptions,
): number[] {
  const maxBytes = Math.min(memoryBytes, MEMORY_BYTES_MAX);
  const sizes: number[] = [];
  for (
    let bytes = initialBytes;
    bytes * GROWTH <= memoryBytes && bytes < maxBytes / 2;
    bytes *= GROWTH
  ) sizes.push(bytes);
  sizes.push(Math.min(maxBytes, memoryBytes - (sizes.at(-1) ?? 0)));
  return sizes.map((bytes) => Math.floor(bytes / MAP_ENTRY_BYTES));
}

function offsetAt(entries: Int32Array, at: number): number {
  return entries[at + 4] * TWO_32 + (entries[at + 5] >>> 0) - 1;
}

const GROWTH = 4;
/** A map grows before it is full, because searches get long near that point. */
const GROW_AT_SHARE = 0.8;
const WAITING_MAX = 32;
/** The bits use at most this fraction of the map's memory, in addition to it. */
const BITS_PART = 8;
const ENTRY_WORDS = MAP_ENTRY_BYTES / 4;
const TWO_32 = 2 ** 32;
/** Memory beyond this is left unused, as in Kafka. */
const MEMORY_BYTES_MAX = 2 ** 31 - 1;

/** The first prime at or above a number; at least 3. */
function primeFrom(count: number): number {
  for (let candidate = Math.max(3, count) | 1;; candidate += 2) {
    if (isPrime(candidate)) return candidate;
  }
}

/** @param candidate Odd. */
function isPrime(candidate: number): boolean {
  for (let factor = 3; factor * factor <= candidate; factor += 2) {
    if (candidate % factor === 0) return false;
  }
  return true;
}
