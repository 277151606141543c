// A simulated writer thread. It runs its calls after a seeded delay, one at a time, so
// that a crash can come between an append's offset and its write.

import type { DiskCall } from "../../platform/host/disk_calls.ts";
import { DiskCallRunner } from "../../platform/host/disk_call_runner.ts";
import {
  type Disk,
  type DiskProgress,
  type DiskThread,
  type DiskThreadEvents,
  HostError,
} from "../../platform/host/host.ts";
import type { SimLoop } from "./loop.ts";
import { SimCrash, type SimLife } from "./process.ts";
import type { SimRandom } from "./random.ts";

/** How the writer threads of a simulated disk behave; tests may change it at any time. */
export class SimWriters {
  /** Virtual time until a thread runs its next calls. */
  delayMs: readonly [low: number, high: number] = [0, 0.05];
  /** The probability that the main thread's wait for a call times out. */
  lateChance = 0;
  /** The number of calls that fit into a thread's queue. */
  capacity = 4096;
  /** Calls on paths with this prefix never finish. */
  hungPath: string | null = null;
  readonly threads = new Set<SimDiskThread>();

  constructor(readonly loop: SimLoop, readonly random: SimRandom) {}

  /** Ends the hang. */
  resume(): void {
    this.hungPath = null;
    for (const thread of this.threads) thread.wake();
  }
}

export class SimDiskThread implements DiskThread {
  readonly #writers: SimWriters;
  readonly #life: SimLife;
  readonly #events: DiskThreadEvents;
  readonly #runner: DiskCallRunner;
  readonly #paths = new Map<number, string>();
  #calls: DiskCall[] = [];
  #doneCount = 0;
  #error: HostError | null = null;
  #isScheduled = false;

  constructor(
    writers: SimWriters,
    disk: Disk,
    life: SimLife,
    events: DiskThreadEvents,
  ) {
    this.#writers = writers;
    this.#life = life;
    this.#events = events;
    this.#runner = new DiskCallRunner(disk);
    writers.threads.add(this);
    this.#later(() => events.onReady());
  }

  submit(call: DiskCall): boolean {
    this.#life.mustGoOn();
    if (this.#calls.length >= this.#writers.capacity) return false;
    if ("bytes" in call) call.bytes = new Uint8Array(call.bytes);
    if ("fileId" in call && call.path !== "") {
      this.#paths.set(call.fileId, call.path);
    }
    this.#calls.push({ ...call });
    return true;
  }

  wake(): void {
    if (this.#isScheduled || !this.#hasWork) return;
    this.#isScheduled = true;
    this.#later(() => {
      this.#isScheduled = false;
      this.#run(1 + this.#writers.random.below(2 * this.#calls.length + 1));
      if (this.#doneCount > 0 || this.#error !== null) {
        this.#events.onProgress();
      }
      if (!this.#isHung) this.wake();
    });
  }

  wait(timeoutMs: number): boolean {
    this.#life.mustGoOn();
    const { random, lateChance } = this.#writers;
    const isLate = timeoutMs !== Infinity && random.chance(lateChance);
    this.#run(isLate ? random.below(this.#calls.length) : Infinity);
    return this.#calls.length === 0 || this.#error !== null;
  }

  take(): DiskProgress {
    const progress = { doneCount: this.#doneCount, error: this.#error };
    if (this.#error !== null) this.#calls = [];
    this.#doneCount = 0;
    this.#error = null;
    return progress;
  }

  close(): void {
    this.#writers.threads.delete(this);
    this.#runner.close();
  }

  /** Ends the thread as an uncaught error would. */
  die(): void {
    this.close();
    this.#events.onDeath("planted failure");
  }

  get #hasWork(): boolean {
    return this.#calls.length > 0 || this.#doneCount > 0 ||
      this.#error !== null;
  }

  get #isHung(): boolean {
    const { hungPath } = this.#writers;
    const [call] = this.#calls;
    if (hungPath === null || call === undefined) return false;
    const path = "fileId" in call ? this.#paths.get(call.fileId) : call.path;
    return path?.startsWith(hungPath) === true;
  }

  #run(countMax: number): void {
    for (let count = 0; count < countMax && this.#calls.length > 0; count++) {
      if (this.#error !== null || this.#isHung) return;
      const call = this.#calls.shift()!;
      try {
        this.#runner.run(call);
        this.#doneCount++;
      } catch (error) {
        if (!(error instanceof HostError)) throw error;
        this.#error = error;
      }
    }
  }

  #later(run: () => void): void {
    const { loop, random, delayMs, threads } = this.#writers;
    loop.schedule(
      random.between(...delayMs),
      () =>
        this.#life.whenAwake(loop, () => {
          if (this.#life.isOver) threads.delete(this);
          if (!threads.has(this)) return;
          try {
            run();
          } catch (error) {
            if (!(error instanceof SimCrash)) throw error;
          }
        }),
    );
  }
}
