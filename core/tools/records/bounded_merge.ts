// Merges partitions by timestamp within a fixed amount of memory, whatever their number.
//
// The order is that of `TimeOrder`: by the highest timestamp so far in the record's partition, and
// then by partition. The caller scans records in any order of partitions, and passes only the
// matches; of the others, the merge keeps the offset. If it holds more than is needed, it drops the
// latest records, and cuts their partitions there. Once the rest has been taken, the caller reads
// those partitions again.

import { assert } from "../../platform/base/assert.ts";

/** How much a part of the merged sequence has. */
export interface Amount {
  readonly recordCount: number;
  readonly matchCount: number;
  readonly memoryBytes: number;
}

/** A place in the merged order. */
interface Place {
  readonly timeMs: number;
  readonly rank: number;
}

interface Match<T> extends Place {
  readonly offset: number;
  readonly value: T;
  /** The memory of the lane's matches before this one, and including it. */
  readonly startBytes: number;
  readonly endBytes: number;
}

/** The memory for the three numbers of a held record. */
const RECORD_BYTES = 24;
/** A cut takes time for every lane, so it waits until the limits are exceeded by this factor. */
const SLACK = 1.25;

/** One partition. */
export class Lane<T> implements Place {
  /** No record that is still to be added comes before this time. */
  timeMs = -Infinity;
  /** Where reading must continue, if records from there on were dropped; else `null`. */
  cutOffset: number | null = null;
  /** The offset after the last record that was taken; `null` before the first. */
  takenOffset: number | null = null;
  /** Whether the caller has reached the end. */
  isRead = false;
  /** These three have an item for each held record. */
  readonly times: number[] = [];
  readonly offsets: number[] = [];
  readonly notes: number[] = [];
  readonly matches: Match<T>[] = [];

  constructor(readonly rank: number) {}

  /** @param note A number that `take` reports, if the record is not a match. */
  add(offset: number, note: number): void {
    this.times.push(this.timeMs);
    this.offsets.push(offset);
    this.notes.push(note);
  }

  addMatch(offset: number, value: T, memoryBytes: number): void {
    this.add(offset, NaN);
    const { timeMs, rank, matches } = this;
    const startBytes = matches.at(-1)?.endBytes ?? 0;
    const endBytes = startBytes + memoryBytes;
    matches.push({ timeMs, rank, offset, value, startBytes, endBytes });
  }

  /** The number of held records that are not after a place. */
  countUpTo({ timeMs, rank }: Place): number {
    const { times } = this, takesEqual = this.rank <= rank;
    return countWhile(
      times.length,
      (at) => times[at] < timeMs || (takesEqual && times[at] === timeMs),
    );
  }

  /** The number of matches among the first held records. */
  matchCountIn(recordCount: number): number {
    const { matches, offsets } = this;
    return recordCount === offsets.length ? matches.length : countWhile(
      matches.length,
      (at) => matches[at].offset < offsets[recordCount],
    );
  }
}

export class BoundedMerge<T> {
  readonly lanes: readonly Lane<T>[];
  /** The last record that is kept, while lanes are cut. */
  #horizon: Place | null = null;

  constructor(laneCount: number) {
    this.lanes = Array.from({ length: laneCount }, (_, at) => new Lane<T>(at));
  }

  get isEmpty(): boolean {
    return this.lanes.every(({ times }) => times.length === 0);
  }

  /** Whether a lane's next record may be added. If not, the lane is cut before it. */
  admits(lane: Lane<T>, offset: number, timestampMs: number): boolean {
    if (lane.cutOffset !== null) return false;
    if (timestampMs > lane.timeMs) lane.timeMs = timestampMs;
    if (this.#horizon === null || compare(lane, this.#horizon) < 0) return true;
    lane.cutOffset = offset;
    return false;
  }

  /**
   * Takes the records that no unread one can precede, until one of the limits is reached.
   *
   * @param onMiss Gets the note of each record that is not a match.
   * @returns The matches in their order.
   */
  take(limits: Amount, onMiss: (note: number) => void): T[] {
    let front: Place = { timeMs: Infinity, rank: Infinity };
    for (const lane of this.lanes) {
      const hasMore = !lane.isRead || lane.cutOffset !== null;
      if (hasMore && compare(lane, front) < 0) front = lane;
    }
    const ready = this.lanes.map((lane) => lane.countUpTo(front));
    const counts = this.#shortest(ready, limits)?.counts ?? ready;
    const taken: Match<T>[] = [];
    for (const lane of this.lanes) {
      const count = counts[lane.rank];
      if (count === 0) continue;
      for (const match of lane.matches.splice(0, lane.matchCountIn(count))) {
        taken.push(match);
      }
      lane.times.splice(0, count);
      lane.takenOffset = lane.offsets.splice(0, count)[count - 1] + 1;
      for (const note of lane.notes.splice(0, count)) {
        if (!Number.isNaN(note)) onMiss(note);
      }
    }
    return taken.sort(compare).map(({ value }) => value);
  }

  /** Drops the held records that come after one of the limits is reached, if they are many. */
  trim(limits: Amount): void {
    const held = this.lanes.map(({ times }) => times.length);
    if (!reaches(this.#amountOf(held), limits, SLACK)) return;
    const { counts, last } = this.#shortest(held, limits)!;
    this.#horizon = last;
    for (const lane of this.lanes) {
      const count = counts[lane.rank], { times, offsets, notes } = lane;
      if (count === times.length) continue;
      lane.timeMs = times[count];
      lane.cutOffset = offsets[count];
      lane.matches.length = lane.matchCountIn(count);
      times.length = offsets.length = notes.length = count;
    }
  }

  /** @returns The lanes that were cut, with the offsets to read from, once all before the cut was taken. */
  reopen(): [Lane<T>, number][] {
    if (this.#horizon === null || !this.isEmpty) return [];
    this.#horizon = null;
    return this.lanes.flatMap((lane): [Lane<T>, number][] => {
      const offset = lane.cutOffset;
      if (offset === null) return [];
      lane.cutOffset = null;
      lane.isRead = false;
      return [[lane, offset]];
    });
  }

  /**
   * The shortest start of the merged sequence that reaches a limit, by a binary search in all lanes
   * at once; `null` if `within` reaches none.
   *
   * @param within A start of the sequence, as the number of records of each lane.
   */
  #shortest(
    within: readonly number[],
    limits: Amount,
  ): { counts: number[]; last: Place } | null {
    if (!reaches(this.#amountOf(within), limits)) return null;
    let low = within.map(() => 0), high = within;
    let best: { counts: number[]; last: Place } | null = null;
    for (;;) {
      const open = this.lanes.filter(({ rank }) => low[rank] < high[rank]);
      if (open.length === 0) break;
      const { rank, times } = open[open.length >> 1];
      const at = (low[rank] + high[rank]) >> 1;
      const last = { timeMs: times[at], rank }, counts = [...low];
      for (const lane of open) counts[lane.rank] = lane.countUpTo(last);
      counts[rank] = at + 1;
      if (reaches(this.#amountOf(counts), limits)) {
        best = { counts, last };
        high = counts.with(rank, at);
      } else low = counts;
    }
    assert(best !== null, "The limits of a merge are positive");
    return best;
  }

  #amountOf(counts: readonly number[]): Amount {
    let recordCount = 0, matchCount = 0, memoryBytes = 0;
    for (const lane of this.lanes) {
      const count = counts[lane.rank];
      if (count === 0) continue;
      const found = lane.matchCountIn(count), { matches } = lane;
      recordCount += count;
      matchCount += found;
      memoryBytes += count * RECORD_BYTES;
      if (found === 0) continue;
      memoryBytes += matches[found - 1].endBytes - matches[0].startBytes;
    }
    return { recordCount, matchCount, memoryBytes };
  }
}

function compare(a: Place, b: Place): number {
  return a.timeMs === b.timeMs ? a.rank - b.rank : a.timeMs - b.timeMs;
}

function reaches(amount: Amount, limits: Amount, factor = 1): boolean {
  return amount.recordCount >= factor * limits.recordCount ||
    amount.matchCount >= factor * limits.matchCount ||
    amount.memoryBytes >= factor * limits.memoryBytes;
}

/** The number of leading indexes for which a test holds. It must fail for all later ones. */
function countWhile(length: number, holds: (at: number) => boolean): number {
  let low = 0;
  for (let high = length; low < high;) {
    const middle = (low + high) >> 1;
    if (holds(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}
