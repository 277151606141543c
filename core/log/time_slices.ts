// Runs work that is due for many logs at once within the budget that all background jobs
// share (`JobTurn`).

import type { Clock } from "../platform/host/host.ts";
import { JobTurn } from "../platform/host/job_turns.ts";

/** A queue of short pieces of work. */
export class TimeSlices {
  readonly #clock: Clock;
  readonly #waiting: (() => void)[] = [];
  #isRunning = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Runs `work`, now or in a later turn; returns its result, or throws its error. */
  run<T>(work: () => T | Promise<T>): Promise<T> {
    const done = new Promise<T>((resolve, reject) => {
      this.#waiting.push(() => {
        try {
          resolve(work());
        } catch (error) {
          reject(error);
        }
      });
    });
    if (!this.#isRunning) void this.#runAll();
    return done;
  }

  async #runAll(): Promise<void> {
    this.#isRunning = true;
    while (this.#waiting.length > 0) {
      const turn = new JobTurn(this.#clock);
      let count = 0;
      do {
        this.#waiting[count++]();
      } while (
        count < this.#waiting.length && !turn.isOver()
      );
      this.#waiting.splice(0, count);
      // Work that is added during this turn waits for the next one.
      await turn.next();
    }
    this.#isRunning = false;
  }
}
