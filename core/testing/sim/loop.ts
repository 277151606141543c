// The simulator's event loop. It runs one event, then every promise that the event
// settles, then the next event immediately, however much virtual time lies between them.
//
// Within one isolate promises settle in a fixed order, so code that waits only for its
// host is deterministic.

import { setImmediate } from "node:timers";
import { assert } from "../../platform/base/assert.ts";

interface SimEvent {
  readonly atMs: number;
  /** Orders events of the same time by when they were added. */
  readonly sequence: number;
  run: (() => void) | null;
}

/** A promise is still pending, but no event is left, or none within the time limit. */
export class StuckError extends Error {
  override readonly name = "StuckError";
}

/** Virtual time, and the pending events in a binary heap. */
export class SimLoop {
  #nowMs = 0;
  #sequence = 0;
  #eventCount = 0;
  readonly #heap: SimEvent[] = [];

  /** Virtual milliseconds since the loop was created. */
  get nowMs(): number {
    return this.#nowMs;
  }

  /** Events run so far. */
  get eventCount(): number {
    return this.#eventCount;
  }

  /**
   * Adds an event; those due at the same time run in the order added.
   *
   * @returns A function that cancels the event.
   */
  schedule(delayMs: number, run: () => void): () => void {
    assert(delayMs >= 0, `Cannot schedule in the past: ${delayMs} ms`);
    const event: SimEvent = {
      atMs: this.#nowMs + delayMs,
      sequence: this.#sequence++,
      run,
    };
    this.#push(event);
    return () => {
      event.run = null;
    };
  }

  /** Runs the events due within `durationMs`, and calls `check` after each. */
  async run(durationMs: number, check: () => void = () => {}): Promise<void> {
    const untilMs = this.#nowMs + durationMs;
    await settlePromises();
    while (await this.#step(untilMs)) check();
    this.#nowMs = untilMs;
  }

  /**
   * Runs events until `promise` settles, and returns its result or throws its error.
   *
   * @throws {StuckError} If no event is left, or none within `limitMs` of virtual time,
   * while the promise is still pending.
   */
  async settle<T>(
    promise: Promise<T>,
    { limitMs = Infinity, check = () => {}, isOver = () => false }: {
      limitMs?: number;
      check?: () => void;
      /** Whether no code is left that could load a module. */
      isOver?: () => boolean;
    } = {},
  ): Promise<T> {
    const untilMs = this.#nowMs + limitMs;
    let isSettled = false;
    const note = () => {
      isSettled = true;
    };
    promise.then(note, note);
    await settlePromises();
    while (!isSettled) {
      if (!await this.#step(untilMs)) {
        // Modules are loaded in real time, on first import.
        const goesOn = () => isSettled || this.#isDue(untilMs);
        if (!isOver() && await hasLoadedMore(goesOn)) continue;
        throw new StuckError(
          this.#heap.length === 0
            ? "Nothing is left to happen, and the promise still waits"
            : `The promise still waits after ${limitMs} ms of virtual time`,
        );
      }
      check();
    }
    return promise;
  }

  #isDue(untilMs: number): boolean {
    return this.#heap.length > 0 && this.#heap[0].atMs <= untilMs;
  }

  /** Runs the next event, if one is due by `untilMs`. */
  async #step(untilMs: number): Promise<boolean> {
    for (;;) {
      const event = this.#heap[0];
      if (event === undefined || event.atMs > untilMs) return false;
      this.#pop();
      if (event.run === null) continue; // It was canceled.
      this.#nowMs = event.atMs;
      this.#eventCount += 1;
      event.run();
      await settlePromises();
      return true;
    }
  }

  #push(event: SimEvent): void {
    const heap = this.#heap;
    let index = heap.push(event) - 1;
    while (index > 0) {
      const parent = (index - 1) >> 1;
      if (isBefore(heap[parent], event)) break;
      heap[index] = heap[parent];
      index = parent;
    }
    heap[index] = event;
  }

  #pop(): void {
    const heap = this.#heap;
    const last = heap.pop();
    if (last === undefined || heap.length === 0) return;
    let index = 0;
    for (;;) {
      let child = 2 * index + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && isBefore(heap[child + 1], heap[child])) {
        child += 1;
      }
      if (isBefore(last, heap[child])) break;
      heap[index] = heap[child];
      index = child;
    }
    heap[index] = last;
  }
}

function isBefore(a: SimEvent, b: SimEvent): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.sequence < b.sequence);
}

/** How long a module may take to load on a busy machine. */
const LOAD_MS_MAX = 3000;

/** Waits in real time for progress. @returns Whether there was any. */
async function hasLoadedMore(goesOn: () => boolean): Promise<boolean> {
  const endMs = performance.now() + LOAD_MS_MAX;
  while (!goesOn()) {
    if (performance.now() > endMs) return false;
    await new Promise((done) => setTimeout(done, 1));
  }
  return true;
}

/** One turn of the real event loop, which runs all pending promise callbacks first. */
function settlePromises(): Promise<void> {
  return new Promise((done) => setImmediate(() => done()));
}
