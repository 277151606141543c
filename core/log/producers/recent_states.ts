// Copies of the producer state at two recent offsets, in memory. A truncation replays the
// log from one of them, and not from the snapshot file at the start of the segment, which
// would hold the event loop for up to a gigabyte of reads.
//
// Logs are almost always truncated at or above the high watermark, so the older copy is
// replaced only by one that the high watermark has reached.

import { KIB, MIB } from "../../platform/base/units.ts";
import type { ProducerEntry } from "./producer_entry.ts";
import type { ProducerState } from "./producer_state.ts";

/** Appended bytes between two copies. */
const INTERVAL_BYTES = MIB;
/** What each producer adds to that, so that copying stays a small share of the appends' time. */
const INTERVAL_BYTES_PER_PRODUCER = 8 * KIB;
/** A copy of more would itself take over a few milliseconds. */
const PRODUCERS_MAX = 5000;

/** The producers before the record at an offset. */
export interface RecentState {
  readonly offset: number;
  readonly entries: readonly ProducerEntry[];
}

export class RecentStates {
  readonly #producers: ProducerState;
  #older: RecentState | null = null;
  #newer: RecentState | null = null;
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
    const producers = this.#producers;
    this.#appendedBytes += sizeBytes;
    const maxBytes = segmentBytes / 4;
    if (this.#appendedBytes < Math.min(INTERVAL_BYTES, maxBytes)) return;
    const intervalBytes = Math.min(
      INTERVAL_BYTES + INTERVAL_BYTES_PER_PRODUCER * producers.count,
      maxBytes,
    );
    if (
      this.#appendedBytes < intervalBytes || producers.count > PRODUCERS_MAX ||
      (this.#newer !== null && this.#newer.offset > highWatermark)
    ) return;
    this.#appendedBytes = 0;
    this.#older = this.#newer ?? this.#older;
    this.#newer = { offset: endOffset, entries: producers.copyEntries() };
  }

  /** Drops the copies above the new log end offset. @returns The newest one that is left. */
  truncate(endOffset: number): RecentState | null {
    if (this.#newer !== null && this.#newer.offset > endOffset) {
      this.#newer = null;
    }
    if (this.#older !== null && this.#older.offset > endOffset) {
      this.#older = null;
    }
    return this.#newer ?? this.#older;
  }
}
