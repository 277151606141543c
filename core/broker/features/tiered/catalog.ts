// The remote segments of one partition, as this broker last listed them.

import { Serial } from "../../../platform/base/serial.ts";
import type { ObjectStore } from "../../../platform/objects/object_store.ts";
import type { PartitionListing } from "./layout.ts";
import { listPartition } from "./segment_objects.ts";

export class Catalog {
  readonly #store: ObjectStore;
  /** Keeps a slow listing from overwriting a later change. */
  readonly #changes = new Serial();
  #listing: PartitionListing | null = null;
  #queued: Promise<PartitionListing> | null = null;

  constructor(store: ObjectStore, readonly folder: string) {
    this.#store = store;
  }

  /** `null` before the first listing. */
  get listing(): PartitionListing | null {
    return this.#listing;
  }

  /** The last listing, or else a new one. @throws {ObjectStoreError} */
  async load(): Promise<PartitionListing> {
    return this.#listing ?? await this.refresh();
  }

  /** A listing that starts after this call. @throws {ObjectStoreError} */
  refresh(): Promise<PartitionListing> {
    return this.#queued ??= this.#changes.run(async () => {
      this.#queued = null;
      return this.#listing = await listPartition(this.#store, this.folder);
    });
  }

  /** Applies a change that this broker has made in the store. */
  update(
    change: (listing: PartitionListing) => Partial<PartitionListing>,
  ): Promise<void> {
    return this.#changes.run(() => {
      const before = this.#listing;
      if (before !== null) this.#listing = { ...before, ...change(before) };
    });
  }
}
