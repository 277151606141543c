// The objects of the backups at one location. Every read is verified.
//
//   backups/ID       a manifest, written last
//   running/RUN-N    a checkpoint
//   data/RUN-N       a pack of blobs
//   moved/NAME       the used parts of packs that pruning has rewritten
//   moves/NAME       which parts those are (`pack_moves.ts`)
//   claims/NAME      the token that the cluster knows too (`store_claim.ts`)
//   full/NAME        the newest full backup (`full_backups.ts`)
//   reading/NAME     a reader's lease (`leases.ts`)
//
// No name is ever written with two different contents, so writers need no lock.

import { retry } from "../../../platform/host/retry.ts";
import {
  concatBytes,
  decodeUtf8Lossy,
  encodeUtf8,
} from "../../../platform/base/bytes.ts";
import { crc32c } from "../../../platform/base/crc32c.ts";
import { mapConcurrently } from "../../../platform/base/concurrency.ts";
import { ExitCode } from "../../cli/exit_code.ts";
import { ExitError, UsageError } from "../../cli/usage_error.ts";
import {
  isNotFound,
  type ObjectStore,
} from "../../../platform/objects/object_store.ts";
import { FrameMemory } from "../../../platform/rpc/frame_memory.ts";
import { CorruptBackupError, WrongKeyError } from "../errors.ts";
import { type Job, RetryError, retrying } from "../../transfer/retries.ts";
import type { BackupKey } from "./encryption.ts";
import {
  type BackupState,
  type Blob,
  type Checkpoint,
  FORMAT_VERSION,
  type FormatVersion,
  type IndexEntry,
  type IndexPage,
  type Manifest,
  type ManifestParts,
  parseNumberedName,
  PARTS_MAX,
  placeOf,
  timeOfId,
} from "./manifest.ts";
import { applyPatch } from "./json_patch.ts";
import {
  checkBlob,
  checkIndex,
  checkManifest,
  checkMoves,
  checkState,
  packJson,
  parseJson,
  unpackJson,
} from "./limits.ts";
import {
  MOVE_TABLES,
  MOVED_PACKS,
  type MoveTable,
  PackMoves,
  PACKS,
} from "./pack_moves.ts";

export const MANIFESTS = "backups/";
export const CHECKPOINTS = "running/";
export const CLAIMS = "claims/";
export const LEASES = "reading/";
export const FULL_BACKUPS = "full/";
export const FOLDERS: readonly string[] = [
  MANIFESTS,
  CHECKPOINTS,
  CLAIMS,
  LEASES,
  FULL_BACKUPS,
  PACKS,
  MOVED_PACKS,
  MOVE_TABLES,
];

/** Bytes can also be altered in transit. */
const READ_ATTEMPTS = 3;
const DELETES_AT_ONCE = 8;
/** A manifest mostly patches one of the last minute, so recent results are kept. */
const CACHED_STATES = 16;
/** Manifests with different first parts share no memory. */
const CACHED_CHAINS = 2;
const HEADER = /^kq-backup (\d+) ([0-9a-f]{16}|plain) ([0-9a-f]{8})$/;

export class Repository {
  readonly moves: PackMoves;
  readonly #memory = new FrameMemory();
  /** By the place of the last part, oldest first. */
  readonly #states = new Map<
    string,
    { chain: string; state: Promise<unknown> }
  >();

  /** @param absoluteUrl Names the location from any working directory. */
  constructor(
    readonly store: ObjectStore,
    readonly key: BackupKey | null,
    readonly absoluteUrl: string = store.url,
  ) {
    this.moves = new PackMoves(store, async (key) => {
      const table = await this.#readJson(key) as MoveTable | null;
      return table && this.#checked(key, () => (checkMoves(table), table));
    });
  }

  get url(): string {
    return this.store.url;
  }

  /** The ids of the finished backups, oldest first. */
  async listBackups(): Promise<string[]> {
    return (await this.#names(MANIFESTS)).filter((id) => timeOfId(id) !== null);
  }

  async listCheckpoints(): Promise<string[]> {
    return (await this.#names(CHECKPOINTS))
      .filter((name) => parseNumberedName(name) !== null);
  }

  /** @throws {ExitError} If there is no such backup. */
  async readManifest(id: string): Promise<Manifest> {
    const manifest = timeOfId(id) === null
      ? null
      : await this.readDocument<Manifest>(MANIFESTS + id);
    if (manifest !== null) return manifest;
    throw new ExitError(
      ExitCode.NOT_FOUND,
      `${this.url} has no backup ${JSON.stringify(id)}: see kq backup list`,
    );
  }

  /** A backup's time, without reading its parts; `null` if its manifest is missing or corrupt. */
  async readTime(id: string): Promise<number | null> {
    const document = await this.#readJson(MANIFESTS + id).catch(nullIfCorrupt);
    const timeMs = (document as Partial<ManifestParts> | null)?.timeMs;
    return typeof timeMs === "number" ? timeMs : null;
  }

  readCheckpoint(name: string): Promise<Checkpoint | null> {
    return this.readDocument<Checkpoint>(CHECKPOINTS + name);
  }

  /** Reads a manifest or a checkpoint; `null` if it does not exist. */
  async readDocument<T extends BackupState>(key: string): Promise<T | null> {
    let state = await this.#readJson(key);
    if (state === null) return null;
    const { parts, timeMs } = state as Partial<ManifestParts>;
    if (parts !== undefined) {
      this.#checked(key, () => {
        if (!(parts.length > 0 && parts.length <= PARTS_MAX)) {
          throw new TypeError("it has too many parts");
        }
        parts.forEach(checkBlob);
      });
      try {
        state = { ...await this.#assemble(parts) as object, timeMs, parts };
      } catch (error) {
        // It was pruned meanwhile.
        if (
          error instanceof CorruptBackupError && !await this.store.stat(key)
        ) return null;
        throw error;
      }
    }
    const check = key.startsWith(MANIFESTS) ? checkManifest : checkState;
    return this.#checked(key, () => (check(state as Manifest), state as T));
  }

  /** Like `readDocument`, but also `null` if the document is corrupt. */
  readIfIntact(key: string): Promise<BackupState | null> {
    return this.readDocument(key).catch(nullIfCorrupt);
  }

  #assemble(parts: readonly Blob[]): Promise<unknown> {
    const last = parts.at(-1)!, place = placeOf(last);
    const known = this.#states.get(place);
    if (known !== undefined) return known.state;
    const state = Promise.all([
      parts.length === 1 ? null : this.#assemble(parts.slice(0, -1)),
      this.readBlob(last),
    ]).then(([before, bytes]) =>
      this.#checked(
        PACKS + last.pack,
        () =>
          before === null
            ? unpackJson(bytes)
            : applyPatch(before, unpackJson(bytes)),
      )
    );
    state.catch(() => this.#states.delete(place));
    this.#states.set(place, { chain: placeOf(parts[0]), state });
    const chainCount = () =>
      new Set(this.#states.values().map(({ chain }) => chain)).size;
    while (this.#states.size > CACHED_STATES || chainCount() > CACHED_CHAINS) {
      this.#states.delete(this.#states.keys().next().value!);
    }
    return state;
  }

  async #readJson(key: string): Promise<unknown> {
    try {
      return await retry(
        async () => this.#decode(key, await this.store.get(key)),
        {
          isRetriable: (error) =>
            error instanceof ExitError || error instanceof UsageError,
          wait: (failureCount) => Promise.resolve(failureCount < READ_ATTEMPTS),
        },
      );
    } catch (error) {
      if (isNotFound(error)) return null;
      throw error;
    }
  }

  /** Writes a document, and reads it back. */
  async writeDocument(
    key: string,
    json: string,
    version: FormatVersion = 1,
  ): Promise<void> {
    const packed = packJson(json);
    const body = this.key?.encrypt(key, packed) ?? packed;
    const header = `kq-backup ${version} ${this.key?.id ?? "plain"} ${
      checksumText(body)
    }\n`;
    await this.putVerified(key, concatBytes([encodeUtf8(header), body]));
  }

  /**
   * @param buffer For reading it back; longer than `bytes`.
   * @throws {RetryError} If the store does not return the same bytes.
   */
  async putVerified(
    key: string,
    bytes: Uint8Array,
    buffer?: Uint8Array,
  ): Promise<void> {
    const range = buffer && { position: 0, sizeBytes: bytes.length + 1 };
    for (let attempt = 1; attempt <= READ_ATTEMPTS; attempt++) {
      await this.store.put(key, bytes);
      const stored = await this.store.get(key, range, buffer).catch((error) => {
        if (!isNotFound(error)) throw error;
        return null;
      });
      if (stored !== null && crc32c(stored) === crc32c(bytes)) return;
    }
    await this.store.delete(key);
    throw new RetryError(
      `${this.url} does not return ${key} as it was written`,
    );
  }

  /**
   * @param memory Provides the buffer, which the caller may give back.
   * @throws {CorruptBackupError}
   */
  async readBlob(blob: Blob, memory?: FrameMemory): Promise<Uint8Array> {
    const buffer = memory?.take(blob.sizeBytes);
    for (let attempt = 1;; attempt++) {
      const key = this.moves.keyOf(blob.pack),
        position = this.moves.positionOf(blob);
      const bytes = position === null ? null : await this.store
        .get(key, { position, sizeBytes: blob.sizeBytes }, buffer)
        .catch((error) => isNotFound(error) ? null : Promise.reject(error));
      const plain = bytes && this.#open(blob, bytes);
      if (plain !== null) return plain;
      if (bytes === null) await this.moves.load();
      if (attempt < READ_ATTEMPTS || this.moves.keyOf(blob.pack) !== key) {
        continue;
      }
      throw this.#corrupt(
        key,
        bytes === null
          ? "is missing"
          : bytes.length < blob.sizeBytes
          ? "is truncated"
          : `has a wrong checksum at byte ${position}`,
      );
    }
  }

  /** Reads ascending blobs of one pack with one request. One that is not intact is `null`. */
  async readTogether(blobs: readonly Blob[]): Promise<(Uint8Array | null)[]> {
    const key = this.moves.keyOf(blobs[0].pack);
    const positions = blobs.map((blob) => this.moves.positionOf(blob) ?? NaN);
    const [position] = positions;
    const sizeBytes = positions.at(-1)! + blobs.at(-1)!.sizeBytes - position;
    if (positions.includes(NaN)) return blobs.map(() => null);
    const buffer = this.#memory.take(sizeBytes);
    try {
      const bytes = await this.store.get(key, { position, sizeBytes }, buffer);
      return blobs.map((blob, at) => {
        const start = positions[at] - position;
        return this.#open(blob, bytes.slice(start, start + blob.sizeBytes));
      });
    } catch (error) {
      if (isNotFound(error)) await this.moves.load();
      if (this.moves.keyOf(blobs[0].pack) === key) throw error;
      return await this.readTogether(blobs);
    } finally {
      this.#memory.give(buffer);
    }
  }

  async readPage(page: IndexPage): Promise<IndexEntry[]> {
    const bytes = await this.readBlob(page.blob);
    return this.#checked(PACKS + page.blob.pack, () => {
      const index = parseJson(bytes) as IndexEntry[];
      checkIndex(index, page);
      return index;
    });
  }

  /** The sizes of the objects that hold packs, by key. It reloads `moves`. */
  async listPackSizes(): Promise<Map<string, number>> {
    const sizes = new Map<string, number>();
    for await (const { key, sizeBytes } of this.store.list(PACKS)) {
      sizes.set(key, sizeBytes);
    }
    await this.moves.load();
    for (const { key, sizeBytes } of this.moves.objects) {
      sizes.set(key, sizeBytes);
    }
    return sizes;
  }

  async deleteAll(job: Job, keys: readonly string[]): Promise<void> {
    await mapConcurrently(
      keys,
      DELETES_AT_ONCE,
      (key) => retrying(job, () => this.store.delete(key)),
    );
  }

  #open(blob: Blob, bytes: Uint8Array): Uint8Array | null {
    if (bytes.length !== blob.sizeBytes) return null;
    // Decryption authenticates the bytes, which makes the checksum redundant.
    if (this.key !== null) return this.key.decrypt(placeOf(blob), bytes);
    return crc32c(bytes) === blob.crc ? bytes : null;
  }

  /** Any error of `parse` means that the object is not what a backup writes. */
  #checked<T>(key: string, parse: () => T): T {
    try {
      return parse();
    } catch (error) {
      throw this.#corrupt(
        key,
        `is malformed or too large (${(error as Error).message})`,
      );
    }
  }

  async #names(folder: string): Promise<string[]> {
    const names: string[] = [];
    for await (const { key } of this.store.list(folder)) {
      names.push(key.slice(folder.length));
    }
    return names;
  }

  #decode(key: string, bytes: Uint8Array): unknown {
    const end = bytes.subarray(0, 200).indexOf(0x0a);
    const line = decodeUtf8Lossy(bytes.subarray(0, Math.max(0, end)));
    const version = Number(/^kq-backup (\d+) /.exec(line)?.[1]);
    if (version > FORMAT_VERSION) {
      throw new ExitError(
        ExitCode.FAILED,
        `${key} in ${this.url} has backup format ${version}, but this kq ` +
          `reads format ${FORMAT_VERSION}: upgrade kq`,
      );
    }
    const [, , keyId, checksum] = HEADER.exec(line) ?? [];
    const body = bytes.subarray(end + 1);
    if (!(version >= 1) || checksum !== checksumText(body)) {
      throw this.#corrupt(key, "is truncated or altered");
    }
    this.#checkKey(keyId);
    const packed = this.key === null ? body : this.key.decrypt(key, body);
    if (packed === null) throw this.#corrupt(key, "was altered or renamed");
    return this.#checked(key, () => unpackJson(packed) ?? {});
  }

  /** A key never accepts an unencrypted manifest, which anyone could have written. */
  #checkKey(keyId: string): void {
    if (keyId === (this.key?.id ?? "plain")) return;
    const reason = this.key === null
      ? "are encrypted: specify --key-file"
      : keyId === "plain"
      ? "are not encrypted: omit --key-file, or use another location"
      : `are encrypted with key ${keyId}, but --key-file has key ${this.key.id}`;
    throw new WrongKeyError(`the backups in ${this.url} ${reason}`);
  }

  #corrupt(key: string, problem: string): CorruptBackupError {
    return new CorruptBackupError(`${key} in ${this.url} ${problem}`);
  }
}

function nullIfCorrupt(error: unknown): null {
  if (error instanceof CorruptBackupError) return null;
  throw error;
}

function checksumText(bytes: Uint8Array): string {
  return (crc32c(bytes) >>> 0).toString(16).padStart(8, "0");
}
