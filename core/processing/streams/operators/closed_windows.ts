// When to check for closed windows, for operators that emit final results.
//
// A record or the watermark advances the time that closes windows. Operators check before they
// store a record, because storing it can expire the windows that it has closed.

import type { OperatorContext } from "../operator_context.ts";
import type { TaskStore } from "../stores/store_context.ts";

/** When no more records will come, all windows have closed. */
export const ALL_CLOSED_MS = Number.MAX_SAFE_INTEGER - 1;

/** Schedules the checks of one operator. */
export class ClosedWindows {
  readonly #context: OperatorContext<unknown, unknown>;
  readonly #store: string;
  /** The wall-clock time of the last check. */
  #checkedMs = -Infinity;
  /** The time up to which closed windows were emitted; -1 before the first. */
  lastCloseMs: number;

  constructor(context: OperatorContext<unknown, unknown>, store: string) {
    this.#context = context;
    this.#store = store;
    this.lastCloseMs = context.emittedMs(store) ?? -1;
  }

  /** Whether to check now, given the time before which windows have closed. */
  isDue(closeMs: number): boolean {
    return this.lastCloseMs === -1 || this.lastCloseMs < closeMs;
  }

  /** Records that all windows that closed before a time were emitted. */
  done(closeMs: number): void {
    this.lastCloseMs = closeMs;
    if (closeMs === ALL_CLOSED_MS) return;
    this.#context.setEmittedMs(this.#store, closeMs);
    // Each check scans the store's cached changes, so frequent checks keep those few.
    const { wallTimeMs, emitIntervalMs } = this.#context;
    if (wallTimeMs - this.#checkedMs < emitIntervalMs) {
      const store: TaskStore = this.#context.store(this.#store);
      store.flush();
    }
    this.#checkedMs = wallTimeMs;
  }
}
