// What a log directory will look like once its queued calls are done.
//
// The writer thread changes the disk while the main thread reads it. At most one change
// of each name is running at a time, so a file is in one of two places. Queued writes are
// laid over what is read, which gives the same result whether they have run or not.

import {
  type Clock,
  type Disk,
  type File,
  type FileInfo,
  HostError,
  isFileNotFound,
} from "../../platform/host/host.ts";
import type { DirectoryWriter } from "./directory_writer.ts";
import type { FileNode } from "./file_nodes.ts";
import { isWithin } from "../../platform/host/paths.ts";

/** Where a path is on the disk now. */
type Location =
  | "missing"
  | "newFile"
  | "newDirectory"
  /** The first of these paths that exists. */
  | readonly string[];

export class DirectoryView {
  readonly #clock: Clock;
  readonly #disk: Disk;
  readonly #writer: DirectoryWriter;
  readonly #root: FileNode;

  constructor(
    clock: Clock,
    disk: Disk,
    writer: DirectoryWriter,
    root: FileNode,
  ) {
    this.#clock = clock;
    this.#disk = disk;
    this.#writer = writer;
    this.#root = root;
  }

  stat(path: string): FileInfo | null {
    if (this.#writer.isIdle) return this.#disk.stat(path);
    const info = this.#statOnDisk(path);
    const pending = this.#root.find(path)?.pending ?? [];
    if (info === null || pending.length === 0) return info;
    const { call } = pending.at(-1)!;
    return {
      ...info,
      sizeBytes: sizeAfter(pending, info.sizeBytes),
      modifiedMs: call.kind === "setModified"
        ? call.modifiedMs
        : this.#clock.wallMs(),
    };
  }

  list(directory: string): string[] {
    const { nameChanges } = this.#writer;
    if (nameChanges.count === 0) return this.#disk.list(directory);
    const names = new Set(
      this.reach("list", directory, (path) => this.#disk.list(path)),
    );
    const folders = [directory];
    this.#locate(directory, (earlier) => folders.push(earlier));
    const changed = new Set(
      folders.flatMap((folder) => [...nameChanges.namesIn(folder)]),
    );
    for (const name of changed) {
      if (this.#statOnDisk(`${directory}/${name}`) === null) names.delete(name);
      else names.add(name);
    }
    return [...names].sort();
  }

  /**
   * Runs a call on the path's current location.
   *
   * @returns `null` if the file or directory is yet to be created.
   * @throws {HostError} `notFound`, or what `use` throws.
   */
  reach<T>(action: string, path: string, use: (path: string) => T): T | null {
    const location = this.#locate(path);
    if (location === "missing") throw notFound(action, path);
    if (typeof location === "string") return null;
    try {
      return use(location[0]);
    } catch (error) {
      if (location.length === 1 || !isFileNotFound(error)) throw error;
      return use(location[1]);
    }
  }

  #statOnDisk(path: string): FileInfo | null {
    const location = this.#locate(path);
    if (location === "missing") return null;
    if (typeof location === "string") {
      const isDirectory = location === "newDirectory";
      return { sizeBytes: 0, isDirectory, modifiedMs: this.#clock.wallMs() };
    }
    for (const place of location) {
      const info = this.#disk.stat(place);
      if (info !== null) return info;
    }
    return null;
  }

  /**
   * Undoes the queued changes of a path, the newest first.
   *
   * @param onRenamed Called with each earlier path under which calls may be queued.
   */
  #locate(path: string, onRenamed?: (earlier: string) => void): Location {
    for (let before = Infinity;;) {
      const change = this.#writer.nameChanges.lastAffecting(path, before);
      if (change === undefined) return [path];
      const { call, isSubmitted } = change.queued;
      if (call.kind !== "rename" || !isWithin(path, call.to)) {
        if (path !== call.path) return "missing";
        if (call.kind === "makeDirectory") return "newDirectory";
        return "fileId" in call ? "newFile" : "missing";
      }
      const source = call.path + path.slice(call.to.length);
      if (isSubmitted) return [source, path];
      onRenamed?.(source);
      path = source;
      before = change.number;
    }
  }
}

/** The size of a file after its queued calls. */
export function sizeAfter(
  pending: FileNode["pending"],
  sizeOnDiskBytes: number,
): number {
  let sizeBytes = sizeOnDiskBytes;
  for (const { call } of pending) {
    if (call.kind === "truncate") sizeBytes = call.sizeBytes;
    else if ("bytes" in call) {
      sizeBytes = Math.max(sizeBytes, call.position + call.bytes.length);
    }
  }
  return sizeBytes;
}

/** Whether queued calls change any byte before a position. */
export function changesBefore(
  pending: FileNode["pending"],
  end: number,
): boolean {
  return pending.some(({ call }) =>
    call.kind === "truncate" || ("bytes" in call && call.position < end)
  );
}

/** `File.readAt`, after a file's queued calls. @param file `null` if it does not exist yet. */
export function readAfter(
  pending: FileNode["pending"],
  file: File | null,
  target: Uint8Array,
  position: number,
): number {
  const count = file?.readAt(target, position) ?? 0;
  const end = position + target.length;
  if (count === target.length && !changesBefore(pending, end)) return count;
  target.fill(0, count);
  for (const { call } of pending) {
    if (call.kind === "truncate") {
      target.fill(0, Math.max(0, call.sizeBytes - position));
    } else if ("bytes" in call) {
      const from = Math.max(position, call.position);
      const to = Math.min(end, call.position + call.bytes.length);
      if (from >= to) continue;
      target.set(
        call.bytes.subarray(from - call.position, to - call.position),
        from - position,
      );
    }
  }
  // After a read of nothing, the file may end anywhere before the position.
  const sizeBytes = sizeAfter(pending, count === 0 ? 0 : position + count);
  return Math.max(0, Math.min(target.length, sizeBytes - position));
}

export function notFound(action: string, path: string): HostError {
  return new HostError(
    "notFound",
    `Cannot ${action} "${path}": no such file or directory`,
  );
}
