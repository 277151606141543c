// When an instance commits.
//
// Caches hold results back until then, by default for 30 s. So that a new application
// shows output quickly, the intervals begin short with its first record and double from
// there, unless `commit.interval.ms` was given.

import type { StreamsSettings } from "./settings.ts";

export class CommitTimes {
  readonly #intervalMaxMs: number;
  #intervalMs: number;
  /** `null` while there is nothing to commit. */
  #dueMs: number | null = null;
  /** True once a processor has requested a commit. */
  isAsked = false;

  constructor({ commitIntervalMs, firstCommitMs }: StreamsSettings) {
    this.#intervalMaxMs = commitIntervalMs;
    this.#intervalMs = firstCommitMs;
  }

  /** Notes that there is something to commit. */
  changed(nowMs: number): void {
    this.#dueMs ??= nowMs + this.#intervalMs;
  }

  /** The time until the next commit; 0 if it is due. */
  leftMs(nowMs: number): number {
    return this.isAsked ? 0 : Math.max((this.#dueMs ?? Infinity) - nowMs, 0);
  }

  committed(): void {
    this.isAsked = false;
    this.#dueMs = null;
    this.#intervalMs = Math.min(2 * this.#intervalMs, this.#intervalMaxMs);
  }
}
