// The durable end offset of one log: the records below it survive a power cut. Pure.
//
//   flushedOffset ≤ offset ≤ log end offset          awaitedOffset ≤ log end offset
//
// An append is either in a round of the journal, or left to a flush of the log. A replay can use
// a round only if all bytes before it survive too, so the offset passes the appends in order.

import { assert } from "../platform/base/assert.ts";

/** Consecutive appends that become durable together. */
interface Span<Round> {
  endOffset: number;
  /** `null` if only a flush makes them durable. */
  readonly round: Round | null;
}

export class DurableEnd<Round extends { readonly sequence: number }> {
  #offset: number;
  #flushedOffset: number;
  #awaitedOffset = 0;
  #logEndOffset: number;
  /** The appends from `offset` on, oldest first. */
  #spans: Span<Round>[] = [];
  /** What the flush in progress, or the last one, covers. */
  #flushing = { endOffset: 0, truncationCount: 0 };
  #truncationCount = 0;
  #hasUnflushedTruncation = false;

  constructor(flushedOffset: number, logEndOffset: number) {
    this.#offset = this.#flushedOffset = this.#logEndOffset = flushedOffset;
    this.appended(logEndOffset, null);
  }

  get offset(): number {
    return this.#offset;
  }

  get logEndOffset(): number {
    return this.#logEndOffset;
  }

  /** The records below are synced in their segments. */
  get flushedOffset(): number {
    return this.#flushedOffset;
  }

  /** The end of the last append that an acknowledgement waits for. */
  get awaitedOffset(): number {
    return this.#awaitedOffset;
  }

  /** While this stays the same, an offset means the same record. */
  get truncationCount(): number {
    return this.#truncationCount;
  }

  /** Until the next flush, a power cut can bring back truncated batches in place of new ones. */
  get hasUnflushedTruncation(): boolean {
    return this.#hasUnflushedTruncation;
  }

  /** What makes the log durable up to `awaitedOffset`: a round, and a flush that reaches an offset. */
  needs(): { round: Round | null; flushOffset: number | null } {
    let round: Round | null = null, flushOffset: number | null = null;
    let startOffset = this.#offset;
    for (const span of this.#spans) {
      if (startOffset >= this.#awaitedOffset) break;
      startOffset = span.endOffset;
      if (span.round !== null) round = span.round;
      else flushOffset = Math.min(span.endOffset, this.#awaitedOffset);
    }
    return { round, flushOffset };
  }

  /** @param round `null` if the journal lacks the append. */
  appended(endOffset: number, round: Round | null): void {
    assert(endOffset >= this.#logEndOffset, "An append lowers no offset");
    if (endOffset === this.#logEndOffset) return;
    this.#logEndOffset = endOffset;
    const last = this.#spans.at(-1);
    if (last?.round === round) last.endOffset = endOffset;
    else this.#spans.push({ endOffset, round });
  }

  /** Acknowledgements wait for all that is in the log now. */
  awaitAll(): void {
    this.#awaitedOffset = this.#logEndOffset;
  }

  /** The rounds up to a sequence are durable. It may be told late, and more than once. */
  roundsEnded(sequence: number): void {
    const spans = this.#spans;
    while (spans.length > 0) {
      const { endOffset, round } = spans[0];
      const isDurable = endOffset <= this.#offset ||
        round !== null && round.sequence <= sequence;
      if (!isDurable) return;
      this.#offset = Math.max(this.#offset, endOffset);
      spans.shift();
    }
  }

  /** One flush runs at a time. */
  flushStarted(): void {
    this.#flushing = {
      endOffset: this.#logEndOffset,
      truncationCount: this.#truncationCount,
    };
  }

  flushEnded(): void {
    const { endOffset, truncationCount } = this.#flushing;
    assert(endOffset <= this.#logEndOffset, "A flush stays within the log");
    this.#flushedOffset = Math.max(this.#flushedOffset, endOffset);
    this.#offset = Math.max(this.#offset, endOffset);
    this.#hasUnflushedTruncation &&= truncationCount !== this.#truncationCount;
    this.roundsEnded(0);
  }

  /**
   * The log ends at another offset. If that is higher, nothing more counts as durable, because a
   * crash can bring back the old segments.
   *
   * @param reusesOffsets Whether the dropped batches may be on the disk.
   */
  truncated(endOffset: number, reusesOffsets: boolean): void {
    this.#truncationCount++;
    this.#hasUnflushedTruncation ||= reusesOffsets;
    this.#logEndOffset = endOffset;
    this.#offset = Math.min(this.#offset, endOffset);
    this.#flushedOffset = Math.min(this.#flushedOffset, endOffset);
    this.#awaitedOffset = Math.min(this.#awaitedOffset, endOffset);
    this.#flushing.endOffset = Math.min(this.#flushing.endOffset, endOffset);
    this.#spans = endOffset > this.#offset ? [{ endOffset, round: null }] : [];
  }
}
