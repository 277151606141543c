// The objects of the backups at one location. Every read is verified.
//
//   backups/ID       a manifest, written last
//   running/RUN-N    a checkpoint
//   data/RUN-N       a pack of blobs
//
// No name is ever written with two different contents, so writers need no lock.

import {
  concatBytes,
  decodeUtf8,
  decodeUtf8Lossy,
  encodeUtf8,
} from "../../../platform/base/bytes.ts";
import { crc32c } from "../../../platform/base/crc32c.ts";
import { MIB } from "../../../platform/base/units.ts";
import { ExitCode } from "../../cli/exit_code.ts";
import { ExitError, UsageError } from "../../cli/usage_error.ts";
import { compress, decompress } from "../../../platform/compress/codecs.ts";
import {
  isNotFound,
  type ObjectStore,
} from "../../../platform/objects/object_store.ts";
import type { FrameMemory } from "../../../platform/rpc/frame_memory.ts";
import { CorruptBackupError, RetryError } from "../errors.ts";
import type { BackupKey } from "./encryption.ts";
import {
  type BackupState,
  type Blob,
  type Checkpoint,
  FORMAT_VERSION,
  type IndexEntry,
  type IndexPage,
  type Manifest,
  parseNumberedName,
  timeOfId,
} from "./manifest.ts";

export const MANIFESTS = "backups/";
export const CHECKPOINTS = "running/";
export const PACKS = "data/";

/** Bytes can also be altered in transit. */
const READ_ATTEMPTS = 3;
const DOCUMENT_MAX_BYTES = 500 * MIB;
const HEADER = /^kq-backup (\d+) ([0-9a-f]{16}|plain) ([0-9a-f]{8})$/;

export class Repository {
  constructor(readonly store: ObjectStore, readonly key: BackupKey | null) {}

  get url(): string {
    return this.store.url;
  }

  /** The ids of the complete backups, oldest first. */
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

  readCheckpoint(name: string): Promise<Checkpoint | null> {
    return this.readDocument<Checkpoint>(CHECKPOINTS + name);
  }

  /** Reads a manifest or a checkpoint; `null` if it does not exist. */
  async readDocument<T extends BackupState>(key: string): Promise<T | null> {
    for (let attempt = 1;; attempt++) {
      try {
        return this.#decode(key, await this.store.get(key)) as T;
      } catch (error) {
        if (isNotFound(error)) return null;
        const isVerdict = error instanceof ExitError ||
          error instanceof UsageError;
        if (!isVerdict || attempt === READ_ATTEMPTS) throw error;
      }
    }
  }

  /** Writes a manifest or a checkpoint, and reads it back. */
  async writeDocument(key: string, json: string): Promise<void> {
    const packed = compress("gzip", encodeUtf8(json), { level: 1 });
    const body = this.key?.encrypt(key, packed) ?? packed;
    const header = `kq-backup ${FORMAT_VERSION} ${this.key?.id ?? "plain"} ${
      checksumText(body)
    }\n`;
    const bytes = concatBytes([encodeUtf8(header), body]);
    for (let attempt = 1; attempt <= READ_ATTEMPTS; attempt++) {
      await this.store.put(key, bytes);
      const stored = await this.store.get(key).catch((error) => {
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
    const key = PACKS + blob.pack, buffer = memory?.take(blob.sizeBytes);
    for (let attempt = 1;; attempt++) {
      const bytes = await this.store.get(key, blob, buffer).catch((error) => {
        throw isNotFound(error) ? this.#corrupt(key, "is missing") : error;
      });
      if (bytes.length === blob.sizeBytes) {
        // Decryption authenticates the bytes, which makes the checksum redundant.
        const plain = this.key !== null
          ? this.key.decrypt(placeOf(blob), bytes)
          : crc32c(bytes) === blob.crc
          ? bytes
          : null;
        if (plain !== null) return plain;
      }
      if (attempt < READ_ATTEMPTS) continue;
      throw this.#corrupt(
        key,
        bytes.length < blob.sizeBytes
          ? "is truncated"
          : `has a wrong checksum at byte ${blob.position}`,
      );
    }
  }

  async readPage({ blob }: IndexPage): Promise<IndexEntry[]> {
    return JSON.parse(decodeUtf8(await this.readBlob(blob)));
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
    if (version !== FORMAT_VERSION || checksum !== checksumText(body)) {
      throw this.#corrupt(key, "is truncated or altered");
    }
    this.#checkKey(keyId);
    const packed = this.key === null ? body : this.key.decrypt(key, body);
    if (packed === null) throw this.#corrupt(key, "was altered or renamed");
    const maxBytes = DOCUMENT_MAX_BYTES;
    return JSON.parse(decodeUtf8(decompress("gzip", packed, { maxBytes })));
  }

  /** A key never accepts an unencrypted manifest, which anyone could have written. */
  #checkKey(keyId: string): void {
    if (keyId === (this.key?.id ?? "plain")) return;
    const reason = this.key === null
      ? "are encrypted: specify --key-file"
      : keyId === "plain"
      ? "are not encrypted: omit --key-file, or use another location"
      : `are encrypted with key ${keyId}, but --key-file has key ${this.key.id}`;
    throw new UsageError(`the backups in ${this.url} ${reason}`);
  }

  #corrupt(key: string, problem: string): CorruptBackupError {
    return new CorruptBackupError(`${key} in ${this.url} ${problem}`);
  }
}

/** What a blob's encryption key is derived from. */
export function placeOf(blob: Pick<Blob, "pack" | "position">): string {
  return `${PACKS}${blob.pack}@${blob.position}`;
}

function checksumText(bytes: Uint8Array): string {
  return (crc32c(bytes) >>> 0).toString(16).padStart(8, "0");
}
