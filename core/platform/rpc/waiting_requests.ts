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

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  get sizeBytes(): number {
    return this.#pollBytes + this.#otherBytes;
  }

  /** Whether connections must stop pipelining. */
  get isFull(): boolean {
    return this.#otherBytes > this.#limitBeside(this.#pollBytes);
  }

  /** Counts a wait that cannot be shortened; a negative size ends it. */
  count(sizeBytes: number): void {
    this.#otherBytes += sizeBytes;
    assert(this.#otherBytes >= 0, "A wait ended twice");
  }

  addPoll(poll: LongPoll, sizeBytes: number): void {
    this.#polls.set(poll, sizeBytes);
    this.#pollBytes += sizeBytes;
    // Once, because an evicted poll counts as another wait until its response is ready.
    const limitBytes = this.#limitBeside(this.#otherBytes);
    while (this.#pollBytes > limitBytes) {
      const oldest = this.#polls.keys().next().value!;
      oldest.evict();
      assert(!this.#polls.has(oldest), "An evicted poll still waits");
    }
  }

  deletePoll(poll: LongPoll): void {
    this.#pollBytes -= this.#polls.get(poll) ?? 0;
    this.#polls.delete(poll);
  }

  /** Each kind of wait is sure of one half, so that a large rebalance does not end all polls. */
  #limitBeside(otherKindBytes: number): number {
    return Math.max(this.#maxBytes / 2, this.#maxBytes - otherKindBytes);
  }
}
