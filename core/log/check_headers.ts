// Checks the batch headers of a read before it is served. A batch's checksum does not cover
// its base offset, length, leader epoch and magic, so a client cannot notice a change there.
// After a wrong offset, a consumer would skip records without an error.

import { CorruptFileError } from "./corrupt_file_error.ts";
import { type LeaderEpochs, NO_EPOCH } from "./leader_epochs.ts";
import { type BatchSummary, checksumIsValid } from "./segment/batch_summary.ts";
import type { FoundBatch, Segment } from "./segment/segment.ts";
import { HEADER_CHUNK_BYTES } from "./segment/batch_scan.ts";

const CHUNK_BYTES = 128 * 1024;
/** A check never yields, so all share their memory. */
const SCAN = {
  reusesMemory: true,
  skipsBodies: true,
  memory: new Uint8Array(CHUNK_BYTES),
};

interface HeaderRange {
  /** The requested offset. */
  readonly offset: number;
  /** What `Segment.find` returns for it. */
  readonly first: FoundBatch | null;
  /** How much the read would serve. */
  readonly sizeBytes: number;
  readonly segmentEndOffset: number;
  readonly epochs: LeaderEpochs;
}

export interface CheckedHeaders {
  /** How much may be served: a read ends before a corrupt batch. */
  readonly sizeBytes: number;
  /** All batches that may be served end below this offset. */
  readonly endOffset: number;
  /** Where a batch is corrupt, or has another leader epoch than the log's checkpoint. */
  readonly suspectOffset: number | undefined;
}

/** @throws {CorruptFileError} If nothing can be served at the offset. */
export function checkHeaders(
  segment: Segment,
  range: HeaderRange,
): CheckedHeaders {
  const { offset, first } = range;
  try {
    return checkFrom(positionBefore(segment, offset), segment, range);
  } catch (error) {
    if (!(error instanceof CorruptFileError) || first?.baseOffset !== offset) {
      throw error;
    }
    // The corrupt batch may be the previous one, which the reader has skipped.
    return checkFrom(first.position, segment, range);
  }
}

function checkFrom(
  fromPosition: number,
  segment: Segment,
  range: HeaderRange,
): CheckedHeaders {
  const { offset, first, sizeBytes, segmentEndOffset, epochs } = range;
  const start = first?.position ?? segment.sizeBytes;
  const chunkBytes = Math.min(CHUNK_BYTES, sizeBytes + HEADER_CHUNK_BYTES);
  const scan = segment.scan(fromPosition, chunkBytes, SCAN);
  let endOffset = segment.baseOffset;
  let suspectOffset: number | undefined;
  let previous: BatchSummary | null = null;
  const fileBytes = segment.log.size();
  /** Set if the last batch followed a hole: only its successor shows that its offset is right. */
  let unconfirmed: { position: number; offset: number } | null = null;
  const isIntact = (batch: BatchSummary): boolean => {
    const bytes = scan.bytes(batch);
    return bytes !== null && checksumIsValid(bytes, 0);
  };
  const endAt = (
    position: number,
    badOffset: number,
    reason: string,
  ): CheckedHeaders => {
    // After a wrong length, it is the next header that looks corrupt.
    if (
      previous !== null && previous.position < position && !isIntact(previous)
    ) {
      [position, badOffset, reason] = [
        previous.position,
        previous.baseOffset,
        "wrong checksum",
      ];
    }
    if (position <= start) {
      throw new CorruptFileError(
        segment.log.path,
        `at position ${position}: ${reason}`,
      );
    }
    return {
      sizeBytes: Math.min(sizeBytes, position - start),
      endOffset,
      suspectOffset: badOffset,
    };
  };
  while (scan.position <= start + sizeBytes) {
    const batch = scan.next();
    if (batch === null) {
      if (scan.fault === null) break;
      return endAt(scan.fault.position, endOffset, scan.fault.reason);
    }
    const { position, baseOffset, lastOffset, partitionLeaderEpoch } = batch;
    if (position + batch.sizeBytes > fileBytes) {
      return endAt(position, endOffset, "the file ends inside of a batch");
    }
    // A reader may seek past a corrupt batch.
    const isPassed = position < start && first !== null &&
      first.baseOffset <= offset;
    if (
      !isPassed && (baseOffset < endOffset || lastOffset >= segmentEndOffset)
    ) {
      const bad = baseOffset < endOffset && unconfirmed ||
        { position, offset: endOffset };
      return endAt(
        bad.position,
        bad.offset,
        `offsets ${baseOffset} to ${lastOffset} are out of order`,
      );
    }
    if (!isPassed && batch.magic < (previous?.magic ?? 2) && !isIntact(batch)) {
      return endAt(position, endOffset, "wrong checksum");
    }
    const epoch = epochs.epochOf(lastOffset);
    if (
      position >= start && partitionLeaderEpoch !== epoch &&
      partitionLeaderEpoch !== NO_EPOCH && epoch !== NO_EPOCH
    ) suspectOffset ??= baseOffset;
    unconfirmed = baseOffset > endOffset
      ? { position, offset: endOffset }
      : null;
    endOffset = lastOffset + 1;
    previous = batch;
    if (position >= start) {
      const epochEndOffset = epoch === NO_EPOCH
        ? epochs.entries[0]?.startOffset ?? segmentEndOffset
        : epochs.endOf(epoch, segmentEndOffset).endOffset;
      endOffset = scan.skipConsecutive(
        batch,
        start + sizeBytes,
        Math.min(epochEndOffset, segmentEndOffset),
      );
    }
  }
  return { sizeBytes, endOffset, suspectOffset };
}

/**
 * The position of a batch that begins before an offset, or 0. A search passes a batch whose
 * offset has become lower, so a check has to begin here.
 *
 * @throws {CorruptFileError} As `Segment.find`.
 */
function positionBefore(segment: Segment, offset: number): number {
  if (offset <= segment.baseOffset) return 0;
  const before = segment.find(offset - 1);
  return before !== null && before.baseOffset < offset
    ? before.position
    : segment.offsetIndex.floorPosition(offset - 1);
}
