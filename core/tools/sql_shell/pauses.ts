// Lets signals and timers run while a query computes.

import { type Clock, giveWay } from "../../platform/host/host.ts";

/** A round of the event loop costs as much as reading a thousand short rows. */
const PAUSE_INTERVAL_MS = 20;

/** Returns a function that yields to the event loop, unless it has just done so. */
export function occasionalPause(clock: Clock): () => Promise<void> {
  let dueMs = 0;
  return async () => {
    if (clock.monotonicMs() < dueMs) return;
    await giveWay(clock);
    dueMs = clock.monotonicMs() + PAUSE_INTERVAL_MS;
  };
}
