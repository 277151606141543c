// Turns for the large TLS writes of one thread.
//
// With `Turn`, every socket would send a block in each round of the event loop. With a
// thousand consumers, that round takes long, and a small request needs several. Here a round
// sends for TURN_MS, and the sockets that are left go first in the next one.

import type { Clock } from "../host.ts";
import { TURN_MS } from "../turns.ts";

export class SendTurns {
  readonly #clock: Pick<Clock, "afterOthers">;
  /** Oldest first. Empty unless the turn is over. */
  readonly #waiting: (() => void)[] = [];
  #usedMs = 0;

  constructor(clock: Pick<Clock, "afterOthers">) {
    this.#clock = clock;
  }

  /** Runs `send` now, or after the sockets were polled and earlier senders have had their turns. */
  take(send: () => void): void {
    if (this.#usedMs < TURN_MS) send();
    else this.#waiting.push(send);
  }

  /** Records the time that a sender took. */
  use(durationMs: number): void {
    if (this.#usedMs >= TURN_MS) return;
    this.#usedMs += durationMs;
    if (this.#usedMs >= TURN_MS) this.#clock.afterOthers(this.#round);
  }

  readonly #round = (): void => {
    this.#usedMs = 0;
    while (this.#usedMs < TURN_MS && this.#waiting.length > 0) {
      this.#waiting.shift()!();
    }
  };
}
