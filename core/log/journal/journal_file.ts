// One of a journal's two files. It is filled with zeros before its use, so that a round changes
// no metadata of the file system, and costs one write to the device.
//
// On btrfs and ZFS, such an overwrite still needs free space. A write that finds none is repeated
// whole, from memory, so nothing rests on the sync that failed.

import { MIB } from "../../platform/base/units.ts";
import { finalSync } from "../../platform/host/final_sync.ts";
import {
  type DirectFile,
  type Disk,
  type File,
  HostError,
} from "../../platform/host/host.ts";
import { QueuedFile } from "../writer/queued_file.ts";
import { type Erasure, HeldRecords } from "./held_records.ts";
import { BLOCK_BYTES, encodeHeader } from "./journal_format.ts";
import { FIRST_FILE_BYTES } from "./journal_rules.ts";

/** A round waits for the device behind no more zeros than this. */
const ZERO_BYTES = MIB;

/** Memory that `JournalFile.append` accepts. */
export function allocateBlocks(disk: Disk, sizeBytes: number): Uint8Array {
  return disk.allocateAligned?.(sizeBytes) ?? new Uint8Array(sizeBytes);
}

/** Resolves when a write that found the disk full should be repeated, and rejects if it should not. */
export type WhenFull = (error: HostError) => Promise<void>;

export class JournalFile {
  sizeBytes = FIRST_FILE_BYTES;
  /** Where the next round starts. */
  position = BLOCK_BYTES;
  readonly records = new HeldRecords();
  readonly #disk: Disk;
  readonly #file: File;
  readonly #whenFull: WhenFull;
  #direct: DirectFile | null = null;
  /** Only zeros follow. */
  #usedBytes = BLOCK_BYTES;

  private constructor(disk: Disk, path: string, whenFull: WhenFull) {
    this.#disk = disk;
    this.#whenFull = whenFull;
    // It holds records, and an existing log directory may be open to other users.
    this.#file = disk.open(path, "secret");
  }

  /** Creates a file without rounds. Its name is not durable yet. @throws {HostError} */
  static async create(
    disk: Disk,
    path: string,
    salt: Uint8Array,
    whenFull: WhenFull,
  ): Promise<JournalFile> {
    const created = new JournalFile(disk, path, whenFull);
    try {
      const bytes = new Uint8Array(created.sizeBytes);
      bytes.set(encodeHeader(salt));
      await created.#write(bytes, 0);
      await created.#tryDirect(path);
      return created;
    } catch (error) {
      created.close();
      throw error;
    }
  }

  /** Some file systems accept the flag for direct I/O, and reject the writes. */
  async #tryDirect(path: string): Promise<void> {
    this.#direct = this.#disk.openDirect?.(path) ?? null;
    try {
      const zeros = allocateBlocks(this.#disk, BLOCK_BYTES);
      await this.#direct?.write(zeros, BLOCK_BYTES);
    } catch (error) {
      if (!(error instanceof HostError)) throw error;
      this.#direct?.close();
      this.#direct = null;
    }
  }

  /** How many writes may be in flight. Of two syncs of one file, only one might report a failure. */
  get writesMax(): number {
    return this.#direct === null ? 1 : 2;
  }

  /** Durably writes a round. `position` advances at once. @throws {HostError} Never of a transient kind. */
  append(blocks: Uint8Array): Promise<void> {
    const { position } = this;
    this.position += blocks.length;
    this.#usedBytes = Math.max(this.#usedBytes, this.position);
    this.sizeBytes = Math.max(this.sizeBytes, this.position);
    return this.#untilWritten(() => this.#write(blocks, position));
  }

  /** Overwrites rounds with zeros, after a turn. @throws {HostError} Never of a transient kind. */
  async erase(erasure: Erasure, goesOn: () => boolean): Promise<void> {
    const from = erasure === "all" ? BLOCK_BYTES : this.position;
    await this.#untilWritten(() => this.#zero(from, this.#usedBytes, goesOn));
    this.#usedBytes = from;
  }

  /** Nothing depends on the new space, so after a failure the file only keeps its size. */
  async growTo(sizeBytes: number, goesOn: () => boolean): Promise<void> {
    try {
      await this.#zero(this.sizeBytes, sizeBytes, goesOn);
      this.sizeBytes = Math.max(this.sizeBytes, sizeBytes);
    } catch (error) {
      if (!(error instanceof HostError)) throw error;
    }
  }

  close(): void {
    this.#direct?.close();
    this.#file.close();
  }

  #untilWritten(write: () => Promise<void>): Promise<void> {
    return finalSync(async () => {
      for (;;) {
        try {
          return await write();
        } catch (error) {
          if (!(error instanceof HostError) || error.kind !== "noSpace") {
            throw error;
          }
          await this.#whenFull(error);
        }
      }
    });
  }

  async #zero(from: number, to: number, goesOn: () => boolean): Promise<void> {
    if (from >= to) return;
    const zeros = allocateBlocks(this.#disk, Math.min(ZERO_BYTES, to - from));
    for (let at = from; at < to && goesOn(); at += zeros.length) {
      await this.#write(zeros.subarray(0, to - at), at);
    }
  }

  #write(bytes: Uint8Array, position: number): Promise<void> {
    if (this.#direct !== null) return this.#direct.write(bytes, position);
    if (this.#file instanceof QueuedFile) {
      this.#file.writeBehind(bytes, position);
    } else this.#file.writeAt(bytes, position);
    return this.#file.sync();
  }
}
