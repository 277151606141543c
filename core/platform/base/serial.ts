// kq's only job queue: runs asynchronous jobs that must not overlap one at a time, in
// submission order.

/** Runs jobs one at a time; one that fails does not stop those behind it. */
export class Serial {
  #tail: Promise<void> = Promise.resolve();
  #waitingCount = 0;

  /** Jobs submitted and not finished. */
  get waitingCount(): number {
    return this.#waitingCount;
  }

  /** Runs `job` when all earlier jobs have ended; returns its result, or throws its error. */
  run<T>(job: () => T | Promise<T>): Promise<T> {
    this.#waitingCount += 1;
    const result = this.#tail.then(job);
    const settle = () => {
      this.#waitingCount -= 1;
    };
    this.#tail = result.then(settle, settle);
    return result;
  }

  /** Resolves when all jobs submitted so far have ended, successfully or not. */
  idle(): Promise<void> {
    return this.#tail;
  }
}
