// A pool of segment files, which are open only while they are in use.
//
// A broker of 2,000 partitions has more than 6,000 segment files, and a process may be
// allowed 1,024. So the pool keeps at most `capacity` of them open, and closes the one
// that was idle longest (second chance, as a clock does it) to open another. A file's
// location changes when its folder is renamed; since no path is kept, a reader in
// progress continues to read the same file.

import { noteFileChange } from "../../platform/host/file_changes.ts";
import { type Disk, type File, HostError } from "../../platform/host/host.ts";
import { finalSync } from "../../platform/host/final_sync.ts";
import { IndexBlocks } from "../index/index_blocks.ts";
import type { QueuedCall } from "../writer/queued_call.ts";
import { QueuedFile } from "../writer/queued_file.ts";
import type { FileRange } from "../../platform/base/file_range.ts";

/** A folder that may be renamed while files in it are in use. */
export interface Place {
  path: string;
}

/** A point in a file's history, linked to the truncations that follow it. */
export interface FileVersion {
  truncation: { readonly sizeBytes: number; readonly next: FileVersion } | null;
}

/** The open files of one node's logs. */
export class FilePool {
  readonly disk: Disk;
  readonly indexBlocks: IndexBlocks = new IndexBlocks();
  /** Called when an fsync begins; the function that it returns is called when the fsync ends. */
  onSync: (() => () => void) | null = null;
  readonly #capacity: () => number;
  /** Lowered when the system fails to open more. */
  #most = Infinity;
  readonly #open: PooledFile[] = [];
  /** The index of each file in `#open`. */
  readonly #indexes = new Map<PooledFile, number>();
  #hand = 0;

  /**
   * @param capacity The limit on open files, fixed or dynamic; exceeded only while more
   * are being synced at once.
   */
  constructor(disk: Disk, capacity: number | (() => number)) {
    this.disk = disk;
    this.#capacity = typeof capacity === "number" ? () => capacity : capacity;
  }

  get openCount(): number {
    return this.#open.length;
  }

  /** Opens a file for its `PooledFile`, closing idle ones to stay within the limit. */
  openFor(owner: PooledFile, mode: "write" | "create"): File {
    const capacity = Math.max(8, Math.min(this.#capacity(), this.#most));
    while (this.#open.length >= capacity && this.#closeIdle());
    for (;;) {
      try {
        const file = this.disk.open(owner.path, mode);
        this.#indexes.set(owner, this.#open.push(owner) - 1);
        return file;
      } catch (error) {
        const mayRetry = error instanceof HostError &&
          error.kind === "tooManyFiles" && this.#closeIdle();
        if (!mayRetry) throw error;
        // The system allows fewer than expected: stay below that from now on.
        this.#most = this.#open.length;
      }
    }
  }

  forget(owner: PooledFile): void {
    const index = this.#indexes.get(owner);
    if (index === undefined) return;
    this.#indexes.delete(owner);
    const last = this.#open.pop()!;
    if (last === owner) return;
    this.#open[index] = last;
    this.#indexes.set(last, index);
  }

  #closeIdle(): boolean {
    // Two rounds: the first takes the second chance away from those in use.
    for (let step = this.#open.length * 2; step > 0; step--) {
      if (this.#hand >= this.#open.length) this.#hand = 0;
      const candidate = this.#open[this.#hand];
      if (candidate.mayClose()) {
        candidate.close();
        return true;
      }
      this.#hand++;
    }
    return false;
  }
}

/** One file of a segment, opened when it is used. */
export class PooledFile {
  readonly #pool: FilePool;
  readonly #place: Place;
  #name: string;
  #file: File | null = null;
  #wasUsed = false;
  #syncsInFlight = 0;
  #closeAfterSync = false;
  #isRemoved = false;
  /** `null` until a range of the file is handed out. */
  #version: FileVersion | null = null;

  constructor(pool: FilePool, place: Place, name: string) {
    this.#pool = pool;
    this.#place = place;
    this.#name = name;
  }

  get path(): string {
    return `${this.#place.path}/${this.#name}`;
  }

  get name(): string {
    return this.#name;
  }

  /** The cache for the file's blocks, if it is an index. */
  get indexBlocks(): IndexBlocks {
    return this.#pool.indexBlocks;
  }

  /** Creates the file if it is missing. */
  create(): void {
    this.#file ??= this.#pool.openFor(this, "create");
  }

  /** Opens a file that is on disk, if it is not open. */
  open(): void {
    this.#opened();
  }

  /** Whether the file is on disk. */
  exists(): boolean {
    return this.#file !== null || this.#pool.disk.stat(this.path) !== null;
  }

  /** Whether the file has its name on disk. An open one stays readable after its deletion. */
  isLinked(): boolean {
    return this.#pool.disk.stat(this.path) !== null;
  }

  /** Size in bytes; 0 if the file is missing. */
  size(): number {
    if (this.#file !== null) return this.#file.size();
    return this.#pool.disk.stat(this.path)?.sizeBytes ?? 0;
  }

  /** @returns Bytes read; fewer than requested only at the end of the file. */
  readAt(target: Uint8Array, position: number): number {
    return this.#opened().readAt(target, position);
  }

  /** See `Disk.isReadingCold`. */
  isReadingCold(): boolean {
    return this.#pool.disk.isReadingCold?.(this.path) ?? false;
  }

  /** See `Disk.prefetch`. */
  prefetch(
    position: number,
    sizeBytes: number,
    aheadBytes = 0,
  ): Promise<void> | null {
    return this.#pool.disk.prefetch?.(
      { path: this.path, position, sizeBytes },
      aheadBytes,
    ) ?? null;
  }

  /** Writes all, or throws having written any part of it. */
  writeAt(source: Uint8Array, position: number): void {
    this.#opened().writeAt(source, position);
  }

  /** The same, but a writer thread may do it later. Reads see the bytes at once. */
  writeBehind(source: Uint8Array, position: number): void {
    const file = this.#opened();
    if (file instanceof QueuedFile) file.writeBehind(source, position);
    else file.writeAt(source, position);
  }

  /** The current version. From the first call on, other threads are notified of changes. */
  version(): FileVersion {
    return this.#version ??= { truncation: null };
  }

  /**
   * As `writeAt`, for batches at the end of a log.
   *
   * @param isDeferred Whether the log can roll it back; see `QueuedFile.append`.
   * @returns The call to wait for; `null` if the bytes are written.
   */
  append(
    source: Uint8Array,
    position: number,
    isDeferred: boolean,
  ): QueuedCall | null {
    const file = this.#opened();
    const isQueued = file instanceof QueuedFile;
    if (isQueued && isDeferred) file.append(source, position);
    else file.writeAt(source, position);
    return isQueued ? file.lastQueued : null;
  }

  /** Whether a range may be read through another descriptor, as sendfile does. */
  canOpenByPath(range: FileRange): boolean {
    const { disk } = this.#pool;
    return !disk.hasWindowsRules && !disk.isQueued?.(range);
  }

  truncate(sizeBytes: number): void {
    if (this.#version !== null) {
      noteFileChange();
      const next = { truncation: null };
      this.#version.truncation = { sizeBytes, next };
      this.#version = next;
    }
    this.#opened().truncate(sizeBytes);
  }

  /** Makes the writes so far survive a crash. A failure is final. */
  async sync(): Promise<void> {
    const file = this.#opened();
    this.#syncsInFlight++;
    const ended = this.#pool.onSync?.();
    try {
      await finalSync(() => file.sync());
    } finally {
      ended?.();
      this.#syncsInFlight--;
      if (this.#closeAfterSync && this.#syncsInFlight === 0) this.close();
    }
  }

  /** Releases the handle; the next use reopens the file. */
  close(): void {
    if (this.#file === null) return;
    if (this.#syncsInFlight > 0) {
      this.#closeAfterSync = true;
      return;
    }
    this.#closeAfterSync = false;
    this.#pool.forget(this);
    const file = this.#file;
    this.#file = null;
    file.close();
  }

  /** Its name with a suffix, and a number before that if the name is taken. */
  freeName(suffix: string): string {
    let name = this.#name + suffix;
    for (
      let i = 1;
      this.#pool.disk.stat(`${this.#place.path}/${name}`) !== null;
      i++
    ) name = `${this.#name}.${i}${suffix}`;
    return name;
  }

  /**
   * Renames the file; a missing file just gets the new name.
   *
   * @param options `mayBeUnlinked`: so does an open file that another process has deleted.
   */
  rename(
    name: string,
    { mayBeUnlinked = false }: { readonly mayBeUnlinked?: boolean } = {},
  ): void {
    if (this.#version !== null) noteFileChange();
    if (mayBeUnlinked ? this.isLinked() : this.exists()) {
      this.#pool.disk.rename(this.path, `${this.#place.path}/${name}`);
    }
    this.#name = name;
  }

  /** Whether it was unlinked, so that it can no longer be read. */
  get isRemoved(): boolean {
    return this.#isRemoved;
  }

  /** Closes and unlinks the file; one that is missing is fine. */
  remove(): void {
    this.#markRemoved();
    if (this.#pool.disk.stat(this.path) !== null) {
      this.#pool.disk.remove(this.path);
    }
  }

  /** The same, off the event loop. */
  async unlink(): Promise<void> {
    this.#markRemoved();
    if (this.#pool.disk.stat(this.path) !== null) {
      await this.#pool.disk.unlink(this.path);
    }
  }

  /** Called by the pool: false while in use, and once more after each use. */
  mayClose(): boolean {
    if (this.#syncsInFlight > 0) return false;
    const wasUsed = this.#wasUsed;
    this.#wasUsed = false;
    return !wasUsed;
  }

  #markRemoved(): void {
    this.close();
    this.#isRemoved = true;
    if (this.#version !== null) noteFileChange();
  }

  #opened(): File {
    this.#wasUsed = true;
    return this.#file ??= this.#pool.openFor(this, "write");
  }
}

/**
 * Closes and unlinks files.
 *
 * @throws {HostError} Never of a transient kind: some files may be left.
 */
export function removeAll(files: Iterable<PooledFile>): void {
  try {
    for (const file of files) file.remove();
  } catch (error) {
    throw lasting(error);
  }
}

/** The same, off the event loop. */
export async function unlinkAll(files: Iterable<PooledFile>): Promise<void> {
  try {
    for (const file of files) await file.unlink();
  } catch (error) {
    throw lasting(error);
  }
}

function lasting(error: unknown): unknown {
  if (!(error instanceof HostError)) return error;
  return new HostError("io", error.message, { cause: error });
}
