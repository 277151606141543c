// Fair turns on the event loop.
//
// A socket read that finds bytes resolves without a round of the event loop, so a client
// that sends faster than it is served would keep the loop to itself. Each connection or
// job therefore reports the time that it used. Once the total reaches TURN_MS, those that
// used more than a small share wait until the loop has polled all sockets and timers. The
// others continue, and one round serves all that wait. Many connections can fill the loop
// with small shares, so from CROWDED_MS on, all wait that have worked before in this round.
// That round lasts until the others are served: the runtime completes only 128 reads at a
// time, and in an order that lets new reads overtake old ones for ever.
//
// Simulated time does not pass during synchronous work, so turns never end there.

import type { Clock } from "./host.ts";

/** Total work between two rounds of the event loop. A round costs 0.05 to 0.3 ms. */
export const TURN_MS = 3;
/** A connection or job that used less than this since the last round waits only in a crowd. */
const SHARE_MS = 0.5;
export const CROWDED_MS = 12;
/** A crowded round ends after a poll that brought fewer requests, or after this many polls. */
const CROWD_USES_MIN = 32;
const CROWD_POLLS_MAX = 200;

/** What all users of one event loop share. */
interface Loop {
  roundCount: number;
  usedMs: number;
  /** Calls of `use` since the last poll of a round began. */
  useCount: number;
  nextRound: Promise<void> | null;
}

const loops = new WeakMap<Clock, Loop>();

/** The turns of one connection or job: `if (turn.use(ms)) await turn.next()`. */
export class Turn {
  readonly #clock: Clock;
  readonly #loop: Loop;
  #roundCount = 0;
  #usedMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    let loop = loops.get(clock);
    if (loop === undefined) {
      loop = { roundCount: 0, usedMs: 0, useCount: 0, nextRound: null };
      loops.set(clock, loop);
    }
    this.#loop = loop;
  }

  /** Records synchronous work. @returns Whether the turn is over. */
  use(durationMs: number): boolean {
    const loop = this.#loop;
    if (this.#roundCount !== loop.roundCount) {
      this.#roundCount = loop.roundCount;
      this.#usedMs = 0;
    }
    const isRepeated = this.#usedMs > 0;
    this.#usedMs += durationMs;
    loop.usedMs += durationMs;
    loop.useCount++;
    return this.#usedMs >= SHARE_MS
      ? loop.usedMs >= TURN_MS
      : isRepeated && loop.usedMs >= CROWDED_MS;
  }

  /** Resolves after the requests and timers that are waiting now have been served. */
  next(): Promise<void> {
    return this.#loop.nextRound ??= new Promise((done) => this.#poll(1, done));
  }

  #poll(count: number, done: () => void): void {
    const loop = this.#loop;
    loop.useCount = 0;
    this.#clock.afterOthers(() => {
      const isCrowded = loop.usedMs >= CROWDED_MS &&
        loop.useCount >= CROWD_USES_MIN;
      if (isCrowded && count < CROWD_POLLS_MAX) {
        return this.#poll(count + 1, done);
      }
      loop.roundCount++;
      loop.usedMs = 0;
      loop.nextRound = null;
      done();
    });
  }
}
