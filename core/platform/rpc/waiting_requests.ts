// Bounds the memory of decoded requests that wait for records, replicas or other clients.
//
// At the limit, the oldest long polls respond early. Other waits cannot be shortened, so
// their connections stop pipelining instead. No connection waits for another one here.

import { assert } from "../base/assert.ts";

export interface LongPoll {
  /** Responds now. It must call `deletePoll`. */
  evict(): void;
}

export class WaitingRequests {
  readonly #maxBytes: number;
  /** With their sizes; the oldest first. */
  readonly #polls = new Map<LongPoll, number>();
  #pollBytes = 0;
  #otherBytes = 0;

  /** Long polls get one half, so that a large rebalance does not end them all. */
  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  get sizeBytes(): number {
    return this.#pollBytes + this.#otherBytes;
  }

  /** Whether connections must stop pipelining. */
  get isFull(): boolean {
    return this.#isOverLimit(this.#otherBytes);
  }

  /** Counts a wait that cannot be shortened; a negative size ends it. */
  count(sizeBytes: number): void {
    this.#otherBytes += sizeBytes;
    assert(this.#otherBytes >= 0, "A wait ended twice");
  }

  addPoll(poll: LongPoll, sizeBytes: number): void {
    this.#polls.set(poll, sizeBytes);
    this.#pollBytes += sizeBytes;
    while (this.#isOverLimit(this.#pollBytes)) {
      const oldest = this.#polls.keys().next().value!;
      oldest.evict();
      assert(!this.#polls.has(oldest), "An evicted poll still waits");
    }
  }

  deletePoll(poll: LongPoll): void {
    this.#pollBytes -= this.#polls.get(poll) ?? 0;
    this.#polls.delete(poll);
  }

  #isOverLimit(kindBytes: number): boolean {
    return this.sizeBytes > this.#maxBytes && kindBytes > this.#maxBytes / 2;
  }
}
