// The lookups in a partition's log that return no records: offsets by time, and checksums.

import type { Int64 } from "../platform/base/int64.ts";
import {
  findByTimestamp,
  findMaxTimestamp,
  prefetchSearch,
} from "./log_search.ts";
import type { TimestampedOffset } from "./log_search.ts";
import type { LogGuard } from "./log_guard.ts";
import type { SegmentList } from "./segment/segment_list.ts";
import {
  type ChecksumRange,
  type LogChecksums,
  readChecksums,
} from "./batch_checksums.ts";
import { isCorruption } from "./corrupt_file_error.ts";
import type { Clock } from "../platform/host/host.ts";
import { JobTurn } from "../platform/host/turns.ts";
import type { Segment } from "./segment/segment.ts";

/** For the index, for the batches, and once more if the segment has changed. */
const COLD_READS_MAX = 3;

type SearchedLog = Parameters<typeof readChecksums>[0] & {
  readonly segments: SegmentList;
  readonly logStartOffset: number;
  readonly isOpen: boolean;
};

export class LogLookups {
  readonly #log: SearchedLog;
  readonly #guard: LogGuard;
  readonly #clock: Clock;

  constructor(log: SearchedLog, guard: LogGuard, clock: Clock) {
    this.#clock = clock;
    this.#log = log;
    this.#guard = guard;
  }

  /**
   * The first record whose timestamp is at or after another; `null` for none.
   *
   * @throws {KafkaError} CORRUPT_MESSAGE, KAFKA_STORAGE_ERROR.
   */
  offsetForTimestamp(
    timestampMs: Int64,
    fromOffset: number = this.#log.logStartOffset,
  ): TimestampedOffset | null {
    this.#guard.assertUsable();
    return this.#search(() =>
      findByTimestamp(
        this.#log.segments.all(),
        timestampMs,
        fromOffset,
      )
    );
  }

  /** The first record with the largest timestamp; `null` in an empty log. */
  offsetOfMaxTimestamp(): TimestampedOffset | null {
    this.#guard.assertUsable();
    return this.#search(() => findMaxTimestamp(this.#log.segments.all()));
  }

  /**
   * Loads what `offsetForTimestamp` reads, off the event loop.
   *
   * @param timestampMs `null` for `offsetOfMaxTimestamp`.
   * @throws {KafkaError} As those methods do.
   */
  async prefetchSearch(timestampMs: Int64 | null): Promise<void> {
    const steps = prefetchSearch(this.#log.segments.all(), timestampMs);
    const turn = new JobTurn(this.#clock);
    for (;;) {
      this.#guard.assertUsable();
      const { done, value: loaded } = this.#search(() => steps.next());
      if (done) return;
      if (loaded) await loaded;
      else if (turn.isOver()) await turn.next();
    }
  }

  /**
   * Visits the closed segments from an offset on, in turns, ahead of a check that reads their
   * timestamps. After a start, each segment costs several disk calls. It ends if the log closes.
   *
   * @param load Reads what the check needs, and returns whether it needs the next segment too.
   * @throws {KafkaError} CORRUPT_MESSAGE, KAFKA_STORAGE_ERROR.
   */
  async preload(
    offset: number,
    load: (segment: Segment) => boolean,
  ): Promise<void> {
    const { segments } = this.#log;
    const turn = new JobTurn(this.#clock);
    while (this.#log.isOpen) {
      const index = Math.max(0, segments.floorIndex(offset));
      const next = segments.at(index + 1);
      if (!next || !this.#guard.onDisk(() => load(segments.at(index)!))) return;
      offset = next.baseOffset;
      if (turn.isOver()) await turn.next();
    }
  }

  /**
   * The checksums of a range's first batches, to compare with another replica.
   *
   * @throws {KafkaError} KAFKA_STORAGE_ERROR, NOT_LEADER_OR_FOLLOWER.
   */
  async checksums(range: ChecksumRange): Promise<LogChecksums> {
    for (let mayWait = COLD_READS_MAX;; mayWait--) {
      this.#guard.assertUsable();
      const read = this.#guard.onDisk(() =>
        readChecksums(this.#log, range, mayWait > 0)
      );
      if (!("loaded" in read)) return read;
      await read.loaded;
    }
  }

  #search<T>(run: () => T): T {
    try {
      return this.#guard.onDisk(run);
    } catch (error) {
      if (isCorruption(error)) {
        this.#log.integrity.suspectCorruption(this.#log.logStartOffset);
      }
      throw error;
    }
  }
}
