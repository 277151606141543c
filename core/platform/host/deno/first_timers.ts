// The first timers of a process. In Deno, the first `setTimeout` loads Node's timers and 20
// more modules, a tenth of a short command's time. `AbortSignal.timeout` loads nothing, but
// costs more for each timer.

import type { Clock } from "../host.ts";

/** More than a short command sets. */
const COUNT = 64;
/** A canceled timer stays in memory until it is due. */
const DELAY_MAX_MS = 3_600_000;

/** Changes how a clock sets its next timers. */
export function useCheapFirstTimers(clock: Clock): void {
  const { after, afterOthers } = clock;
  // `setImmediate` loads the same modules. The event loop polls for I/O while it waits for a timer.
  clock.afterOthers = (run) => {
    clock.afterOthers = afterOthers;
    clock.after(0, run);
  };
  let leftCount = COUNT;
  clock.after = (delayMs, run) => {
    if (--leftCount === 0) clock.after = after;
    if (leftCount < 0 || !(delayMs <= DELAY_MAX_MS)) return after(delayMs, run);
    return cheapTimer(delayMs, run);
  };
}

/** @returns A function that cancels the timer. */
export function cheapTimer(delayMs: number, run: () => void): () => void {
  // The timer keeps the process alive while it has a listener.
  const signal = AbortSignal.timeout(Math.max(1, Math.ceil(delayMs)));
  const listener = (): void => run();
  signal.addEventListener("abort", listener);
  return () => signal.removeEventListener("abort", listener);
}
