// The in-flight records of a share partition, as ranges of offsets in the same state.
// The cost of an operation depends on the number of ranges, not of records.

import { assert } from "../../platform/base/assert.ts";
import { indexOfOffset, offsetCount } from "./state_batch.ts";

/** `delayed` is available from its deadline on; `complete` is acknowledged or archived. */
type RecordState =
  | "available"
  | "delayed"
  | "acquired"
  | "archiving"
  | "complete";

/** Records that were first acquired together. Its size decides how poison records are isolated. */
export interface InFlightBatch {
  recordCount: number;
}

/** What the records of a range have in common. Complete records keep no details. */
export interface RecordStatus {
  readonly state: RecordState;
  readonly deliveryCount: number;
  /** The holder of the lock; `null` unless acquired. */
  readonly memberId: string | null;
  /** When the lock or the delay ends, on the monotonic clock; `Infinity` in other states. */
  readonly deadlineMs: number;
  readonly batch: InFlightBatch | null;
  /** For `archiving`: rejected by a consumer, as opposed to out of attempts. */
  readonly isRejected: boolean;
}

export interface InFlightRange {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly status: RecordStatus;
}

export class InFlightRanges {
  /** Ascending, without gaps, from the start offset to the end offset. The first is not complete. */
  readonly #ranges: InFlightRange[] = [];
  readonly #counts: Record<RecordState, number> = {
    available: 0,
    delayed: 0,
    acquired: 0,
    archiving: 0,
    complete: 0,
  };
  #startOffset: number;
  #endOffset: number;
  /** No record before this offset is available. */
  #availableFrom = Infinity;

  constructor(startOffset: number) {
    this.#startOffset = this.#endOffset = startOffset;
  }

  /** All records before it are complete. */
  get startOffset(): number {
    return this.#startOffset;
  }

  /** One past the last in-flight record. */
  get endOffset(): number {
    return this.#endOffset;
  }

  /** The number of in-flight records in each state. */
  get counts(): Readonly<Record<RecordState, number>> {
    return this.#counts;
  }

  /** All ranges; `set` changes the list. */
  get all(): readonly InFlightRange[] {
    return this.#ranges;
  }

  /** The first range of available records, if any. */
  firstAvailable(): InFlightRange | null {
    if (this.#counts.available === 0) return null;
    let index = indexOfOffset(this.#ranges, this.#availableFrom);
    while (this.#ranges[index].status.state !== "available") index++;
    this.#availableFrom = this.#ranges[index].firstOffset;
    return this.#ranges[index];
  }

  /** The ranges between two inclusive offsets, clipped to them. */
  between(firstOffset: number, lastOffset: number): InFlightRange[] {
    const found: InFlightRange[] = [];
    for (
      let i = indexOfOffset(this.#ranges, firstOffset);
      i < this.#ranges.length;
      i++
    ) {
      const range = this.#ranges[i];
      if (range.firstOffset > lastOffset) break;
      found.push({
        firstOffset: Math.max(firstOffset, range.firstOffset),
        lastOffset: Math.min(lastOffset, range.lastOffset),
        status: range.status,
      });
    }
    return found;
  }

  /** Sets the status of offsets that lie within one range, or begin at the end offset. */
  set(firstOffset: number, lastOffset: number, status: RecordStatus): void {
    assert(
      firstOffset >= this.#startOffset && firstOffset <= this.#endOffset &&
        firstOffset <= lastOffset,
      "In-flight ranges have no gaps",
    );
    const ranges = this.#ranges;
    const range = { firstOffset, lastOffset, status };
    let index = ranges.length;
    if (firstOffset === this.#endOffset) {
      ranges.push(range);
      this.#endOffset = lastOffset + 1;
    } else index = this.#replace(range);
    this.#counts[status.state] += offsetCount(range);
    if (status.state === "available") {
      this.#availableFrom = Math.min(this.#availableFrom, firstOffset);
    }
    this.#mergeWithNext(index);
    this.#mergeWithNext(index - 1);
    if (ranges[0].status.state !== "complete") return;
    const complete = ranges.shift()!;
    this.#counts.complete -= offsetCount(complete);
    this.#startOffset = complete.lastOffset + 1;
  }

  /** Puts a range in place of part of another, and returns its index. */
  #replace(range: InFlightRange): number {
    const { firstOffset, lastOffset } = range;
    const ranges = this.#ranges;
    const index = indexOfOffset(ranges, firstOffset);
    const old = ranges[index];
    assert(lastOffset <= old.lastOffset, "A change lies within one range");
    assert(old.status.state !== "complete", "A complete record stays complete");
    this.#counts[old.status.state] -= offsetCount(range);
    ranges[index] = range;
    if (lastOffset < old.lastOffset) {
      ranges.splice(index + 1, 0, {
        firstOffset: lastOffset + 1,
        lastOffset: old.lastOffset,
        status: old.status,
      });
    }
    if (firstOffset === old.firstOffset) return index;
    ranges.splice(index, 0, {
      firstOffset: old.firstOffset,
      lastOffset: firstOffset - 1,
      status: old.status,
    });
    return index + 1;
  }

  #mergeWithNext(index: number): void {
    const ranges = this.#ranges;
    if (index < 0 || index + 1 >= ranges.length) return;
    const { firstOffset, status } = ranges[index];
    const next = ranges[index + 1];
    if (!isSameStatus(status, next.status)) return;
    ranges[index] = { firstOffset, lastOffset: next.lastOffset, status };
    if (index + 2 === ranges.length) ranges.pop();
    else ranges.splice(index + 1, 1);
  }
}

function isSameStatus(a: RecordStatus, b: RecordStatus): boolean {
  return a.state === b.state && a.deliveryCount === b.deliveryCount &&
    a.memberId === b.memberId &&
    a.deadlineMs === b.deadlineMs && a.batch === b.batch &&
    a.isRejected === b.isRejected;
}

/** A status without a lock, deadline or cause; spread it to add them. */
export function statusOf(
  state: RecordState,
  deliveryCount: number,
  batch: InFlightBatch | null,
): RecordStatus {
  return {
    state,
    deliveryCount,
    memberId: null,
    deadlineMs: Infinity,
    batch,
    isRejected: false,
  };
}

export const COMPLETE: RecordStatus = statusOf("complete", 0, null);
