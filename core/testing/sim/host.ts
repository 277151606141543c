// A whole simulated machine: clock, disk and network from one seed. Code written for
// `Host` runs on it unchanged, in virtual time, and replays from the seed.
//
//   const sim = simHost(7);
//   await sim.run(() => work(sim.host));
//   sim.crash("power");
//   sim.restart();
//   await sim.run(() => workAgain(sim.host));

import { writeFileUnsynced } from "../../platform/host/replace_file.ts";
import { readWholeFile } from "../../tools/cli/read_whole_file.ts";
import { openFilesLimit } from "../../platform/host/open_files_limit.ts";
import { DescriptorBudget } from "../../platform/host/descriptor_budget.ts";
import type { Host } from "../../platform/host/host.ts";
import { SimClock, type SimClockOptions } from "./clock.ts";
import type { Unsynced } from "./content.ts";
import { SimDisk, type SimDiskOptions } from "./disk.ts";
import { SimCrash, SimLife } from "./process.ts";
import { SimLoop } from "./loop.ts";
import { SimNet, type SimNetOptions } from "./net.ts";
import { SimRandom } from "./random.ts";
import { SimShortage } from "./shortage.ts";
import type { ThreadActivity } from "../../platform/host/watchdog.ts";
import { usesWorkers } from "../../platform/host/deno/worker.ts";
import { chooseSocketPaths, type SocketPaths } from "./socket_paths.ts";
import { type SimThreadOptions, SimThreads } from "./threads.ts";

/** See `SimHost.crash`. */
export type CrashCause = "kill" | "power" | "remount";

export interface SimHostOptions {
  /** Its name in the network. */
  readonly name?: string;
  /** Shared with other machines; its own if omitted. */
  readonly loop?: SimLoop;
  /** Shared with other machines; its own if omitted. */
  readonly net?: SimNet;
  readonly clock?: SimClockOptions;
  readonly disk?: SimDiskOptions;
  readonly network?: SimNetOptions;
  readonly threads?: SimThreadOptions;
}

// Work left pending by a crashed process ends with it. Nothing is left to catch its
// errors, and they do not fail a test.
globalThis.addEventListener("unhandledrejection", (event) => {
  for (let error = event.reason; error instanceof Error; error = error.cause) {
    if (error instanceof SimCrash) return event.preventDefault();
  }
});

export class SimHost {
  readonly name: string;
  readonly loop: SimLoop;
  readonly net: SimNet;
  readonly disk: SimDisk;
  readonly clock: SimClock;
  readonly #random: SimRandom;
  readonly #newThreads: () => SimThreads;
  readonly #socketPaths: SocketPaths;
  #life = new SimLife();
  #shortage = new SimShortage();
  #host: Host | null = null;
  #crashed = Promise.withResolvers<void>();

  constructor(seed: number, options: SimHostOptions = {}) {
    const random = new SimRandom(seed);
    this.name = options.name ?? "node";
    this.loop = options.loop ?? new SimLoop();
    this.#random = random.fork();
    this.net = options.net ??
      new SimNet(this.loop, random.fork(), options.network);
    this.net.startNode(this.name);
    this.clock = new SimClock(this.loop, options.clock);
    this.disk = new SimDisk(
      {
        loop: this.loop,
        random: random.fork(),
        threadRandom: new SimRandom(seed + 1).fork(),
        wallMs: () => this.clock.wallMs(),
        whenAwake: (run) => this.#life.whenAwake(this.loop, run),
        beforeOpen: (path) => this.#shortage.checkOpen(path),
        // A crash in a disk call ends the whole process.
        onCrash: () => this.#end("power"),
      },
      { hasDirectIo: seed % 2 === 0, ...options.disk },
    );
    this.#socketPaths = chooseSocketPaths(
      new SimRandom(seed + 2).fork(),
      this.disk.tree,
    );
    const threadRandom = random.fork();
    this.#newThreads = () =>
      new SimThreads(
        this.clock.during(this.#life),
        threadRandom,
        this.#shortage,
        options.threads,
      );
  }

  /** The host for the current run of the process; read it again after `restart`. */
  get host(): Host {
    return this.#host ??= {
      clock: this.clock.during(this.#life),
      disk: this.disk.mount(),
      net: this.#shortage.limit(
        this.net.node(this.name, this.#life, this.#socketPaths),
      ),
      descriptors: new DescriptorBudget(() => openFilesLimit(this.host.disk)),
      threads: usesWorkers() ? this.#newThreads() : undefined,
      random: () => this.#random.next(),
      randomBytes: (count) => this.#random.bytes(count),
      readFile: (path) => readWholeFile(this.host, path),
    };
  }

  /**
   * Ends the process. `kill`: the kernel survives, so writes are kept and peers are
   * notified. `power`: some or all unsynced writes are lost (see `unsynced`), and peers
   * are not notified. `remount`: writes are lost likewise, but the kernel survives.
   */
  crash(cause: CrashCause, unsynced: Unsynced = "random"): void {
    this.#end(cause === "power" ? cause : "kill");
    this.disk.crash(cause === "kill" ? "kept" : unsynced, cause === "remount");
  }

  /** Leaves the process only so many free descriptors, until it is disposed. */
  exhaustDescriptors(freeCount: number): Disposable {
    return this.#shortage.begin(freeCount);
  }

  /** See `SimThreads.hangNextTask`. */
  hangNextTask(state: ThreadActivity["state"]): () => void {
    return (this.host.threads as SimThreads).hangNextTask(state);
  }

  /** Stalls the event loop: timers, incoming data and disk completions wait for this long. */
  stall(durationMs: number): void {
    this.#life.stalledUntilMs = Math.max(
      this.#life.stalledUntilMs,
      this.loop.nowMs + durationMs,
    );
  }

  /** Whether the process has ended and has not been restarted. */
  get isCrashed(): boolean {
    return this.#life.isOver;
  }

  /** Returns a function that reports whether the current run is still alive; get it when the run starts. */
  get lifeTeller(): () => boolean {
    const life = this.#life;
    return () => !life.isOver;
  }

  /** Resolves when the current run of the process crashes. */
  get crashed(): Promise<void> {
    return this.#crashed.promise;
  }

  /** Restarts the machine, after a power failure if it has not crashed yet. */
  restart(): void {
    this.crash("power");
    this.disk.restart();
    this.net.startNode(this.name);
    this.#life = new SimLife();
    this.#shortage = new SimShortage();
    this.#host = null;
    this.#crashed = Promise.withResolvers<void>();
  }

  /** Replaces a stopped process's directories with copies, as a clone or a move has them. */
  copyDisk(): void {
    const { disk } = this.host;
    const copy = (from: string, to: string) => {
      if (!disk.stat(from)!.isDirectory) return disk.rename(from, to);
      disk.makeDirectory(to);
      for (const name of disk.list(from)) {
        copy(`${from}/${name}`, `${to}/${name}`);
      }
    };
    for (const name of disk.list("/")) {
      disk.rename(`/${name}`, "/original");
      copy("/original", `/${name}`);
      disk.removeTree("/original");
    }
  }

  /** Returns a function that reverts a stopped process's files. Directories keep their creation times. */
  snapshotDisk(root: string = ""): () => void {
    const walk = (folder: string): string[] => {
      const { disk } = this.host;
      return disk.list(folder || "/").map((name) => `${folder}/${name}`)
        .flatMap((
          path,
        ) => [path, ...disk.stat(path)!.isDirectory ? walk(path) : []]);
    };
    const saved = new Map(
      walk(root).map((
        path,
      ) => [
        path,
        this.host.disk.stat(path)!.isDirectory
          ? null
          : this.host.readFile(path),
      ]),
    );
    return () => {
      const { disk } = this.host;
      for (const path of walk(root).reverse()) {
        if (saved.get(path) !== null) disk.remove(path);
      }
      for (const [path, bytes] of saved) {
        if (bytes !== null) writeFileUnsynced(disk, path, bytes);
        else if (disk.stat(path) === null) disk.makeDirectory(path);
      }
    };
  }

  /** Kills the process, and restarts the machine with an empty disk. */
  loseDisk(): void {
    this.crash("kill");
    this.restart();
    const { disk } = this.host;
    const empty = (folder: string) => {
      for (const name of disk.list(folder || "/")) {
        const path = `${folder}/${name}`;
        if (disk.stat(path)?.isDirectory) empty(path);
        disk.remove(path);
      }
    };
    empty("");
  }

  /**
   * Runs a job in virtual time, and returns its result or throws its error.
   *
   * @throws {StuckError} If it waits for something that never happens, or for longer than
   * `limitMs` of virtual time (default 1 hour).
   */
  run<T>(
    job: () => T | Promise<T>,
    { limitMs = 3_600_000 }: { limitMs?: number } = {},
  ): Promise<T> {
    const running = (async () => await job())();
    return this.loop.settle(running, {
      limitMs,
      isOver: () => this.isCrashed,
    });
  }

  #end(cause: "kill" | "power"): void {
    if (this.#life.isOver) return;
    this.#life.isOver = true;
    this.net.crashNode(this.name, cause);
    this.#crashed.resolve();
  }
}

/** A simulated machine; the same seed and the same code give the same run. */
export function simHost(seed: number, options?: SimHostOptions): SimHost {
  return new SimHost(seed, options);
}
