// Reads small blobs with few requests. A reader announces the blobs in the order in which
// it needs them. Those that it needs soon after each other, and that are close in one pack,
// are then downloaded together.

import { KIB, MIB } from "../../../platform/base/units.ts";
import type { FrameMemory } from "../../../platform/rpc/frame_memory.ts";
import { type Blob, placeOf, SMALL_BYTES } from "./manifest.ts";

/** Tiny blobs have their own window, which therefore spans many more partitions. */
const TINY_BYTES = 32 * KIB;
const WINDOW_BYTES = { tiny: 12 * MIB, small: 24 * MIB };
/** Downloading a gap of this size is cheaper than another request. */
const GAP_MAX_BYTES = 512 * KIB;
/** Blobs that were announced but are not read are dropped beyond this. */
const HELD_MAX_BYTES = 56 * MIB;

interface BlobSource {
  readBlob(blob: Blob, memory?: FrameMemory): Promise<Uint8Array>;
  /** @param blobs Blobs of one pack, ascending. A result is `null` if it is not intact. */
  readTogether(blobs: readonly Blob[]): Promise<(Uint8Array | null)[]>;
}

export class ReadAhead {
  readonly #source: BlobSource;
  readonly #windows = {
    tiny: { sizeBytes: 0, byPack: new Map<string, Blob[]>() },
    small: { sizeBytes: 0, byPack: new Map<string, Blob[]>() },
  };
  /** By place: the blobs of the same pack and window. */
  readonly #announced = new Map<string, Blob[]>();
  /** By place, oldest first. */
  readonly #held = new Map<
    string,
    { sizeBytes: number; bytes: Promise<Uint8Array | null> }
  >();
  #heldBytes = 0;

  constructor(source: BlobSource) {
    this.#source = source;
  }

  announce(blob: Blob): void {
    if (blob.sizeBytes >= SMALL_BYTES || this.#announced.has(placeOf(blob))) {
      return;
    }
    const kind = blob.sizeBytes < TINY_BYTES ? "tiny" : "small";
    if (this.#windows[kind].sizeBytes >= WINDOW_BYTES[kind]) {
      this.#windows[kind] = { sizeBytes: 0, byPack: new Map() };
    }
    const window = this.#windows[kind];
    const neighbors = window.byPack.get(blob.pack) ?? [];
    window.byPack.set(blob.pack, neighbors);
    window.sizeBytes += blob.sizeBytes;
    neighbors.push(blob);
    this.#announced.set(placeOf(blob), neighbors);
  }

  /** As `Repository.readBlob`. */
  async read(blob: Blob, memory?: FrameMemory): Promise<Uint8Array> {
    const place = placeOf(blob), neighbors = this.#announced.get(place);
    if (neighbors !== undefined) this.#download(blob, neighbors);
    const bytes = await this.#release(place);
    return bytes ?? await this.#source.readBlob(blob, memory);
  }

  #download(blob: Blob, neighbors: Blob[]): void {
    neighbors.sort((a, b) => a.position - b.position);
    const isNear = (at: number) =>
      at > 0 && at < neighbors.length &&
      neighbors[at].position - neighbors[at - 1].position -
            neighbors[at - 1].sizeBytes <= GAP_MAX_BYTES;
    let first = neighbors.findIndex(({ position }) =>
      position === blob.position
    );
    let end = first + 1;
    while (isNear(first)) first--;
    while (isNear(end)) end++;
    const blobs = neighbors.splice(first, end - first);
    // After a failure, each blob is read by itself, which reports the error.
    const all = this.#source.readTogether(blobs).catch(() => []);
    for (const [at, each] of blobs.entries()) {
      const place = placeOf(each), { sizeBytes } = each;
      this.#announced.delete(place);
      this.#release(place);
      this.#held.set(place, {
        sizeBytes,
        bytes: all.then((results) => results[at]),
      });
      this.#heldBytes += sizeBytes;
    }
    for (const place of this.#held.keys()) {
      if (this.#heldBytes <= HELD_MAX_BYTES) break;
      this.#release(place);
    }
  }

  #release(place: string): Promise<Uint8Array | null> | undefined {
    const held = this.#held.get(place);
    this.#held.delete(place);
    this.#heldBytes -= held?.sizeBytes ?? 0;
    return held?.bytes;
  }
}
