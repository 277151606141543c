// When to check for closed windows, for operators that emit final results.
//
// Only a record advances the stream time that closes windows, and each check costs a
// search, so there is at most one check per second of wall-clock time.

import type { OperatorContext } from "../operator_context.ts";

/** When no more records will come, all windows have closed. */
export const ALL_CLOSED_MS = Number.MAX_SAFE_INTEGER - 1;

/** Schedules the checks of one operator. */
export class ClosedWindows {
  readonly #context: OperatorContext<unknown, unknown>;
  readonly #store: string;
  #nextMs = 0;
  /** The time up to which closed windows were emitted; -1 before the first. */
  lastCloseMs: number;

  constructor(context: OperatorContext<unknown, unknown>, store: string) {
    this.#context = context;
    this.#store = store;
    this.lastCloseMs = context.emittedMs(store) ?? -1;
  }

  /** Whether to check now, given the time before which windows have closed. */
  isDue(closeMs: number): boolean {
    const nowMs = this.#context.wallTimeMs;
    if (nowMs < this.#nextMs) return false;
    this.#nextMs = nowMs + this.#context.emitIntervalMs;
    return this.lastCloseMs === -1 || this.lastCloseMs < closeMs;
  }

  /** Records that all windows that closed before a time were emitted. */
  done(closeMs: number): void {
    this.lastCloseMs = closeMs;
    if (closeMs === ALL_CLOSED_MS) return;
    this.#context.setEmittedMs(this.#store, closeMs);
  }
}
