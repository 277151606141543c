// Expires inactive sessions. The leader of an ensemble, or a standalone server, decides
// this for all sessions.
//
// Time counts from when pending input was last processed, so a server whose event loop
// stalled does not expire sessions whose pings were waiting to be read.
//
// Source: ZooKeeper documentation, "ZooKeeper Sessions".

import type { Clock } from "../platform/host/host.ts";

interface TrackedSession {
  timeoutMs: number;
  /** On the monotonic clock. */
  deadlineMs: number;
}

interface SessionTrackerOptions {
  readonly clock: Clock;
  /** The check interval; sessions expire up to this much late. */
  readonly tickMs: number;
  /** Called once for each expired session. */
  readonly expire: (sessionId: bigint) => void;
}

/** Tracks the deadline of each session and finds those that have expired. */
export class SessionTracker {
  readonly #options: SessionTrackerOptions;
  readonly #sessions = new Map<bigint, TrackedSession>();
  #cancel: (() => void) | null = null;
  #dueMs = 0;

  /** @param sessions Timeouts by session; each gets its full timeout from now on. */
  constructor(
    options: SessionTrackerOptions,
    sessions: ReadonlyMap<bigint, number>,
  ) {
    this.#options = options;
    for (const [sessionId, timeoutMs] of sessions) {
      this.touch(sessionId, timeoutMs);
    }
    this.#schedule();
  }

  get count(): number {
    return this.#sessions.size;
  }

  has(sessionId: bigint): boolean {
    return this.#sessions.has(sessionId);
  }

  /** Sessions and their timeouts. */
  *entries(): Iterable<[bigint, number]> {
    for (const [sessionId, { timeoutMs }] of this.#sessions) {
      yield [sessionId, timeoutMs];
    }
  }

  /** Sessions, and when they expire on the monotonic clock unless renewed. */
  *deadlines(): Iterable<[bigint, number]> {
    for (const [sessionId, { deadlineMs }] of this.#sessions) {
      yield [sessionId, deadlineMs];
    }
  }

  /** Adds or renews a session. */
  touch(sessionId: bigint, timeoutMs: number): void {
    const deadlineMs = this.#options.clock.monotonicMs() + timeoutMs;
    const session = this.#sessions.get(sessionId);
    if (session === undefined) {
      this.#sessions.set(sessionId, { timeoutMs, deadlineMs });
    } else if (deadlineMs > session.deadlineMs) {
      session.timeoutMs = timeoutMs;
      session.deadlineMs = deadlineMs;
    }
  }

  /** Renews a known session. @returns Whether it is known. */
  renew(sessionId: bigint, timeoutMs: number): boolean {
    if (!this.#sessions.has(sessionId)) return false;
    this.touch(sessionId, timeoutMs);
    return true;
  }

  remove(sessionId: bigint): void {
    this.#sessions.delete(sessionId);
  }

  close(): void {
    this.#cancel?.();
    this.#cancel = null;
    this.#sessions.clear();
  }

  #schedule(): void {
    const { clock, tickMs } = this.#options;
    this.#dueMs = clock.monotonicMs() + tickMs;
    this.#cancel = clock.after(tickMs, () => {
      const lateMs = Math.max(0, clock.monotonicMs() - this.#dueMs);
      clock.afterOthers(() => {
        if (this.#cancel === null) return;
        this.#expireAt(clock.monotonicMs() - lateMs);
        this.#schedule();
      });
    });
  }

  #expireAt(nowMs: number): void {
    for (const [sessionId, { deadlineMs }] of this.#sessions) {
      if (deadlineMs > nowMs) continue;
      this.#sessions.delete(sessionId);
      this.#options.expire(sessionId);
    }
  }
}
