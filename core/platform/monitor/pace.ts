// Monitoring must not delay clients, so long responses are built in short time slices.

import { type Clock, sleep } from "../host/host.ts";

const TURN_MS = 1;
/** What is held at most for a reader who does not read. */
export const PIECE_LENGTH = 64 * 1024;

/** The turns of one piece of work: `if (pace.isDue) await pace.rest()`. */
export class Pace {
  readonly #clock: Clock;
  #beganMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#beganMs = clock.monotonicMs();
  }

  get isDue(): boolean {
    return this.#clock.monotonicMs() - this.#beganMs >= TURN_MS;
  }

  async rest(): Promise<void> {
    // A timer takes longer than `giveWay`, and less CPU time.
    await sleep(this.#clock, TURN_MS);
    this.#beganMs = this.#clock.monotonicMs();
  }

  /** Joins short texts to pieces worth sending, each made when it is asked for. */
  async *pieces(texts: Iterable<string>): AsyncGenerator<string> {
    let piece = "";
    for (const text of texts) {
      piece += text;
      if (piece.length >= PIECE_LENGTH) {
        yield piece;
        piece = "";
      }
      if (this.isDue) await this.rest();
    }
    yield piece;
  }
}
