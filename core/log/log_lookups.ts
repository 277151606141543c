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

/** For the index, for the batches, and once more if the segment has changed. */
const COLD_READS_MAX = 3;

type SearchedLog = Parameters<typeof readChecksums>[0] & {
  readonly segments: SegmentList;
  readonly logStartOffset: number;
};

export class LogLookups {
  readonly #log: SearchedLog;
  readonly #guard: LogGuard;

  constructor(log: SearchedLog, guard: LogGuard) {
    this.#log = log;
    this.#guard = guard;
  }

  /**
   * The first record whose timestamp is at or after another; `null` for none.
   *
   * @throws {KafkaError} CORRUPT_MESSAGE, KAFKA_STORAGE_ERROR.
   */
  offsetForTimestamp(timestampMs: Int64): TimestampedOffset | null {
    this.#guard.assertUsable();
    return this.#search(() =>
      findByTimestamp(
        this.#log.segments.all(),
        timestampMs,
        this.#log.logStartOffset,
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
    for (;;) {
      this.#guard.assertUsable();
      const { done, value: loaded } = this.#search(() => steps.next());
      if (done) return;
      if (loaded) await loaded;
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
