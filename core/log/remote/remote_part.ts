// The part of a log that is only in the object store, as far as the log knows it: where it
// starts, and its leader epochs. This file never contacts the store; `core/broker/features/tiered` does.
//
//   earliestOffset ≤ logStartOffset ≤ logEndOffset
//   │ object store only │ local segments │

import { assert } from "../../platform/base/assert.ts";
import { Serial } from "../../platform/base/serial.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { finalSync } from "../../platform/host/final_sync.ts";
import type { LogEnvironment } from "../log_parts.ts";
import type { LogStorage } from "../log_storage.ts";
import type { LeaderEpochs } from "../leader_epochs.ts";
import type { Place } from "../segment/file_pool.ts";
import type { ProducerSnapshot } from "../producers/producer_snapshot.ts";
import type { SavedProducers } from "../producers/producer_state.ts";
import { replaceFile } from "../../platform/host/replace_file.ts";
import {
  countDeletable,
  type RetainedLog,
} from "../retention/retention_rules.ts";
import { encodeCheckedJson } from "./checked_json.ts";
import {
  epochsBelow,
  REMOTE_CHECKPOINT,
  type RemoteHistory,
} from "./remote_checkpoint.ts";

/** All that a replica needs to start its local log at `localStartOffset`. */
export interface ReplicaSeed extends RemoteHistory {
  readonly producers: ProducerSnapshot;
}

/** The members of `PartitionLog` that its remote part uses. */
interface OwningLog extends RetainedLog {
  readonly earliestOffset: number;
  readonly leaderEpochs: LeaderEpochs;
  readonly place: Place;
  readonly isOnline: boolean;
  readonly isOpen: boolean;
  readonly highWatermark: number;
  advanceHighWatermark(offset: number): void;
  flush(): Promise<void>;
  truncateFullyTo(offset: number): void;
}

interface RemotePartOptions {
  readonly log: OwningLog;
  readonly storage: LogStorage;
  readonly environment: LogEnvironment;
  /** Sets the local start offset and nothing else. */
  readonly setLocalStart: (offset: number) => void;
  /** From the checkpoint; `null` if the folder has none. */
  readonly history: RemoteHistory | null;
}

/** In the settings of local retention: the same as the total retention. */
const AS_TOTAL = -2;

/** How many segments' timestamps one check reads from the disk. After a start, none is in memory. */
export const TIMESTAMP_READS_MAX = 4;

export class RemotePart {
  /** While above 0, no upload starts, because an erasure may be rewriting the segment. */
  uploadHoldCount = 0;
  /** The end offset of the upload in progress; 0 if there is none. */
  uploadEndOffset = 0;
  readonly #options: RemotePartOptions;
  /** Changes of the checkpoint, and truncations, run one at a time. */
  readonly #jobs = new Serial();
  #startOffset: number | null;
  #hasCheckpoint: boolean;
  #isRestarting = false;

  constructor(options: RemotePartOptions) {
    this.#options = options;
    this.#startOffset = options.history?.startOffset ?? null;
    this.#hasCheckpoint = options.history !== null;
  }

  /** Below the local start offset; `null` if all records are local. */
  get startOffset(): number | null {
    return this.#startOffset;
  }

  /** Whether the log is tiered, or still has something left from when it was. */
  get isInUse(): boolean {
    return this.#hasCheckpoint || this.#jobs.waitingCount > 0 ||
      this.#options.log.config["remote.storage.enable"];
  }

  /** While true, a crash could drop what is appended, so appends are rejected. */
  get isRestarting(): boolean {
    return this.#isRestarting;
  }

  /** The limits of local retention, with -2 resolved. */
  get localRetention(): { readonly ms: number; readonly bytes: number } {
    const { config } = this.#options.log;
    const ms = config["local.retention.ms"];
    const bytes = config["local.retention.bytes"];
    return {
      ms: ms === AS_TOTAL ? config["retention.ms"] : ms,
      bytes: bytes === AS_TOTAL ? config["retention.bytes"] : bytes,
    };
  }

  /**
   * How many of the first segments are past local retention; the active one may count. It is
   * a lower bound until `LogLookups.preload` has read their timestamps.
   */
  countLocallyExpired(nowMs: number): number {
    const { log, storage, environment } = this.#options;
    const { ms, bytes } = this.localRetention;
    const { segments, logStartOffset, logEndOffset, highWatermark } = log;
    return environment.directory.guard(() => {
      const view = {
        config: { ...log.config, "retention.ms": ms, "retention.bytes": bytes },
        sizeBytes: log.sizeBytes,
        segments,
        logStartOffset,
        logEndOffset,
        highWatermark,
      };
      const time = { nowMs, modifiedMs: storage.modifiedMs.bind(storage) };
      let readCount = 0;
      const unread = segments.all().find((segment) =>
        !segment.isLargestTimestampKnown && ++readCount > TIMESTAMP_READS_MAX
      );
      const endOffset = Math.min(highWatermark, unread?.baseOffset ?? Infinity);
      return Math.max(
        countDeletable(view, "size", time),
        countDeletable({ ...view, highWatermark: endOffset }, "time", time),
      );
    });
  }

  /** Runs a job when no deletion or restart is in progress. */
  exclusively<T>(job: () => Promise<T>): Promise<T> {
    return this.#jobs.run(job);
  }

  /** Records before an offset are deleted from both tiers. Call it before the local start moves. */
  startMoved(offset: number): void {
    const { log } = this.#options;
    if (this.#startOffset !== null && offset > this.#startOffset) {
      this.#startOffset = offset < log.logStartOffset ? offset : null;
      log.leaderEpochs.truncateStart(offset);
    } else if (offset <= log.earliestOffset) return;
    this.#saveSoon();
  }

  /** The log was emptied. */
  forget(): void {
    this.#startOffset = null;
    this.#saveSoon();
  }

  /**
   * Deletes the local segments before an offset. The caller has verified their remote copy.
   *
   * @param offset The base offset of a segment.
   * @param isVerified Whether that verification still applies to this log.
   * @returns False if the log has changed, and nothing was deleted.
   * @throws {KafkaError} KAFKA_STORAGE_ERROR.
   */
  deleteLocalBefore(
    offset: number,
    isVerified: () => boolean,
  ): Promise<boolean> {
    const { log, storage, setLocalStart } = this.#options;
    const isPossible = () =>
      log.isOpen && offset > log.logStartOffset &&
      offset <= log.highWatermark &&
      log.segments.all().some(({ baseOffset }) => baseOffset === offset);
    return this.#jobs.run(async () => {
      if (!isPossible()) return false;
      // The segment and the producer snapshot at the new start must survive a crash.
      await log.flush();
      if (!isPossible() || !isVerified()) return false;
      await this.#write(this.#historyBefore(offset));
      if (!log.isOpen || offset <= log.logStartOffset) return false;
      this.#startOffset = log.earliestOffset;
      setLocalStart(offset);
      storage.deleteSegmentsBelow(offset);
      return true;
    });
  }

  /**
   * The state at the start of a local segment, for another replica.
   *
   * @throws {KafkaError} KAFKA_STORAGE_ERROR.
   */
  seedAt(baseOffset: number): ReplicaSeed {
    const { storage, environment } = this.#options;
    return {
      ...this.#historyBefore(baseOffset),
      producers: environment.directory.guard(() =>
        storage.producersAt(baseOffset)
      ),
    };
  }

  /**
   * Drops all local records, and continues from another replica's state.
   *
   * @param isWanted Checked before each step that drops records.
   * @throws {KafkaError} KAFKA_STORAGE_ERROR.
   */
  restartFrom(seed: ReplicaSeed, isWanted: () => boolean): Promise<void> {
    const { log, storage, environment } = this.#options;
    const goesOn = () => log.isOpen && isWanted();
    return this.#jobs.run(async () => {
      if (!goesOn()) return;
      this.#isRestarting = true;
      try {
        // A start only ever moves a log forward to its checkpoint.
        if (seed.localStartOffset <= log.logEndOffset) {
          await storage.lowerRecoveryPoint(0);
          if (!goesOn()) return storage.restoreRecoveryPoint();
          log.truncateFullyTo(0);
          await log.flush();
          await environment.checkpoint?.("logStart");
          await this.#write(null);
        }
        if (seed.localStartOffset > 0 && goesOn()) {
          await this.#jumpTo(seed, goesOn);
        }
      } finally {
        this.#isRestarting = false;
      }
    });
  }

  async #jumpTo(seed: ReplicaSeed, goesOn: () => boolean): Promise<void> {
    const { log, storage, environment, setLocalStart } = this.#options;
    const { producers, ...history } = seed;
    const { startOffset, localStartOffset } = history;
    let saved: SavedProducers;
    try {
      saved = await storage.saveProducers(localStartOffset, producers);
      await this.#write(history);
    } catch (error) {
      if (!log.isOpen && log.isOnline) return;
      storage.dropProducersAhead();
      throw environment.directory.toStorageError(error);
    }
    if (!log.isOpen) return;
    if (!goesOn()) {
      storage.dropProducersAhead();
      return await this.#write(this.#current()).catch((error) => {
        // The checkpoint would drop later appends at the next start.
        environment.directory.fail(error);
        throw error;
      });
    }
    assert(log.logEndOffset < localStartOffset, "A restart moves forward");
    storage.restartAt(localStartOffset, saved);
    for (const each of history.epochs) {
      log.leaderEpochs.assign(each.epoch, each.startOffset);
    }
    this.#startOffset = startOffset < localStartOffset ? startOffset : null;
    setLocalStart(localStartOffset);
    log.advanceHighWatermark(localStartOffset);
    await log.flush();
    if (this.#startOffset === null) await this.#write(null);
  }

  #historyBefore(localStartOffset: number): RemoteHistory {
    const { log } = this.#options;
    return {
      startOffset: Math.min(log.earliestOffset, localStartOffset),
      localStartOffset,
      epochs: epochsBelow(log.leaderEpochs.entries, localStartOffset),
    };
  }

  #current(): RemoteHistory | null {
    return this.#startOffset === null
      ? null
      : this.#historyBefore(this.#options.log.logStartOffset);
  }

  /** If this fails, a restart finds an earlier start offset, which loses nothing. */
  #saveSoon(): void {
    if (!this.#hasCheckpoint && this.#jobs.waitingCount === 0) return;
    this.#jobs.run(() => this.#write(this.#current())).catch((error) => {
      if (!(error instanceof KafkaError)) throw error;
    });
  }

  async #write(history: RemoteHistory | null): Promise<void> {
    const { log, environment: { host: { disk }, directory } } = this.#options;
    if (!log.isOpen || (history === null && !this.#hasCheckpoint)) return;
    const path = `${log.place.path}/${REMOTE_CHECKPOINT}`;
    try {
      if (history === null) {
        if (disk.stat(path) !== null) disk.remove(path);
        await finalSync(() => disk.syncDirectory(log.place.path));
      } else await replaceFile(disk, path, encodeCheckedJson(history));
      this.#hasCheckpoint = history !== null;
    } catch (error) {
      // The folder of a log that was deleted meanwhile has another name.
      if (log.isOpen) throw directory.toStorageError(error);
    }
  }
}
