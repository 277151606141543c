// Runs the soak's steps again and again, and counts their failures.

import { setTimeout as sleep } from "node:timers/promises";

/** A step may fail this often in a row while a node restarts. */
const FAILURES_IN_A_ROW_MAX = 5;

/** Steps that are repeated until `stop`. */
export class Activities {
  /** How often each error occurred, with its numbers masked. */
  readonly errors = new Map<string, number>();
  /** The names of the steps that kept failing. */
  readonly broken = new Set<string>();
  readonly #stopping = new AbortController();
  readonly #loops: Promise<void>[] = [];

  /** Calls `step` with 1, 2, 3 and so on, and pauses after each call. */
  repeat(
    name: string,
    pauseMs: number,
    step: (round: number) => Promise<unknown>,
  ): void {
    this.#loops.push(this.#loop(name, pauseMs, step));
  }

  /** Waits for the running steps. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    await Promise.all(this.#loops);
  }

  async #loop(
    name: string,
    pauseMs: number,
    step: (round: number) => Promise<unknown>,
  ): Promise<void> {
    const { signal } = this.#stopping;
    let failureCount = 0;
    for (let round = 1; !signal.aborted; round++) {
      try {
        await step(round);
        failureCount = 0;
      } catch (error) {
        const text = `${name}: ${
          String(error).replaceAll(/\d+/g, "N").slice(0, 300)
        }`;
        this.errors.set(text, (this.errors.get(text) ?? 0) + 1);
        if (++failureCount > FAILURES_IN_A_ROW_MAX) this.broken.add(name);
      }
      await sleep(pauseMs, null, { signal }).catch(() => {});
    }
  }
}
