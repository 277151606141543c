// Appends batches to the active segment, and rolls a new one if that is full, too old,
// or cannot represent the offsets. A write is all or nothing.

import { type Int64, maxInt64 } from "../../platform/base/int64.ts";
import type { TopicConfig } from "../../platform/config/topic/topic_config.ts";
import type { Host } from "../../platform/host/host.ts";
import type { BatchSummary } from "./batch_summary.ts";
import type { FilePool, Place } from "./file_pool.ts";
import { isTransient } from "../directories/log_directory_state.ts";
import type { LogEnvironment } from "../log_parts.ts";
import { RELATIVE_OFFSET_MAX } from "../index/offset_index.ts";
import { Segment, type SegmentOptions } from "./segment.ts";
import type { SegmentList } from "./segment_list.ts";
import { NO_TIMESTAMP } from "../index/time_index.ts";
import type { QueuedCall } from "../writer/queued_call.ts";

/** The log whose segments are written. */
interface WriterOptions {
  readonly place: Place;
  readonly segments: SegmentList;
  readonly config: TopicConfig;
  readonly beforeRoll: () => void;
  /** Called once a new segment is created and the old one finished; a throw undoes the roll. */
  readonly onRoll: (baseOffset: number, isExpired: boolean) => void;
  /** Called when the new segment is the active one. */
  readonly afterRoll: () => void;
  /** Called when the new segment's files are removed again. A power cut could bring them back, and end the log there. */
  readonly afterFailedRoll: () => void;
}

/** Where, when and how batches are appended. */
export interface SegmentAppend {
  readonly logEndOffset: number;
  readonly nowMs: number;
  /** As for `PooledFile.append`. */
  readonly isDeferred: boolean;
}

/** Appends to one log. */
export class SegmentWriter {
  /** The topic's configuration; may be replaced at any time. */
  config: TopicConfig;
  readonly #environment: LogEnvironment;
  readonly #place: Place;
  readonly #segments: SegmentList;
  readonly #beforeRoll: () => void;
  readonly #onRoll: WriterOptions["onRoll"];
  readonly #afterRoll: () => void;
  readonly #afterFailedRoll: () => void;

  constructor(environment: LogEnvironment, options: WriterOptions) {
    this.#environment = environment;
    this.#place = options.place;
    this.#segments = options.segments;
    this.config = options.config;
    this.#beforeRoll = options.beforeRoll;
    this.#onRoll = options.onRoll;
    this.#afterRoll = options.afterRoll;
    this.#afterFailedRoll = options.afterFailedRoll;
  }

  /**
   * Rolls if needed, then writes; on failure the log is unchanged.
   *
   * @returns The call to wait for; `null` if the batches are written.
   */
  write(
    bytes: Uint8Array,
    batches: readonly BatchSummary[],
    at: SegmentAppend,
  ): QueuedCall | null {
    const { directory } = this.#environment;
    const config = this.config;
    try {
      if (this.#mustRoll(bytes.length, batches, at.nowMs)) {
        // Segments follow each other without a hole if offsets allow it, so that recovery
        // can detect a hole that a crash caused.
        const last = batches[batches.length - 1].lastOffset;
        const fits = last - at.logEndOffset <= RELATIVE_OFFSET_MAX;
        this.roll(fits ? at.logEndOffset : batches[0].baseOffset);
      }
      this.#segments.active.openLog();
    } catch (error) {
      throw directory.toStorageError(error);
    }
    const segment = this.#segments.active;
    const sizeBefore = segment.sizeBytes;
    try {
      return segment.append(bytes, batches, config, at.isDeferred);
    } catch (error) {
      try {
        segment.cutBack(sizeBefore, at.logEndOffset);
      } catch (cutError) {
        // The end of the file is now unknown.
        directory.fail(cutError as Error);
      }
      throw directory.toStorageError(error);
    }
  }

  #mustRoll(
    sizeBytes: number,
    batches: readonly BatchSummary[],
    nowMs: number,
  ): boolean {
    const { active } = this.#segments;
    const config = this.config;
    if (active.sizeBytes > config["segment.bytes"] - sizeBytes) return true;
    if (!active.fits(batches[batches.length - 1].lastOffset)) return true;
    if (active.sizeBytes === 0) return false;
    const compactedBytes = this.#environment.freeSpace?.compactedSegmentBytes(
      config,
    );
    if (
      active.sizeBytes + sizeBytes > (compactedBytes ?? Infinity) &&
      config["cleanup.policy"].includes("compact")
    ) return true;
    let maxTimestampMs: Int64 = NO_TIMESTAMP;
    for (const batch of batches) {
      maxTimestampMs = maxInt64(maxTimestampMs, batch.maxTimestampMs);
    }
    const firstTimestampMs = active.firstTimestampMs ?? NO_TIMESTAMP;
    const ageMs = firstTimestampMs >= 0
      ? Number(maxTimestampMs) - Number(firstTimestampMs)
      : nowMs - active.createdMs;
    return ageMs > segmentMsOf(config) - active.rollJitterMs ||
      active.hasFullIndex(config);
  }

  /**
   * Closes the active segment and starts another; the old one is synced meanwhile.
   *
   * @param options `isExpired`: the old one is deleted next, so its indexes may stay incomplete.
   */
  roll(
    baseOffset: number,
    { isExpired = false }: { readonly isExpired?: boolean } = {},
  ): void {
    const { active } = this.#segments;
    if (active.baseOffset === baseOffset && active.sizeBytes === 0) return;
    this.#beforeRoll();
    let next: Segment | undefined;
    try {
      next = this.create(baseOffset);
      if (isExpired) finishIfPossible(active);
      else active.finish();
      this.#onRoll(baseOffset, isExpired);
    } catch (error) {
      this.#afterFailedRoll();
      next?.remove();
      throw error;
    }
    this.#segments.push(next);
    this.#afterRoll();
  }

  /** Creates an empty segment; it is not in the list yet. */
  create(baseOffset: number): Segment {
    const { host, pool } = this.#environment;
    return Segment.create(newSegmentOptions(host, pool, {
      place: this.#place,
      config: this.config,
      baseOffset,
    }));
  }
}

function finishIfPossible(segment: Segment): void {
  try {
    segment.finish();
  } catch (error) {
    if (!isTransient(error)) throw error;
  }
}

/** The maximum age of a segment; for a compacted topic, no more than the cleaner may wait for it. */
function segmentMsOf(config: TopicConfig): number {
  const segmentMs = config["segment.ms"];
  const lagMs = config["max.compaction.lag.ms"];
  const isCompacted = config["cleanup.policy"].includes("compact");
  return isCompacted && lagMs > 0 ? Math.min(segmentMs, lagMs) : segmentMs;
}

/** Options for a segment that is created or opened now, with a random jitter. */
export function newSegmentOptions(
  host: Host,
  pool: FilePool,
  where: {
    readonly place: Place;
    readonly config: TopicConfig;
    readonly baseOffset: number;
  },
): SegmentOptions {
  const jitterMs = Math.min(
    where.config["segment.jitter.ms"],
    where.config["segment.ms"],
  );
  return {
    pool,
    place: where.place,
    baseOffset: where.baseOffset,
    nowMs: host.clock.wallMs(),
    rollJitterMs: jitterMs === 0 ? 0 : Math.floor(host.random() * jitterMs),
  };
}
