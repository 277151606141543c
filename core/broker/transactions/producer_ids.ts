// Allocates producer ids, unique in the cluster. The controller hands them out in
// blocks, so most allocations need no request.
//
// The rest of a block is never used after the broker stops.
//
// A producer may still hold an id from before the cluster lost its data. It keeps that
// id, and no other producer is given the same one. Otherwise the two would be confused,
// and one's records would be mistaken for duplicates of the other's.

import { assert } from "../../platform/base/assert.ts";
import { Serial } from "../../platform/base/serial.ts";

/** Consecutive producer ids that belong only to this broker. */
interface ProducerIdBlock {
  readonly firstId: number;
  readonly count: number;
}

/** The cluster-wide source of producer ids. */
interface ProducerIdSource {
  allocateProducerIds(): Promise<ProducerIdBlock>;
}

/** The maximum number of remembered ids that producers already had. */
const USED_COUNT_MAX = 10_000;

export class ProducerIds {
  readonly #source: ProducerIdSource;
  /** Callers that arrive while a block is being fetched wait for the same one. */
  readonly #fetching = new Serial();
  #nextId = 0;
  #leftCount = 0;
  /** Ids in use that this broker has not assigned, and might reach. */
  readonly #used = new Set<number>();

  constructor(source: ProducerIdSource) {
    this.#source = source;
  }

  /** Records that a producer uses this id, whichever broker allocated it. */
  noteUsed(producerId: number): void {
    if (producerId < this.#nextId || this.#used.size === USED_COUNT_MAX) return;
    this.#used.add(producerId);
  }

  /** A new, unused id. @throws Whatever fetching a block throws. */
  async next(): Promise<number> {
    for (;;) {
      if (this.#leftCount === 0) await this.#fetching.run(() => this.#fetch());
      // Other callers have waited for the same block, and may have used it up.
      if (this.#leftCount === 0) continue;
      this.#leftCount--;
      const producerId = this.#nextId++;
      if (!this.#used.delete(producerId)) return producerId;
    }
  }

  async #fetch(): Promise<void> {
    if (this.#leftCount > 0) return;
    const block = await this.#source.allocateProducerIds();
    assert(block.count > 0, "A block of no producer ids");
    this.#nextId = block.firstId;
    this.#leftCount = block.count;
    for (const id of this.#used) if (id < block.firstId) this.#used.delete(id);
  }
}
