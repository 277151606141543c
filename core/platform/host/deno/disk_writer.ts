// The main thread's side of a writer thread (`disk_writer_thread.ts`).

import type { DiskCall } from "../disk_calls.ts";
import type { DiskProgress, DiskThread, DiskThreadEvents } from "../host.ts";
import {
  DiskRing,
  ERROR_BYTES,
  FINISHED,
  IS_CLOSED,
  REPORTS,
  SUBMITTED,
  WAKE_UPS,
} from "./disk_ring.ts";
import type { WriterMessage } from "./disk_writer_thread.ts";
import { slowDiskCalls, waitedForDisk } from "./stalls.ts";
import { startWorker, type WorkerThread } from "./worker.ts";

export class DenoDiskThread implements DiskThread {
  readonly #ring = new DiskRing();
  readonly #events: DiskThreadEvents;
  readonly #worker: WorkerThread<SharedArrayBuffer>;
  /** Counts of calls; they wrap around. */
  #submitted = 0;
  #taken = 0;
  #isListening = false;
  #isClosed = false;

  /** @throws {HostError} If the thread cannot be started. */
  constructor(events: DiskThreadEvents) {
    this.#events = events;
    this.#worker = startWorker<SharedArrayBuffer, WriterMessage>(
      "core/platform/host/deno/disk_writer_thread.ts",
      {
        onMessage: (message) => this.#received(message),
        onDeath: (reason) => {
          if (!this.#isClosed) events.onDeath(reason);
        },
      },
    );
    this.#worker.post(this.#ring.memory);
  }

  submit(call: DiskCall): boolean {
    if (!this.#ring.put(call, this.#submitted, this.#taken)) return false;
    this.#submitted = this.#submitted + 1 | 0;
    return true;
  }

  wake(): void {
    this.#publish();
    this.#listen();
  }

  wait(timeoutMs: number): boolean {
    const { control } = this.#ring;
    const beganMs = performance.now();
    this.#publish();
    for (;;) {
      const reports = Atomics.load(control, REPORTS);
      const isDone = Atomics.load(control, FINISHED) === this.#submitted ||
        Atomics.load(control, ERROR_BYTES) !== 0;
      const waitedMs = performance.now() - beganMs;
      if (isDone || waitedMs >= timeoutMs) {
        waitedForDisk(waitedMs);
        return isDone;
      }
      Atomics.wait(control, REPORTS, reports, timeoutMs - waitedMs);
    }
  }

  take(): DiskProgress {
    const ring = this.#ring;
    const error = ring.getError();
    const finished = Atomics.load(ring.control, FINISHED);
    const doneCount = finished - this.#taken | 0;
    this.#taken = finished;
    if (error !== null) {
      Atomics.store(ring.control, SUBMITTED, this.#submitted = finished);
      Atomics.store(ring.control, ERROR_BYTES, 0);
    }
    return { doneCount, error };
  }

  close(): void {
    this.#isClosed = true;
    Atomics.store(this.#ring.control, IS_CLOSED, 1);
    this.#ring.signal(WAKE_UPS);
    this.#ring.signal(REPORTS);
  }

  #publish(): void {
    const { control } = this.#ring;
    const before = Atomics.exchange(control, SUBMITTED, this.#submitted);
    if (before !== this.#submitted) this.#ring.signal(WAKE_UPS);
  }

  /** Calls `onProgress` when the thread has finished more than was taken. */
  #listen(): void {
    if (this.#isListening || this.#submitted === this.#taken) return;
    this.#isListening = true;
    const { control } = this.#ring;
    const reports = Atomics.load(control, REPORTS);
    const hasNews = Atomics.load(control, FINISHED) !== this.#taken ||
      Atomics.load(control, ERROR_BYTES) !== 0;
    const waiting = hasNews
      ? null
      : Atomics.waitAsync(control, REPORTS, reports);
    if (waiting?.async) void waiting.value.then(this.#reported);
    else queueMicrotask(this.#reported);
  }

  readonly #reported = (): void => {
    this.#isListening = false;
    if (this.#isClosed) return;
    this.#events.onProgress();
    if (!this.#isClosed) this.#listen();
  };

  #received(message: WriterMessage): void {
    if (message === "closed") this.#worker.terminate();
    else if (message !== "ready") slowDiskCalls.add(message, performance.now());
    else if (!this.#isClosed) this.#events.onReady();
  }
}
