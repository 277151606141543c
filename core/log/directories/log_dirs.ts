// All log directories of a broker, and the logs in them: looked up by topic and
// partition, created, deleted, checkpointed in the background, and closed.

import { openFilesLimit } from "../../platform/host/open_files_limit.ts";
import type { Logger } from "../../platform/logging/logger.ts";
import { race } from "../../platform/base/race.ts";
import { ConfigError } from "../../platform/config/config_error.ts";
import { dataDirectories } from "../../platform/config/broker/broker_checks.ts";
import {
  type BrokerConfig,
  brokerConfig,
} from "../../platform/config/broker/broker_config.ts";
import type { TopicConfig } from "../../platform/config/topic/topic_config.ts";
import { type Host, HostError, sleep } from "../../platform/host/host.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { LogCleaner } from "../compaction/log_cleaner.ts";
import { FilePool } from "../segment/file_pool.ts";
import {
  type CheckpointKind,
  LogDirectory,
  type LogDirectoryOptions,
  type NewLog,
} from "./log_directory.ts";
import type { RetiredLog } from "./retired_logs.ts";
import { LogMoves } from "./log_moves.ts";
import { logFilesMax } from "../segment/open_files.ts";
import { partitionName } from "../partition_files.ts";
import type { PartitionLog } from "../partition_log.ts";
import { Retention } from "../retention/retention.ts";
import { spareCoreCount } from "../../platform/host/threads.ts";
import { DirectWrites } from "../writer/direct_writes.ts";
import { RetentionDelays } from "./retention_delays.ts";
import {
  expireProducers,
  limitProducers,
} from "../producers/producer_expiry.ts";
import { isCordonedDirectory } from "../../platform/config/broker/cordoned_directories.ts";
import { folderNameProblem } from "./disk_probes.ts";

/** Replaces a `producer.id.expiration.check.interval.ms` below 1, which would keep the broker busy. */
const PRODUCER_CHECK_MS =
  brokerConfig.rows["producer.id.expiration.check.interval.ms"].default;
const PRODUCER_LIMIT_CHECK_MS = 10_000;
const SPACE_CHECK_MS = 1000;
const MANIFEST_INTERVAL_MS = 5000;

export interface LogDirsOptions {
  readonly host: Host;
  /** The broker's configuration: directories, checkpoint intervals, producer expiration. */
  readonly config: BrokerConfig;
  /** The broker's current configuration, for dynamic settings; `config` if omitted. */
  readonly currentConfig?: () => BrokerConfig;
  readonly brokerId: number;
  readonly clusterId: string;
  /** A topic's configuration, for the logs that are found. */
  readonly topicConfig: (topic: string) => TopicConfig;
  /** The id of an existing topic, base64url; decides which of two logs with the same name is current. */
  readonly topicId?: (topic: string) => string | undefined;
  readonly onLoading?: LogDirectoryOptions["onLoading"];
  /** Called with what recovery found and did, in one line each. */
  readonly report?: Logger;
  /** Called when a log has replaced another, in another directory. */
  readonly onLogMoved?: (log: PartitionLog) => void;
  /** Called once for each directory that fails. */
  readonly onDirectoryFailure?: (path: string, error: Error) => void;
  /** Called when a directory's disk has stalled, and when it responds again. */
  readonly onStallChanged?: () => void;
  /** Holds the segments' files open; a new pool if omitted. */
  readonly files?: FilePool;
}

/** A response that is sent from a replaced segment needs that file for a moment. */
const RESPONSES_IN_FLIGHT_MS = 500;

/** The message for a log that was set aside. */
function ofAnotherTopic(log: PartitionLog, path: string): string {
  return `The log of ${log.name} belongs to another topic of that name (id ` +
    `${log.topicId}), deleted earlier or from another cluster; it is kept in ` +
    `"${path}": remove it when its records are no longer needed`;
}

/** The logs of one broker. */
export class LogDirs {
  /** Compacts the logs that are configured for it. */
  readonly cleaner: LogCleaner;
  readonly #options: LogDirsOptions;
  readonly #directories: LogDirectory[] = [];
  readonly #logs = new Map<string, PartitionLog>();
  /** Names of logs in failed directories. */
  readonly #offline = new Set<string>();
  /** Those of them that are open but must not be used. */
  readonly #withheld = new Map<string, PartitionLog>();
  /** Whether a directory failed before its contents could be listed. */
  #hasUnreadDirectory = false;
  readonly retention: Retention;
  /** Moves logs between the directories. */
  readonly moves: LogMoves;
  readonly #delays: RetentionDelays;
  readonly #cancelTimers = new Map<string, () => void>();
  #retirementCount = 0;
  #isClosed = false;

  private constructor(options: LogDirsOptions) {
    this.#options = options;
    const { host } = options;
    this.#delays = new RetentionDelays({
      clock: host.clock,
      delayMs: () => this.#now["log.retention.change.delay.ms"],
      logs: this.#logs,
      report: options.report ?? (() => {}),
    });
    this.cleaner = new LogCleaner({
      host,
      config: options.currentConfig ?? (() => options.config),
      logs: () =>
        this.#logs.values().filter((log) => !this.#delays.holdsCompaction(log)),
      report: options.report ?? (() => {}),
    });
    this.retention = new Retention({
      clock: host.clock,
      logs: () => this.#logs.values(),
      report: options.report ?? (() => {}),
    });
    this.moves = new LogMoves({
      host,
      directories: this.#directories,
      logs: this.#logs,
      offline: this.#offline,
      bytesPerSecond: () =>
        (options.currentConfig?.() ?? options.config)[
          "replica.alter.log.dirs.io.max.bytes.per.second"
        ],
      isCordoned: (path) => this.isCordoned(path),
      onMoved: (log) => options.onLogMoved?.(log),
      report: options.report ?? (() => {}),
    });
    const pool = options.files ??
      new FilePool(host.disk, logFilesMax(openFilesLimit(host.disk), 0));
    for (const path of dataDirectories(options.config)) {
      this.#directories.push(
        new LogDirectory({
          host,
          pool,
          path,
          identity: options,
          topicConfig: options.topicConfig,
          report: options.report ?? (() => {}),
          onLoading: options.onLoading,
          onFailure: (failed, error) => this.#failed(failed, error),
          minFreeBytes: options.config["log.dirs.min.free.bytes"],
          brokerCount: options.config["brokers.per.machine"],
          stallTimeoutMs: () => this.#now["log.dir.stall.timeout.ms"],
          onStallChanged: () => options.onStallChanged?.(),
        }),
      );
    }
  }

  /**
   * Opens all directories, recovering what a crash left.
   *
   * @throws {ConfigError} If one belongs to another broker or cluster, or two hold the
   *   same partition.
   * @throws {HostError} `locked` if another process has one; any kind, if none can be
   * used.
   */
  static async open(options: LogDirsOptions): Promise<LogDirs> {
    const dirs = new LogDirs(options);
    try {
      for (const directory of dirs.#directories) await dirs.#open(directory);
      if (!dirs.#directories.some((directory) => directory.state.isOnline)) {
        throw dirs.#directories[0]?.state.failure ??
          new ConfigError("log.dirs names no directory", { key: "log.dirs" });
      }
      await dirs.moves.resume(dirs.#hasUnreadDirectory);
    } catch (error) {
      dirs.abandon();
      throw error;
    }
    for (const { writer } of dirs.#directories) {
      // Otherwise a checkpoint on an idle disk that hangs would block the others.
      if (dirs.#directories.length > 1) writer?.start();
      else if (writer) {
        const { clock, threads } = options.host;
        const brokerCount = options.config["brokers.per.machine"];
        writer.directWrites = new DirectWrites(
          clock,
          threads?.preemptedMs,
          // A single broker keeps large appends on the writer thread even on one core, so that a hung disk does not pause it.
          brokerCount === 1 || spareCoreCount(threads, brokerCount) > 0,
        );
      }
    }
    dirs.#checkFreeSpace();
    dirs.#startTimers();
    dirs.cleaner.start();
    return dirs;
  }

  get directories(): readonly LogDirectory[] {
    return this.#directories;
  }

  /** Whether all directories were closed cleanly before this start. */
  get wasClean(): boolean {
    return this.#directories.every((directory) => directory.wasClean);
  }

  /** Whether some directory is at `log.dirs.min.free.bytes`. */
  get isAnyFull(): boolean {
    return this.#directories.some(({ state, freeSpace }) =>
      state.isOnline && freeSpace.isLow
    );
  }

  /** Whether `cordoned.log.dirs` keeps new logs out of a directory. */
  isCordoned(path: string): boolean {
    return isCordonedDirectory(this.#now["cordoned.log.dirs"], path);
  }

  /** Whether the file system of some directory ignores case, as macOS does by default. */
  get ignoresCase(): boolean {
    return this.#directories.some((directory) => directory.ignoresCase);
  }

  /** Why some directory cannot hold the logs of a new topic; `null` if all can. */
  topicNameProblem(topic: string): string | null {
    const { disk } = this.#options.host;
    return this.#directories.filter(({ state }) => state.isOnline)
      .map(({ path }) => folderNameProblem(disk, path, topic))
      .find((problem) => problem !== null) ?? null;
  }

  log(topic: string, partition: number): PartitionLog | undefined {
    return this.#logs.get(partitionName(topic, partition));
  }

  /**
   * Completes an erasure: durably removes the replaced segments of its logs, and the other files
   * that may have their records. Logs in the trash, and those that are set aside, stay.
   *
   * @throws {KafkaError} KAFKA_STORAGE_ERROR.
   */
  async removeErased(
    topic: string,
    logs: readonly PartitionLog[],
  ): Promise<void> {
    await sleep(this.#options.host.clock, RESPONSES_IN_FLIGHT_MS);
    for (const log of logs) await log.unlinkReplaced();
    for (const directory of this.#directories) {
      if (directory.state.isOnline) await directory.removeCopies(topic);
    }
    // A directory that has failed meanwhile keeps its journal.
    const failed = logs.find(({ isOnline }) => !isOnline);
    if (failed === undefined) return;
    throw new KafkaError(
      "KAFKA_STORAGE_ERROR",
      `Log directory "${failed.directoryPath}" is offline.`,
    );
  }

  /** Gives a log a new configuration, and acts on it now if its own timer would fire much later. */
  configure(log: PartitionLog, config: TopicConfig): void {
    this.#applyConfig(log, this.#delays.admit(log, config));
  }

  #applyConfig(log: PartitionLog, config: TopicConfig): void {
    const before = log.config;
    log.updateConfig(config);
    const isChanged = (key: keyof TopicConfig) =>
      String(before[key]) !== String(config[key]);
    const isCompacted = config["cleanup.policy"].includes("compact");
    if (isCompacted && CLEANER_KEYS.some(isChanged)) this.cleaner.reconfigure();
    if (isCompacted && !this.#options.config["log.cleaner.enable"]) return;
    if (RETENTION_KEYS.some(isChanged)) this.retention.checkSoon(log);
  }

  /** Acts on a changed broker configuration now, if its own timer would fire much later. */
  reconfigure(): void {
    void this.#expireProducers();
    this.cleaner.reconfigure();
  }

  /** All logs of directories that are online. */
  logs(): IterableIterator<PartitionLog> {
    return this.#logs.values();
  }

  /** Whether a partition's log is in a failed directory. */
  isOffline(topic: string, partition: number): boolean {
    return this.#offline.size > 0 &&
      this.#offline.has(partitionName(topic, partition));
  }

  /**
   * Creates the log of a new partition, in the directory that has the fewest, if possible
   * one that is not cordoned, hanging or full.
   *
   * @param options `isNew: false` for a partition that may have had a log before: it may
   * be in a directory that cannot be read.
   * @throws {KafkaError} KAFKA_STORAGE_ERROR if the disk failed, no directory is online,
   * or the log is in one that has failed.
   */
  createLog(
    { isNew = true, ...options }: NewLog & { readonly isNew?: boolean },
  ): PartitionLog {
    const name = partitionName(options.topic, options.partition);
    if (!isNew && this.#hasUnreadDirectory) this.#offline.add(name);
    if (this.#offline.has(name)) {
      throw new KafkaError(
        "KAFKA_STORAGE_ERROR",
        `The log of ${name} is in a directory that has failed.`,
      );
    }
    if (this.#logs.has(name)) {
      throw new KafkaError(
        "UNKNOWN_SERVER_ERROR",
        `There is a log of ${name} already.`,
      );
    }
    const online = this.#directories.filter((each) => each.state.isOnline);
    if (online.length === 0 || this.#isClosed) {
      throw new KafkaError(
        "KAFKA_STORAGE_ERROR",
        "No log directory is online.",
      );
    }
    const uncordoned = online.filter(({ path }) => !this.isCordoned(path));
    // A replica that is already assigned to this broker needs a log in any case.
    const allowed = uncordoned.length > 0 ? uncordoned : online;
    const responding = allowed.filter(({ writer }) => !writer?.isStalled);
    const usable = responding.filter(({ freeSpace }) => !freeSpace.isLow);
    const candidates = [usable, responding].find((each) => each.length > 0) ??
      allowed;
    const directory = this.moves.wantedFor(options) ??
      candidates.reduce((fewest, each) =>
        each.logs.size < fewest.logs.size ? each : fewest
      );
    const log = directory.create(options);
    this.#logs.set(name, log);
    return log;
  }

  /**
   * Deletes a partition's log; a missing log is fine.
   *
   * @throws {KafkaError} KAFKA_STORAGE_ERROR.
   */
  deleteLog(topic: string, partition: number): void {
    const name = partitionName(topic, partition);
    // A log in a failed directory is left to the operator who repairs it.
    this.#offline.delete(name);
    const log = this.#logs.get(name) ?? this.#withheld.get(name);
    this.#withheld.delete(name);
    this.moves.deleted(name);
    if (log === undefined) return;
    this.#directoryOf(log).removals.delete(log);
    this.#logs.delete(name);
  }

  /**
   * Takes a partition's log out of use, and leaves it on the disk under another name.
   *
   * @returns Its new path.
   * @throws {KafkaError} KAFKA_STORAGE_ERROR.
   */
  setAside(log: PartitionLog): string {
    this.moves.deleted(log.name);
    const path = this.#directoryOf(log).removals.setAside(log);
    this.#logs.delete(log.name);
    if (this.#withheld.delete(log.name)) this.#offline.delete(log.name);
    return path;
  }

  /**
   * Sets a partition's log aside so that it can be restored; a missing log is fine.
   *
   * @throws {KafkaError} KAFKA_STORAGE_ERROR.
   */
  retire(topic: string, partition: number): void {
    const name = partitionName(topic, partition);
    const log = this.#logs.get(name);
    if (log === undefined) {
      const corrupt = this.#withheld.get(name);
      if (corrupt !== undefined) this.setAside(corrupt);
      return this.deleteLog(topic, partition);
    }
    this.moves.deleted(name);
    this.#retirementCount++;
    this.#directoryOf(log).removals.retire(log);
    this.#logs.delete(name);
  }

  /** Logs that are set aside or in the trash, in directories that are online. */
  retired(): RetiredLog[] {
    return this.#directories.filter(({ state }) => state.isOnline)
      .flatMap(({ removals }) => [...removals.retired]);
  }

  /** Whether `retired` still includes a log. */
  isRetired(log: RetiredLog): boolean {
    const { state, removals: { retired } } = this.#directoryOf(log);
    return state.isOnline && retired.has(log);
  }

  /** Grows whenever `retired` gains a log. */
  get retirementCount(): number {
    return this.#retirementCount;
  }

  /** Puts a retired log back into service. @throws {KafkaError} KAFKA_STORAGE_ERROR. */
  restore(retired: RetiredLog, wanted: NewLog): PartitionLog {
    const log = this.#directoryOf(retired).restore(retired, wanted);
    this.#logs.set(log.name, log);
    return log;
  }

  /** Treats a log as if its directory had failed, until it is set aside. */
  withhold(log: PartitionLog): void {
    this.moves.cancel(log.name);
    this.#logs.delete(log.name);
    this.#offline.add(log.name);
    this.#withheld.set(log.name, log);
  }

  /** The log of a partition that is withheld. */
  withheld(topic: string, partition: number): PartitionLog | undefined {
    return this.#withheld.get(partitionName(topic, partition));
  }

  /** Writes one checkpoint of every directory; one that fails goes offline. */
  async checkpoint(kind: CheckpointKind): Promise<void> {
    await Promise.all(
      this.#directories.filter((each) => each.state.isOnline)
        .map((each) => each.checkpoints.write(kind).catch(() => {})),
    );
  }

  /**
   * Shuts down cleanly: syncs everything, and marks the shutdown as clean.
   *
   * @returns False if a directory has to be recovered at the next start.
   */
  async close(
    { brokerEpoch = -1 }: { readonly brokerEpoch?: number } = {},
  ): Promise<boolean> {
    if (this.#isClosed) return true;
    this.#isClosed = true;
    this.#stopTimers();
    const stopped = this.cleaner.stop().then(() => this.moves.stop());
    // Either may be waiting for a stalled disk.
    await race(
      this.#directories.map((each) => each.unlessStalled(() => stopped)),
    ).catch((error) => {
      if (!(error instanceof HostError)) throw error;
      void this.moves.stop();
    });
    const results = await Promise.all(
      this.#directories.map((each) => each.close(brokerEpoch)),
    );
    return results.every((isClean) => isClean);
  }

  /** Releases everything and writes nothing: the next start recovers. */
  abandon(): void {
    this.#isClosed = true;
    this.#stopTimers();
    void this.cleaner.stop();
    void this.moves.stop();
    for (const directory of this.#directories) directory.abandon();
  }

  async #open(directory: LogDirectory): Promise<void> {
    try {
      await directory.open();
    } catch (error) {
      // A held lock is an operator error, not a disk failure.
      if (!(error instanceof HostError) || error.kind === "locked") throw error;
      this.#hasUnreadDirectory = true;
      directory.state.fail(error);
      return;
    }
    for (const log of directory.logs.values()) this.#found(directory, log);
  }

  /** A repaired directory may hold a log that was meanwhile deleted, and recreated elsewhere. */
  #found(directory: LogDirectory, log: PartitionLog): void {
    const other = this.#logs.get(log.name);
    if (other === undefined) {
      this.#logs.set(log.name, log);
      return;
    }
    const topicId = this.#options.topicId?.(log.topic);
    const outdated = [other, log].find((each) =>
      each.topicId !== null && each.topicId !== topicId
    );
    if (topicId === undefined || outdated === undefined) {
      throw new ConfigError(
        `${log.name} is both in "${other.directoryPath}" and in "${directory.path}"; move one of them away`,
        { key: "log.dirs" },
      );
    }
    const path = this.#directoryOf(outdated).removals.setAside(outdated);
    this.#options.report?.(ofAnotherTopic(outdated, path));
    this.#logs.set(log.name, outdated === log ? other : log);
  }

  #directoryOf(log: { readonly directoryPath: string }): LogDirectory {
    return this.#directories.find(({ path }) => path === log.directoryPath)!;
  }

  #failed(path: string, error: Error): void {
    const failed = this.#directories.find((each) => each.path === path);
    if (failed !== undefined) this.moves.directoryFailed(failed);
    for (const [name, log] of this.#logs) {
      if (log.directoryPath !== path) continue;
      this.#logs.delete(name);
      this.#offline.add(name);
    }
    this.#options.onDirectoryFailure?.(path, error);
  }

  #checkFreeSpace(): void {
    for (const { state, freeSpace } of this.#directories) {
      if (state.isOnline) freeSpace.look();
    }
  }

  #startTimers(): void {
    const { config } = this.#options;
    const checkpoint = (kind: CheckpointKind, key: CheckpointIntervalKey) =>
      this.#every(key, config[key], () => this.checkpoint(kind));
    this.#every(
      "retention of plain logs",
      config["log.retention.check.interval.ms"],
      () => this.retention.check("plain"),
      config["log.initial.task.delay.ms"],
    );
    // Retention of compacted logs is part of cleaning, and runs at the cleaner's backoff
    // interval.
    if (config["log.cleaner.enable"]) {
      this.#every(
        "retention of compacted logs",
        () => this.#now["log.cleaner.backoff.ms"],
        () => this.retention.check("compacted"),
      );
    }
    checkpoint("recoveryPoint", "log.flush.offset.checkpoint.interval.ms");
    checkpoint("logStart", "log.flush.start.offset.checkpoint.interval.ms");
    checkpoint(
      "highWatermark",
      "replica.high.watermark.checkpoint.interval.ms",
    );
    for (const { path, manifest } of this.#directories) {
      this.#every(
        `manifest of ${path}`,
        MANIFEST_INTERVAL_MS,
        () => manifest.trySave(),
      );
    }
    this.#every("freeSpace", SPACE_CHECK_MS, () => {
      this.#checkFreeSpace();
      for (const [log, config] of this.#delays.takeDue()) {
        this.#applyConfig(log, config);
      }
      void this.retention.trimIfDue();
      return Promise.resolve();
    });
    const { host: { clock }, report = () => {} } = this.#options;
    const checkMs = this.#now["producer.id.expiration.check.interval.ms"];
    this.#every(
      "producers",
      checkMs > 0 ? checkMs : PRODUCER_CHECK_MS,
      () => this.#expireProducers(),
    );
    this.#every(
      "producer limit",
      PRODUCER_LIMIT_CHECK_MS,
      () =>
        limitProducers(
          clock,
          [...this.#logs.values()],
          this.#now["producer.id.max.count"],
          report,
        ),
    );
  }

  /** The broker's current configuration. */
  get #now(): BrokerConfig {
    const { config, currentConfig } = this.#options;
    return currentConfig?.() ?? config;
  }

  #expireProducers(): Promise<void> {
    return expireProducers(
      this.#options.host.clock,
      [...this.#logs.values()],
      this.#now["producer.id.expiration.ms"],
    );
  }

  #every(
    name: string,
    intervalMs: number | (() => number),
    run: () => Promise<void>,
    firstMs?: number,
  ): void {
    const { clock } = this.#options.host;
    const nextMs = typeof intervalMs === "number"
      ? () => intervalMs
      : intervalMs;
    const wait = (delayMs: number) => {
      const cancel = clock.after(Math.max(1, delayMs), async () => {
        await run();
        if (!this.#isClosed) wait(nextMs());
      });
      this.#cancelTimers.set(name, cancel);
    };
    wait(firstMs ?? nextMs());
  }

  #stopTimers(): void {
    this.retention.stop();
    for (const cancel of this.#cancelTimers.values()) cancel();
    this.#cancelTimers.clear();
  }
}

/** Topic settings that decide which segments are deleted. */
const RETENTION_KEYS = [
  "cleanup.policy",
  "retention.bytes",
  "retention.ms",
] as const;

/** Topic settings that decide when a log is dirty enough. */
const CLEANER_KEYS = [
  "cleanup.policy",
  "delete.retention.ms",
  "max.compaction.lag.ms",
  "min.cleanable.dirty.ratio",
  "min.compaction.lag.ms",
] as const;

type CheckpointIntervalKey =
  | "log.flush.offset.checkpoint.interval.ms"
  | "log.flush.start.offset.checkpoint.interval.ms"
  | "replica.high.watermark.checkpoint.interval.ms";
