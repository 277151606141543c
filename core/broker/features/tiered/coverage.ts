// Decides which remote segments belong to a log, and which of them have expired.
//
// Replicas roll their segments at different offsets, and an unclean election leaves
// segments of a history that was abandoned. A remote segment belongs to a log as far as the
// log has the segment's leader epoch: two logs with the same epoch at an offset are equal
// up to that offset.
//
// Source: KIP-101, KIP-405.

import { findFirstIndex } from "../../../platform/base/binary_search.ts";
import { type LeaderEpoch, NO_EPOCH } from "../../../log/leader_epochs.ts";
import type { RemoteSegment, StartMarker } from "./layout.ts";

/** The first entry with this epoch or a later one. */
function ceilingEpoch(
  epochs: readonly LeaderEpoch[],
  epoch: number,
): LeaderEpoch | undefined {
  return epochs[findFirstIndex(epochs.length, (i) => epochs[i].epoch >= epoch)];
}

/** The first offset of a later epoch; `Infinity` if there is none. */
function endOfEpoch(epochs: readonly LeaderEpoch[], epoch: number): number {
  return ceilingEpoch(epochs, epoch + 1)?.startOffset ?? Infinity;
}

/** Where a segment stops being part of a log; its base offset if none of it is. */
export function validEndOf(
  segment: RemoteSegment,
  epochs: readonly LeaderEpoch[],
): number {
  const { epoch, baseOffset, foreignOffset } = segment;
  const endOffset = foreignOffset ?? segment.endOffset;
  const isKnown = epoch === NO_EPOCH ||
    ceilingEpoch(epochs, epoch)?.epoch === epoch;
  if (!isKnown) return baseOffset;
  return Math.max(baseOffset, Math.min(endOffset, endOfEpoch(epochs, epoch)));
}

/** A range of offsets, and the segment that has them. */
interface Span {
  readonly startOffset: number;
  readonly endOffset: number;
  /** `null` for a gap. */
  readonly segment: RemoteSegment | null;
}

/** The segments that have the log's record at an offset, the one that reaches furthest first. */
export function spansAt(
  segments: readonly RemoteSegment[],
  epochs: readonly LeaderEpoch[],
  offset: number,
): (Span & { readonly segment: RemoteSegment })[] {
  return segments
    .filter((each) => each.baseOffset <= offset && offset < each.endOffset)
    .map((segment) => ({
      startOffset: offset,
      endOffset: validEndOf(segment, epochs),
      segment,
    }))
    .filter(({ endOffset }) => offset < endOffset)
    .sort((a, b) => b.endOffset - a.endOffset);
}

/**
 * Divides a range of offsets into spans without overlap.
 *
 * @param segments Sorted by base offset.
 */
export function cover(
  segments: readonly RemoteSegment[],
  epochs: readonly LeaderEpoch[],
  range: { readonly startOffset: number; readonly endOffset: number },
): Span[] {
  const spans: Span[] = [];
  let startOffset = range.startOffset;
  const add = (end: number, segment: RemoteSegment | null) => {
    const endOffset = Math.min(end, range.endOffset);
    if (endOffset <= startOffset) return;
    spans.push({ startOffset, endOffset, segment });
    startOffset = endOffset;
  };
  for (const segment of segments) {
    if (segment.endOffset <= startOffset) continue;
    const validEnd = validEndOf(segment, epochs);
    if (validEnd === segment.baseOffset) continue;
    add(segment.baseOffset, null);
    add(validEnd, segment);
  }
  add(range.endOffset, null);
  return spans;
}

/** The share of its segment's size that a span has, by offsets. */
export function sizeOf({ startOffset, endOffset, segment }: Span): number {
  if (segment === null) return 0;
  const share = (endOffset - startOffset) /
    (segment.endOffset - segment.baseOffset);
  return Math.round(share * segment.sizeBytes);
}

/** The offset before which leaders may have deleted the objects of a log. */
export function deletedBefore(
  markers: readonly StartMarker[],
  epochs: readonly LeaderEpoch[],
): number {
  return markers.reduce(
    (most, { offset, epoch }) =>
      Math.max(most, Math.min(offset, endOfEpoch(epochs, epoch))),
    0,
  );
}

export function newestMsOf(segment: RemoteSegment): number {
  const { maxTimestampMs, copiedMs } = segment;
  return maxTimestampMs >= 0 ? Number(maxTimestampMs) : copiedMs;
}

interface RetentionLimits {
  /** Records with an earlier timestamp have expired; `-Infinity` without a limit. */
  readonly expiredBeforeMs: number;
  /** `retention.bytes`; negative without a limit. */
  readonly maxBytes: number;
  readonly localBytes: number;
  /** The newest timestamp of the oldest local segment; `Infinity` if it has no records. */
  readonly localNewestMs: number;
}

/**
 * The log start offset after retention. Whole spans expire, the oldest first.
 *
 * @param spans What is only in the object store; not empty.
 */
export function retainedFrom(
  spans: readonly Span[],
  limits: RetentionLimits,
): number {
  const { expiredBeforeMs, maxBytes, localBytes, localNewestMs } = limits;
  let excessBytes = maxBytes < 0
    ? -1
    : spans.reduce((sum, span) => sum + sizeOf(span), localBytes) - maxBytes;
  let startOffset = spans[0].startOffset;
  for (const span of spans) {
    // A gap may be filled again, so it expires only with what follows it.
    if (span.segment === null) continue;
    const sizeBytes = sizeOf(span);
    const isOld = newestMsOf(span.segment) < expiredBeforeMs;
    if (!isOld && excessBytes < sizeBytes) return startOffset;
    excessBytes -= sizeBytes;
    startOffset = span.endOffset;
  }
  const isAllExpired = localNewestMs < expiredBeforeMs ||
    (maxBytes >= 0 && localBytes >= maxBytes);
  return isAllExpired ? spans.at(-1)!.endOffset : startOffset;
}
