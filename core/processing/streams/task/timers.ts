// Punctuators: code that a processor runs periodically, by one clock.

import { JavaPriorityQueue } from "../java/priority_queue.ts";

interface Timer {
  readonly node: string;
  readonly intervalMs: number;
  readonly run: (nowMs: number) => void;
  dueMs: number;
  isEnded: boolean;
}

/** The timers of a task by stream time, or those by the wall clock. */
export class Timers {
  readonly #queue = new JavaPriorityQueue<Timer>((a, b) => a.dueMs - b.dueMs);

  /** @returns A function that cancels the timer. */
  add(
    node: string,
    dueMs: number,
    intervalMs: number,
    run: (nowMs: number) => void,
  ): () => void {
    const timer = { node, intervalMs, run, dueMs, isEnded: false };
    this.#queue.add(timer);
    return () => {
      timer.isEnded = true;
    };
  }

  isDue(nowMs: number): boolean {
    return (this.#queue.peek()?.dueMs ?? Infinity) <= nowMs;
  }

  /** Runs what is due, each timer once, however many of its times have passed. */
  runDue(
    nowMs: number,
    run: (node: string, timer: (nowMs: number) => void) => void,
  ): boolean {
    let hasRun = false;
    for (
      let timer = this.#queue.peek();
      timer !== undefined && timer.dueMs <= nowMs;
      timer = this.#queue.peek()
    ) {
      this.#queue.poll();
      if (timer.isEnded) continue;
      run(timer.node, timer.run);
      hasRun = true;
      if (timer.isEnded) continue;
      const passed = Math.floor((nowMs - timer.dueMs) / timer.intervalMs);
      timer.dueMs += (passed + 1) * timer.intervalMs;
      this.#queue.add(timer);
    }
    return hasRun;
  }
}
