// The verified blocks that were loaded from the object store, in reused buffers.
//
// A new buffer for each block would make the garbage collector scan the whole heap every
// few blocks, which delays all requests.

import { assert } from "../../../platform/base/assert.ts";
import { MemorySlice } from "../../../log/log_slice.ts";
import type { FrameMemory } from "../../../platform/rpc/frame_memory.ts";
import type { BlockRun } from "./block_run.ts";

interface Entry {
  /** The cached runs of the run's partition. */
  readonly owner: Set<BlockRun>;
  usedMs: number;
  /** Slices that may still be read. The buffer is reused only if there are none. */
  sliceCount: number;
}

export class BlockCache {
  readonly #memory: FrameMemory;
  /** The least recently used first. */
  readonly #entries = new Map<BlockRun, Entry>();
  #sizeBytes = 0;
  #ownerCount = 0;

  /** @param memory Receives the buffers of evicted runs. */
  constructor(memory: FrameMemory) {
    this.#memory = memory;
  }

  get isEmpty(): boolean {
    return this.#entries.size === 0;
  }

  /** How many partitions have runs in the cache. */
  get ownerCount(): number {
    return this.#ownerCount;
  }

  /** Adds a run to the cache and to `owner`. It leaves both when it is evicted. */
  insert(
    run: BlockRun,
    owner: Set<BlockRun>,
    { maxBytes, nowMs }: { maxBytes: number; nowMs: number },
  ): void {
    this.#sizeBytes += run.bytes.buffer.byteLength;
    this.#evictWhile(() => this.#sizeBytes > maxBytes);
    this.#entries.set(run, { owner, usedMs: nowMs, sliceCount: 0 });
    if (owner.size === 0) this.#ownerCount++;
    owner.add(run);
  }

  /** Makes a cached run the most recently used one. */
  touch(run: BlockRun, nowMs: number): void {
    const entry = this.#entries.get(run)!;
    entry.usedMs = nowMs;
    this.#entries.delete(run);
    this.#entries.set(run, entry);
  }

  /** A part of a cached run's bytes that stays valid after an eviction. */
  slice(run: BlockRun, bytes: Uint8Array): MemorySlice {
    return new BlockSlice(bytes, this.#entries.get(run)!);
  }

  evictUnusedSince(timeMs: number): void {
    this.#evictWhile(({ usedMs }) => usedMs < timeMs);
  }

  #evictWhile(isUnwanted: (entry: Entry) => boolean): void {
    for (const [run, entry] of this.#entries) {
      if (!isUnwanted(entry)) return;
      this.#entries.delete(run);
      entry.owner.delete(run);
      if (entry.owner.size === 0) this.#ownerCount--;
      this.#sizeBytes -= run.bytes.buffer.byteLength;
      if (entry.sliceCount === 0) this.#memory.give(run.bytes);
    }
  }
}

/** Releases its run when it is read, which a response does once. Parts never do. */
class BlockSlice extends MemorySlice {
  #entry: Entry | null;

  constructor(bytes: Uint8Array, entry: Entry) {
    super(bytes);
    this.#entry = entry;
    entry.sliceCount++;
  }

  override part(position: number, sizeBytes: number): MemorySlice {
    this.#heldEntry().sliceCount++;
    return super.part(position, sizeBytes);
  }

  override readInto(target: Uint8Array): void {
    this.#heldEntry().sliceCount--;
    this.#entry = null;
    super.readInto(target);
  }

  #heldEntry(): Entry {
    assert(this.#entry !== null, "A slice of a cached block is read only once");
    return this.#entry;
  }
}
