// Paces the log cleaner, which blocks the event loop while it works. While requests
// arrive, its time slices are short and followed by equally long pauses. An otherwise
// idle broker gives it most of its time.

import { type Clock, giveWay, sleep } from "../../platform/host/host.ts";

/** Paces the time slices of one run. */
export class CleanerPace {
  readonly #clock: Clock;
  readonly #activity: () => number;
  /** When a request was last found to have been served. */
  #servedMs = -Infinity;

  /** @param activity Any number that changes whenever the broker has served a request. */
  constructor(clock: Clock, activity: () => number) {
    this.#clock = clock;
    this.#activity = activity;
  }

  /** The maximum length of the next time slice. */
  get turnMs(): number {
    return this.#isBusy() ? BUSY_TURN_MS : IDLE_TURN_MS;
  }

  /** Yields to other work. */
  async rest(): Promise<void> {
    const before = this.#activity();
    if (this.#isBusy()) await sleep(this.#clock, BUSY_REST_MS);
    else await giveWay(this.#clock);
    if (this.#activity() !== before) {
      this.#servedMs = this.#clock.monotonicMs();
    }
  }

  #isBusy(): boolean {
    return this.#clock.monotonicMs() - this.#servedMs < BUSY_MS;
  }
}

/** A client that has just sent a request is likely to send more. */
const BUSY_MS = 100;
const IDLE_TURN_MS = 7;
const BUSY_TURN_MS = 2;
const BUSY_REST_MS = 2;
