// A simulated disk as one run of a process sees it: the calls of `Disk` and `File`,
// each counted, and rejected once that run has ended.

import { usesWorkers } from "../../platform/host/deno/worker.ts";
import {
  type DirectFile,
  type Disk,
  type File,
  type FileInfo,
  HostError,
  type OpenMode,
} from "../../platform/host/host.ts";
import type { DiskAction, DiskCall } from "./disk_faults.ts";
import { SimDiskThread, type SimWriters } from "./disk_thread.ts";
import { SimCrash, type SimLife } from "./process.ts";
import {
  rejection,
  SimDirectory,
  SimFileNode,
  type SimNode,
  type SimTree,
} from "./tree.ts";
import type { WindowsRules } from "./windows_rules.ts";

/** The underlying disk, shared by all runs of the process. */
export interface SimDevice {
  readonly tree: SimTree;
  readonly processId: number;
  readonly bootId: string | null;
  readonly mountId: string | null;
  readonly capacityBytes: number;
  readonly usedBytes: number;
  readonly writers: SimWriters | null;
  readonly windows: WindowsRules | null;
  readonly hasDirectIo: boolean;
  readonly isCopyOnWrite: boolean;
  nowMs(): number;
  /** Counts a call, which may fail or crash the process; `breakOff` applies its partial effect. */
  enter(life: SimLife, call: DiskCall, breakOff?: () => void): void;
  allocate(call: DiskCall, bytes: number): void;
  release(bytes: number): void;
  waitForSync(life: SimLife): Promise<void>;
  /** How many of `count` bytes an interrupted call has written. */
  partOf(count: number): number;
  takeLock(path: string): boolean;
  releaseLock(path: string): void;
}

export class SimMount implements Disk {
  readonly startThread: Disk["startThread"];
  readonly pause: Disk["pause"];
  readonly #disk: SimDevice;
  readonly #life: SimLife;

  constructor(disk: SimDevice, life: SimLife) {
    this.#disk = disk;
    this.#life = life;
    const { writers, windows } = disk;
    if (windows !== null) {
      this.pause = (durationMs) => windows.pausedMs += durationMs;
    }
    if (writers === null) return;
    if (!usesWorkers()) return;
    this.startThread = (events) =>
      new SimDiskThread(writers, this, life, events);
  }

  open(path: string, mode: OpenMode): File {
    this.#enter("open", path);
    const place = this.#disk.tree.place(path);
    let { node } = place;
    if (node?.kind === "directory") {
      throw rejection("other", path, "is a directory");
    }
    if (node === undefined) {
      if (mode === "read" || mode === "write") {
        throw rejection("notFound", path, "no such file");
      }
      node = new SimFileNode(this.#disk.nowMs());
      this.#disk.tree.put(place, node);
    }
    return new SimFile(this.#disk, this.#life, {
      path,
      node,
      isWritable: mode !== "read",
    });
  }

  openDirect(path: string): DirectFile | null {
    const node = this.#disk.tree.find(path);
    if (!this.#disk.hasDirectIo || node?.kind !== "file") return null;
    const isWritable = true;
    const file = new SimFile(this.#disk, this.#life, {
      path,
      node,
      isWritable,
    });
    return {
      async write(source, position) {
        file.writeAt(source, position);
        await file.sync();
      },
      close: () => file.close(),
    };
  }

  allocateAligned(sizeBytes: number): Uint8Array {
    return new Uint8Array(sizeBytes);
  }

  stat(path: string): FileInfo | null {
    this.#enter("stat", path);
    const node = this.#disk.tree.find(path);
    if (node === undefined) return null;
    const isDirectory = node.kind === "directory";
    return {
      sizeBytes: isDirectory ? 0 : node.content.sizeBytes,
      isDirectory,
      modifiedMs: node.modifiedMs,
      creationId: isDirectory ? `${node.createdMs}` : undefined,
    };
  }

  setModified(path: string, modifiedMs: number): void {
    this.#enter("setModified", path);
    const node = this.#disk.tree.find(path);
    if (node === undefined) throw rejection("notFound", path, "not there");
    node.modifiedMs = modifiedMs;
  }

  rename(from: string, to: string): void {
    this.#enter("rename", from);
    this.#disk.windows?.checkTarget(to);
    const { tree } = this.#disk;
    const replaced = tree.find(to);
    const isSame = replaced === tree.find(from);
    tree.rename(from, to);
    if (!isSame) this.#release(replaced);
  }

  remove(path: string): void {
    this.#enter("remove", path);
    const place = this.#disk.tree.place(path);
    const { node } = place;
    if (node === undefined) throw rejection("notFound", path, "not there");
    if (node.kind === "directory" && node.entries.size > 0) {
      throw rejection("other", path, "directory not empty");
    }
    this.#disk.tree.put(place, undefined);
    this.#release(node);
  }

  // deno-lint-ignore require-await -- a fault of it comes by the promise
  async unlink(path: string): Promise<void> {
    this.remove(path);
  }

  removeTree(path: string): void {
    this.#enter("removeTree", path);
    const node = this.#disk.tree.find(path);
    if (node === undefined) return;
    if (node.kind === "directory") {
      // Each entry is removed separately, so a crash may leave some.
      for (const name of [...node.entries.keys()]) {
        this.removeTree(`${path}/${name}`);
      }
    }
    this.#disk.tree.put(this.#disk.tree.place(path), undefined);
    this.#release(node);
  }

  list(directory: string): string[] {
    this.#enter("list", directory);
    return [...this.#directory(directory).entries.keys()].sort();
  }

  makeDirectory(path: string): void {
    this.#enter("makeDirectory", path);
    const { tree } = this.#disk;
    let prefix = "";
    for (const name of path.split("/")) {
      prefix += `${name}/`;
      const node = tree.find(prefix);
      if (node?.kind === "file") throw rejection("exists", path, "is a file");
      if (node === undefined) {
        tree.put(tree.place(prefix), new SimDirectory(this.#disk.nowMs()));
      }
    }
  }

  async syncDirectory(path: string): Promise<void> {
    this.#enter("syncDirectory", path);
    const { tree } = this.#disk;
    const covered = tree.beginSync(this.#directory(path));
    await this.#disk.waitForSync(this.#life);
    tree.endSync(covered);
  }

  bootId(directory: string): string | null {
    this.#life.mustGoOn();
    const node = this.#disk.tree.find(directory);
    if (node?.kind !== "directory" || this.#disk.bootId === null) return null;
    return `${this.#disk.bootId} ${this.#disk.tree.inodeOf(node)}`;
  }

  mountId(directory: string): string | null {
    return this.bootId(directory) === null ? null : this.#disk.mountId;
  }

  space(_path: string): { totalBytes: number; freeBytes: number } {
    this.#life.mustGoOn();
    const totalBytes = Math.min(this.#disk.capacityBytes, 2 ** 40);
    return {
      totalBytes,
      freeBytes: Math.max(0, totalBytes - this.#disk.usedBytes),
    };
  }

  lock(path: string): { release(): void } {
    this.#enter("lock", path);
    const { processId } = this.#disk;
    if (!this.#disk.takeLock(path)) {
      throw new HostError(
        "locked",
        `Cannot lock "${path}": process ${processId} holds it; end that one first`,
      );
    }
    let file: File;
    try {
      file = this.open(path, "create");
    } catch (error) {
      this.#disk.releaseLock(path);
      throw error;
    }
    let isHeld = true;
    return {
      release: () => {
        if (isHeld && !this.#life.isOver) this.#disk.releaseLock(path);
        isHeld = false;
        file.close();
      },
    };
  }

  #directory(path: string): SimDirectory {
    const node = this.#disk.tree.find(path);
    if (node?.kind === "directory") return node;
    throw rejection("notFound", path, "no such directory");
  }

  #enter(action: DiskAction, path: string): void {
    this.#disk.enter(this.#life, { action, path });
    this.#disk.windows?.check({ action, path });
  }

  #release(node: SimNode | undefined): void {
    if (node?.kind !== "file") return;
    this.#disk.release(node.content.allocatedBytes);
  }
}

class SimFile implements File {
  readonly path: string;
  readonly #disk: SimDevice;
  readonly #life: SimLife;
  readonly #node: SimFileNode;
  readonly #isWritable: boolean;
  readonly #closeHandle: (() => void) | undefined;
  #isOpen = true;

  constructor(
    disk: SimDevice,
    life: SimLife,
    file: { path: string; node: SimFileNode; isWritable: boolean },
  ) {
    this.#disk = disk;
    this.#life = life;
    this.path = file.path;
    this.#node = file.node;
    this.#isWritable = file.isWritable;
    this.#closeHandle = disk.windows?.open(file.node);
  }

  size(): number {
    this.#enter("size");
    return this.#node.content.sizeBytes;
  }

  readAt(target: Uint8Array, position: number): number {
    this.#enter("read");
    return this.#node.content.read(target, position);
  }

  writeAt(source: Uint8Array, position: number): void {
    const write = (bytes: Uint8Array) => {
      const { content } = this.#node;
      const growth = content.growthOf(position, bytes.length);
      // The old pages become free only after the new ones are written.
      const copied = this.#disk.isCopyOnWrite ? bytes.length : 0;
      this.#disk.allocate(
        { action: "write", path: this.path },
        growth + copied,
      );
      this.#disk.release(copied);
      content.write(bytes, position);
      this.#node.modifiedMs = this.#disk.nowMs();
    };
    this.#enter("write", () => {
      try {
        write(source.subarray(0, this.#disk.partOf(source.length)));
      } catch {
        // Not even a part fits; the call fails either way.
      }
    });
    this.#mustBeWritable("write");
    write(source);
  }

  truncate(sizeBytes: number): void {
    this.#enter("truncate");
    this.#mustBeWritable("truncate");
    const { content } = this.#node;
    const before = content.allocatedBytes;
    content.truncate(sizeBytes);
    this.#disk.release(before - content.allocatedBytes);
    this.#node.modifiedMs = this.#disk.nowMs();
  }

  // Not `async`, so that the fault is applied at once, as for any other call; the promise
  // then rejects with it.
  sync(): Promise<void> {
    let end: () => void;
    try {
      end = this.#beginSync();
    } catch (error) {
      return Promise.reject(error);
    }
    // The runtime keeps the handle until the sync ends.
    const closeHandle = this.#disk.windows?.open(this.#node);
    return this.#disk.waitForSync(this.#life).then(() => {
      closeHandle?.();
      end();
    });
  }

  syncBlocking(): void {
    this.#beginSync()();
  }

  /** @returns A function that completes the sync. */
  #beginSync(): () => void {
    const { content } = this.#node;
    try {
      this.#enter("sync");
    } catch (error) {
      // The data of a failed sync is dropped; a crash makes its own decision.
      if (this.#isOpen && !(error instanceof SimCrash)) {
        content.endSync(content.beginSync(), false);
      }
      throw error;
    }
    if (this.#disk.windows !== null) this.#mustBeWritable("sync");
    const mark = content.beginSync();
    return () => content.endSync(mark, true);
  }

  close(): void {
    this.#closeHandle?.();
    this.#isOpen = false;
  }

  #enter(action: DiskAction, breakOff?: () => void): void {
    if (!this.#isOpen) {
      throw new HostError("closed", `Cannot use "${this.path}": it is closed`);
    }
    this.#disk.enter(this.#life, { action, path: this.path }, breakOff);
  }

  #mustBeWritable(action: string): void {
    if (this.#isWritable) return;
    throw new HostError(
      "permission",
      `Cannot ${action} "${this.path}": it was opened for reading`,
    );
  }
}
