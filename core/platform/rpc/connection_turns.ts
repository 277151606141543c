// Limits the rate of new connections per second by making them wait their turn.

import { SECOND_MS } from "../base/units.ts";

export class ConnectionTurns {
  #nextMs = -Infinity;

  /** Takes a turn. @returns How long it is until then; 0 or less for now. */
  take(perSecondMax: number, nowMs: number): number {
    // What was not used of the last second may be used at once.
    this.#nextMs = Math.max(this.#nextMs, nowMs - SECOND_MS) +
      SECOND_MS / perSecondMax;
    return this.#nextMs - nowMs;
  }
}
