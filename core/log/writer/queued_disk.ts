// A broker's disk. Each log directory has its own queue of changes and its own writer
// thread, so that a disk that hangs delays only those who need it. Other paths go
// straight to the host's disk.

import type { FileRange } from "../../platform/base/file_range.ts";
import type {
  DirectFile,
  Disk,
  File,
  FileInfo,
  Host,
  OpenMode,
} from "../../platform/host/host.ts";
import type { DirectoryWriter } from "./directory_writer.ts";
import { QueuedDirectory } from "./queued_directory.ts";
import { isWithin } from "../../platform/host/paths.ts";
import { isOnWindowsDrive } from "../directories/disk_probes.ts";
import { WindowsDisk } from "../../platform/host/windows/disk.ts";

/**
 * The host with a `QueuedDisk` for these log directories, or with a `WindowsDisk` if one of them
 * is on a Windows drive; the same host if it has either.
 */
export function withDiskWriters<H extends Host>(
  host: H,
  directories: readonly string[],
): H {
  if (directories.some((path) => isOnWindowsDrive(host, path))) {
    return { ...host, disk: new WindowsDisk(host.disk) };
  }
  return host.disk.startThread === undefined
    ? host
    : { ...host, disk: new QueuedDisk(host, directories) };
}

/** The writer of a log directory; `null` if the disk has no writer threads. */
export function writerOf(disk: Disk, path: string): DirectoryWriter | null {
  return disk instanceof QueuedDisk
    ? disk.directoryOf(path)?.writer ?? null
    : null;
}

export class QueuedDisk implements Disk {
  readonly #disk: Disk;
  /** The longest path first, since one may be inside another. */
  readonly #directories: readonly QueuedDirectory[];
  /** Locks that were released while calls were queued, by path. */
  readonly #lingering = new Map<string, { release(): void }>();

  constructor(
    { clock, disk }: Pick<Host, "clock" | "disk">,
    directories: readonly string[],
  ) {
    this.#disk = disk;
    this.#directories = directories.toSorted((a, b) => b.length - a.length)
      .map((path) => new QueuedDirectory(path, clock, disk));
  }

  directoryOf(path: string): QueuedDirectory | undefined {
    for (const directory of this.#directories) {
      if (isWithin(path, directory.path)) return directory;
    }
    return undefined;
  }

  open(path: string, mode: OpenMode): File {
    return this.#at(path).open(path, mode);
  }

  /** Its writes bypass the queue, so the file must be synced before. */
  openDirect(path: string): DirectFile | null {
    return this.#disk.openDirect?.(path) ?? null;
  }

  allocateAligned(sizeBytes: number): Uint8Array {
    return this.#disk.allocateAligned?.(sizeBytes) ?? new Uint8Array(sizeBytes);
  }

  openFilesLimit(): number | null {
    return this.#disk.openFilesLimit?.() ?? null;
  }

  stat(path: string): FileInfo | null {
    return this.#at(path).stat(path);
  }

  setModified(path: string, modifiedMs: number): void {
    this.#at(path).setModified(path, modifiedMs);
  }

  rename(from: string, to: string): void {
    if (this.#at(from) === this.#at(to)) return this.#at(from).rename(from, to);
    for (const path of [from, to]) {
      this.directoryOf(path)?.writer.drain(Infinity);
    }
    this.#disk.rename(from, to);
  }

  remove(path: string): void {
    this.#at(path).remove(path);
  }

  unlink(path: string): Promise<void> {
    return this.#at(path).unlink(path);
  }

  removeTree(path: string): void {
    this.#at(path).removeTree(path);
  }

  list(directory: string): string[] {
    return this.#at(directory).list(directory);
  }

  makeDirectory(path: string): void {
    this.#at(path).makeDirectory(path);
  }

  syncDirectory(path: string): Promise<void> {
    return this.#at(path).syncDirectory(path);
  }

  isQueued(range: FileRange): boolean {
    return this.directoryOf(range.path)?.isQueued(range) ?? false;
  }

  async uncache(path: string, sizeBytes: number): Promise<void> {
    await this.#disk.uncache?.(path, sizeBytes);
  }

  /** A read from a device that is slow to write would be slow too. */
  isReadingCold(path: string): boolean {
    return this.#disk.isReadingCold?.(path) === true ||
      this.directoryOf(path)?.writer.isBehind === true;
  }

  prefetch(range: FileRange, aheadBytes: number): Promise<void> | null {
    return this.#disk.prefetch?.(range, aheadBytes) ?? null;
  }

  absolutePath(path: string): string {
    return this.#disk.absolutePath?.(path) ?? path;
  }

  space(path: string): ReturnType<Disk["space"]> {
    return this.#at(path).space(path);
  }

  bootId(directory: string): string | null {
    return this.#disk.bootId(directory);
  }

  mountId(directory: string): string | null {
    return this.#disk.mountId(directory);
  }

  /** No other process may have the directory while the thread still writes to it. */
  lock(path: string): { release(): void } {
    const held = this.#lingering.get(path) ?? this.#disk.lock(path);
    const writer = this.directoryOf(path)?.writer;
    const lingering = { release: () => held.release() };
    this.#lingering.delete(path);
    let isHeld = true;
    return {
      release: () => {
        if (!isHeld) return;
        isHeld = false;
        const done = writer?.whenDone() ?? null;
        if (done === null) return held.release();
        this.#lingering.set(path, lingering);
        void done.then(() => {
          if (this.#lingering.get(path) !== lingering) return;
          this.#lingering.delete(path);
          held.release();
        });
      },
    };
  }

  #at(path: string): QueuedDirectory | Disk {
    return this.directoryOf(path) ?? this.#disk;
  }
}
