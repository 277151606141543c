// Decides when to stop waiting for a move between log directories. The protocol reports
// no failed move: its future replica just disappears.

import type { Misplacement } from "./replica_directories.ts";

/** How long each state may last. A move resumes after a restart, or after its disk has stalled. */
const LIMIT_MS = { moving: Infinity, unknown: 300_000, elsewhere: 10_000 };

export class AbandonedMoves {
  #seen = new Map<string, { state: Misplacement["state"]; sinceMs: number }>();

  /**
   * @param misplaced The partitions that wait only for their log directories, by key.
   * @returns An error for each one that will not arrive.
   */
  observe(
    misplaced: Iterable<readonly [string, Misplacement]>,
    nowMs: number,
  ): Map<string, Error> {
    const earlier = this.#seen;
    this.#seen = new Map();
    const errors = new Map<string, Error>();
    for (const [key, { state, problem, brokerId, path }] of misplaced) {
      const before = earlier.get(key);
      const sinceMs = before?.state === state ? before.sinceMs : nowMs;
      this.#seen.set(key, { state, sinceMs });
      if (nowMs - sinceMs < LIMIT_MS[state]) continue;
      const message = problem !== null
        ? `${problem}; fix that and run the command again`
        : `broker ${brokerId} is not moving it to ${path}: the move was ` +
          "canceled, its topic was deleted, or it failed (see the broker's log)";
      errors.set(key, new Error(message));
    }
    return errors;
  }
}
