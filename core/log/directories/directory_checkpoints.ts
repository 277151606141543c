// The offset checkpoint files of one log directory. Entries of a removed log are dropped
// from them before another log of the same name may rely on them.

import { bytesEqual } from "../../platform/base/bytes.ts";
import { Serial } from "../../platform/base/serial.ts";
import type { Host } from "../../platform/host/host.ts";
import {
  formatOffsetCheckpoint,
  type OffsetCheckpoint,
  readOffsetCheckpoint,
} from "../checkpoint_file.ts";
import { CHECKPOINT_FILES, type CheckpointKind } from "./checkpoint_kinds.ts";
import { CorruptFileError } from "../corrupt_file_error.ts";
import { LogDirectoryState } from "./log_directory_state.ts";
import { defersOnlyRedundant } from "../journal/journal_rules.ts";
import type { PartitionLog } from "../partition_log.ts";
import { replaceFile } from "../../platform/host/replace_file.ts";
import { RecreatedLogs } from "./recreated_logs.ts";
import { SharedSync } from "../shared_sync.ts";
import type { Logger } from "../../platform/logging/logger.ts";
import type { DirectoryManifest } from "../manifest/directory_manifest.ts";
import { MARKED_KINDS } from "../manifest/manifest_file.ts";

/** The files that may have an entry for a deleted log. */
const FORGETFUL_KINDS: readonly CheckpointKind[] = [
  ...MARKED_KINDS,
  "cleaned",
];

interface DirectoryCheckpointsOptions {
  readonly host: Host;
  readonly path: string;
  readonly state: LogDirectoryState;
  /** Orders the directory's background writes. */
  readonly writes: Serial;
  readonly logs: ReadonlyMap<string, PartitionLog>;
  readonly manifest: DirectoryManifest;
  readonly report: Logger;
}

export class DirectoryCheckpoints {
  /** Names whose entries may describe an earlier log. */
  readonly recreated: RecreatedLogs;
  /** Writes the log start offsets and the manifest, once for all callers that wait. */
  readonly starts = new SharedSync(async () => {
    await this.#options.manifest.saveOrRemove();
    await this.write("logStart");
  });
  /** Drops the entries of `recreated`, once for all callers that wait. */
  readonly staleEntries = new SharedSync(() => this.#forgetDeleted());
  readonly #options: DirectoryCheckpointsOptions;
  readonly #written = new Map<CheckpointKind, Uint8Array>();

  constructor(options: DirectoryCheckpointsOptions) {
    this.#options = options;
    this.recreated = new RecreatedLogs(
      options.host.disk,
      (name) => options.logs.get(name)?.place.path,
    );
  }

  /** Writes what a clean shutdown needs. */
  async writeAll(): Promise<void> {
    for (const kind of MARKED_KINDS) await this.write(kind);
    if (this.recreated.isAny) await this.staleEntries.run();
    await this.#options.manifest.trySave();
  }

  /**
   * Writes a checkpoint of all logs, if it has changed.
   *
   * @throws {KafkaError} KAFKA_STORAGE_ERROR.
   */
  write(kind: CheckpointKind): Promise<void> {
    return this.#options.writes.run(async () => {
      this.#options.state.assertOnline();
      const bytes = formatOffsetCheckpoint(this.#offsets(kind), {
        isMarked: MARKED_KINDS.includes(kind),
      });
      const before = this.#written.get(kind);
      if (before !== undefined && bytesEqual(before, bytes)) return;
      try {
        await replaceFile(
          this.#options.host.disk,
          `${this.#options.path}/${CHECKPOINT_FILES[kind]}`,
          bytes,
        );
      } catch (error) {
        throw this.#options.state.toStorageError(error);
      }
      this.#written.set(kind, bytes);
    });
  }

  read(kind: CheckpointKind): OffsetCheckpoint {
    try {
      return readOffsetCheckpoint(
        this.#options.host.disk,
        `${this.#options.path}/${CHECKPOINT_FILES[kind]}`,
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
    for (const [name, log] of this.#options.logs) {
      if (kind === "recoveryPoint") offsets.set(name, log.recoveryPoint);
      else if (kind === "highWatermark") {
        offsets.set(name, highWatermarkToSave(log));
      } else if (kind === "cleaned") {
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
      await this.recreated.settle(async () => {
        for (const kind of FORGETFUL_KINDS) {
          const path = `${this.#options.path}/${CHECKPOINT_FILES[kind]}`;
          if (disk.stat(path) !== null) await this.write(kind);
        }
        await this.#options.manifest.saveOrRemove();
      });
    } catch (error) {
      throw this.#options.state.toStorageError(error);
    }
  }
}

/** A start reports a log that ends below this offset. */
function highWatermarkToSave(log: PartitionLog): number {
  return defersOnlyRedundant(log.topic, log.config)
    ? Math.min(log.highWatermark, log.durableEnd.offset)
    : log.highWatermark;
}
