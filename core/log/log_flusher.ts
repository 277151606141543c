// Makes a log survive a crash: fsyncs what was appended and advances the recovery
// point, below which startup trusts the files.
//
//   append ──► dirty ──flush()──► fsync of each dirty segment (in order)
//                                 ──► fsync of the folder if names are new
//                                 ──► recoveryPoint = end at the flush's start
//
// One flush runs at a time; callers that arrive meanwhile share the next one, so many
// appends wait for one fsync. A failed fsync is final: the directory goes offline.

import { RETRY_BACKOFF_MS } from "../platform/base/backoff.ts";
import { type Clock, type Disk, sleep } from "../platform/host/host.ts";
import { KafkaError } from "../platform/wire/kafka/errors.ts";
import { finalSync } from "../platform/host/final_sync.ts";
import {
  isTransient,
  type LogDirectoryState,
} from "./directories/log_directory_state.ts";
import type { DurableEnd } from "./durable_end.ts";
import type { Place } from "./segment/file_pool.ts";
import type { Segment } from "./segment/segment.ts";
import type { SegmentList } from "./segment/segment_list.ts";
import { SharedSync } from "./shared_sync.ts";

/** The parts of a log that the flusher needs. */
interface Flushable {
  readonly segments: SegmentList;
  /** Segments that left the log, and that a crash may bring back as they are on the disk. */
  leaving(): readonly Segment[];
  logEndOffset(): number;
  readonly end: DurableEnd<{ readonly sequence: number }>;
  /** Once deleted, its files may be gone at any time. */
  isDeleted(): boolean;
  isClosed(): boolean;
  /**
   * Syncs what must be durable before the recovery point may pass: the truncations in the
   * journal, the leader epochs, the topic's id, the producers.
   *
   * @returns Whether names in the folder need a sync of it.
   */
  syncMetadata(): Promise<boolean>;
  /** The part of that which recovery cannot rebuild from the records. */
  syncIdentity(): Promise<unknown>;
}

interface FlusherOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly place: Place;
  readonly directory: LogDirectoryState;
}

/** The flushes of one log. */
export class LogFlusher {
  readonly #log: Flushable;
  readonly #options: FlusherOptions;
  #recoveryPoint: number;
  readonly #flushes = new SharedSync(() => this.#run());
  #cancelTimer: (() => void) | null = null;
  /** When the timer runs, in monotonic time. */
  #timerDueMs = Infinity;
  /** Whether files were removed that a crash may bring back. */
  #hasRemovedNames = false;

  constructor(log: Flushable, options: FlusherOptions) {
    this.#log = log;
    this.#options = options;
    this.#recoveryPoint = log.end.flushedOffset;
  }

  /** As `DurableEnd.flushedOffset`, but it stays while a full disk has no space for the leader epochs. */
  get recoveryPoint(): number {
    return this.#recoveryPoint;
  }

  /**
   * Makes all that is in the log now survive a crash.
   *
   * @throws {KafkaError} KAFKA_STORAGE_ERROR if an fsync failed.
   */
  flush(): Promise<void> {
    return this.#flushes.run();
  }

  /**
   * As `flush`, for `DurableEnd.flushedOffset`. It retries after a transient failure, such as a lack of descriptors.
   *
   * @throws {KafkaError} KAFKA_STORAGE_ERROR if the directory is offline, or the log is closed meanwhile.
   */
  async syncRecords(): Promise<void> {
    const { clock, directory } = this.#options;
    const endOffset = this.#log.logEndOffset();
    for (;;) {
      try {
        return await this.flush();
      } catch (error) {
        if (!(error instanceof KafkaError) || !directory.isOnline) throw error;
        const wantedOffset = Math.min(endOffset, this.#log.logEndOffset());
        if (this.#log.end.flushedOffset >= wantedOffset) return;
        await sleep(clock, RETRY_BACKOFF_MS);
        if (this.#log.isClosed()) throw error;
      }
    }
  }

  /** Flushes within a delay, unless another flush happens first. */
  flushWithin(delayMs: number): void {
    const { clock } = this.#options;
    if (this.#cancelTimer !== null) {
      // A shorter delay applies at once; a longer one only after the next flush.
      if (clock.monotonicMs() + delayMs >= this.#timerDueMs) return;
      this.#cancelTimer();
    }
    this.#timerDueMs = clock.monotonicMs() + delayMs;
    this.#cancelTimer = clock.after(delayMs, () => {
      this.#cancelTimer = null;
      if (this.#log.logEndOffset() > this.#recoveryPoint) {
        this.syncRecords().catch(() => {});
      }
    });
  }

  /** Call it once `DurableEnd` knows of a truncation. */
  truncated(): void {
    const { flushedOffset } = this.#log.end;
    this.#recoveryPoint = Math.min(this.#recoveryPoint, flushedOffset);
    this.namesRemoved();
  }

  /** Makes the next flush sync the folder. */
  namesRemoved(): void {
    this.#hasRemovedNames = true;
  }

  stopTimer(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = null;
  }

  async #run(): Promise<void> {
    const { directory, disk, place } = this.#options;
    directory.assertOnline();
    const { end } = this.#log;
    end.flushStarted();
    this.stopTimer();
    const hasRemovedNames = this.#hasRemovedNames;
    this.#hasRemovedNames = false;
    let postponed: unknown = null;
    try {
      const hasNewFiles = await this.#log.syncMetadata().catch(
        async (error) => {
          if (!isTransient(error)) throw error;
          postponed = error;
          await this.#log.syncIdentity();
          return true;
        },
      );
      const dirty = [...this.#log.leaving(), ...this.#log.segments.unsynced()]
        .filter((segment) => segment.isUnsynced || segment.hasNewNames);
      for (const segment of dirty) await syncUnlessDeleted(segment);
      const added = dirty.filter((segment) => segment.hasNewNames);
      if (added.length > 0 || hasNewFiles || hasRemovedNames) {
        // A file created meanwhile waits for the next flush.
        for (const { transactions } of added) transactions.isNew = false;
        await finalSync(() => disk.syncDirectory(place.path));
        for (const segment of added) segment.isNew = false;
      }
    } catch (error) {
      this.#hasRemovedNames ||= hasRemovedNames;
      if (this.#log.isDeleted()) return;
      throw directory.toStorageError(error);
    }
    directory.assertOnline();
    end.flushEnded();
    if (postponed !== null) throw directory.toStorageError(postponed);
    this.#recoveryPoint = end.flushedOffset;
  }
}

async function syncUnlessDeleted(segment: Segment): Promise<void> {
  if (segment.isDeleted) return;
  try {
    await segment.sync();
  } catch (error) {
    if (!segment.isDeleted) throw error;
  }
}
