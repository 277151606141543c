// The memory that requests hold. One user may take half of it. If memory is short, clients that
// have kept the server waiting lose their connections before another request is rejected.

import { KIB, MINUTE_MS, SECOND_MS } from "../../platform/base/units.ts";
import type { Clock } from "../../platform/host/host.ts";
import { RestError } from "./rest_error.ts";

/** What a request holds besides its body and its records. */
const REQUEST_BYTES = 8 * KIB;
/** A client that takes this long for its body, or for one piece of a response, counts as slow. */
const SLOW_MS = 2 * SECOND_MS;
/** A client that takes this long is disconnected, even if memory is not short. */
const STALLED_MS = 2 * MINUTE_MS;

export class RequestMemory {
  usedBytes = 0;
  /** The requests in flight. */
  leaseCount = 0;
  readonly #usedByUser = new Map<string, number>();
  /** The requests that wait for their client, and since when; the longest wait is first. */
  readonly #waiting = new Map<Lease, number>();

  constructor(readonly maxBytes: number, private readonly clock: Clock) {}

  /** @throws {RestError} 429 or 503. */
  open(user: string, disconnect: () => void): Lease {
    const lease = new Lease(this, user, disconnect);
    lease.take(REQUEST_BYTES);
    this.leaseCount++;
    return lease;
  }

  close(lease: Lease): void {
    this.leaseCount--;
    this.#waiting.delete(lease);
    lease.end();
  }

  disconnectStalled(): void {
    for (const lease of this.#waitingFor(STALLED_MS)) this.#evict(lease);
  }

  /** @throws {RestError} 429 or 503. */
  reserve(user: string, sizeBytes: number): void {
    if (this.#shortage(user, sizeBytes) !== null) {
      for (const lease of this.#waitingFor(SLOW_MS)) {
        const shortage = this.#shortage(user, sizeBytes);
        if (shortage === null) break;
        if (shortage === "server" || lease.user === user) this.#evict(lease);
      }
      const shortage = this.#shortage(user, sizeBytes);
      if (shortage === "user") {
        throw new RestError(
          429,
          "this user's requests in flight hold too much memory; retry later",
        );
      }
      if (shortage === "server") {
        throw new RestError(503, "the server is overloaded; retry later");
      }
    }
    this.count(user, sizeBytes);
  }

  count(user: string, changeBytes: number): void {
    this.usedBytes += changeBytes;
    const usedBytes = (this.#usedByUser.get(user) ?? 0) + changeBytes;
    if (usedBytes === 0) this.#usedByUser.delete(user);
    else this.#usedByUser.set(user, usedBytes);
  }

  async waitForClient<T>(lease: Lease, done: Promise<T>): Promise<T> {
    this.#waiting.set(lease, this.clock.monotonicMs());
    try {
      return await done;
    } finally {
      this.#waiting.delete(lease);
    }
  }

  #shortage(user: string, sizeBytes: number): "user" | "server" | null {
    const { maxBytes, usedBytes } = this;
    const ownBytes = this.#usedByUser.get(user) ?? 0;
    if (ownBytes + sizeBytes > maxBytes / 2) return "user";
    return usedBytes + sizeBytes > maxBytes ? "server" : null;
  }

  *#waitingFor(durationMs: number): Iterable<Lease> {
    const limitMs = this.clock.monotonicMs() - durationMs;
    for (const [lease, sinceMs] of this.#waiting) {
      if (sinceMs > limitMs) return;
      yield lease;
    }
  }

  #evict(lease: Lease): void {
    this.#waiting.delete(lease);
    lease.end();
    lease.disconnect();
  }
}

/** The memory of one request. */
export class Lease {
  #heldBytes = 0;
  #hasEnded = false;

  constructor(
    readonly memory: RequestMemory,
    readonly user: string,
    readonly disconnect: () => void,
  ) {}

  /** For what the client sends. @throws {RestError} 429 or 503, and 413 if no retry could succeed. */
  take(sizeBytes: number): void {
    this.#expectOpen();
    if (this.#heldBytes + sizeBytes > this.memory.maxBytes / 2) {
      throw new RestError(
        413,
        "the request needs more memory than one user may take; send fewer records at a time, or larger chunks",
      );
    }
    this.memory.reserve(this.user, sizeBytes);
    this.#heldBytes += sizeBytes;
  }

  /**
   * For what the cluster returns. A client cannot make a stored batch smaller, so one request may
   * exceed the limits while the others hold little.
   *
   * @throws {RestError} 429 or 503.
   */
  takeToRead(sizeBytes: number): void {
    this.#expectOpen();
    const { memory, user } = this, quarterBytes = memory.maxBytes / 4;
    const mayExceed = this.#heldBytes + sizeBytes > quarterBytes &&
      memory.usedBytes - this.#heldBytes < quarterBytes;
    if (mayExceed) memory.count(user, sizeBytes);
    else memory.reserve(user, sizeBytes);
    this.#heldBytes += sizeBytes;
  }

  give(sizeBytes: number): void {
    if (this.#hasEnded) return;
    this.#heldBytes -= sizeBytes;
    this.memory.count(this.user, -sizeBytes);
  }

  /** Waits until the client has sent or read something. */
  waitForClient<T>(done: Promise<T>): Promise<T> {
    return this.memory.waitForClient(this, done);
  }

  end(): void {
    this.give(this.#heldBytes);
    this.#hasEnded = true;
  }

  #expectOpen(): void {
    if (this.#hasEnded) throw new RestError(408, "the client is too slow");
  }
}
