// Finds offsets by timestamp, for ListOffsets.
//
// The time index says where to start; from there batches are walked by their headers,
// and only the first one that reaches the timestamp is decompressed.
//
// Source: KIP-33, KIP-79, KIP-734 (max timestamp).

import type { Int64 } from "../platform/base/int64.ts";
import { checksumIsValid } from "./segment/batch_summary.ts";
import type { BatchSummary } from "./segment/batch_summary.ts";
import { decodeBatch, type Record } from "../platform/record/record_batch.ts";
import {
  readMessages,
  recordsOfMessage,
} from "../platform/record/message_set.ts";
import { timeOf } from "../platform/record/record.ts";
import { KafkaError } from "../platform/wire/kafka/errors.ts";
import type { BatchScan } from "./segment/batch_scan.ts";
import type { Segment } from "./segment/segment.ts";
import {
  prefetchLargestTimestamp,
  prefetchTimestamp,
} from "./segment/segment_prefetch.ts";
import { CorruptFileError } from "./corrupt_file_error.ts";
import { isEmptyBatch } from "./empty_batches.ts";

/** A record, by its offset and its timestamp. */
export interface TimestampedOffset {
  readonly offset: number;
  readonly timestampMs: Int64;
  /** Epoch of the leader that wrote it; -1 if it is not known. */
  readonly leaderEpoch: number;
}

/**
 * The first record at or after an offset whose timestamp is at or after another; `null`
 * if there is none.
 *
 * @throws {KafkaError} CORRUPT_MESSAGE if the batch is corrupt.
 */
export function findByTimestamp(
  segments: readonly Segment[],
  timestampMs: Int64,
  startOffset: number,
): TimestampedOffset | null {
  for (const segment of segments) {
    if (segment.largestTimestamp.timestampMs < timestampMs) continue;
    const from = Math.max(searchStart(segment, timestampMs), startOffset);
    const scan = segment.scan(
      segment.find(from)?.position ?? segment.sizeBytes,
    );
    for (let batch = scan.next(); batch !== null; batch = scan.next()) {
      if (batch.maxTimestampMs < timestampMs) continue;
      if (batch.lastOffset < startOffset) continue;
      for (const record of recordsOf(scan, batch)) {
        if (timeOf(record) < timestampMs) continue;
        if (record.offset < startOffset) continue;
        return {
          offset: record.offset,
          timestampMs: timeOf(record),
          leaderEpoch: batch.partitionLeaderEpoch,
        };
      }
    }
    if (scan.fault !== null) {
      throw new CorruptFileError(
        segment.log.path,
        `at position ${scan.fault.position}: ${scan.fault.reason}`,
      );
    }
  }
  return null;
}

/** The time index has no checksum, so an entry counts only if its batch has that timestamp. */
function searchStart(segment: Segment, timestampMs: Int64): number {
  const entry = segment.timeIndex.floor(timestampMs);
  return entry !== null && segment.confirms(entry)
    ? entry.offset
    : segment.baseOffset;
}

/**
 * Loads what `findByTimestamp` reads into the page cache, and yields each load.
 *
 * @param timestampMs `null` for `findMaxTimestamp`.
 */
export function* prefetchSearch(
  segments: readonly Segment[],
  timestampMs: Int64 | null,
): Generator<Promise<unknown> | null, void> {
  let latest: Segment | null = null;
  for (const segment of [...segments]) {
    yield segment.isDeleted ? null : prefetchLargestTimestamp(segment);
    if (segment.isDeleted) continue;
    const largestMs = segment.largestTimestamp.timestampMs;
    if (latest === null || largestMs > latest.largestTimestamp.timestampMs) {
      latest = segment;
    }
    if (timestampMs !== null && largestMs >= timestampMs) break;
  }
  for (let count = 0; count < 3 && latest?.isDeleted === false; count++) {
    const { timestampMs: largestMs } = latest.largestTimestamp;
    if (largestMs < (timestampMs ?? largestMs)) return;
    const loaded = prefetchTimestamp(latest, timestampMs ?? largestMs);
    if (loaded === null) return;
    yield loaded;
  }
}

/** The first record with the largest timestamp, even if that is none (-1); `null` in an empty log. */
export function findMaxTimestamp(
  segments: readonly Segment[],
): TimestampedOffset | null {
  let latest: Segment | null = null;
  for (const segment of segments) {
    if (segment.sizeBytes === 0) continue;
    const { timestampMs } = segment.largestTimestamp;
    if (
      latest === null || timestampMs > latest.largestTimestamp.timestampMs
    ) latest = segment;
  }
  if (latest === null) return null;
  const { timestampMs, offset } = latest.largestTimestamp;
  const scan = latest.scan(latest.offsetIndex.floorPosition(offset));
  for (let batch = scan.next(); batch !== null; batch = scan.next()) {
    if (batch.maxTimestampMs !== timestampMs) continue;
    if (timestampMs < 0 && isEmptyBatch(batch)) continue;
    const record = recordsOf(scan, batch).find((record) =>
      timeOf(record) === timestampMs
    );
    return {
      offset: record?.offset ?? batch.lastOffset,
      timestampMs,
      leaderEpoch: batch.partitionLeaderEpoch,
    };
  }
  return null;
}

/** The records of a batch of any format. */
function recordsOf(
  scan: BatchScan,
  batch: BatchSummary,
): readonly Record[] {
  const bytes = scan.bytes(batch);
  if (bytes === null || !checksumIsValid(bytes, 0)) {
    throw new KafkaError(
      "CORRUPT_MESSAGE",
      `The batch at offset ${batch.baseOffset} is corrupt on disk.`,
    );
  }
  return batch.magic < 2
    ? readMessages(bytes).flatMap((message) => recordsOfMessage(message))
    : decodeBatch(bytes, 0, { checkCrc: false });
}
