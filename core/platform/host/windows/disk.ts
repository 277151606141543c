// A disk with Windows' file rules: that of Windows itself, or a Windows drive that WSL, Docker
// Desktop or SMB has mounted. This wrapper makes it behave as the rest of kq expects.
//
// Windows does not rename a folder, or replace a file, while a file there is open. So the
// wrapper closes those files first, and reopens each at its next use. That works only if it
// holds every handle: there is no writer thread, sendfile or prefetch, and fsync blocks.
//
// Source: Microsoft's remarks on FILE_RENAME_INFORMATION.

import {
  type Disk,
  type File,
  type FileInfo,
  HostError,
  type OpenMode,
} from "../host.ts";
import { isWithin, normalPath } from "../paths.ts";

/** Virus scanners and indexers hold a new file for a moment. */
const BACKOFFS_MS = [1, 5, 20, 50, 100, 200, 400, 800];

/** Whether an error may come from an open file. Windows often reports that as denied access. */
export function mayBeInUse(error: unknown): error is HostError {
  return error instanceof HostError &&
    (isSharingViolation(error) || error.kind === "permission");
}

/** On other disks, EBUSY has lasting causes, such as a mount point. */
function isSharingViolation({ kind, cause }: HostError): boolean {
  return kind === "busy" || (cause as { code?: string })?.code === "EBUSY";
}

function busyError(cause: HostError): HostError {
  return new HostError(
    "busy",
    `${cause.message}; close the programs that use it, or check its permissions`,
    { cause },
  );
}

/** An open file or a lock, which keeps Windows from changing its path. */
interface Handle {
  /** Normalized; `null` once the file is removed. */
  location: string | null;
  release(): void;
}

export class WindowsDisk implements Disk {
  readonly hasWindowsRules = true;
  readonly #disk: Disk;
  readonly #files = new Set<Handle>();
  readonly #locks = new Set<Handle>();
  /** Calls that failed after all retries. A caller that repeats one does not block again. */
  readonly #givenUp = new Set<string>();

  /** @param disk Must have `pause`, and its files `syncBlocking`. */
  constructor(disk: Disk) {
    this.#disk = disk;
  }

  open(path: string, mode: OpenMode): File {
    const open = (at: string, how: OpenMode): File =>
      this.#retry(`open ${at}`, () => this.#disk.open(at, how));
    return new ReopeningFile(
      open(path, mode),
      (at) => open(at, mode === "read" ? mode : "write"),
      this.#files,
    );
  }

  rename(from: string, to: string): void {
    const [source, target] = [normalPath(from), normalPath(to)];
    const moved = releaseWithin(this.#files, source);
    const replaced = source === target
      ? []
      : releaseWithin(this.#files, target);
    this.#change(from, () => this.#disk.rename(from, to));
    for (const file of replaced) file.location = null;
    for (const file of moved) {
      file.location = target + file.location!.slice(source.length);
    }
  }

  remove(path: string): void {
    this.#remove(path, () => this.#disk.remove(path));
  }

  unlink(path: string): Promise<void> {
    return new Promise((resolve) => resolve(this.remove(path)));
  }

  removeTree(path: string): void {
    releaseWithin(this.#locks, normalPath(path));
    this.#remove(path, () => this.#disk.removeTree(path));
  }

  async syncDirectory(path: string): Promise<void> {
    try {
      await this.#disk.syncDirectory(path);
    } catch (error) {
      if (!(error instanceof HostError && error.kind === "unsupported")) {
        throw error;
      }
    }
  }

  lock(path: string): { release(): void } {
    const held = this.#retry(`lock ${path}`, () => this.#disk.lock(path));
    const lock: Handle = {
      location: normalPath(path),
      release: () => {
        this.#locks.delete(lock);
        held.release();
      },
    };
    this.#locks.add(lock);
    return lock;
  }

  setModified(path: string, modifiedMs: number): void {
    this.#retry(
      `touch ${path}`,
      () => this.#disk.setModified(path, modifiedMs),
    );
  }

  stat(path: string): FileInfo | null {
    return this.#disk.stat(path);
  }

  list(directory: string): string[] {
    return this.#disk.list(directory);
  }

  makeDirectory(path: string): void {
    this.#disk.makeDirectory(path);
  }

  openFilesLimit(): number | null {
    return this.#disk.openFilesLimit?.() ?? null;
  }

  absolutePath(path: string): string {
    return this.#disk.absolutePath?.(path) ?? path;
  }

  space(path: string): ReturnType<Disk["space"]> {
    return this.#disk.space(path);
  }

  bootId(directory: string): string | null {
    return this.#disk.bootId(directory);
  }

  mountId(directory: string): string | null {
    return this.#disk.mountId(directory);
  }

  #remove(path: string, remove: () => void): void {
    const removed = releaseWithin(this.#files, normalPath(path));
    this.#change(path, remove);
    for (const file of removed) file.location = null;
  }

  /** @throws {HostError} `busy` if the path stays in use, so that its log directory stays online. */
  #change(path: string, change: () => void): void {
    try {
      this.#retry(`change ${path}`, change);
    } catch (error) {
      throw mayBeInUse(error) && error.kind === "permission"
        ? busyError(error)
        : error;
    }
  }

  #retry<T>(name: string, call: () => T): T {
    const backoffsMs = this.#givenUp.delete(name) ? [] : BACKOFFS_MS;
    for (let attempt = 0;; attempt++) {
      try {
        return call();
      } catch (error) {
        if (!mayBeInUse(error)) throw error;
        if (attempt === backoffsMs.length) {
          this.#givenUp.add(name);
          throw isSharingViolation(error) ? busyError(error) : error;
        }
        this.#disk.pause!(backoffsMs[attempt]);
      }
    }
  }
}

/** Releases the handles at or below a path, and returns them. */
function releaseWithin(handles: ReadonlySet<Handle>, path: string): Handle[] {
  const within = [...handles].filter(({ location }) =>
    location !== null && isWithin(location, path)
  );
  for (const handle of within) handle.release();
  return within;
}

class ReopeningFile implements File, Handle {
  readonly path: string;
  location: string | null;
  /** `null` while the handle is released. */
  #file: File | null;
  readonly #reopen: (path: string) => File;
  /** Contains this file until it is closed. */
  readonly #openFiles: Set<Handle>;

  constructor(
    file: File,
    reopen: (path: string) => File,
    openFiles: Set<Handle>,
  ) {
    this.path = file.path;
    this.location = normalPath(file.path);
    this.#file = file;
    this.#reopen = reopen;
    this.#openFiles = openFiles.add(this);
  }

  get isPipe(): boolean | undefined {
    return this.#opened().isPipe;
  }

  size(): number {
    return this.#opened().size();
  }

  readAt(target: Uint8Array, position: number): number {
    return this.#opened().readAt(target, position);
  }

  writeAt(source: Uint8Array, position: number): void {
    this.#opened().writeAt(source, position);
  }

  truncate(sizeBytes: number): void {
    this.#opened().truncate(sizeBytes);
  }

  sync(): Promise<void> {
    if (this.location === null) return Promise.resolve();
    return new Promise((resolve) => resolve(this.#opened().syncBlocking!()));
  }

  release(): void {
    this.#file?.close();
    this.#file = null;
  }

  close(): void {
    this.#openFiles.delete(this);
    this.release();
  }

  #opened(): File {
    if (this.#file !== null) return this.#file;
    const action = `Cannot use "${this.path}"`;
    if (!this.#openFiles.has(this)) {
      throw new HostError("closed", `${action}: it is closed`);
    }
    if (this.location === null) {
      throw new HostError("notFound", `${action}: it was deleted`);
    }
    return this.#file = this.#reopen(this.location);
  }
}
