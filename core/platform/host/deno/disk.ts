// The file systems of this machine, through Deno's file API.
//
// Measured in Deno 2.9.6: `Deno.FsFile` needs a seek before a read or a write at a
// given position (0.4 µs), where node:fs has positional calls; but to load node:fs
// costs 25 ms and 11 MB at start. So each file remembers its cursor position, and
// appending, which is nearly all that a broker does, needs no seek. On Linux, a file
// that is written often uses pread and pwrite (`positional_io.ts`). Only `space` loads
// node:fs, on first use, and not on Linux.

import { hostError } from "./error.ts";
import { diskCallEnded, waitedForDisk } from "./stalls.ts";
import { monotonicMs } from "../linux/clock.ts";
import { allocateAligned, openDirect } from "../linux/direct_file.ts";
import { isKnownMissing } from "../linux/libc.ts";
import { mountId } from "../linux/mount_id.ts";
import { fileSystemSpace, openFilesLimit } from "../linux/posix.ts";
import { TESTED_DENO } from "./runtime_probe.ts";
import { uncache } from "../linux/page_cache.ts";
import { isReadingCold, noteSlowRead, prefetch } from "../linux/prefetch.ts";
import {
  closeDescriptor,
  openSecondDescriptor,
  readAtPosition,
  writeAtPosition,
} from "../linux/positional_io.ts";
import { hasRecordLock, tryRecordLock } from "../linux/record_lock.ts";
import {
  type Disk,
  type File,
  type FileInfo,
  HostError,
  type OpenMode,
} from "../host.ts";
import { isAbsolutePath, resolvePath } from "../paths.ts";
import { isWindows } from "./system.ts";
import { warnIfUnprotected } from "./windows_secrets.ts";
import { hasReadableFiles } from "../node/readable_files.ts";
import { PRIVATE_DIRECTORY } from "../private_directory.ts";

/** On Linux this file has a random id that lasts until the next boot; other systems lack it. */
const BOOT_ID_PATH = "/proc/sys/kernel/random/boot_id";

/** The cursor position is unknown: a call failed halfway. */
const UNKNOWN_POSITION = -1;

/** A read from the page cache takes less than this, plus its size at this rate. */
const CACHED_READ_MS = 0.5;
const CACHED_BYTES_PER_MS = 1_000_000;

/** A second descriptor does not pay for a file with fewer reads and writes. */
const FEW_CALLS = 8;

const UNSUPPORTED = ["EINVAL", "ENOTSUP", "EOPNOTSUPP", "ENOSYS"];

class DenoFile implements File {
  readonly path: string;
  readonly #file: Deno.FsFile;
  /** The position of the system's cursor, in bytes. */
  #cursor = 0;
  #isOpen = true;

  /** For positional calls; -1 if there is none. */
  #descriptor = -1;
  #callCount = 0;
  readonly #isWritable: boolean;

  constructor(path: string, file: Deno.FsFile, isWritable: boolean) {
    this.#isWritable = isWritable;
    this.path = path;
    this.#file = file;
  }

  get isPipe(): boolean {
    return this.#file.statSync().isFifo === true;
  }

  size(): number {
    this.#mustBeOpen();
    try {
      return this.#cursor = this.#file.seekSync(0, Deno.SeekMode.End);
    } catch (error) {
      throw this.#failure("read the size of", error);
    }
  }

  readAt(target: Uint8Array, position: number): number {
    this.#mustBeOpen();
    const beganMs = monotonicMs();
    try {
      // Deno's read finishes a short one, and reports an error.
      let count = this.#readWithoutSeek(target, position);
      while (count < target.length) {
        this.#seek(position + count);
        const read = this.#file.readSync(
          count === 0 ? target : target.subarray(count),
        );
        if (read === null || read === 0) break;
        count += read;
        this.#cursor += read;
      }
      this.#countCall();
      return count;
    } catch (error) {
      throw this.#failure("read", error);
    } finally {
      const durationMs = diskCallEnded(beganMs, "read", this.path);
      if (durationMs > CACHED_READ_MS + target.length / CACHED_BYTES_PER_MS) {
        noteSlowRead(durationMs);
      }
    }
  }

  writeAt(source: Uint8Array, position: number): void {
    this.#mustBeOpen();
    const beganMs = monotonicMs();
    try {
      // Deno's write finishes a short one, and reports an error.
      let count = this.#writeWithoutSeek(source, position);
      while (count < source.length) {
        this.#seek(position + count);
        const written = this.#file.writeSync(
          count === 0 ? source : source.subarray(count),
        );
        count += written;
        this.#cursor += written;
      }
      this.#countCall();
    } catch (error) {
      throw this.#failure("write", error);
    } finally {
      diskCallEnded(beganMs, "write", this.path);
    }
  }

  truncate(sizeBytes: number): void {
    this.#mustBeOpen();
    // ext4 treats an emptied file as one that is being replaced: the next close waits
    // until everything written since is submitted to the device.
    if (sizeBytes === 0 && this.size() === 0) return;
    const beganMs = monotonicMs();
    try {
      this.#file.truncateSync(sizeBytes);
    } catch (error) {
      throw this.#failure("truncate", error);
    } finally {
      diskCallEnded(beganMs, "truncate", this.path);
    }
  }

  async sync(): Promise<void> {
    this.#mustBeOpen();
    try {
      await this.#file.syncData();
    } catch (error) {
      throw this.#failure("sync", error);
    }
  }

  syncBlocking(): void {
    this.#mustBeOpen();
    attempt("sync", this.path, () => this.#file.syncDataSync());
  }

  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    const beganMs = monotonicMs();
    if (this.#descriptor >= 0) closeDescriptor(this.#descriptor);
    this.#file.close();
    diskCallEnded(beganMs, "close", this.path);
  }

  /** The second descriptor can write, so a read-only file gets none. */
  #countCall(): void {
    if (++this.#callCount === FEW_CALLS && this.#isWritable) {
      this.#descriptor = openSecondDescriptor(this.path, this.#file);
    }
  }

  #readWithoutSeek(target: Uint8Array, position: number): number {
    if (this.#descriptor < 0) return 0;
    return Math.max(0, readAtPosition(this.#descriptor, target, position));
  }

  #writeWithoutSeek(source: Uint8Array, position: number): number {
    if (this.#descriptor < 0) return 0;
    return Math.max(0, writeAtPosition(this.#descriptor, source, position));
  }

  #seek(position: number): void {
    if (position === this.#cursor) return;
    this.#cursor = UNKNOWN_POSITION;
    this.#cursor = this.#file.seekSync(position, Deno.SeekMode.Start);
  }

  #failure(action: string, error: unknown): HostError {
    this.#cursor = UNKNOWN_POSITION;
    return hostError(`${action} "${this.path}"`, error);
  }

  #mustBeOpen(): void {
    if (this.#isOpen) return;
    throw new HostError("closed", `Cannot use "${this.path}": it is closed`);
  }
}

function restrictToOwner(path: string, file: Deno.FsFile): void {
  if (isWindows()) return warnIfUnprotected(path);
  if ((file.statSync().mode! & 0o077) === 0) return;
  try {
    Deno.chmodSync(path, 0o600);
  } catch {
    // Another user owns it, or the file system has no modes.
  }
}

/** The disk of the operating system. */
export class DenoDisk implements Disk {
  readonly openFilesLimit: () => number | null = openFilesLimit;
  readonly openDirect = openDirect;
  readonly allocateAligned = allocateAligned;
  readonly uncache = uncache;
  readonly isReadingCold = isReadingCold;
  readonly prefetch = prefetch;
  readonly startThread: Disk["startThread"];

  constructor(startThread?: Disk["startThread"]) {
    this.startThread = startThread;
  }

  pause(durationMs: number): void {
    const beganMs = monotonicMs();
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, durationMs);
    waitedForDisk(monotonicMs() - beganMs);
  }

  open(path: string, mode: OpenMode): File {
    return new DenoFile(
      path,
      attempt("open", path, () => {
        const file = Deno.openSync(path, {
          read: true,
          write: mode !== "read",
          create: mode === "create" || mode === "secret",
          ...(mode === "secret" ? { mode: 0o600 } : {}),
        });
        if (mode === "secret") restrictToOwner(path, file);
        // Linux opens a directory for reading, and fails only when it is read.
        if (mode === "read" && file.statSync().isDirectory) {
          file.close();
          throw new Deno.errors.IsADirectory("is a directory");
        }
        return file;
      }),
      mode !== "read",
    );
  }

  stat(path: string): FileInfo | null {
    return attempt("look at", path, () => {
      if (isKnownMissing(path)) return null;
      let info: Deno.FileInfo;
      try {
        info = Deno.statSync(path);
      } catch (error) {
        if (isMissing(error)) return null;
        throw error;
      }
      return {
        sizeBytes: info.size,
        isDirectory: info.isDirectory,
        modifiedMs: info.mtime?.getTime() ?? 0,
        isReadByAll: !isWindows() && ((info.mode ?? 0) & 0o004) !== 0,
        creationId: info.isDirectory ? creationIdOf(info) : undefined,
      };
    });
  }

  setModified(path: string, modifiedMs: number): void {
    const time = new Date(modifiedMs);
    attempt("set the time of", path, () => Deno.utimeSync(path, time, time));
  }

  rename(from: string, to: string): void {
    attempt(`rename "${from}" to`, to, () => Deno.renameSync(from, to));
  }

  remove(path: string): void {
    attempt("remove", path, () => Deno.removeSync(path));
  }

  async unlink(path: string): Promise<void> {
    try {
      await Deno.remove(path);
    } catch (error) {
      throw hostError(`remove "${path}"`, error);
    }
  }

  removeTree(path: string): void {
    attempt("remove the tree", path, () => {
      try {
        Deno.removeSync(path, { recursive: true });
      } catch (error) {
        if (!isMissing(error)) throw error;
      }
    });
  }

  list(directory: string): string[] {
    return attempt("list", directory, () => {
      const names: string[] = [];
      for (const entry of Deno.readDirSync(directory)) names.push(entry.name);
      return names.sort();
    });
  }

  makeDirectory(path: string, access?: "public"): void {
    const options = access === "public"
      ? { recursive: true }
      : PRIVATE_DIRECTORY;
    attempt("create the directory", path, () => Deno.mkdirSync(path, options));
  }

  async syncDirectory(path: string): Promise<void> {
    // Windows has no documented way to do this.
    if (isWindows()) return;
    const action = "sync the directory";
    const directory = attempt(
      action,
      path,
      () => Deno.openSync(path, { read: true }),
    );
    try {
      await directory.sync();
    } catch (error) {
      const failure = hostError(`${action} "${path}"`, error);
      const { code = "" } = error as { code?: string };
      throw UNSUPPORTED.includes(code) ? unsupported(failure) : failure;
    } finally {
      directory.close();
    }
  }

  hasReadableFiles(folder: string, suffix: string): boolean {
    return attempt("look at", folder, () => hasReadableFiles(folder, suffix));
  }

  absolutePath(path: string): string {
    if (isAbsolutePath(path)) return path;
    try {
      return resolvePath(Deno.cwd(), path);
    } catch {
      // The working directory has been deleted.
      return path;
    }
  }

  space(path: string): { totalBytes: number; freeBytes: number } {
    return attempt(
      "ask for the free space of",
      path,
      () => fileSystemSpace(path),
    );
  }

  bootId(directory: string): string | null {
    try {
      const boot = Deno.readTextFileSync(BOOT_ID_PATH).trim();
      const { dev, ino } = Deno.statSync(directory);
      return boot === "" || ino === null ? null : `${boot} ${dev} ${ino}`;
    } catch {
      return null;
    }
  }

  mountId(directory: string): string | null {
    return mountId(directory);
  }

  lock(path: string): { release(): void } {
    return lockFile(path);
  }
}

/**
 * An advisory lock (flock): it ends with the process, however that ends, so a file that a
 * killed process left behind blocks no other. The number in the file only tells the next
 * process which one holds it. A record lock is checked and taken too, because Apache
 * Kafka uses that kind.
 */
function lockFile(path: string): { release(): void } {
  if (!("tryLockSync" in Deno.FsFile.prototype)) {
    throw new HostError(
      "other",
      `Cannot lock "${path}": Deno ${Deno.version.deno} is too old. Run kq on Deno ${TESTED_DENO}`,
    );
  }
  const file = attempt(
    "open the lock",
    path,
    () => Deno.openSync(path, { read: true, write: true, create: true }),
  );
  try {
    if (hasRecordLock(path) || !file.tryLockSync(true)) {
      throw new HostError(
        "locked",
        `Cannot lock "${path}": ${holder(file)} holds it; end that one first`,
      );
    }
    file.truncateSync(0);
    file.writeSync(new TextEncoder().encode(`${Deno.pid}\n`));
  } catch (error) {
    file.close();
    const failure = hostError(`lock "${path}"`, error);
    // The runtime has no code for ENOLCK.
    throw failure.kind === "other" ? unsupported(failure) : failure;
  }
  const releaseRecordLock = tryRecordLock(path);
  let isHeld = true;
  return {
    release() {
      if (!isHeld) return;
      isHeld = false;
      releaseRecordLock();
      file.close();
    },
  };
}

/** The error of a call that some shared folders lack. */
function unsupported(cause: HostError): HostError {
  return new HostError(
    "unsupported",
    `${cause.message}; its file system does not support that, so use a folder on a local disk, or a Docker volume`,
    { cause },
  );
}

function holder(file: Deno.FsFile): string {
  // On Windows, a locked file cannot be read.
  if (isWindows()) return "another process";
  const bytes = new Uint8Array(32);
  const count = file.readSync(bytes) ?? 0;
  const text = new TextDecoder().decode(bytes.subarray(0, count)).trim();
  return /^\d+$/.test(text) ? `process ${text}` : "another process";
}

function isMissing(error: unknown): boolean {
  return error instanceof Deno.errors.NotFound ||
    error instanceof Deno.errors.NotADirectory;
}

function attempt<T>(action: string, path: string, run: () => T): T {
  const beganMs = monotonicMs();
  try {
    return run();
  } catch (error) {
    throw hostError(`${action} "${path}"`, error);
  } finally {
    diskCallEnded(beganMs, action, path);
  }
}

/** Some network file systems renumber inodes, and a copy on macOS may keep its birth time. */
function creationIdOf({ birthtime, ino }: Deno.FileInfo): string {
  const birthMs = birthtime?.getTime() ?? 0;
  return birthMs > 0 && Deno.build.os === "linux"
    ? `${birthMs}`
    : `${birthMs} ${ino}`;
}
