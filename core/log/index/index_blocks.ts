// A small cache of index file blocks, which a broker's indexes share. Readers at different offsets
// of a segment each keep their block here, so a fetch rarely reads its index from the file.
//
// Indexes are not mapped into memory, so an I/O error is an error and not a signal.

/** Entries per block. */
export const BLOCK_ENTRIES = 256;
const ENTRY_BYTES_MAX = 12;
/** 768 KiB at most. */
const BLOCKS_MAX = 256;

/** The cached blocks of one index, by their number. */
export type CachedBlocks = Map<number, IndexBlock>;

export class IndexBlock {
  readonly bytes = new Uint8Array(BLOCK_ENTRIES * ENTRY_BYTES_MAX);
  readonly view = new DataView(this.bytes.buffer);
  /** How many entries it holds. */
  count = 0;
  /** A block that was used since the last eviction round survives one more. */
  wasUsed = false;
  owner: CachedBlocks | null = null;
  number = 0;
}

export class IndexBlocks {
  readonly #blocks: IndexBlock[] = [];
  #hand = 0;

  /** Adds an empty block to an index, and evicts another if the cache is full. */
  add(owner: CachedBlocks, number: number): IndexBlock {
    const isFull = this.#blocks.length === BLOCKS_MAX;
    const block = isFull ? this.#evict() : new IndexBlock();
    if (!isFull) this.#blocks.push(block);
    block.count = 0;
    block.owner = owner;
    block.number = number;
    owner.set(number, block);
    return block;
  }

  #evict(): IndexBlock {
    for (;;) {
      const block = this.#blocks[this.#hand];
      this.#hand = (this.#hand + 1) % BLOCKS_MAX;
      if (!block.wasUsed) {
        block.owner!.delete(block.number);
        return block;
      }
      block.wasUsed = false;
    }
  }
}
