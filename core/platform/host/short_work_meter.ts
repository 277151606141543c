// Decides whether short jobs are worth a hand-over to another thread. They are if there
// are many and a core is spare. Without one, each hand-over waits for the scheduler, and
// the main thread is faster alone.

import type { Clock } from "./host.ts";

const WINDOW_MS = 100;
/** Of one core, in a window: the least work, and the least spare time. */
const WORK_SHARE_MIN = 0.2;
const SPARE_SHARE_MIN = 0.5;

export class ShortWorkMeter {
  readonly #clock: Clock;
  readonly #spareMs: () => number | null;
  readonly #spareShareMin: number;
  #startMs = -Infinity;
  #workUs = 0;
  #spareAtStartMs: number | null = null;
  #isWorthIt = false;

  /** @param spareMs The core time so far that was idle or spent on jobs; `null` if unknown. */
  constructor(
    clock: Clock,
    spareMs: () => number | null,
    spareShareMin: number = SPARE_SHARE_MIN,
  ) {
    this.#spareShareMin = spareShareMin;
    this.#clock = clock;
    this.#spareMs = spareMs;
  }

  /** Counts work. @returns Whether it should go to a thread. */
  add(costUs: number): boolean {
    const nowMs = this.#clock.monotonicMs();
    const elapsedMs = nowMs - this.#startMs;
    if (elapsedMs >= WINDOW_MS) {
      const isBusy = this.#workUs / 1000 >= WORK_SHARE_MIN * elapsedMs;
      const before = this.#spareAtStartMs;
      const after = this.#spareMs();
      this.#isWorthIt = isBusy && (before === null || after === null ||
        after - before >= this.#spareShareMin * elapsedMs);
      this.#spareAtStartMs = after;
      this.#startMs = nowMs;
      this.#workUs = 0;
    }
    this.#workUs += costUs;
    return this.#isWorthIt;
  }
}
