// Keeps a slow request from delaying or failing the requests of other APIs.
//
// A broker serves a connection's requests in order, and a timeout closes the connection for all
// of them. So requests take turns on the main connection. If it stays busy, they move to one
// connection for each API. A broker that responds quickly thus gets no additional connections.

import { withDeadline } from "../platform/host/deadline.ts";
import type { Clock } from "../platform/host/host.ts";
import type { Lane } from "./broker_pool.ts";

const BUSY_MAX_MS = 1000;

/** The requests for one broker's main connection. */
interface Queue {
  readonly sinceMs: number;
  /** Resolves when all of them have ended, or moved to another connection. */
  drained: Promise<unknown>;
  count: number;
}

interface LaneRequest {
  /** The broker's address. */
  readonly address: string;
  readonly apiKey: number;
  readonly deadlineMs: number;
}

export class RequestLanes {
  readonly #clock: Clock;
  /** By address. */
  readonly #queues = new Map<string, Queue>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Calls `send` with a lane on which no request of another API is in flight. */
  async run<T>(
    { address, apiKey, deadlineMs }: LaneRequest,
    send: (lane: Lane) => Promise<T>,
  ): Promise<T> {
    const nowMs = this.#clock.monotonicMs();
    const queue = this.#queues.get(address) ??
      { sinceMs: nowMs, drained: Promise.resolve(), count: 0 };
    this.#queues.set(address, queue);
    const { drained } = queue;
    const left = Promise.withResolvers<void>();
    queue.drained = drained.then(() => left.promise);
    const waitMs = Math.min(
      queue.sinceMs + BUSY_MAX_MS - nowMs,
      (deadlineMs - nowMs) / 2,
    );
    const isFirst = queue.count++ === 0;
    try {
      const hasTurn = isFirst || await withDeadline(
        this.#clock,
        waitMs,
        drained.then(() => true),
        () => false,
      );
      if (hasTurn) return await send("main");
    } finally {
      if (--queue.count === 0) this.#queues.delete(address);
      left.resolve();
    }
    return await send(`api-${apiKey}`);
  }
}
