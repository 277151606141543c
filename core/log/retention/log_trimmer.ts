// Frees the deleted records at the front of a log's first segment, which may be the active one.
// Apache Kafka frees only whole segments, so a purge cannot help a disk that is full of first segments.
//
// A purge cannot simply empty such a segment: when disks fill up, the last records are not
// replicated, and only records below the high watermark may be deleted. So the records that stay
// are copied (`split_segment.ts`). On a nearly full disk, retention also applies inside the segment.

import { assert } from "../../platform/base/assert.ts";
import { RunAborted } from "../compaction/maintenance.ts";
import type { LogGuard } from "../log_guard.ts";
import type { LogEnvironment } from "../log_parts.ts";
import type { LogStorage } from "../log_storage.ts";
import {
  type CopyLimit,
  type Deletion,
  type DeletionPlan,
  planDeletion,
} from "./deletion_estimate.ts";
import { heldFromOffset } from "./retention_rules.ts";
import { SegmentSplit } from "./split_segment.ts";
import {
  isWorthwhile,
  nextTrim,
  type Trim,
  type TrimView,
} from "./trim_point.ts";

interface TrimmedLog extends Omit<TrimView, "isNearlyFull" | "mayCopy"> {
  readonly remote: { readonly isInUse: boolean };
  deleteRecordsBefore(offset: number): number;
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
   * What a purge or another retention would do, for `estimateDeletions`. It changes nothing.
   *
   * @param nowMs The time by which records expire.
   * @throws {KafkaError} KAFKA_STORAGE_ERROR, CORRUPT_MESSAGE.
   */
  plan(deletion: Deletion, nowMs: number): DeletionPlan {
    this.#guard.assertUsable();
    return this.#guard.onDisk(() =>
      planDeletion(this.#view(), deletion, {
        nowMs,
        modifiedMs: (segment) => this.#storage.modifiedMs(segment),
      }, this.#copyLimit())
    );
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
    const run = storage.maintenance.start();
    if (run === null) return 0;
    try {
      const trim = nextTrim(this.#view(), nowMs);
      if (trim === null || !isWorthwhile(trim, this.#copyLimit()(0))) {
        this.#skippedOffset = log.earliestOffset;
        return 0;
      }
      this.#assertKeepsRetained(trim);
      const { offset, point } = trim;
      const isWhole = point.position === first.sizeBytes;
      if (first === log.segments.active) {
        if (isWhole) storage.rollExpired();
        else storage.roll();
      }
      log.deleteRecordsBefore(offset);
      if (!isWhole) {
        await new SegmentSplit(storage, this.#environment, run).splitAt(
          point,
          log.logStartOffset,
        );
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

  #copyLimit(): CopyLimit {
    return this.#environment.freeSpace?.copyLimit() ?? (() => Infinity);
  }

  #view(): TrimView {
    const log = this.#log;
    return {
      config: log.config,
      segments: log.segments,
      sizeBytes: log.sizeBytes,
      earliestOffset: log.earliestOffset,
      logStartOffset: log.logStartOffset,
      lastStableOffset: log.lastStableOffset,
      highWatermark: log.highWatermark,
      logEndOffset: log.logEndOffset,
      sourceStartOffset: log.sourceStartOffset,
      lookups: log.lookups,
      isNearlyFull: this.#isNearlyFull,
      mayCopy: !log.remote.isInUse && this.#storage.cleanedOffset === null,
    };
  }

  /** Checks what a trim must keep, before it deletes anything. */
  #assertKeepsRetained({ offset, point }: Trim): void {
    const log = this.#log;
    assert(
      point.baseOffset <= offset,
      "A trim keeps the batch at the log start offset",
    );
    if (offset === log.logStartOffset) return;
    assert(
      this.#isNearlyFull && log.config["cleanup.policy"].includes("delete"),
      "A trim expires records only on a nearly full disk, and with cleanup.policy=delete",
    );
    assert(
      offset <=
        Math.min(log.highWatermark, log.lastStableOffset, heldFromOffset(log)),
      "A trim keeps unreplicated records, open transactions, and what a mirror's source has",
    );
  }
}
