// Frees the deleted records at the front of a log's first segment, which may be the active one.
// Apache Kafka frees only whole segments, so a purge cannot help a disk that is full of first segments.
//
// A purge cannot simply empty such a segment: when disks fill up, the last records are not
// replicated, and only records below the high watermark may be deleted. So the records that stay
// are copied (`split_segment.ts`). On a nearly full disk, retention also applies inside the segment.

import { findFirstIndex } from "../../platform/base/binary_search.ts";
import { RunAborted } from "../compaction/maintenance.ts";
import type { LogGuard } from "../log_guard.ts";
import type { LogLookups } from "../log_lookups.ts";
import type { LogEnvironment } from "../log_parts.ts";
import type { LogStorage } from "../log_storage.ts";
import type { Segment } from "../segment/segment.ts";
import {
  heldFromOffset,
  type RetainedLog,
  rulesOf,
} from "./retention_rules.ts";
import { SegmentSplit, type SplitPoint } from "./split_segment.ts";
import { isWorthTrimming, TRIM_MIN_BYTES } from "./trim_rules.ts";

interface TrimmedLog extends RetainedLog {
  readonly earliestOffset: number;
  readonly lastStableOffset: number;
  readonly remote: { readonly isInUse: boolean };
  readonly lookups: LogLookups;
  deleteRecordsBefore(offset: number): number;
}

/** What a purge would free in one replica. */
export interface PurgeEstimate {
  readonly freedBytes: number;
  /** The end of the segment in which the purge ends, but at most the high watermark. */
  readonly nextOffset: number;
  /** What a purge up to `nextOffset` would free. */
  readonly nextFreedBytes: number;
}

export class LogTrimmer {
  readonly #log: TrimmedLog;
  readonly #storage: LogStorage;
  readonly #environment: LogEnvironment;
  readonly #guard: LogGuard;
  /** The last log start offset for which a trim was not worth its cost. */
  #skippedOffset = -1;

  constructor(
    log: TrimmedLog,
    storage: LogStorage,
    environment: LogEnvironment,
    guard: LogGuard,
  ) {
    this.#log = log;
    this.#storage = storage;
    this.#environment = environment;
    this.#guard = guard;
  }

  /** Whether `trim` may have something to do. It does not read the disk. */
  get isDue(): boolean {
    const { logStartOffset, segments } = this.#log;
    return this.#isNearlyFull ||
      (logStartOffset > segments.first.baseOffset &&
        logStartOffset !== this.#skippedOffset);
  }

  /**
   * @param offset Beyond the log end offset, it means the high watermark.
   * @throws {KafkaError} KAFKA_STORAGE_ERROR, CORRUPT_MESSAGE.
   */
  estimatePurge(offset: number): PurgeEstimate {
    const { segments, logStartOffset, logEndOffset, highWatermark } = this.#log;
    const start = Math.max(
      logStartOffset,
      offset > logEndOffset ? highWatermark : offset,
    );
    const index = Math.max(0, segments.floorIndex(start));
    const nextOffset = start > segments.at(index)!.baseOffset
      ? Math.min(segments.endOffset(index, logEndOffset), highWatermark)
      : start;
    return this.#guard.onDisk(() => ({
      freedBytes: this.#freedBytes(start),
      nextOffset,
      nextFreedBytes: this.#freedBytes(nextOffset),
    }));
  }

  /**
   * Trims the first segment if that is worth its cost, and no other maintenance is in progress.
   *
   * @param nowMs The time by which records expire; `null` frees only purged records.
   * @returns The freed bytes.
   * @throws {KafkaError} KAFKA_STORAGE_ERROR, CORRUPT_MESSAGE.
   */
  async trim(nowMs: number | null): Promise<number> {
    this.#guard.assertUsable();
    const log = this.#log;
    const storage = this.#storage;
    const { first } = log.segments;
    // The oldest records are in tiered storage, which has its own retention.
    if (log.earliestOffset < log.logStartOffset) return 0;
    const run = storage.maintenance.start();
    if (run === null) return 0;
    try {
      const offset = Math.max(
        log.logStartOffset,
        nowMs === null ? 0 : this.#expiredOffset(nowMs),
      );
      const point = this.#trimPoint(0, offset);
      if (point === null) {
        this.#skippedOffset = log.logStartOffset;
        return 0;
      }
      const isWhole = point.position === first.sizeBytes;
      if (first === log.segments.active) {
        if (isWhole) storage.rollExpired();
        else storage.roll();
      }
      log.deleteRecordsBefore(offset);
      if (!isWhole) {
        await new SegmentSplit(storage, this.#environment, run).splitAt(point);
      }
      return point.position;
    } catch (error) {
      if (error instanceof RunAborted || storage.isDeleted) return 0;
      throw this.#guard.toKafkaError(error);
    } finally {
      storage.maintenance.end(run);
    }
  }

  get #isNearlyFull(): boolean {
    return this.#environment.freeSpace?.wasNearlyFull === true;
  }

  #freedBytes(offset: number): number {
    const { segments } = this.#log;
    const index = Math.max(0, segments.floorIndex(offset));
    const wholeBytes = segments.all().slice(0, index)
      .reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    return wholeBytes + (this.#trimPoint(index, offset)?.position ?? 0);
  }

  /** Where to trim a segment if the log starts at an offset; `null` if the segment stays as it is. */
  #trimPoint(index: number, offset: number): SplitPoint | null {
    const { segments, logEndOffset, config } = this.#log;
    const segment = segments.at(index)!;
    if (offset <= segment.baseOffset || segment.sizeBytes < TRIM_MIN_BYTES) {
      return null;
    }
    const point = offset >= segments.endOffset(index, logEndOffset)
      ? { baseOffset: offset, position: segment.sizeBytes }
      : segment.find(offset);
    if (point === null || point.baseOffset > offset) return null;
    // Only the cleaner rewrites a compacted log, tiered storage may have uploaded the segment, and a
    // copy would hide corrupt ranges.
    const mayCopy = !this.#log.remote.isInUse &&
      !config["cleanup.policy"].includes("compact") &&
      this.#storage.cleanedOffset === null &&
      segment.corruptRanges.length === 0 &&
      !startsInOldFormat(segment, point);
    const isWorth = isWorthTrimming({
      deletedBytes: point.position,
      keptBytes: segment.sizeBytes - point.position,
      isNearlyFull: this.#isNearlyFull,
      copyMaxBytes: mayCopy
        ? this.#environment.freeSpace?.copyMaxBytes ?? Infinity
        : 0,
    });
    return isWorth ? point : null;
  }

  /** On a nearly full disk, the offset before which the first segment's records are past their retention; otherwise 0. */
  #expiredOffset(nowMs: number): number {
    const log = this.#log;
    const { config, segments, segments: { first } } = log;
    if (!this.#isNearlyFull || !rulesOf(config).includes("time")) return 0;
    if (first.sizeBytes < TRIM_MIN_BYTES) return 0;
    const endOffset = segments.endOffset(0, log.logEndOffset);
    let offset = 0;
    const excessBytes = log.sizeBytes - config["retention.bytes"];
    if (config["retention.bytes"] >= 0 && excessBytes >= TRIM_MIN_BYTES) {
      // As with whole segments, at least `retention.bytes` stay.
      offset = first.baseOffset +
        findFirstIndex(endOffset - first.baseOffset, (delta) => {
          const batch = first.find(first.baseOffset + delta);
          return batch === null ||
            batch.position + batch.sizeBytes > excessBytes;
        });
    }
    const expiredMs = nowMs - config["retention.ms"];
    const firstMs = first.firstTimestampMs ?? -1;
    if (config["retention.ms"] >= 0 && firstMs >= 0 && firstMs < expiredMs) {
      const retained = log.lookups.offsetForTimestamp(expiredMs);
      const expiredEnd = Math.min(retained?.offset ?? endOffset, endOffset);
      // A record without a timestamp is known to be old only if an expired record follows it.
      if (hasTimestamp(first, expiredEnd - 1)) {
        offset = Math.max(offset, expiredEnd);
      }
    }
    return Math.min(
      offset,
      endOffset,
      log.lastStableOffset,
      heldFromOffset(log),
    );
  }
}

function hasTimestamp(segment: Segment, offset: number): boolean {
  const batch = segment.find(offset);
  return batch !== null &&
    (segment.scan(batch.position).next()?.maxTimestampMs ?? -1) >= 0;
}

/** The header of a compressed message set in format 0 or 1 does not show its first offset. */
function startsInOldFormat(
  segment: Segment,
  { position }: SplitPoint,
): boolean {
  return (segment.scan(position).next()?.magic ?? 2) < 2;
}
