// Takes logs of one log directory out of service: deleted, set aside, or retired so that
// they can be restored. It owns the retired logs.

import { ERROR, type Logger } from "../../platform/logging/logger.ts";
import { Serial } from "../../platform/base/serial.ts";
import { noteFileChange } from "../../platform/host/file_changes.ts";
import { type Disk, type Host, HostError } from "../../platform/host/host.ts";
import { JobTurn } from "../../platform/host/turns.ts";
import type { Place } from "../segment/file_pool.ts";
import { removeFolder } from "./remove_folder.ts";
import { LogDirectoryState } from "./log_directory_state.ts";
import { deletedName, strayName } from "../partition_files.ts";
import type { PartitionLog } from "../partition_log.ts";
import {
  markRetired,
  readUnmarked,
  RETIRED_FILE,
  type RetiredLog,
  retiredName,
  syncRetired,
  type UnmarkedLog,
} from "./retired_logs.ts";
import { assert } from "../../platform/base/assert.ts";
import type { DelayedRemovals } from "./delayed_removals.ts";

interface LogRemovalsOptions {
  readonly host: Host;
  readonly path: string;
  readonly state: LogDirectoryState;
  /** Orders the directory's background writes. */
  readonly writes: Serial;
  readonly delayed: DelayedRemovals;
  readonly report: Logger;
  /** Whether this process holds the directory's lock. */
  isOpen(): boolean;
  /** Called when a log's folder no longer has its name. */
  onRemoved(log: PartitionLog): void;
  syncNamesSoon(): void;
}

export function removeIfThere(disk: Disk, path: string): void {
  if (disk.stat(path) !== null) disk.remove(path);
}

export class LogRemovals {
  /** Logs that are set aside or in the trash. */
  readonly retired = new Set<RetiredLog>();
  /** Logs whose files stay open for `file.delete.delay.ms`, by their place. */
  readonly #removals = new Map<Place, { log: PartitionLog; cancel(): void }>();
  readonly #unmarked: UnmarkedLog[] = [];
  readonly #options: LogRemovalsOptions;

  constructor(options: LogRemovalsOptions) {
    this.#options = options;
  }

  /** The retired logs that the start found without `kq-retired`, as long as their folders exist. */
  get unmarked(): UnmarkedLog[] {
    return this.#unmarked.filter(({ path }) => {
      try {
        return this.#options.host.disk.stat(path) !== null;
      } catch (error) {
        if (!(error instanceof HostError)) throw error;
        return true;
      }
    });
  }

  /** Reports an entry of the directory if it is a retired log without `kq-retired`. */
  noteIfUnmarked(name: string): void {
    const { host, path, report } = this.#options;
    const log = readUnmarked(host.disk, path, name);
    if (log === null) return;
    this.#unmarked.push(log);
    report(
      `The log that is set aside in "${log.path}" cannot be restored automatically: its ${RETIRED_FILE} file is missing or incomplete. ` +
        "Read its records with kq log dump, or preview their deletion with kq log purge TOPIC --dry-run",
      ERROR,
    );
  }

  /** Closes the files that are still open, and removes nothing. */
  abandon(): void {
    for (const { cancel, log } of this.#removals.values()) {
      cancel();
      log.abandon();
    }
    this.#removals.clear();
  }

  /**
   * Deletes a log: its folder is renamed now, and removed when its topic's
   * `file.delete.delay.ms` has passed, or the disk is tight.
   *
   * @throws {KafkaError} KAFKA_STORAGE_ERROR.
   */
  delete(log: PartitionLog): void {
    this.#rename(log, deletedName);
    this.#releaseLater(log, () => false);
  }

  /**
   * Sets aside a log that belongs to no topic of the cluster: its folder is renamed,
   * and stays until an operator removes it.
   *
   * @returns Its new path.
   * @throws {KafkaError} KAFKA_STORAGE_ERROR.
   */
  setAside(log: PartitionLog): string {
    this.#rename(log, strayName);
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
    // Marked first: after a kill in between, a stray folder without its facts could not be restored.
    const retired = markRetired(disk, log, clock.wallMs());
    this.#rename(log, retiredName);
    this.retired.add(retired);
    this.#releaseLater(log, () => this.retired.has(retired));
  }

  /** Closes a log's files after their delay, and removes its folder unless it is kept. */
  #releaseLater(log: PartitionLog, isKept: () => boolean): void {
    const { delayed, writes } = this.#options;
    const delayMs = log.config["file.delete.delay.ms"];
    const cancel = delayed.after(delayMs, async () => {
      this.#removals.delete(log.place);
      if (isKept()) log.abandon();
      else await writes.run(() => this.#remove(log));
    });
    this.#removals.set(log.place, { log, cancel });
  }

  /** Removes the deleted logs of a topic that only wait for `file.delete.delay.ms`, such as a reassigned replica's. */
  async removeDeleted(topic: string): Promise<void> {
    const kept = new Set(this.retired.values().map(({ place }) => place));
    for (const [place, { log, cancel }] of [...this.#removals]) {
      if (log.topic !== topic || kept.has(place)) continue;
      cancel();
      if (!this.#removals.delete(place)) continue;
      await this.#options.writes.run(() => this.#remove(log));
    }
    // A removal whose delay has just ended may be in progress.
    await this.#options.writes.run(() => Promise.resolve());
  }

  /** Moves a log that is set aside to the trash. @throws {KafkaError} KAFKA_STORAGE_ERROR. */
  async moveToTrash(retired: RetiredLog): Promise<void> {
    const { host } = this.#options;
    await syncRetired(host.disk, retired.place.path);
    if (!this.retired.has(retired) || !this.#options.isOpen()) return;
    const name = deletedName(retired, host.randomBytes(16).toHex());
    const path = `${this.#options.path}/${name}`;
    this.#options.state.guard(() => host.disk.rename(retired.place.path, path));
    retired.place.path = path;
    noteFileChange();
    this.#options.syncNamesSoon();
  }

  /**
   * Permanently deletes a retired log.
   *
   * @param isUrgent Does not wait for `file.delete.delay.ms`.
   * @throws {KafkaError} KAFKA_STORAGE_ERROR.
   */
  async discard(retired: RetiredLog, isUrgent: boolean): Promise<void> {
    const { disk } = this.#options.host;
    if (!this.#options.isOpen() || !this.retired.delete(retired)) return;
    const { path } = retired.place;
    this.#options.state.guard(() =>
      removeIfThere(disk, `${path}/${RETIRED_FILE}`)
    );
    if (this.#removals.has(retired.place) && !isUrgent) return;
    this.closeRetired(retired);
    await this.#options.writes.run(() => removeFolder(disk, path)).catch(
      (error) => {
        throw this.#options.state.toStorageError(error);
      },
    );
  }

  closeRetired({ place }: RetiredLog): void {
    const removal = this.#removals.get(place);
    removal?.cancel();
    removal?.log.abandon();
    this.#removals.delete(place);
  }

  /** Renames a log's folder, and forgets the log. */
  #rename(log: PartitionLog, nameOf: typeof deletedName): void {
    const { host } = this.#options;
    const unique = host.randomBytes(16).toHex();
    assert(!log.isDeleted, "A log is deleted or set aside only once");
    const path = `${this.#options.path}/${nameOf(log, unique)}`;
    this.#options.state.guard(() => host.disk.rename(log.place.path, path));
    log.place.path = path;
    noteFileChange();
    log.markDeleted(nameOf !== deletedName);
    this.#options.onRemoved(log);
  }

  async #remove(log: PartitionLog): Promise<void> {
    const { clock, disk } = this.#options.host;
    assert(log.isDeleted, "Only the folder of a deleted log is removed");
    const turn = new JobTurn(clock);
    log.abandon();
    if (!this.#options.state.isOnline) return;
    try {
      await removeFolder(disk, log.place.path);
    } catch (error) {
      this.#options.state.toStorageError(error);
    }
    // Many removals may be queued behind this one.
    if (turn.isOver()) await turn.next();
  }
}
