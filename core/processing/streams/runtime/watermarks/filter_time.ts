// Measures for how long a task has kept reading records without writing any, as behind a
// WHERE that removes them all. Such records do not hold the windows of later queries.

/** Far above the idle time of a partition: a selective filter often passes nothing for a second. */
export const FILTERED_MS = 10_000;

export class FilterTime {
  #sinceMs: number | null = null;
  #committedMs = -Infinity;

  noteOutput(): void {
    this.#sinceMs = null;
  }

  /** @returns The time so far. A pause in the input starts it again. */
  atCommit(nowMs: number): number {
    if (this.#sinceMs === null || nowMs - this.#committedMs > FILTERED_MS / 2) {
      this.#sinceMs = nowMs;
    }
    this.#committedMs = nowMs;
    return Math.floor(nowMs - this.#sinceMs);
  }
}
