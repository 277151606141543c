// Lets the shards of one event loop replay their logs one read at a time. Every job takes
// a step in each round of the loop, so 100 concurrent loads would take 100 steps in a row.

import type { Clock } from "../../platform/host/host.ts";

const queues = new WeakMap<Clock, LoadQueue>();

/** A first-in, first-out lock. Unlike `Serial`, it lets a lone load run synchronously. */
export class LoadQueue {
  readonly #waiting: (() => void)[] = [];
  #isTaken = false;

  static of(clock: Clock): LoadQueue {
    let queue = queues.get(clock);
    if (queue === undefined) queues.set(clock, queue = new LoadQueue());
    return queue;
  }

  /** @returns Resolves when the caller may proceed; `null` if it may at once. It must call `leave` afterwards. */
  enter(): Promise<void> | null {
    if (this.#isTaken) return new Promise((go) => this.#waiting.push(go));
    this.#isTaken = true;
    return null;
  }

  leave(): void {
    const next = this.#waiting.shift();
    if (next === undefined) this.#isTaken = false;
    else next();
  }
}
