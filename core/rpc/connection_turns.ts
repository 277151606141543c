// New connections take turns, so that no second has more than its share of them.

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
