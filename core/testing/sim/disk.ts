// A simulated disk. Unsynced writes are volatile, directory entries as well as bytes, and
// any call can be made to fail or to be the last one before a crash. Every fault comes
// from the seed or from the test.

import type { Disk, HostErrorKind } from "../../platform/host/host.ts";
import type { Unsynced } from "./content.ts";
import {
  type CallFilter,
  type DiskCall,
  diskError,
  SimDiskFaults,
} from "./disk_faults.ts";
import { SimWriters } from "./disk_thread.ts";
import { SimCrash, SimLife } from "./process.ts";
import type { SimLoop } from "./loop.ts";
import { SimMount } from "./mount.ts";
import type { SimRandom } from "./random.ts";
import { rejection, SimDirectory, SimFileNode, SimTree } from "./tree.ts";
import { WindowsRules } from "./windows_rules.ts";

export interface SimDiskOptions {
  /** The disk's capacity; may be changed later. Unlimited if omitted. */
  readonly capacityBytes?: number;
  /** Virtual time that a sync takes: a fixed number, or a random one in a range. */
  readonly syncDelayMs?: number | readonly [low: number, high: number];
  /** Directories that exist durably from the start. */
  readonly directories?: readonly string[];
  /** The process id, for the error message of a held lock. */
  readonly processId?: number;
  /** See `SimWriters`. */
  readonly writeDelayMs?: SimWriters["delayMs"];
  readonly lateChance?: number;
  /** See `WindowsRules`. */
  readonly hasWindowsRules?: boolean;
  /** If omitted, a host with an even seed has it. */
  readonly hasDirectIo?: boolean;
  /** Whether an overwrite needs free space, as on btrfs and ZFS. */
  readonly isCopyOnWrite?: boolean;
}

interface DiskContext {
  readonly loop: SimLoop;
  readonly random: SimRandom;
  /** For writer threads; without it there are none. */
  readonly threadRandom?: SimRandom;
  readonly wallMs: () => number;
  /** Runs a sync's completion once the process's event loop resumes. */
  readonly whenAwake?: (run: () => void) => void;
  /** Called when a crash ends the process that uses the disk. */
  readonly onCrash?: () => void;
  /** May throw, for a process without free descriptors. */
  readonly beforeOpen?: (path: string) => void;
}

export class SimDisk {
  readonly tree = new SimTree();
  readonly processId: number;
  /** `null` if the disk has no writer threads. */
  readonly writers: SimWriters | null;
  readonly windows: WindowsRules | null;
  readonly hasDirectIo: boolean;
  readonly isCopyOnWrite: boolean;
  capacityBytes: number;
  syncDelayMs: number | readonly [low: number, high: number];
  /** Changes with each power failure; `null` simulates a system without a boot id. */
  bootId: string | null = "boot 1";
  /** Changes with each loss of the page cache; `null` simulates a kernel that does not tell. */
  mountId: string | null = "mount 1";
  #mountCount = 1;
  readonly #context: DiskContext;
  readonly #faults: SimDiskFaults;
  readonly #locks = new Set<string>();
  #life = new SimLife();
  #callCount = 0;
  #usedBytes = 0;

  constructor(context: DiskContext, options: SimDiskOptions = {}) {
    this.#context = context;
    this.#faults = new SimDiskFaults(() => context.random.next());
    this.capacityBytes = options.capacityBytes ?? Infinity;
    this.syncDelayMs = options.syncDelayMs ?? 0;
    this.processId = options.processId ?? 1;
    const { loop, threadRandom } = context;
    this.windows = options.hasWindowsRules
      ? new WindowsRules(this.tree, context.random, () => loop.nowMs)
      : null;
    this.hasDirectIo = options.hasDirectIo === true && this.windows === null;
    this.isCopyOnWrite = options.isCopyOnWrite === true;
    this.writers = threadRandom === undefined
      ? null
      : new SimWriters(loop, threadRandom);
    if (this.writers !== null) {
      this.writers.delayMs = options.writeDelayMs ?? this.writers.delayMs;
      this.writers.lateChance = options.lateChance ?? 0;
    }
    const mount = new SimMount(this, this.#life);
    for (const path of options.directories ?? ["/data", "/tmp"]) {
      mount.makeDirectory(path);
    }
    this.tree.syncAll();
    this.#callCount = 0;
  }

  /** The number of calls so far, across all restarts. */
  get callCount(): number {
    return this.#callCount;
  }

  /** Whether the process has crashed and not been restarted. */
  get isCrashed(): boolean {
    return this.#life.isOver;
  }

  /** Whether all faults scheduled by call number have fired. */
  get isFaultSpent(): boolean {
    return this.#faults.isSpent;
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  /** The disk for the current run of the process; unusable after the next crash. */
  mount(): Disk {
    return new SimMount(this, this.#life);
  }

  /**
   * Fails the nth call from now (the next is 1), once.
   *
   * @param matching Counts only matching calls.
   */
  failNthCall(
    n: number,
    kind: HostErrorKind = "io",
    matching?: CallFilter,
  ): void {
    this.#faults.plan(kind, n, matching);
  }

  /** Crashes in the middle of the nth call from now (the next is 1). */
  crashAtCall(n: number, matching?: CallFilter): void {
    this.#faults.plan("crash", n, matching);
  }

  /** Fails each call that matches with this probability, until `clearFaults`. */
  failRandomly(
    probability: number,
    kind: HostErrorKind = "io",
    matching?: CallFilter,
  ): void {
    this.#faults.addChance(kind, probability, matching);
  }

  clearFaults(): void {
    this.#faults.clear();
  }

  /**
   * Ends the process that uses the disk: its calls throw `SimCrash` from now on. A power
   * failure loses some or all unsynced writes (`random`, `lost`). A killed process leaves
   * them all in the kernel (`kept`), where a power failure may still lose them.
   *
   * @param isRemount The writes are lost in the same boot: the disk drops out, and is mounted again.
   */
  crash(unsynced: Unsynced = "random", isRemount = false): void {
    if (this.#life.isOver) return;
    this.#life.isOver = true;
    this.#locks.clear();
    this.windows?.closeAll();
    if (unsynced !== "kept") {
      const count = ++this.#mountCount;
      this.mountId &&= `mount ${count}`;
      if (!isRemount) this.bootId &&= `boot ${count}`;
    }
    this.tree.crash(unsynced, this.#context.random);
    this.#usedBytes = this.tree.allocatedBytes();
    this.#context.onCrash?.();
  }

  /** Begins the next run; call `mount()` again. Crashes first if it has not crashed yet. */
  restart(): void {
    this.crash();
    this.#life = new SimLife();
  }

  /** Silently flips one bit of a file. */
  flipBit(path: string, position?: number, bit?: number): void {
    const { content } = this.#file(path);
    const { random } = this.#context;
    content.flipBit(
      position ?? random.below(content.sizeBytes),
      bit ?? random.below(8),
    );
  }

  /** Reads a whole file without a disk call. */
  readFile(path: string): Uint8Array {
    const { content } = this.#file(path);
    const bytes = new Uint8Array(content.sizeBytes);
    content.read(bytes, 0);
    return bytes;
  }

  /** Writes a file durably without a disk call; its directory must exist. */
  writeFile(path: string, bytes: Uint8Array): void {
    const place = this.tree.place(path);
    const file = new SimFileNode(this.#context.wallMs());
    file.content.write(bytes, 0);
    file.content.endSync(file.content.beginSync(), true);
    this.tree.put(place, file);
    this.tree.endSync(this.tree.beginSync(place.directory));
    this.#usedBytes = this.tree.allocatedBytes();
  }

  /** Paths of all files, sorted. */
  paths(): string[] {
    const found: string[] = [];
    const walk = (directory: SimDirectory, prefix: string) => {
      for (const [name, node] of directory.entries) {
        if (node.kind === "file") found.push(`${prefix}/${name}`);
        else walk(node, `${prefix}/${name}`);
      }
    };
    walk(this.tree.root, "");
    return found.sort();
  }

  /**
   * Counts a call and applies any fault scheduled for it.
   *
   * @param breakOff Applies the partial effect of an interrupted call.
   */
  enter(life: SimLife, call: DiskCall, breakOff: () => void = () => {}): void {
    life.mustGoOn();
    this.#callCount += 1;
    if (call.action === "open") this.#context.beforeOpen?.(call.path);
    const fault = this.#faults.meet(call);
    if (fault === null) return;
    breakOff();
    if (fault.kind === "error") throw fault.error;
    this.crash();
    throw new SimCrash(
      `Crashed at call ${this.#callCount}: ${call.action} "${call.path}"`,
    );
  }

  /** @throws {HostError} `noSpace` if the additional bytes do not fit. */
  allocate(call: DiskCall, bytes: number): void {
    if (bytes > 0 && this.#usedBytes + bytes > this.capacityBytes) {
      throw diskError("noSpace", call);
    }
    this.#usedBytes += bytes;
  }

  release(bytes: number): void {
    this.#usedBytes -= bytes;
  }

  /** Waits for the device. */
  async waitForSync(life: SimLife): Promise<void> {
    const { loop, random, whenAwake = (run) => run() } = this.#context;
    const delayMs = typeof this.syncDelayMs === "number"
      ? this.syncDelayMs
      : random.between(...this.syncDelayMs);
    if (delayMs > 0) {
      await new Promise<void>((done) => {
        loop.schedule(delayMs, () => whenAwake(done));
      });
    }
    life.mustGoOn();
  }

  /** How much of an interrupted call completed: anything from none to all of it. */
  partOf(count: number): number {
    return this.#context.random.below(count + 1);
  }

  nowMs(): number {
    return this.#context.wallMs();
  }

  /** Returns whether the lock was acquired. */
  takeLock(path: string): boolean {
    if (this.#locks.has(path)) return false;
    this.#locks.add(path);
    return true;
  }

  releaseLock(path: string): void {
    this.#locks.delete(path);
  }

  #file(path: string): SimFileNode {
    const node = this.tree.find(path);
    if (node?.kind !== "file") {
      throw rejection("notFound", path, "no such file");
    }
    return node;
  }
}
