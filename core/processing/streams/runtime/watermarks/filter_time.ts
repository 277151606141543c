// Measures for how long a task has kept reading records without writing any, as behind a
// WHERE that removes them all. Such records do not hold the newer fixed windows of later queries.

import { HOUR_MS } from "../../../../platform/base/units.ts";
import type { Task } from "../../task/task_api.ts";

/** Far above the idle time of a partition: a selective filter often passes nothing for a second. */
export const FILTERED_MS = 10_000;

/** Younger records are a delayed feed, which soon reaches the windows that are live now. */
const BACKFILL_AGE_MIN_MS = HOUR_MS;

export class FilterTime {
  /** Whether the task has ever written a record. */
  hasOutput = false;
  #sinceMs: number | null = null;
  #committedMs = -Infinity;
  #streamTimeMs = -1;

  noteOutput(): void {
    this.hasOutput = true;
    this.#sinceMs = null;
  }

  /** @returns The time so far. A pause in the input starts it again. */
  atCommit(
    nowMs: number,
    { streamTimeMs, turnMs }: Pick<Task, "streamTimeMs" | "turnMs">,
  ): number {
    const hasPaused = nowMs - this.#committedMs > FILTERED_MS / 2;
    const isRecent = turnMs - streamTimeMs < BACKFILL_AGE_MIN_MS;
    // A live feed can match, however rarely, and so can input that continues from a match.
    const continues = (isRecent || this.hasOutput) &&
      streamTimeMs > this.#streamTimeMs;
    if (this.#sinceMs === null || hasPaused || continues) this.#sinceMs = nowMs;
    this.#committedMs = nowMs;
    this.#streamTimeMs = streamTimeMs;
    return Math.floor(nowMs - this.#sinceMs);
  }
}
