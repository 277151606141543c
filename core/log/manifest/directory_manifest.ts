// Keeps the manifest of one log directory current. It may list less than the directory
// holds, but never more: additions are saved in the background, and retention, truncation
// and compaction save it before they change a file. Appends never write it.

import type { Logger } from "../../platform/logging/logger.ts";
import type { Serial } from "../../platform/base/serial.ts";
import type { Host } from "../../platform/host/host.ts";
import type { LogDirectoryState } from "../directories/log_directory_state.ts";
import { removeIfThere } from "../directories/log_removals.ts";
import { finalSync } from "../../platform/host/final_sync.ts";
import type { PartitionLog } from "../partition_log.ts";
import { replaceFile } from "../../platform/host/replace_file.ts";
import { SharedSync } from "../shared_sync.ts";
import {
  encodeManifest,
  MANIFEST,
  type Manifest,
  type ManifestEntry,
  readManifest,
} from "./manifest_file.ts";

interface DirectoryManifestOptions {
  readonly host: Host;
  readonly path: string;
  readonly state: LogDirectoryState;
  /** Orders the directory's background writes. */
  readonly writes: Serial;
  readonly logs: ReadonlyMap<string, PartitionLog>;
  readonly report: Logger;
  /** Whether this process holds the directory's lock. */
  isOpen(): boolean;
}

export class DirectoryManifest {
  /** The topic ids of listed logs whose folder was gone at this start, by name. They stay listed until this is cleared. */
  readonly absent = new Map<string, string | null>();
  readonly #options: DirectoryManifestOptions;
  readonly #path: string;
  readonly #saves = new SharedSync(() => this.#inOrder(() => this.#write()));
  /** The file's content; `null` if there is no file. */
  #saved: Manifest | null = null;
  #wasKnown = false;

  constructor(options: DirectoryManifestOptions) {
    this.#options = options;
    this.#path = `${options.path}/${MANIFEST}`;
  }

  /** Whether this start found a manifest that it could use. */
  get wasKnown(): boolean {
    return this.#wasKnown;
  }

  /** Returns what the directory should hold: nothing, if that is unknown. @throws {HostError} */
  async load({ isStale }: { readonly isStale: boolean }): Promise<Manifest> {
    const { host, path, report } = this.#options;
    // Beside the next checkpoints, it would look current.
    if (isStale) await this.#remove();
    this.#saved = readManifest(host.disk, path, report);
    this.#wasKnown = this.#saved !== null;
    return this.#saved ?? new Map();
  }

  /** Durably writes the manifest, if it has changed. @throws {KafkaError} KAFKA_STORAGE_ERROR. */
  save(): Promise<void> {
    return this.#saves.run();
  }

  /** As `save`, even if no entry has changed. */
  rewrite(): Promise<void> {
    return this.#inOrder(() => this.#write({ isForced: true }));
  }

  /** Saves additions. A full disk keeps the previous manifest, and a failed disk goes offline. */
  trySave(): Promise<void> {
    return this.save().catch(() => {});
  }

  /**
   * Saves removals that must go ahead on a full disk too. The manifest is then deleted until
   * there is space for it.
   *
   * @throws {KafkaError} KAFKA_STORAGE_ERROR.
   */
  async saveOrRemove(): Promise<void> {
    if (this.#saved === null && !this.#saves.isRunning) return;
    await this.save().catch(() => this.#inOrder(() => this.#remove()));
  }

  #inOrder(change: () => Promise<void>): Promise<void> {
    const { writes, state, isOpen } = this.#options;
    return writes.run(async () => {
      state.assertOnline();
      try {
        if (isOpen()) await change();
      } catch (error) {
        throw state.toStorageError(error);
      }
    });
  }

  async #write({ isForced = false } = {}): Promise<void> {
    const { host, logs } = this.#options;
    const manifest = new Map<string, ManifestEntry>();
    for (const [name, topicId] of this.absent) manifest.set(name, { topicId });
    for (const [name, log] of logs) manifest.set(name, log.integrity.entry());
    if (isForced || this.#saved === null || !isSame(this.#saved, manifest)) {
      await replaceFile(host.disk, this.#path, encodeManifest(manifest));
    }
    this.#saved = manifest;
  }

  async #remove(): Promise<void> {
    const { host: { disk }, path } = this.#options;
    removeIfThere(disk, this.#path);
    this.#saved = null;
    await finalSync(() => disk.syncDirectory(path));
  }
}

function isSame(a: Manifest, b: Manifest): boolean {
  return a.size === b.size &&
    a.entries().every(([name, entry]) =>
      entry === b.get(name) ||
      JSON.stringify(entry) === JSON.stringify(b.get(name))
    );
}
