// One directory of `log.dirs`: its lock, its checkpoints, its partitions.
//
//   .lock  meta.properties  .kafka_cleanshutdown  .kq-boot
//   recovery-point-offset-checkpoint   log-start-offset-checkpoint
//   replication-offset-checkpoint      cleaner-offset-checkpoint
//   <topic>-<partition>/ …

import { bytesEqual } from "../../platform/base/bytes.ts";
import { Serial } from "../../platform/base/serial.ts";
import type { TopicConfig } from "../../platform/config/topic/topic_config.ts";
import { noteFileChange } from "../../platform/host/file_changes.ts";
import { type Host, HostError, sleep } from "../../platform/host/host.ts";
import { JobTurn } from "../../platform/host/job_turns.ts";
import {
  formatOffsetCheckpoint,
  type OffsetCheckpoint,
  readOffsetCheckpoint,
} from "../checkpoint_file.ts";
import {
  CHECKPOINT_FILES,
  type CheckpointKind,
  LOCK_FILE,
} from "./checkpoint_kinds.ts";
import {
  readCleanShutdown,
  removeCleanShutdown,
  writeCleanShutdown,
} from "../log_recovery/clean_shutdown.ts";
import { CorruptFileError } from "../corrupt_file_error.ts";
import { FreeSpace } from "./free_space.ts";
import type { FilePool, Place } from "../segment/file_pool.ts";
import { FutureLogs } from "./future_logs.ts";
import {
  distrustKernelLife,
  forgetKernelLife,
  hasKernelLivedOn,
  noteKernelLife,
} from "../log_recovery/boot_id.ts";
import { isMetadataFolder } from "./kraft_directory.ts";
import { removeFolder } from "./remove_folder.ts";
import { createLog, loadLog } from "../log_recovery/load_log.ts";
import {
  type FailureListener,
  LogDirectoryState,
} from "./log_directory_state.ts";
import {
  type BrokerIdentity,
  checkMetaProperties,
  formatMetaProperties,
  META_PROPERTIES,
  readMetaProperties,
} from "./meta_properties.ts";
import {
  DELETE_SUFFIX,
  deletedName,
  parsePartitionName,
  partitionName,
  strayName,
  type TopicPartition,
} from "../partition_files.ts";
import type { PartitionLog } from "../partition_log.ts";
import { makeDirectoryDurably, replaceFile } from "../replace_file.ts";
import {
  isRenewed,
  markRenewed,
  RecreatedLogs,
  RENEWED_LOG,
} from "./recreated_logs.ts";
import {
  markRetired,
  readRetired,
  RETIRED_FILE,
  type RetiredLog,
  syncRetired,
} from "./retired_logs.ts";
import { SharedSync } from "../shared_sync.ts";
import { TimeSlices } from "../time_slices.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { Logger } from "../../platform/base/logger.ts";
import type { DirectoryWriter } from "../writer/directory_writer.ts";
import { writerOf } from "../writer/queued_disk.ts";

export type { CheckpointKind };

/** How a directory is opened. */
export interface LogDirectoryOptions {
  readonly host: Host;
  readonly pool: FilePool;
  readonly path: string;
  readonly identity: BrokerIdentity;
  readonly topicConfig: (topic: string) => TopicConfig;
  /** Notified of what recovery found and did, in one line each. */
  readonly report: Logger;
  /** Called before each log that a start opens: how many of the directory's are done. */
  readonly onLoading?: (path: string, done: number, count: number) => void;
  readonly onFailure: FailureListener;
  /** `log.dirs.min.free.bytes`; `null` if it is not set. */
  readonly minFreeBytes: number | null;
  /** `log.dir.stall.timeout.ms`. */
  readonly stallTimeoutMs: () => number;
  /** Called when the disk has stalled, and when it responds again. */
  readonly onStallChanged: () => void;
}

/** What is needed to make a log. */
export interface NewLog extends TopicPartition {
  /** Base64url; `null` if topics have none. */
  readonly topicId: string | null;
  readonly config: TopicConfig;
}

/** One log directory with its logs. */
export class LogDirectory {
  readonly path: string;
  readonly state: LogDirectoryState;
  readonly room: FreeSpace;
  /** `null` if the disk has no writer threads. */
  readonly writer: DirectoryWriter | null;
  /** By `topic-partition`. */
  readonly logs = new Map<string, PartitionLog>();
  /** Logs that are moved here. */
  readonly futures: FutureLogs;
  /** Logs that are set aside or in the trash. */
  readonly retired = new Set<RetiredLog>();
  readonly #options: LogDirectoryOptions;
  readonly #writes = new Serial();
  readonly #names: SharedSync;
  readonly #starts: SharedSync;
  readonly #turns: TimeSlices;
  readonly #forgotten: SharedSync;
  readonly #renewed: RecreatedLogs;
  readonly #written = new Map<CheckpointKind, Uint8Array>();
  /** Logs whose files stay open for `file.delete.delay.ms`, by their place. */
  readonly #removals = new Map<Place, { log: PartitionLog; cancel(): void }>();
  #lock: { release(): void } | null = null;
  /** Whether the names of folders are about to be synced. */
  #isSyncQueued = false;
  /** Whether the last stop was a clean one. */
  #wasClean = false;
  #wasKilled = false;
  #wasUnused = false;
  #previousBrokerEpoch: number | null = null;
  #ignoresCase = false;

  constructor(options: LogDirectoryOptions) {
    this.#options = options;
    this.path = options.path;
    this.#names = new SharedSync(() =>
      options.host.disk.syncDirectory(options.path)
    );
    this.#turns = new TimeSlices(options.host.clock);
    this.#starts = new SharedSync(() => this.checkpoint("logStart"));
    this.#forgotten = new SharedSync(() => this.#forgetDeleted());
    this.#renewed = new RecreatedLogs(
      options.host.disk,
      (name) => this.logs.get(name)?.place.path,
    );
    this.state = new LogDirectoryState(options.path, (path, error) => {
      this.#distrust();
      options.onFailure(path, error);
    });
    this.room = new FreeSpace(options);
    this.writer = writerOf(options.host.disk, options.path);
    this.futures = new FutureLogs({
      ...options,
      environment: () => this.#environment(),
    });
  }

  get wasClean(): boolean {
    return this.#wasClean;
  }

  /** Whether only the process ended before this start, so that no write was lost. */
  get wasKilled(): boolean {
    return this.#wasKilled;
  }

  /** Whether the directory had no `meta.properties` before this start: it is new or wiped. */
  get wasUnused(): boolean {
    return this.#wasUnused;
  }

  /** Whether names that differ only in case are the same file here. */
  get ignoresCase(): boolean {
    return this.#ignoresCase;
  }

  /** The broker epoch of the previous run, if it shut down cleanly; otherwise `null`. */
  get previousBrokerEpoch(): number | null {
    return this.#previousBrokerEpoch;
  }

  /**
   * Takes the lock, checks whose directory it is, and opens all logs.
   *
   * @throws {HostError} `locked` where another process has it, or any other
   * failure of the disk.
   * @throws {ConfigError} If it belongs to another broker or cluster.
   */
  async open(): Promise<void> {
    const { host, identity } = this.#options;
    const { disk } = host;
    await makeDirectoryDurably(disk, this.path);
    this.#lock = disk.lock(`${this.path}/${LOCK_FILE}`);
    try {
      const found = readMetaProperties(disk, this.path);
      if (found !== null) checkMetaProperties(this.path, found, identity);
      this.#wasUnused = found === null;
      this.#ignoresCase =
        disk.stat(`${this.path}/${LOCK_FILE.toUpperCase()}`) !== null;
      const marker = readCleanShutdown(disk, this.path);
      this.#wasClean = marker !== null;
      this.#previousBrokerEpoch = marker?.brokerEpoch ?? null;
      await removeCleanShutdown(disk, this.path);
      if (found === null || found.clusterId === null) {
        await replaceFile(
          disk,
          `${this.path}/${META_PROPERTIES}`,
          formatMetaProperties(identity),
        );
      }
      const wasKilled = marker === null && hasKernelLivedOn(disk, this.path);
      this.#wasKilled = wasKilled;
      await this.#loadLogs({ wasKilled });
      if (this.#isSound) noteKernelLife(disk, this.path);
      else forgetKernelLife(disk, this.path);
    } catch (error) {
      if (error instanceof HostError) this.#distrust();
      this.abandon();
      throw error;
    }
    this.writer?.attach({
      ...this.#options,
      isNearlyFull: () => this.room.mayFillUp,
      onFull: () => this.room.noteFull(),
      onFailure: (error) => this.state.fail(error),
    });
  }

  /** Makes the log of a new partition. @throws {KafkaError} KAFKA_STORAGE_ERROR. */
  create(options: NewLog): PartitionLog {
    const name = partitionName(options.topic, options.partition);
    this.#checkUnused(name);
    const log = this.state.guard(() =>
      createLog(
        this.#environment(),
        { ...options, place: { path: `${this.path}/${name}` } },
        options.topicId,
        { isRenewed: this.#renewed.has(name) },
      )
    );
    this.logs.set(name, log);
    return log;
  }

  /** Makes the log that another directory's is moved into. @throws {KafkaError} KAFKA_STORAGE_ERROR. */
  createFuture(options: NewLog): PartitionLog {
    this.#checkUnused(partitionName(options.topic, options.partition));
    return this.state.guard(() => this.futures.create(options));
  }

  /** A new log never reuses a folder. @throws {KafkaError} KAFKA_STORAGE_ERROR. */
  #checkUnused(name: string): void {
    const { disk } = this.#options.host;
    const path = `${this.path}/${name}`;
    const isUsed = this.state.guard(() =>
      disk.stat(path)?.isDirectory === true && disk.list(path).length > 0
    );
    if (!isUsed) return;
    const other = this.logs.keys().find((each) =>
      each.toLowerCase() === name.toLowerCase()
    );
    throw new KafkaError(
      "KAFKA_STORAGE_ERROR",
      `Cannot create the log of ${name}: the folder "${path}" exists already; ` +
        (other === undefined
          ? "move it out of the log directory, or restart the broker to load it."
          : `it holds ${other}, because this file system ignores case. Use another topic name.`),
    );
  }

  /**
   * Removes a log that was not moved after all. @throws {KafkaError}
   * KAFKA_STORAGE_ERROR.
   */
  dropFuture(log: PartitionLog): void {
    this.futures.forget(log);
    this.delete(log);
  }

  /** A log that was moved is one of this directory's now; its folder is named so by `takeOver`. */
  receive(log: PartitionLog): void {
    this.futures.forget(log);
    this.logs.set(log.name, log);
  }

  /**
   * Gives a folder that was moved into its name, durably.
   *
   * @throws {KafkaError} KAFKA_STORAGE_ERROR.
   */
  async takeOver(log: PartitionLog): Promise<void> {
    const path = `${this.path}/${log.name}`;
    this.state.guard(() =>
      this.#options.host.disk.rename(log.place.path, path)
    );
    log.place.path = path;
    noteFileChange();
    await this.syncNames();
  }

  /** Makes the names of folders survive a crash. @throws {KafkaError} KAFKA_STORAGE_ERROR. */
  async syncNames(): Promise<void> {
    this.state.assertOnline();
    try {
      await this.#names.run();
    } catch (error) {
      throw this.state.taken(error);
    }
  }

  /**
   * Deletes a log: its folder is renamed now, and removed when its topic's
   * `file.delete.delay.ms` has passed.
   *
   * @throws {KafkaError} KAFKA_STORAGE_ERROR.
   */
  delete(log: PartitionLog): void {
    const { clock } = this.#options.host;
    this.#removeReplicas(log, deletedName);
    const cancel = clock.after(log.config["file.delete.delay.ms"], () => {
      this.#removals.delete(log.place);
      void this.#writes.run(() => this.#remove(log));
    });
    this.#removals.set(log.place, { log, cancel });
  }

  /**
   * Sets aside a log that belongs to no topic of the cluster: its folder is renamed,
   * and stays until an operator removes it.
   *
   * @returns Where it is now.
   * @throws {KafkaError} KAFKA_STORAGE_ERROR.
   */
  setAside(log: PartitionLog): string {
    this.#removeReplicas(log, strayName);
    log.abandon();
    return log.place.path;
  }

  /**
   * Sets a log aside so that it can be restored; see `retired_logs.ts`.
   *
   * @throws {KafkaError} KAFKA_STORAGE_ERROR.
   */
  retire(log: PartitionLog): void {
    const { clock, disk } = this.#options.host;
    this.#removeReplicas(log, strayName);
    const retired = markRetired(disk, log, clock.wallMs());
    this.retired.add(retired);
    const cancel = clock.after(log.config["file.delete.delay.ms"], () => {
      this.#removals.delete(log.place);
      if (this.retired.has(retired)) log.abandon();
      else void this.#writes.run(() => this.#remove(log));
    });
    this.#removals.set(log.place, { log, cancel });
  }

  /** Moves a log that is set aside to the trash. @throws {KafkaError} KAFKA_STORAGE_ERROR. */
  async moveToTrash(retired: RetiredLog): Promise<void> {
    const { host } = this.#options;
    await syncRetired(host.disk, retired.place.path);
    if (!this.retired.has(retired) || this.#lock === null) return;
    const name = deletedName(retired, host.randomBytes(16).toHex());
    const path = `${this.path}/${name}`;
    this.state.guard(() => host.disk.rename(retired.place.path, path));
    retired.place.path = path;
    noteFileChange();
    this.#syncNamesSoon();
  }

  /**
   * Deletes a log in the trash for good.
   *
   * @param isUrgent Does not wait for `file.delete.delay.ms`.
   * @throws {KafkaError} KAFKA_STORAGE_ERROR.
   */
  async discard(retired: RetiredLog, isUrgent: boolean): Promise<void> {
    const { disk } = this.#options.host;
    if (this.#lock === null || !this.retired.delete(retired)) return;
    const { path } = retired.place;
    this.state.guard(() => this.#removeIfThere(`${path}/${RETIRED_FILE}`));
    if (this.#removals.has(retired.place) && !isUrgent) return;
    this.#closeRetired(retired);
    await this.#writes.run(() => removeFolder(disk, path)).catch((error) => {
      throw this.state.taken(error);
    });
  }

  /**
   * Puts a retired log back into service, possibly under another topic's name and id.
   *
   * @throws {KafkaError} KAFKA_STORAGE_ERROR.
   */
  restore(retired: RetiredLog, wanted: NewLog): PartitionLog {
    const { host: { disk }, report } = this.#options;
    const name = partitionName(wanted.topic, wanted.partition);
    const path = `${this.path}/${name}`;
    this.#checkUnused(name);
    this.#closeRetired(retired);
    const log = this.state.guardWhole(() => {
      this.#removeIfThere(`${retired.place.path}/${RENEWED_LOG}`);
      disk.rename(retired.place.path, path);
      this.retired.delete(retired);
      const log = loadLog(this.#environment(), {
        ...retired,
        ...wanted,
        place: { path },
        isClean: false,
        wasKilled: retired.isIntact,
        report,
      });
      // The checkpoints may still describe another log of this name.
      markRenewed(disk, path);
      this.#removeIfThere(`${path}/${RETIRED_FILE}`);
      return log;
    });
    this.logs.set(name, log);
    if (wanted.topicId !== null) log.assignTopicId(wanted.topicId);
    this.#renewed.add(name);
    this.#starts.run().catch(() => {});
    this.#forgotten.run().catch(() => {});
    this.#syncNamesSoon();
    return log;
  }

  #closeRetired({ place }: RetiredLog): void {
    const removal = this.#removals.get(place);
    removal?.cancel();
    removal?.log.abandon();
    this.#removals.delete(place);
  }

  #removeIfThere(path: string): void {
    const { disk } = this.#options.host;
    if (disk.stat(path) !== null) disk.remove(path);
  }

  /** Renames a log's folder, and forgets the log. */
  #removeReplicas(log: PartitionLog, nameOf: typeof deletedName): void {
    const { host } = this.#options;
    const unique = host.randomBytes(16).toHex();
    const path = `${this.path}/${nameOf(log, unique)}`;
    this.state.guard(() => host.disk.rename(log.place.path, path));
    log.place.path = path;
    noteFileChange();
    log.markDeleted();
    this.logs.delete(log.name);
    // A topic of the same name must not be taken as clean, nor as synced or deleted
    // so far.
    this.#renewed.add(log.name);
    this.#forgotten.run().catch(() => {});
    this.#syncNamesSoon();
  }

  /**
   * Writes a checkpoint of all logs, where it changed.
   *
   * @throws {KafkaError} KAFKA_STORAGE_ERROR.
   */
  checkpoint(kind: CheckpointKind): Promise<void> {
    return this.#writes.run(async () => {
      this.state.assertOnline();
      const bytes = formatOffsetCheckpoint(this.#offsets(kind));
      const before = this.#written.get(kind);
      if (before !== undefined && bytesEqual(before, bytes)) return;
      try {
        await replaceFile(
          this.#options.host.disk,
          `${this.path}/${CHECKPOINT_FILES[kind]}`,
          bytes,
        );
      } catch (error) {
        throw this.state.taken(error);
      }
      this.#written.set(kind, bytes);
    });
  }

  /**
   * Closes all logs, and says that it was done cleanly, if it was.
   *
   * @returns False if the next start has to recover.
   */
  async close(brokerEpoch: number): Promise<boolean> {
    try {
      return await this.unlessStalled(() => this.#closeCleanly(brokerEpoch));
    } catch (error) {
      this.#distrust();
      this.#options.report(
        `"${this.path}" was not closed cleanly: ${(error as Error).message}`,
      );
      return false;
    } finally {
      this.abandon();
    }
  }

  async #closeCleanly(brokerEpoch: number): Promise<boolean> {
    const { disk } = this.#options.host;
    await closeAll([...this.logs.values()]);
    await this.#writes.idle();
    for (const kind of CHECKPOINT_KINDS) await this.checkpoint(kind);
    if (this.#renewed.isAny) await this.#forgotten.run();
    this.state.assertOnline();
    // It was abandoned while its disk was stalled.
    if (this.#lock === null) return false;
    forgetKernelLife(disk, this.path);
    // Corruption has to be found again at the next start.
    const isSound = this.#isSound;
    if (isSound) await writeCleanShutdown(disk, this.path, { brokerEpoch });
    return isSound;
  }

  /** See `DirectoryWriter.unlessStalled`. */
  unlessStalled<T>(work: () => Promise<T>): Promise<T> {
    return this.writer?.unlessStalled(work) ?? work();
  }

  /** Lets go of everything and writes nothing, as after a failure. */
  abandon(): void {
    for (const { cancel, log } of this.#removals.values()) {
      cancel();
      log.abandon();
    }
    this.#removals.clear();
    for (const log of this.logs.values()) log.abandon();
    this.futures.abandon();
    this.writer?.detach();
    this.#lock?.release();
    this.#lock = null;
  }

  get #isSound(): boolean {
    return ![...this.logs.values()].some((log) => log.isCorrupt);
  }

  /** What the page cache shows proves nothing any more. */
  #distrust(): void {
    const { host, report } = this.#options;
    if (this.#lock !== null) distrustKernelLife(host.disk, this.path, report);
  }

  async #loadLogs(
    { wasKilled }: { readonly wasKilled: boolean },
  ): Promise<void> {
    const { host, report } = this.#options;
    const offsets = {
      recoveryPoint: this.#readCheckpoint("recoveryPoint"),
      logStart: this.#readCheckpoint("logStart"),
      highWatermark: this.#readCheckpoint("highWatermark"),
      cleaned: this.#readCheckpoint("cleaned"),
    };
    const configs = new Map<string, TopicConfig>();
    const configOf = (topic: string) => {
      const config = configs.get(topic) ?? this.#options.topicConfig(topic);
      configs.set(topic, config);
      return config;
    };
    let turnStartMs = host.clock.monotonicMs();
    const names = host.disk.list(this.path).filter((name) =>
      !isMetadataFolder(host.disk, this.path, name)
    );
    // After a kill a power cut could still undo the rename, of what is emptied now.
    const isAnyDeleted = names.some((name) => name.endsWith(DELETE_SUFFIX));
    if (isAnyDeleted) await host.disk.syncDirectory(this.path);
    const count = names.filter(parsePartitionName).length;
    for (const name of names) {
      const path = `${this.path}/${name}`;
      const partition = parsePartitionName(name);
      if (partition === null) {
        const retired = readRetired(host.disk, this.path, name);
        if (retired !== null) this.retired.add(retired);
        else if (name.endsWith(DELETE_SUFFIX)) host.disk.removeTree(path);
        this.futures.found(name, offsets.logStart);
        continue;
      }
      if (host.disk.stat(path)?.isDirectory !== true) continue;
      if (isRenewed(host.disk, path)) this.#renewed.add(name);
      this.#options.onLoading?.(this.path, this.logs.size, count);
      const log = loadLog(this.#environment(), {
        ...partition,
        place: { path },
        config: configOf(partition.topic),
        isClean: this.#wasClean,
        wasKilled,
        recoveryPoint: offsets.recoveryPoint.get(name) ?? 0,
        logStartOffset: offsets.logStart.get(name) ?? 0,
        isStartSaved: offsets.logStart.has(name),
        highWatermark: offsets.highWatermark.get(name) ?? null,
        cleanedOffset: offsets.cleaned.get(name) ?? null,
        report,
      });
      this.logs.set(name, log);
      // Recovery may read for long; others must have their turn.
      if (host.clock.monotonicMs() - turnStartMs > TURN_MS) {
        await sleep(host.clock, 0);
        turnStartMs = host.clock.monotonicMs();
      }
    }
    for (const known of Object.values(offsets)) {
      for (const name of known.keys()) {
        if (!this.logs.has(name)) this.#renewed.add(name);
      }
    }
    if (this.#renewed.isAny) await this.#forgotten.run();
  }

  #environment() {
    return {
      host: this.#options.host,
      pool: this.#options.pool,
      directory: this.state,
      turns: this.#turns,
      room: this.room,
      writer: this.writer,
      syncNames: async () => {
        if (this.#renewed.isAny) await this.#forgotten.run();
        await this.#names.run();
      },
      onStartMoved: () => {
        this.#starts.run().catch(() => {});
      },
      // Where many logs are looked through, many starts move at once.
      checkpoint: (kind: CheckpointKind) =>
        kind === "logStart" ? this.#starts.run() : this.checkpoint(kind),
    };
  }

  #readCheckpoint(kind: CheckpointKind): OffsetCheckpoint {
    try {
      return readOffsetCheckpoint(
        this.#options.host.disk,
        `${this.path}/${CHECKPOINT_FILES[kind]}`,
      );
    } catch (error) {
      if (!(error instanceof CorruptFileError)) throw error;
      // Lower offsets than the true ones only cost time.
      this.#options.report(`${error.message}; it is treated as empty`);
      return new Map();
    }
  }

  #offsets(kind: CheckpointKind): OffsetCheckpoint {
    const offsets: OffsetCheckpoint = new Map();
    for (const [name, log] of this.logs) {
      if (kind === "recoveryPoint") offsets.set(name, log.recoveryPoint);
      else if (kind === "highWatermark") offsets.set(name, log.highWatermark);
      else if (kind === "cleaned") {
        if (log.cleanedOffset !== null) offsets.set(name, log.cleanedOffset);
      } else if (
        log.mayHoldEarlier ||
        log.logStartOffset > log.segments.first.baseOffset
      ) offsets.set(name, log.logStartOffset);
    }
    return offsets;
  }

  async #forgetDeleted(): Promise<void> {
    const { disk } = this.#options.host;
    try {
      await this.#renewed.settle(async () => {
        for (const kind of FORGETFUL_KINDS) {
          const path = `${this.path}/${CHECKPOINT_FILES[kind]}`;
          if (disk.stat(path) !== null) await this.checkpoint(kind);
        }
      });
    } catch (error) {
      throw this.state.taken(error);
    }
  }

  /** One sync for all names that changed before it begins. */
  #syncNamesSoon(): void {
    if (this.#isSyncQueued) return;
    this.#isSyncQueued = true;
    void this.#writes.run(() => {
      this.#isSyncQueued = false;
      return this.#syncNames();
    });
  }

  async #syncNames(): Promise<void> {
    if (!this.state.isOnline) return;
    try {
      await this.#names.run();
    } catch (error) {
      this.state.taken(error);
    }
  }

  async #remove(log: PartitionLog): Promise<void> {
    const { clock, disk } = this.#options.host;
    const turn = new JobTurn(clock);
    log.abandon();
    if (!this.state.isOnline) return;
    try {
      await removeFolder(disk, log.place.path);
    } catch (error) {
      this.state.taken(error);
    }
    // Many removals may be queued behind this one.
    if (turn.isOver()) await turn.next();
  }
}

const CHECKPOINT_KINDS: readonly CheckpointKind[] = [
  "logStart",
  "recoveryPoint",
  "highWatermark",
];
/** Those that may speak of a deleted log. */
const FORGETFUL_KINDS: readonly CheckpointKind[] = [
  ...CHECKPOINT_KINDS,
  "cleaned",
];
/** How long startup may block the event loop at a time. */
const TURN_MS = 50;
/** Fsyncs that run side by side at a stop. */
const CLOSES_AT_ONCE = 32;

async function closeAll(logs: readonly PartitionLog[]): Promise<void> {
  const waiting = logs.values();
  const work = async () => {
    for (const log of waiting) await log.close();
  };
  await Promise.all(Array.from({ length: CLOSES_AT_ONCE }, work));
}
