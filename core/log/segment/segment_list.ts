// The segments of a log, in order of their base offsets. What requests need of all closed
// segments is computed once after each change of the list.

import { assert } from "../../platform/base/assert.ts";
import type { Segment } from "./segment.ts";
import { findFirstIndex } from "../../platform/base/binary_search.ts";

/** The last segments of a log, for reading. */
export interface SegmentRange extends
  Pick<
    SegmentList,
    | "count"
    | "first"
    | "active"
    | "at"
    | "all"
    | "sizeBytes"
    | "floorIndex"
    | "endOffset"
  > {
  from(index: number): SegmentRange;
}

/** Segments in ascending order; the last one is active. */
export class SegmentList {
  readonly #segments: Segment[] = [];
  #active: Segment | undefined;
  #revision = 0;
  #closedBytes: number | null = null;
  #closedWithAborted: readonly Segment[] | null = null;
  /** The segments that may have changed since `unsynced` found them synced. */
  readonly #changed = new Set<Segment>();
  readonly #noteChange = (segment: Segment): void =>
    void this.#changed.add(segment);

  /** Changes whenever the list does. */
  get revision(): number {
    return this.#revision;
  }

  get count(): number {
    return this.#segments.length;
  }

  get first(): Segment {
    return this.#segments[0];
  }

  /** The one that is appended to. */
  get active(): Segment {
    return this.#active!;
  }

  at(index: number): Segment | undefined {
    return this.#segments[index];
  }

  all(): readonly Segment[] {
    return this.#segments;
  }

  /** The segments from an index on, as they are now. They still report their changes to this list. */
  from(index: number): SegmentRange {
    const range = new SegmentList();
    for (const segment of this.#segments.slice(index)) {
      range.#segments.push(segment);
    }
    range.#active = this.#active;
    return range;
  }

  /** The size of all `.log` files. */
  get sizeBytes(): number {
    this.#closedBytes ??= this.#segments.slice(0, -1).reduce(
      (sum, { sizeBytes }) => sum + sizeBytes,
      0,
    );
    return this.#closedBytes + this.active.sizeBytes;
  }

  /** The first segment that has aborted transactions and starts at or after an offset. */
  nextWithAborted(offset: number): Segment | undefined {
    const { active } = this;
    if (offset > active.baseOffset) return undefined;
    const closed = this.#closedWithAborted ??= this.#segments.filter((each) =>
      each !== active && !each.transactions.isEmpty
    );
    return closed.at(indexFrom(closed, offset)) ??
      (active.transactions.isEmpty ? undefined : active);
  }

  /** The segments whose content or names a crash may lose, in order. */
  unsynced(): Segment[] {
    const found: Segment[] = [];
    for (const segment of this.#changed) {
      if (segment.isUnsynced || segment.hasNewNames) found.push(segment);
      else if (segment !== this.#active) this.#changed.delete(segment);
    }
    return found.sort((a, b) => a.baseOffset - b.baseOffset);
  }

  /** The index of the last segment that starts at or before an offset; -1 if all start after it. */
  floorIndex(offset: number): number {
    const segments = this.#segments;
    let low = 0;
    let high = segments.length;
    // Most look-ups are near the end of the log.
    if (high > 0 && segments[high - 1].baseOffset <= offset) return high - 1;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (segments[middle].baseOffset <= offset) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }

  /** Where a segment ends: the next one's base offset. */
  endOffset(index: number, logEndOffset: number): number {
    return this.#segments[index + 1]?.baseOffset ?? logEndOffset;
  }

  push(segment: Segment): void {
    assert(
      this.count === 0 || this.active.baseOffset < segment.baseOffset,
      `Segment ${segment.baseOffset} is not after the last one`,
    );
    this.#splice(this.count, 0, segment);
  }

  insertAfterFirst(segment: Segment): void {
    assert(
      this.first.baseOffset < segment.baseOffset &&
        segment.baseOffset < (this.at(1)?.baseOffset ?? -1),
      `Segment ${segment.baseOffset} does not begin inside a closed first segment`,
    );
    this.#splice(1, 0, segment);
  }

  /** Replaces `count` adjacent segments with one. */
  replace(index: number, count: number, segment: Segment): void {
    assert(
      this.at(index)?.baseOffset === segment.baseOffset,
      `Segment ${segment.baseOffset} cannot take the place of others`,
    );
    const withAborted = this.#closedWithAborted;
    this.#splice(index, count, segment);
    const next = this.at(index + 1);
    if (withAborted === null || next === undefined) return;
    // The cleaner needs it after each swap, so a scan of all segments would make a run quadratic.
    const first = indexFrom(withAborted, segment.baseOffset);
    this.#closedWithAborted = withAborted.toSpliced(
      first,
      indexFrom(withAborted, next.baseOffset) - first,
      ...segment.transactions.isEmpty ? [] : [segment],
    );
  }

  /** Removes `count` segments from the front. */
  removeFirst(count: number): Segment[] {
    assert(count < this.count, "The active segment is never removed");
    return this.#splice(0, count);
  }

  /** Removes all segments from an index on. */
  removeFrom(index: number): Segment[] {
    return this.#splice(index, Infinity);
  }

  #splice(index: number, count: number, ...added: Segment[]): Segment[] {
    const removed = this.#segments.splice(index, count, ...added);
    this.#active = this.#segments.at(-1);
    this.#revision++;
    this.#closedBytes = this.#closedWithAborted = null;
    for (const segment of removed) {
      segment.onFinished = null;
      this.#changed.delete(segment);
    }
    for (const segment of added) {
      segment.onFinished = this.#noteChange;
      this.#changed.add(segment);
    }
    if (this.#active !== undefined) this.#changed.add(this.#active);
    return removed;
  }
}

/** The index of the first segment that starts at or after an offset. */
function indexFrom(segments: readonly Segment[], offset: number): number {
  return findFirstIndex(
    segments.length,
    (at) => segments[at].baseOffset >= offset,
  );
}
