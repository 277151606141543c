// Reads a log: finds the range of a segment's file that a response carries.

import { BATCH_HEADER_BYTES } from "../platform/record/batch_header.ts";
import { KafkaError } from "../platform/wire/kafka/errors.ts";
import type { LogDirectoryState } from "./directories/log_directory_state.ts";
import {
  type LogRead,
  LogSlice,
  NO_BATCHES,
  type ReadOptions,
} from "./log_slice.ts";
import type { FoundBatch, Segment } from "./segment/segment.ts";
import type { SegmentList } from "./segment/segment_list.ts";
import { prefetchRead } from "./segment/segment_prefetch.ts";
import type { AbortedTransaction } from "./index/transaction_index.ts";
import { type CheckedHeaders, checkHeaders } from "./check_headers.ts";
import { isCorruption } from "./corrupt_file_error.ts";
import { afterEmpty, sizeBeforeEmptyPair } from "./empty_batches.ts";
import type { LeaderEpochs } from "./leader_epochs.ts";
import type { LogIntegrity } from "./manifest/log_integrity.ts";

interface ReadLog {
  readonly segments: SegmentList;
  readonly leaderEpochs: LeaderEpochs;
  readonly integrity: LogIntegrity;
}

/** A read whose offset is known to be in the log. */
interface LogReadRequest extends ReadOptions {
  readonly offset: number;
  readonly logEndOffset: number;
  readonly directory: LogDirectoryState;
}

/**
 * The batches from an offset on, out of one segment.
 *
 * @throws {KafkaError} CORRUPT_MESSAGE if the offset is in corrupt bytes, or in a missing file.
 */
export function readLog(log: ReadLog, request: LogReadRequest): LogRead {
  try {
    return readSegments(log, request);
  } catch (error) {
    if (isCorruption(error)) log.integrity.suspectCorruption(request.offset);
    throw error;
  }
}

function readSegments(
  log: ReadLog,
  request: LogReadRequest,
  hasSkipped = false,
): LogRead {
  const { segments } = log;
  const { offset, logEndOffset } = request;
  const limit = Math.min(request.upToOffset, logEndOffset);
  if (offset >= limit) return nothing(request);
  const firstIndex = Math.max(0, segments.floorIndex(offset));
  for (let i = firstIndex; i < segments.count; i++) {
    const segment = segments.at(i)!;
    assertReadable(segment, offset);
    assertNotMissing(segment);
    const cold = request.onCold &&
      (request.expectsCold || segment.log.isReadingCold()) &&
      prefetchRead(segment, offset, request.maxBytes);
    if (cold) {
      request.onCold!(cold);
      return nothing(request);
    }
    const found = segment.find(offset);
    // Offsets may be missing at a segment's end, in a compacted log.
    if (found === null) {
      checkRead(log, i, request, null, 0);
      continue;
    }
    if (
      request.skipsEmpty && !hasSkipped &&
      found.sizeBytes === BATCH_HEADER_BYTES
    ) {
      const next = afterEmpty(segments, i, found, limit) ?? offset;
      return readSegments(log, { ...request, offset: next }, true);
    }
    const segmentEnd = segments.endOffset(i, logEndOffset);
    const end = endPosition(segment, found, Math.min(limit, segmentEnd), {
      isWhole: limit >= segmentEnd,
    });
    const wanted = request.minOneBatch
      ? Math.max(request.maxBytes, found.sizeBytes)
      : request.maxBytes;
    const foundBytes = Math.min(end - found.position, wanted);
    const checked = checkRead(log, i, request, found, Math.max(0, foundBytes));
    const checkedBytes = checked?.sizeBytes ?? foundBytes;
    const sizeBytes = request.skipsEmpty === "adjacent"
      ? sizeBeforeEmptyPair(segment, found, checkedBytes)
      : checkedBytes;
    if (sizeBytes <= 0) return nothing(request);
    const range = { position: found.position, sizeBytes };
    return {
      source: new LogSlice(segment.log, range, request.directory),
      baseOffset: found.baseOffset,
      isFirstBatchCut: sizeBytes < found.sizeBytes,
      isInOlderSegment: sizeBytes < checkedBytes ||
        i < segments.count - 1 && limit >= segmentEnd,
      abortedTransactions: request.withAborted !== true
        ? null
        // Most logs have none, and then there is no need to look up where the read ends.
        : segments.nextWithAborted(segment.baseOffset) !== undefined
        ? abortedIn(segments, i, {
          start: offset,
          end: Math.min(
            limit,
            checked?.endOffset ?? segment.offsetIndex.offsetAfterPosition(
              range.position + sizeBytes,
            ) ?? segmentEnd,
          ),
        })
        : [],
    };
  }
  return nothing(request);
}

/** Returns `null` if the headers need no check. @throws {CorruptFileError} As `checkHeaders`. */
function checkRead(
  { segments, integrity, leaderEpochs: epochs }: ReadLog,
  index: number,
  { offset, logEndOffset, skipsColdHeaders }: LogReadRequest,
  first: FoundBatch | null,
  sizeBytes: number,
): CheckedHeaders | null {
  // A recent batch is trusted, unless the search has found a gap before it.
  if (
    offset >= integrity.recentOffset && first !== null &&
    first.baseOffset <= offset
  ) return null;
  const segment = segments.at(index)!;
  if (skipsColdHeaders && segment.log.isReadingCold()) return null;
  const segmentEndOffset = segments.endOffset(index, logEndOffset);
  const checked = checkHeaders(segment, {
    offset,
    first,
    sizeBytes,
    segmentEndOffset,
    epochs,
  });
  const { suspectOffset } = checked;
  if (suspectOffset !== undefined) {
    integrity.suspectCorruption(suspectOffset, suspectOffset + 1);
  }
  return checked;
}

/** The aborted transactions that a reader of a range must know. */
export function abortedIn(
  segments: SegmentList,
  firstIndex: number,
  range: { readonly start: number; readonly end: number },
): AbortedTransaction[] {
  const found: AbortedTransaction[] = [];
  let segment = segments.nextWithAborted(segments.at(firstIndex)!.baseOffset);
  while (segment !== undefined && !segment.transactions.collect(range, found)) {
    segment = segments.nextWithAborted(segment.baseOffset + 1);
  }
  return found;
}

/** Where a read in a segment must end: at the limit, or at corrupt bytes. */
function endPosition(
  segment: Segment,
  from: FoundBatch,
  limit: number,
  { isWhole }: { readonly isWhole: boolean },
): number {
  let end = segment.sizeBytes;
  if (!isWhole) end = segment.find(limit)?.position ?? end;
  for (const range of segment.corruptRanges) {
    if (range.start >= from.position) end = Math.min(end, range.start);
  }
  return end;
}

function assertReadable(segment: Segment, offset: number): void {
  for (const range of segment.corruptRanges) {
    if (offset < range.startOffset || offset >= range.endOffset) continue;
    throw new KafkaError(
      "CORRUPT_MESSAGE",
      `Offsets ${range.startOffset} to ${range.endOffset - 1} are corrupt in ` +
        `"${segment.log.path}" at position ${range.start}.`,
    );
  }
}

/** A file that was deleted under a running broker fails its reads, not its directory. An open one costs no disk call. */
function assertNotMissing({ log }: Segment): void {
  if (log.exists()) return;
  throw new KafkaError(
    "CORRUPT_MESSAGE",
    `The segment file "${log.path}" is missing; restart the broker to rebuild it from another replica, or restore it first.`,
  );
}

function nothing(request: LogReadRequest): LogRead {
  return {
    source: NO_BATCHES,
    baseOffset: request.offset,
    isFirstBatchCut: false,
    isInOlderSegment: false,
    abortedTransactions: request.withAborted === true ? [] : null,
  };
}
