// Partitions whose replication is paused: their log is being truncated or flushed, or
// they are backing off after an error.
//
// A backoff ends with any metadata update for the partition. Work on the log does not:
// whichever broker leads by then, the next fetch, and the log end offset that it
// reports, must come after that work. So this state is shared by the fetchers of all
// leaders.

import type { Partition } from "../partition.ts";

interface Hold {
  readonly isPause: boolean;
}

/** Tracks the partitions that no fetcher may replicate for now. */
export class PausedPartitions {
  readonly #holds = new Map<Partition, Hold>();
  readonly #onFree: (partition: Partition) => void;

  /** @param onFree Called with a partition that may be replicated again. */
  constructor(onFree: (partition: Partition) => void) {
    this.#onFree = onFree;
  }

  /** Whether there is work that has to be waited for. */
  isBusy(partition: Partition): boolean {
    return this.#holds.get(partition)?.isPause === false;
  }

  /** Ends a partition's backoff after a metadata update. */
  endPause(partition: Partition): void {
    if (!this.isBusy(partition)) this.#holds.delete(partition);
  }

  /** Pauses a partition until `over` resolves. */
  pause(partition: Partition, over: Promise<void>): void {
    const hold = this.#begin(partition, true);
    void over.then(() => this.#end(partition, hold));
  }

  /**
   * Pauses a partition until work on it is done.
   *
   * @param onError Called if the work fails. The partition stays paused until its
   *   result resolves.
   */
  work(
    partition: Partition,
    done: Promise<void>,
    onError: (error: unknown) => Promise<void>,
  ): void {
    const hold = this.#begin(partition, false);
    done.then(
      () => this.#end(partition, hold),
      (error) => this.pause(partition, onError(error)),
    );
  }

  #begin(partition: Partition, isPause: boolean): Hold {
    const hold = { isPause };
    this.#holds.set(partition, hold);
    return hold;
  }

  #end(partition: Partition, hold: Hold): void {
    if (this.#holds.get(partition) !== hold) return;
    this.#holds.delete(partition);
    this.#onFree(partition);
  }
}
