// Swaps a rewritten segment into a log, in an order that startup can finish or undo after a crash.
// The log cleaner and the split of a first segment write such segments.

import { assert } from "../platform/base/assert.ts";
import type { TopicConfig } from "../platform/config/topic/topic_config.ts";
import { HostError } from "../platform/host/host.ts";
import type { LogEnvironment } from "./log_parts.ts";
import type { ProducerSnapshots } from "./producers/producer_snapshots.ts";
import type { Place } from "./segment/file_pool.ts";
import { CLEANED_SUFFIX, Segment, SWAP_SUFFIX } from "./segment/segment.ts";
import type { SegmentList } from "./segment/segment_list.ts";
import type { SegmentRemovals } from "./segment/segment_removals.ts";
import { newSegmentOptions } from "./segment/segment_writer.ts";

/** The public members of `LogStorage` that a swap needs. */
interface SwappedLog {
  readonly place: Place;
  readonly config: TopicConfig;
  readonly segments: SegmentList;
  readonly endOffset: number;
  readonly isDeleted: boolean;
  deleteSegmentsBelow(offset: number): boolean;
}

interface SwapParts {
  readonly removals: SegmentRemovals;
  readonly snapshots: ProducerSnapshots;
  readonly isAbandoned: () => boolean;
  /** Called with the offset below which the new segment may lack records. */
  readonly onSwapped: (endOffset: number) => void;
}

export class SegmentSwap {
  readonly #environment: LogEnvironment;
  readonly #log: SwappedLog;
  readonly #parts: SwapParts;

  constructor(environment: LogEnvironment, log: SwappedLog, parts: SwapParts) {
    this.#environment = environment;
    this.#log = log;
    this.#parts = parts;
  }

  /**
   * Creates an empty segment that is not in the log, to replace others.
   *
   * @param first The first of the segments to replace.
   */
  createCleaned(
    first: Segment,
    baseOffset: number = first.baseOffset,
  ): Segment {
    const { host, pool } = this.#environment;
    const cleaned = Segment.create({
      ...newSegmentOptions(host, pool, {
        place: this.#log.place,
        config: this.#log.config,
        baseOffset,
      }),
      suffix: CLEANED_SUFFIX,
    });
    // It replaces the file of the old one, if only with an empty file.
    if (baseOffset === first.baseOffset && first.transactions.file.exists()) {
      cleaned.transactions.file.create();
    }
    return cleaned;
  }

  /**
   * Replaces adjacent segments with one that has the first one's base offset. After a
   * crash at any step, startup either finishes the swap (see
   * `core/log/log_recovery/sweep_folder.ts`) or ignores it.
   *
   * @param cleaned Synced, with names that end with `.cleaned`.
   * @throws {KafkaError} KAFKA_STORAGE_ERROR if the disk failed.
   */
  replaceSegments(cleaned: Segment, replaced: readonly Segment[]): void {
    const { directory, writer } = this.#environment;
    const { segments } = this.#log;
    const index = segments.floorIndex(cleaned.baseOffset);
    assert(
      replaced.every((segment, at) => segments.at(index + at) === segment),
      "A cleaned segment replaces adjacent segments of the log",
    );
    assert(
      !replaced.includes(segments.active),
      "The active segment is never cleaned",
    );
    const removeReplaced = (): void => {
      this.#parts.removals.add(
        replaced,
        this.#log.config["file.delete.delay.ms"],
      );
      this.#parts.snapshots.removeBetween(
        cleaned.baseOffset + 1,
        segments.endOffset(index, this.#log.endOffset),
      );
    };
    directory.guardWhole(() => {
      cleaned.changeSuffix(CLEANED_SUFFIX, SWAP_SUFFIX);
      segments.replace(index, replaced.length, cleaned);
      if (writer) writer.withoutWaiting(removeReplaced);
      else removeReplaced();
      cleaned.changeSuffix(SWAP_SUFFIX, "");
    });
    this.#parts.onSwapped(segments.endOffset(index, this.#log.endOffset));
  }

  /**
   * Replaces the first segment with a copy of its later batches. The checkpoint must have a log
   * start offset inside the copy.
   *
   * @param copy Synced, with names that end with `.cleaned`.
   * @throws {KafkaError} KAFKA_STORAGE_ERROR if the disk failed.
   */
  replaceFirstSegment(copy: Segment): void {
    this.#environment.directory.guardWhole(() =>
      copy.changeSuffix(CLEANED_SUFFIX, "")
    );
    this.#log.segments.insertAfterFirst(copy);
    this.#log.deleteSegmentsBelow(copy.baseOffset);
    this.#parts.onSwapped(copy.baseOffset);
  }

  /** Closes a segment that was not swapped into the log, and unlinks it if that is still possible. */
  discard(cleaned: Segment): void {
    cleaned.close();
    if (this.#parts.isAbandoned() || !this.#environment.directory.isOnline) {
      return;
    }
    try {
      cleaned.remove();
    } catch (error) {
      if (!(error instanceof HostError)) throw error;
      // Leftover files would make the next start misread a later swap.
      if (!this.#log.isDeleted) this.#environment.directory.fail(error);
    }
  }
}
