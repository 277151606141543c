// Compaction of one partition's log: how much of it is dirty, a run of the cleaner, and an erasure.

import { trySetModified } from "../../platform/host/file_times.ts";
import type { LogGuard } from "../log_guard.ts";
import type { LogEnvironment } from "../log_parts.ts";
import type { LogStorage } from "../log_storage.ts";
import { cleanLog, type CleanResult } from "./clean_log.ts";
import {
  type CompactedLog,
  type DirtyRange,
  dirtyRange,
} from "./dirty_range.ts";
import { DAY_MS } from "../../platform/base/units.ts";
import type { LogIntegrity } from "../manifest/log_integrity.ts";
import { CorruptFileError, isCorruption } from "../corrupt_file_error.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  type CleanableLog,
  CleanerRun,
  type CleanOptions,
  type RunOptions,
} from "./cleaner_run.ts";
import { eraseSegment, type Erasure, findErasable } from "./erase_log.ts";
import { type MaintenanceRun, RunAborted } from "./maintenance.ts";
import { RETRY_BACKOFF_MS } from "../../platform/base/backoff.ts";
import { sleep } from "../../platform/host/host.ts";
import { UNLIMITED_SPACE } from "../directories/free_space.ts";

/** What a log says of itself. */
type LogFacts =
  & { readonly integrity: LogIntegrity }
  & Pick<
    CleanableLog & CompactedLog,
    | "name"
    | "config"
    | "segments"
    | "logStartOffset"
    | "logEndOffset"
    | "lastStableOffset"
    | "cleanedOffset"
  >;

/** How long tombstones and markers wait, beyond `delete.retention.ms`, for a copy in progress. */
export const COPY_HOLD_MS = 7 * DAY_MS;

const ERASE_ATTEMPTS_MAX = 20;

export class LogCompaction {
  /** Whether a copy is in progress, which may have a record and still need its tombstone or marker. */
  isBeingCopied: () => boolean = () => false;
  /** On a follower: the wall time at which it last had every committed tombstone and marker. */
  caughtUpMs: number = -Infinity;
  readonly #log: LogFacts;
  readonly #storage: LogStorage;
  readonly #environment: LogEnvironment;
  readonly #guard: LogGuard;

  constructor(
    log: LogFacts,
    storage: LogStorage,
    environment: LogEnvironment,
    guard: LogGuard,
  ) {
    this.#log = log;
    this.#storage = storage;
    this.#environment = environment;
    this.#guard = guard;
  }

  /** How far the log is clean, and how far it may be cleaned. */
  dirtyRange(nowMs: number): DirtyRange {
    return this.#guard.onDisk(() => dirtyRange(this.#cleanable(), nowMs));
  }

  /**
   * Cleans a range of the log: of records with the same key, the last one stays.
   *
   * @returns `null` while another maintenance is in progress, or paused.
   * @throws {CorruptFileError} As `cleanLog`.
   * @throws {KafkaError} As `cleanLog`.
   */
  async run(options: CleanOptions): Promise<CleanResult | null> {
    this.#guard.assertUsable();
    const run = this.#storage.maintenance.start();
    if (run === null) return null;
    return await this.#during(
      run,
      () => cleanLog(this.#cleanable(), run, options),
    );
  }

  /**
   * Erases records from the log's segments. It aborts a compaction or a trim, which is repeated later.
   *
   * @param isDryRun Only counts the records.
   * @returns How many records each changed segment had of the erasure.
   * @throws {CorruptFileError} If a batch is corrupt.
   * @throws {KafkaError} As `eraseBatches`; KAFKA_STORAGE_ERROR if the disk failed, or is full.
   */
  async erase(
    erasure: Erasure,
    options: RunOptions,
    isDryRun: boolean,
  ): Promise<number[]> {
    for (let attempt = 0; attempt < ERASE_ATTEMPTS_MAX; attempt++) {
      const run = await this.#takeOver();
      options.worker.startRun();
      try {
        return await this.#during(run, () => {
          this.#guard.assertUsable();
          const cleaner = new CleanerRun(this.#cleanable(), run, options);
          return this.#erase(cleaner, erasure, isDryRun);
        });
      } catch (error) {
        if (!(error instanceof RunAborted)) throw error;
      } finally {
        options.worker.endRun();
      }
    }
    throw new KafkaError(
      "OPERATION_NOT_ATTEMPTED",
      "its segments kept being deleted or truncated",
    );
  }

  /** Aborts the maintenance in progress, and starts a run before the cleaner can start its next. */
  async #takeOver(): Promise<MaintenanceRun> {
    const { maintenance } = this.#storage;
    for (;;) {
      const run = maintenance.start();
      if (run !== null) return run;
      maintenance.pause();
      await sleep(this.#environment.host.clock, RETRY_BACKOFF_MS);
      maintenance.resume();
      this.#guard.assertUsable();
    }
  }

  async #erase(
    run: CleanerRun<RunOptions>,
    erasure: Erasure,
    isDryRun: boolean,
  ): Promise<number[]> {
    const storage = this.#storage;
    const counts = await findErasable(run, erasure);
    if (!isDryRun && counts.size > 0) {
      if (counts.has(storage.segments.active)) storage.roll();
      this.#log.integrity.rewriteStarted();
      await storage.flushForRewrite();
      await this.#environment.checkpoint?.("recoveryPoint");
      for (const segment of counts.keys()) {
        await eraseSegment(run, segment, erasure);
      }
    }
    return [...counts.values()];
  }

  async #during<T>(run: MaintenanceRun, work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      if (isCorruption(error)) {
        this.#log.integrity.suspectCorruption(this.#offsetOf(error));
      }
      throw error;
    } finally {
      if (this.#log.integrity.isCompacting) await this.#endUnfinished();
      this.#storage.maintenance.end(run);
    }
  }

  /** Lets the manifest list the segments again after an erasure, or a run that was aborted or has failed. */
  async #endUnfinished(): Promise<void> {
    try {
      this.#guard.assertUsable();
      await this.#storage.flush();
      this.#log.integrity.compactionEnded();
    } catch (error) {
      // The segments stay unlisted until the next run.
      if (!(error instanceof KafkaError)) throw error;
    }
  }

  /** From where on to look for the corruption that has failed a run. */
  #offsetOf(error: unknown): number {
    const { segments, logStartOffset } = this.#log;
    const path = error instanceof CorruptFileError ? error.path : null;
    return segments.all().find(({ log }) => log.path === path)?.baseOffset ??
      logStartOffset;
  }

  #cleanable(): CleanableLog & CompactedLog {
    const holdMs = this.isBeingCopied() ? COPY_HOLD_MS : 0;
    return cleanableLog(this.#log, this.#storage, this.#environment, holdMs);
  }
}

/** A log as a run of the cleaner sees it. */
function cleanableLog(
  log: LogFacts,
  storage: LogStorage,
  { host, directory, checkpoint, freeSpace }: LogEnvironment,
  holdMs: number,
): CleanableLog & CompactedLog {
  return {
    name: log.name,
    config: log.config,
    segments: log.segments,
    logStartOffset: log.logStartOffset,
    logEndOffset: log.logEndOffset,
    lastStableOffset: log.lastStableOffset,
    cleanedOffset: log.cleanedOffset,
    directory,
    clock: host.clock,
    holdMs,
    randomBytes: (count) => host.randomBytes(count),
    producers: storage.producers,
    modifiedMs: (segment) => storage.modifiedMs(segment),
    setModified: (segment, modifiedMs) =>
      trySetModified(host.disk, segment.log.path, modifiedMs),
    createCleaned: (first) => storage.swap.createCleaned(first),
    segmentMaxBytes: freeSpace?.compactedSegmentBytes(log.config) ?? Infinity,
    isDiskTight: () => freeSpace?.mayFillUp === true,
    workSpace: async (wantedBytes) =>
      await freeSpace?.workSpace(wantedBytes) ?? UNLIMITED_SPACE,
    replaceSegments: (cleaned, replaced) =>
      storage.swap.replaceSegments(cleaned, replaced),
    discard: (cleaned) => storage.swap.discard(cleaned),
    settle: async () => {
      log.integrity.compactionStarted();
      await storage.flushForRewrite();
      await checkpoint?.("recoveryPoint");
    },
    noteCleaned: async (endOffset) => {
      storage.cleanedOffset = endOffset;
      log.integrity.compactionEnded();
      await checkpoint?.("cleaned");
    },
  };
}
