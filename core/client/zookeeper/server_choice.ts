// Chooses the next server to connect to, and the delay before that.
//
// Servers are tried in a fixed random order, each once without delay. After a full
// round of failures the client backs off, longer each round, so that servers that are
// starting are not disturbed.

import { backoffMs } from "../../platform/base/backoff.ts";
import type { Address } from "../../platform/host/host.ts";

const DELAY_MIN_MS = 50;
const DELAY_MAX_MS = 1000;
/** A session that was held for less than this counts as a failed attempt. */
const HELD_MS = 1000;

/** Cycles through the servers of an ensemble, with backoff after each failed round. */
export class ServerChoice {
  readonly #servers: readonly Address[];
  readonly #random: () => number;
  #next = 0;
  #triedCount = 0;

  constructor(servers: readonly Address[], random: () => number) {
    this.#servers = shuffled(servers, random);
    this.#random = random;
  }

  /** The number of attempts since a session was last held. */
  get triedCount(): number {
    return this.#triedCount;
  }

  next(): { readonly address: Address; readonly delayMs: number } {
    const address = this.#servers[this.#next];
    this.#next = (this.#next + 1) % this.#servers.length;
    const round = Math.floor(this.#triedCount++ / this.#servers.length);
    if (round === 0) return { address, delayMs: 0 };
    const longest = backoffMs(
      { firstMs: DELAY_MIN_MS, maxMs: DELAY_MAX_MS },
      round + 1,
    );
    return { address, delayMs: longest * (0.5 + this.#random() / 2) };
  }

  /** Records how long a server held the session. */
  held(durationMs: number): void {
    if (durationMs >= HELD_MS) this.#triedCount = 0;
  }
}

function shuffled<T>(items: readonly T[], random: () => number): T[] {
  const result = [...items];
  for (let left = result.length; left > 1; left--) {
    const pick = Math.floor(random() * left);
    [result[left - 1], result[pick]] = [result[pick], result[left - 1]];
  }
  return result;
}
