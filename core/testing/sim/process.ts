// One run of a simulated process, from its start to its crash. Code of a run that has
// ended may still be on the stack; all its host calls are rejected, so that it cannot
// affect the next run.

import type { SimLoop } from "./loop.ts";

/** The process has crashed. This ends the running code; it is not an error to recover from. */
export class SimCrash extends Error {
  override readonly name = "SimCrash";
}

export class SimLife {
  isOver = false;
  /** Its event loop is stalled until then; events in the meantime are delivered afterwards. */
  stalledUntilMs = 0;

  /** Runs `run` at once, or when the event loop resumes. */
  whenAwake(loop: SimLoop, run: () => void): void {
    const waitMs = this.stalledUntilMs - loop.nowMs;
    if (waitMs <= 0) run();
    else loop.schedule(waitMs, () => this.whenAwake(loop, run));
  }

  /** @throws {SimCrash} If this run has ended. */
  mustGoOn(): void {
    if (this.isOver) {
      throw new SimCrash(
        "This simulated process has crashed; after restart() read `host` again",
      );
    }
  }
}

/** A promise that never settles, for a dead process to wait on. */
export function never<T>(): Promise<T> {
  return new Promise(() => {});
}
