// Lists the checksums of a log's batches, so that replicas can be compared without
// sending their records.

import { readInt32 } from "../platform/base/big_endian.ts";
import {
  BATCH_HEADER_BYTES,
  batchAttributes,
  batchLastOffsetDelta,
  batchRecordCount,
  CRC_POSITION,
  DELETE_HORIZON_FLAG,
  LOG_OVERHEAD_BYTES,
} from "../platform/record/batch_header.ts";
import { CorruptFileError } from "./corrupt_file_error.ts";
import { HEADER_CHUNK_BYTES } from "./segment/batch_scan.ts";
import {
  type BatchSummary,
  checksumIsValid,
  summaryBytes,
} from "./segment/batch_summary.ts";
import type { Segment } from "./segment/segment.ts";
import type { SegmentList } from "./segment/segment_list.ts";
import { type ColdRead, prefetchRead } from "./segment/segment_prefetch.ts";
import { type KeyDigest, keyDigests } from "./key_digests.ts";
import { abortedIn } from "./log_read.ts";
import type { AbortedTransaction } from "./index/transaction_index.ts";
import { checkHeaders } from "./check_headers.ts";
import type { LeaderEpochs } from "./leader_epochs.ts";
import type { DeleteRetention } from "./manifest/delete_retentions.ts";
import type { LogIntegrity } from "./manifest/log_integrity.ts";
import type { ProducerState } from "./producers/producer_state.ts";

/** One call reads no more than this, apart from its first batch. */
const READ_BYTES_MAX = 512 * 1024;
const BATCH_COUNT_MAX = 2048;
const KEY_COUNT_MAX = 4096;

export interface ChecksumRange {
  readonly startOffset: number;
  /** Exclusive. */
  readonly endOffset: number;
  /** Reads whole batches and checks them against their checksums; otherwise only headers. */
  readonly verifiesRecords: boolean;
  /** With `verifiesRecords`: also lists the records, up to the first open transaction. */
  readonly listsKeys?: boolean;
}

export interface BatchChecksum {
  readonly baseOffset: number;
  readonly lastOffset: number;
  /** -1 in message formats 0 and 1. */
  readonly leaderEpoch: number;
  readonly crc: number;
  /** Whether compaction or an erasure may have changed it, and so its checksum. */
  readonly isRewritten: boolean;
  /** How many of its offsets have no record. It is 0 in old formats, and from kq 1.0. */
  readonly removedCount: number;
}

export interface LogChecksums {
  /** The local log start offset. */
  readonly logStartOffset: number;
  readonly logEndOffset: number;
  readonly highWatermark: number;
  /** Whether compaction may have removed batches. */
  readonly isCompacted: boolean;
  /** `batches` has all that the log holds from the requested offset up to this one. */
  readonly endOffset: number;
  /** Whether the log is corrupt at `endOffset`. */
  readonly isCorrupt: boolean;
  readonly readBytes: number;
  readonly batches: readonly BatchChecksum[];
  /** With `listsKeys`: the records of `batches`. */
  readonly keys: readonly KeyDigest[];
  /**
   * With `listsKeys`: where the first transaction without a marker begins, or else the log
   * end offset. -1 otherwise, and from an older kq.
   */
  readonly decidedEndOffset: number;
  /** -1 from an older kq. */
  readonly lastStableOffset: number;
  /** Whether the log is known to be corrupt anywhere. An older kq reports neither of these two. */
  readonly isDamaged?: boolean;
  readonly deleteRetentions?: readonly DeleteRetention[];
}

interface ChecksummedLog {
  readonly segments: SegmentList;
  readonly leaderEpochs: LeaderEpochs;
  readonly integrity: LogIntegrity;
  readonly logStartOffset: number;
  readonly logEndOffset: number;
  readonly writtenEndOffset: number;
  readonly highWatermark: number;
  readonly lastStableOffset: number;
  readonly cleanedOffset: number | null;
  readonly config: { readonly "cleanup.policy": readonly string[] };
  readonly producers: Pick<ProducerState, "openProducers">;
}

/**
 * Reads from one segment.
 *
 * @param mayWait Returns a `ColdRead` instead of blocking on the device.
 */
export function readChecksums(
  log: ChecksummedLog,
  range: ChecksumRange,
  mayWait: boolean,
): LogChecksums | ColdRead {
  const {
    segments,
    logStartOffset,
    highWatermark,
    writtenEndOffset: logEndOffset,
  } = log;
  const isCompacted = log.cleanedOffset !== null ||
    log.config["cleanup.policy"].includes("compact");
  const listsKeys = range.listsKeys === true && range.verifiesRecords;
  const decidedEndOffset = listsKeys ? decidedEndOf(log) : -1;
  const facts = {
    logStartOffset,
    logEndOffset,
    highWatermark,
    isCompacted,
    decidedEndOffset,
    lastStableOffset: log.lastStableOffset,
    isDamaged: log.integrity.corruptOffset !== undefined,
    deleteRetentions: log.integrity.deleteRetentions,
  };
  const startOffset = Math.max(range.startOffset, logStartOffset);
  const limit = Math.min(
    range.endOffset,
    listsKeys ? decidedEndOffset : logEndOffset,
  );
  if (startOffset >= limit) {
    return {
      ...facts,
      endOffset: limit,
      isCorrupt: false,
      readBytes: 0,
      batches: [],
      keys: [],
    };
  }
  const index = Math.max(0, segments.floorIndex(startOffset));
  const segment = segments.at(index)!;
  const { verifiesRecords } = range;
  const cold = mayWait && segment.log.isReadingCold() &&
    prefetchRead(segment, startOffset, verifiesRecords ? READ_BYTES_MAX : 0);
  if (cold) return cold;
  const segmentEnd = segments.endOffset(index, log.logEndOffset);
  const endOffset = Math.min(limit, segmentEnd);
  let aborted: AbortedTransaction[] | undefined;
  return {
    ...facts,
    ...readSegment(segment, {
      startOffset,
      endOffset,
      verifiesRecords,
      listsKeys,
    }, {
      aborted: () =>
        aborted ??= abortedIn(segments, index, {
          start: startOffset,
          end: endOffset,
        }),
      segmentEnd,
      isCompacted,
      epochs: log.leaderEpochs,
    }),
  };
}

function decidedEndOf(log: ChecksummedLog): number {
  return log.producers.openProducers().reduce(
    (end, { currentTxnStartOffset: start }) =>
      Math.min(end, Math.max(start, log.logStartOffset)),
    log.writtenEndOffset,
  );
}

function readSegment(
  segment: Segment,
  { startOffset, endOffset, verifiesRecords, listsKeys }: ChecksumRange,
  { aborted, segmentEnd, isCompacted, epochs }: {
    readonly epochs: LeaderEpochs;
    readonly aborted: () => readonly AbortedTransaction[];
    readonly segmentEnd: number;
    readonly isCompacted: boolean;
  },
): Pick<
  LogChecksums,
  "endOffset" | "isCorrupt" | "readBytes" | "batches" | "keys"
> {
  const keys: KeyDigest[] = [];
  const batches: BatchChecksum[] = [];
  let readBytes = 0;
  let nextOffset = startOffset;
  const result = (endOffset: number, isCorrupt: boolean) => ({
    endOffset,
    isCorrupt,
    readBytes,
    batches,
    keys,
  });
  if (verifiesRecords && !segment.log.isLinked()) {
    return result(startOffset, true);
  }
  let position: number;
  try {
    const first = segment.find(startOffset);
    position = first?.position ?? segment.sizeBytes;
    if (verifiesRecords) {
      checkHeaders(segment, {
        offset: startOffset,
        first,
        sizeBytes: first?.sizeBytes ?? 0,
        segmentEndOffset: segmentEnd,
        epochs,
      });
    }
  } catch (error) {
    if (!(error instanceof CorruptFileError)) throw error;
    return result(startOffset, true);
  }
  const scan = segment.scan(
    position,
    verifiesRecords ? READ_BYTES_MAX : HEADER_CHUNK_BYTES,
    { reusesMemory: true },
  );
  while (nextOffset < endOffset) {
    if (
      readBytes >= READ_BYTES_MAX || batches.length >= BATCH_COUNT_MAX ||
      keys.length >= KEY_COUNT_MAX
    ) {
      return result(nextOffset, false);
    }
    // A scan skips these ranges.
    if (
      segment.corruptRanges.some((each) =>
        each.startOffset <= nextOffset && nextOffset < each.endOffset
      )
    ) {
      return result(nextOffset, true);
    }
    const batch = scan.next();
    if (batch === null) {
      return scan.fault === null
        ? result(endOffset, false)
        : result(nextOffset, true);
    }
    const sizeBytes = verifiesRecords
      ? batch.sizeBytes
      : summaryBytes(batch.magic);
    const bytes = scan.bytes({ ...batch, sizeBytes });
    // The checksum does not cover the base offset.
    const isValid = bytes !== null && batch.lastOffset < segmentEnd &&
      batch.baseOffset >= (batches.length === 0 ? 0 : nextOffset) &&
      (!verifiesRecords ||
        (checksumIsValid(bytes, 0) &&
          (batch.baseOffset <= nextOffset || precedesNext(segment, batch))));
    if (!isValid) return result(nextOffset, true);
    if (batch.baseOffset >= endOffset) break;
    batches.push(checksumOf(batch, bytes, isCompacted));
    if (listsKeys) {
      for (const key of keyDigests(batch, bytes, aborted)) keys.push(key);
    }
    readBytes += sizeBytes;
    nextOffset = batch.lastOffset + 1;
  }
  return result(endOffset, false);
}

/** After a hole, only the next batch shows that a base offset is right. */
function precedesNext(
  segment: Segment,
  { position, sizeBytes, lastOffset }: BatchSummary,
): boolean {
  const next = segment.scan(position + sizeBytes, BATCH_HEADER_BYTES).next();
  return next === null || next.baseOffset > lastOffset;
}

function checksumOf(
  { baseOffset, lastOffset, partitionLeaderEpoch, magic }: BatchSummary,
  header: Uint8Array,
  isCompacted: boolean,
): BatchChecksum {
  const removedCount = magic < 2
    ? 0
    : batchLastOffsetDelta(header) + 1 - batchRecordCount(header);
  return {
    baseOffset,
    lastOffset,
    leaderEpoch: partitionLeaderEpoch,
    crc: readInt32(header, magic < 2 ? LOG_OVERHEAD_BYTES : CRC_POSITION),
    isRewritten: magic < 2 ? isCompacted : removedCount > 0 ||
      (batchAttributes(header) & DELETE_HORIZON_FLAG) !== 0,
    removedCount,
  };
}
