// Copies of the producer state at recent offsets, in memory. A truncation replays the
// log from one of them, and not from the snapshot file at the start of the segment, which
// would hold the event loop for up to a gigabyte of reads.
//
// Logs are almost always truncated at or above the high watermark, so a copy is dropped
// only for a newer one that the high watermark has reached.

import { MIB } from "../../platform/base/units.ts";
import type { ProducerState, SavedProducers } from "./producer_state.ts";

/** Appended bytes between two copies. */
const INTERVAL_BYTES = MIB;
/** What each producer adds to that: the appends after a copy duplicate the pages that they change. */
const INTERVAL_BYTES_PER_PRODUCER = 256;
const INTERVAL_BYTES_MAX = 4 * MIB;
/** The memory of this many expired producers is not worth a copy's loss. */
const EXPIRED_COUNT_MAX = 100;

/** The producers before the record at an offset. */
export interface RecentState {
  readonly offset: number;
  readonly producers: SavedProducers;
}

export class RecentStates {
  readonly #producers: ProducerState;
  /** Ascending; at most three. */
  #states: RecentState[] = [];
  #appendedBytes = 0;

  constructor(producers: ProducerState) {
    this.#producers = producers;
  }

  /**
   * Called once the producer state includes an append.
   *
   * @param highWatermark `Infinity` in recovery, which knows only an outdated one.
   */
  appended(
    endOffset: number,
    sizeBytes: number,
    segmentBytes: number,
    highWatermark: number = this.#producers.highWatermark,
  ): void {
    this.#appendedBytes += sizeBytes;
    if (this.#appendedBytes < Math.min(INTERVAL_BYTES, segmentBytes / 4)) {
      return;
    }
    const intervalBytes = Math.min(
      INTERVAL_BYTES + INTERVAL_BYTES_PER_PRODUCER * this.#producers.count,
      INTERVAL_BYTES_MAX,
      segmentBytes / 4,
    );
    if (
      this.#appendedBytes < intervalBytes ||
      (this.#states.at(-1)?.offset ?? 0) > highWatermark
    ) return;
    this.#states = this.#states.slice(-1);
    this.save(endOffset);
  }

  /** Copies the state now, so that a truncation need not read the snapshot at this offset. */
  save(endOffset: number): void {
    this.#appendedBytes = 0;
    this.#states.splice(2, 1, {
      offset: endOffset,
      producers: this.#producers.save(),
    });
  }

  /** Replaces the copies if most of their producers have expired, which frees their memory. */
  releaseExpired(endOffset: number): void {
    const countMax = 2 * this.#producers.count + EXPIRED_COUNT_MAX;
    if (
      this.#states.every(({ producers }) => producers.entries.count <= countMax)
    ) return;
    this.#states = [];
    this.save(endOffset);
  }

  /** Drops the copies above the new log end offset. @returns The newest one that is left. */
  truncate(endOffset: number): RecentState | null {
    this.#states = this.#states.filter(({ offset }) => offset <= endOffset);
    return this.#states.at(-1) ?? null;
  }
}
