// The follower's side of a fetch session with one leader.
//
//   full (epoch 0) → what has changed (1, 2, 3 …) → full again, where the leader has
//                                                   lost it or an answer was lost
//
// Paused partitions (their log is being truncated, or they are backing off after an
// error) are removed from the session, so that the leader spends nothing on them.
//
// Source: KIP-227 (fetch sessions).

import {
  epochAfterResponse,
  INITIAL_EPOCH,
} from "../../../platform/wire/kafka/fetch_session_epoch.ts";

/** Where a partition goes on. */
export interface FetchPosition {
  readonly leaderEpoch: number;
  readonly fetchOffset: number;
  readonly lastFetchedEpoch: number;
  readonly startOffset: number;
}

/** What one request names. `P` is what the owner knows a partition by. */
interface SessionRequest<P> {
  readonly sessionId: number;
  readonly sessionEpoch: number;
  readonly wanted: readonly (readonly [P, FetchPosition])[];
  readonly forgotten: readonly P[];
}

/** Tracks the partitions that this broker fetches from one leader in a fetch session. */
export class LeaderSession<P> {
  readonly #wanted = new Map<P, FetchPosition>();
  /** Wanted ones that the leader has not heard of as they are now. */
  readonly #changed = new Set<P>();
  /** Those that the leader knows and that are not wanted now. */
  readonly #forgotten = new Set<P>();
  /** The position last sent to the leader, for each partition that it knows. */
  readonly #known = new Map<P, FetchPosition>();
  #id = 0;
  #epoch = INITIAL_EPOCH;

  get size(): number {
    return this.#wanted.size;
  }

  /**
   * What a response of the leader is about; `undefined` if that is over: the partition
   * is not wanted any more, or from elsewhere.
   */
  asked(partition: P): FetchPosition | undefined {
    const asked = this.#known.get(partition);
    return asked === this.#wanted.get(partition) ? asked : undefined;
  }

  want(partition: P, position: FetchPosition): void {
    const before = this.#wanted.get(partition);
    if (before !== undefined && isSame(before, position)) return;
    this.#wanted.set(partition, position);
    this.#changed.add(partition);
    this.#forgotten.delete(partition);
  }

  leave(partition: P): void {
    if (!this.#wanted.delete(partition)) return;
    this.#changed.delete(partition);
    if (this.#known.has(partition)) this.#forgotten.add(partition);
  }

  /**
   * The next request; its response, or its failure, must be reported before the next
   * one.
   */
  next(): SessionRequest<P> {
    const isFull = this.#epoch === INITIAL_EPOCH;
    const named = isFull ? [...this.#wanted.keys()] : [...this.#changed];
    const forgotten = isFull ? [] : [...this.#forgotten];
    if (isFull) this.#known.clear();
    for (const partition of forgotten) this.#known.delete(partition);
    this.#changed.clear();
    this.#forgotten.clear();
    const wanted = named.map((partition): readonly [P, FetchPosition] => {
      const position = this.#wanted.get(partition)!;
      this.#known.set(partition, position);
      return [partition, position];
    });
    return {
      sessionId: this.#id,
      sessionEpoch: this.#epoch,
      wanted,
      forgotten,
    };
  }

  /** @param sessionId 0 where the leader keeps no session: every request is full then. */
  onResponse(sessionId: number): void {
    this.#id = sessionId;
    this.#epoch = epochAfterResponse(sessionId, this.#epoch);
  }

  /** The leader knows nothing of the session, or what it knows is in doubt. */
  lost(): void {
    this.#id = 0;
    this.#epoch = INITIAL_EPOCH;
  }
}

function isSame(a: FetchPosition, b: FetchPosition): boolean {
  return a.leaderEpoch === b.leaderEpoch && a.fetchOffset === b.fetchOffset &&
    a.lastFetchedEpoch === b.lastFetchedEpoch &&
    a.startOffset === b.startOffset;
}
