// Simulated worker threads: a message is served in place, and its reply arrives after a
// seeded delay. Both are cloned, as between real threads.

import type { Clock } from "../../platform/host/host.ts";
import type {
  ThreadProgram,
  Threads,
  WorkerHandlers,
  WorkerThread,
} from "../../platform/host/threads.ts";
import type { SimRandom } from "./random.ts";

export interface SimThreadOptions {
  /** The chance that a hand-over seems free, so that even the smallest job goes to a thread. */
  readonly eagerChance?: number;
  /** The chance that a thread dies instead of replying. */
  readonly deathChance?: number;
}

/** For scenarios: small requests take both paths, and threads die now and then. */
export const BUSY_THREADS: SimThreadOptions = {
  eagerChance: 0.7,
  deathChance: 0.005,
};

export class SimThreads implements Threads {
  readonly coreCount = 4;
  readonly #clock: Clock;
  readonly #random: SimRandom;
  readonly #options: SimThreadOptions;

  constructor(clock: Clock, random: SimRandom, options: SimThreadOptions = {}) {
    this.#clock = clock;
    this.#random = random;
    this.#options = options;
  }

  get handOverUs(): number {
    return this.#random.chance(this.#options.eagerChance ?? 0) ? 0 : 20;
  }

  idleMs(): null {
    return null;
  }

  start<Request, Reply>(
    { serve }: ThreadProgram<Request, Reply>,
    { onMessage, onDeath }: WorkerHandlers<Reply>,
  ): WorkerThread<Request> {
    const random = this.#random;
    const inbox: Request[] = [];
    let isRunning = true;
    const serveNext = () =>
      this.#clock.after(random.between(0, random.pick([0.2, 0.2, 8])), () => {
        if (!isRunning) return;
        if (random.chance(this.#options.deathChance ?? 0)) {
          isRunning = false;
          return onDeath("a simulated fault");
        }
        const reply = structuredClone(serve(inbox.shift()!));
        if (inbox.length > 0) serveNext();
        onMessage(reply);
      });
    return {
      post: (request) => {
        if (inbox.push(structuredClone(request)) === 1) serveNext();
      },
      terminate: () => void (isRunning = false),
    };
  }
}
