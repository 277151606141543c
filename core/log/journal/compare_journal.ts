// Compares the appends of a journal with the segments, and finds what each needs. It only reads.
//
// A truncation reaches the journal a moment after the segment. So a killed process can leave
// newer records where the journal still has the truncated ones, and the newer records stay.

import { bytesEqual } from "../../platform/base/bytes.ts";
import type { Disk, File } from "../../platform/host/host.ts";
import {
  batchBaseOffset,
  batchPartitionLeaderEpoch,
  batchSize,
  MAGIC_POSITION,
} from "../../platform/record/batch_header.ts";
import { parseFileOffset } from "../partition_files.ts";
import { BatchScan, WHOLE_CHUNK_BYTES } from "../segment/batch_scan.ts";
import { checksumIsValid } from "../segment/batch_summary.ts";
import { paddedBytes } from "./journal_format.ts";
import type { SegmentRange } from "./read_journal.ts";

/**
 * - `present`: the segment has the range.
 * - `missing`: the segment ends before the range does.
 * - `torn`: the segment has invalid bytes in its place, which no kill can cause.
 * - `stranded`: the range is not in the log, and cannot be put there.
 * - `obsolete`: the log has truncated the range, or retention has deleted it.
 */
export type Need = "present" | "missing" | "torn" | "stranded" | "obsolete";

export interface Comparison {
  readonly range: SegmentRange;
  readonly need: Need;
  /** Where the first batch that differs begins in the range. */
  readonly from: number;
}

/** How far the comparison of one log has come. */
interface Progress {
  /** After a replay, this segment has a batch that ends here. */
  path: string;
  position: number;
  /** What holds for all later ranges. */
  final: "stranded" | "obsolete" | null;
}

/**
 * The caller may write a range before it takes the next one.
 *
 * @param isTrusted Whether the journal knows of all changes to the segments, except in the last
 * moment. If not, a range is stranded unless it provably continues its segment.
 * @throws {HostError}
 */
export function* compareJournal(
  disk: Disk,
  ranges: Iterable<SegmentRange>,
  isTrusted: boolean,
): Generator<Comparison> {
  const logs = new Map<string, Progress>();
  let memory = new Uint8Array(0);
  for (const range of ranges) {
    if (memory.length < 2 * range.sizeBytes) {
      memory = new Uint8Array(2 * paddedBytes(range.sizeBytes));
    }
    const { name, path } = range;
    const log = logs.get(name) ?? { path, position: 0, final: null };
    logs.set(name, log);
    if (log.path !== path) Object.assign(log, { path, position: 0 });
    const comparison = log.final === null
      ? compareRange(disk, range, log.position, isTrusted, memory)
      : { range, need: log.final, from: 0 };
    const { need } = comparison;
    if (need === "stranded" || need === "superseded") {
      log.final = need === "superseded" && isTrusted ? "obsolete" : "stranded";
    }
    log.position = range.position + range.sizeBytes;
    yield { ...comparison, need: log.final ?? need as Need };
  }
}

/**
 * @param knownPosition See `Progress.position`.
 * @param memory At least twice the range's size. A full journal would otherwise allocate half a gigabyte.
 */
function compareRange(
  disk: Disk,
  range: SegmentRange,
  knownPosition: number,
  isTrusted: boolean,
  memory: Uint8Array,
): Omit<Comparison, "need"> & { readonly need: Need | "superseded" } {
  const sizeBytes = range.hasFolder
    ? disk.stat(range.path)?.sizeBytes
    : undefined;
  if (sizeBytes === undefined) {
    const isExpired = range.hasFolder &&
      (baseOffsetsBeside(disk, range).at(0) ?? -1) > range.baseOffset;
    return { range, need: isExpired ? "obsolete" : "stranded", from: 0 };
  }
  const file = disk.open(range.path, "read");
  try {
    const bytes = memory.subarray(0, range.sizeBytes);
    const found = memory.subarray(memory.length / 2).subarray(0, bytes.length);
    const held = found.subarray(0, file.readAt(found, range.position));
    let at = 0;
    for (const part of range.parts) {
      bytes.set(part, at);
      at += part.length;
    }
    const equalBytes = equalLength(bytes, held);
    if (equalBytes === range.sizeBytes) {
      return { range, need: "present", from: equalBytes };
    }
    let from = 0;
    while (from + batchSize(bytes, from) <= equalBytes) {
      from += batchSize(bytes, from);
    }
    const batch = bytes.subarray(from, from + batchSize(bytes, from));
    const position = range.position + from;
    const offset = batchBaseOffset(batch);
    const isTorn = equalBytes < held.length;
    const isSuperseded = isTorn &&
        (from > 0 ? [position] : [position, knownPosition]).some((start) =>
          hasOtherBatch(file, start, position, batch)
        ) ||
      baseOffsetsBeside(disk, range).some((baseOffset) =>
        baseOffset > range.baseOffset && baseOffset <= offset
      );
    if (isSuperseded) return { range, need: "superseded", from };
    const isReached = from > 0 || position === knownPosition ||
      position <= sizeBytes &&
        (isTrusted || leadsTo(file, knownPosition, position, offset));
    if (!isReached) return { range, need: "stranded", from };
    return { range, need: isTorn ? "torn" : "missing", from };
  } finally {
    file.close();
  }
}

/** How many bytes of `found` are equal to those of `bytes`, which is not shorter. Both are aligned to four bytes. */
function equalLength(bytes: Uint8Array, found: Uint8Array): number {
  const count = found.length >>> 2;
  const own = new Int32Array(bytes.buffer, bytes.byteOffset, count);
  const other = new Int32Array(found.buffer, found.byteOffset, count);
  let word = 0;
  while (word < count && own[word] === other[word]) word++;
  let at = 4 * word;
  while (at < found.length && bytes[at] === found[at]) at++;
  return at;
}

/** The base offsets of the segments of a range's log, in ascending order. */
function baseOffsetsBeside(disk: Disk, { folder }: SegmentRange): number[] {
  return disk.list(folder).flatMap((name) => parseFileOffset(name) ?? []);
}

/** Whether a valid batch other than `own` covers a position. @param from Where a batch begins. */
function hasOtherBatch(
  file: File,
  from: number,
  position: number,
  own: Uint8Array,
): boolean {
  const scan = scanOf(file, from, file.size());
  let batch = scan.next();
  while (batch !== null && scan.position <= position) batch = scan.next();
  if (batch === null) return false;
  const bytes = new Uint8Array(batch.sizeBytes);
  file.readAt(bytes, batch.position);
  // No checksum covers the offset and the leader epoch, and a torn write can only lower them.
  return checksumIsValid(bytes, 0) &&
    (batch.position < position ||
      batch.partitionLeaderEpoch > batchPartitionLeaderEpoch(own) ||
      !bytesEqual(
        bytes.subarray(MAGIC_POSITION),
        own.subarray(MAGIC_POSITION),
      ));
}

/** Whether whole batches below an offset lead from one position to another. */
function leadsTo(
  file: File,
  from: number,
  to: number,
  offset: number,
): boolean {
  const scan = scanOf(file, from, to);
  const endOffset = scan.endOffset();
  return endOffset !== null && endOffset <= offset && scan.fault === null;
}

function scanOf(file: File, from: number, to: number): BatchScan {
  return new BatchScan(file, {
    from,
    to,
    chunkBytes: WHOLE_CHUNK_BYTES,
    reusesMemory: true,
    skipsBodies: true,
  });
}
