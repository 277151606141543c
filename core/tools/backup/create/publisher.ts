// Writes the checkpoints and manifests of one run, safely beside other runs and pruning.
//
// A run depends on an anchor: the document that keeps its packs from being pruned. After
// every write it checks that its anchor still exists. Pruning deletes documents first, and
// only then lists the remaining ones to see which packs are in use. So either pruning sees
// the new document, or the run sees that its anchor is gone and starts again.

import { encodeHex } from "../../../platform/base/bytes.ts";
import { HOUR_MS } from "../../../platform/base/units.ts";
import type { ClientHost } from "../../../platform/host/host.ts";
import { CorruptBackupError, RetryError } from "../errors.ts";
import {
  backupId,
  type BackupState,
  type Manifest,
  numberedName,
  timeOfId,
} from "../format/manifest.ts";
import {
  CHECKPOINTS,
  MANIFESTS,
  type Repository,
} from "../format/repository.ts";
import { PackWriter } from "./pack_writer.ts";

/** Pruning deletes a checkpoint after a day. */
const RENEW_AFTER_MS = HOUR_MS;

export class Publisher {
  readonly packs: PackWriter;
  /** Set once the anchor is gone. The run must then be discarded. */
  isOrphaned = false;
  readonly #host: ClientHost;
  readonly #repository: Repository;
  readonly #runId: string;
  #anchor: string | null = null;
  /** Documents whose write failed, but may have taken effect. */
  readonly #unconfirmed = new Set<string>();
  #checkpoint: { readonly key: string; readonly timeMs: number } | null = null;
  #checkpointCount = 0;
  #newestMs = 0;

  constructor(host: ClientHost, repository: Repository) {
    this.#host = host;
    this.#repository = repository;
    this.#runId = encodeHex(host.randomBytes(12));
    this.packs = new PackWriter(repository, this.#runId);
  }

  /**
   * Reads the state to continue from: the newest intact backup, or a newer checkpoint.
   *
   * @param isFull The run uses no earlier data, so it needs no anchor.
   */
  async readBase(
    isFull: boolean,
    warn: (message: string) => void,
  ): Promise<BackupState | null> {
    const repository = this.#repository;
    const checkpoints = await repository.listCheckpoints();
    const ids = await repository.listBackups();
    if (ids.length > 0) this.#newestMs = timeOfId(ids.at(-1)!)!;
    let base: BackupState | null = null;
    /** Returns false if the document is corrupt. */
    const consider = async (key: string) => {
      try {
        const state = await repository.readDocument(key);
        if (state === null || state.timeMs <= (base?.timeMs ?? -1)) return true;
        base = state;
        if (!isFull) this.#anchor = key;
        return true;
      } catch (error) {
        if (!(error instanceof CorruptBackupError)) throw error;
        if (key.startsWith(MANIFESTS)) {
          warn(`${error.problem}, so the new backup does not build on it`);
        }
        return false;
      }
    };
    for (const id of ids.toReversed()) {
      if (await consider(MANIFESTS + id)) break;
    }
    for (const name of checkpoints) await consider(CHECKPOINTS + name);
    return base;
  }

  /** Whether packs may be uploaded: a recent checkpoint of this run protects them. */
  get hasCheckpoint(): boolean {
    return this.#checkpoint !== null &&
      this.#host.clock.wallMs() - this.#checkpoint.timeMs < RENEW_AFTER_MS;
  }

  async writeCheckpoint(state: BackupState): Promise<void> {
    const timeMs = this.#host.clock.wallMs();
    const key = CHECKPOINTS +
      numberedName(this.#runId, this.#checkpointCount++);
    await this.#write(key, {
      ...state,
      firstOpenPack: this.packs.openPack,
    });
    const previous = this.#checkpoint;
    this.#checkpoint = { key, timeMs };
    this.#anchor = key;
    if (previous !== null) await this.#repository.store.delete(previous.key);
  }

  /** Returns the backup's id. */
  async writeManifest(manifest: Manifest): Promise<string> {
    // Ids stay in order even if the clock has gone back.
    const timeMs = Math.max(manifest.timeMs, this.#newestMs + 1);
    this.#newestMs = timeMs;
    const id = backupId(timeMs, this.#runId);
    await this.#write(MANIFESTS + id, { ...manifest, timeMs });
    if (this.#checkpoint === null) this.#anchor = MANIFESTS + id;
    return id;
  }

  /** Ends the run. */
  async deleteCheckpoint(): Promise<void> {
    if (this.#checkpoint === null) return;
    await this.#repository.store.delete(this.#checkpoint.key);
  }

  /** Deletes the documents whose write or check failed. */
  async discardUnconfirmed(): Promise<void> {
    for (const key of this.#unconfirmed) {
      await this.#repository.store.delete(key);
      this.#unconfirmed.delete(key);
    }
  }

  async #write<T extends BackupState>(key: string, state: T): Promise<void> {
    // Copying continues meanwhile, so the state is serialized before the flush.
    const json = JSON.stringify(state);
    await this.packs.flush();
    await this.#checkAnchor();
    this.#unconfirmed.add(key);
    await this.#repository.writeDocument(key, json);
    await this.#checkAnchor();
    this.#unconfirmed.delete(key);
  }

  async #checkAnchor(): Promise<void> {
    const anchor = this.#anchor;
    if (anchor === null) return;
    if (await this.#repository.store.stat(anchor) !== null) return;
    this.isOrphaned = true;
    throw new RetryError(`${anchor} was deleted while a backup depended on it`);
  }
}
