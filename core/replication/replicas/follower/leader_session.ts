// The follower's side of a fetch session with one leader.
//
//   full (epoch 0) → what has changed (1, 2, 3 …) → full again, if the leader has
//                                                   lost it or a response was lost
//
// Paused partitions (their log is being truncated, or they are backing off after an
// error) are removed from the session, so that the leader spends nothing on them.
//
// Source: KIP-227 (fetch sessions).

import {
  epochAfterResponse,
  INITIAL_EPOCH,
} from "../../../platform/wire/kafka/fetch_session_epoch.ts";

/** The position from which a partition is fetched. */
export interface FetchPosition {
  readonly leaderEpoch: number;
  readonly fetchOffset: number;
  readonly lastFetchedEpoch: number;
  readonly startOffset: number;
}

/** The content of one request. `P` is the owner's key for a partition. */
interface SessionRequest<P> {
  readonly sessionId: number;
  readonly sessionEpoch: number;
  readonly wanted: readonly (readonly [P, FetchPosition])[];
  readonly forgotten: readonly P[];
}

/** Tracks the partitions that this broker fetches from one leader in a fetch session. */
export class LeaderSession<P> {
  readonly #wanted = new Map<P, FetchPosition>();
  /** Wanted partitions whose current position has not been sent to the leader. */
  readonly #changed = new Set<P>();
  /** Partitions that the leader knows and that are no longer wanted. */
  readonly #forgotten = new Set<P>();
  /** The position last sent to the leader, for each partition that it knows. */
  readonly #known = new Map<P, FetchPosition>();
  #id = 0;
  #epoch = INITIAL_EPOCH;

  get size(): number {
    return this.#wanted.size;
  }

  /** The wanted partitions, in the order in which they joined. */
  partitions(): P[] {
    return [...this.#wanted.keys()];
  }

  /**
   * The position that the leader's response refers to; `undefined` if it is obsolete: the
   * partition is no longer wanted, or is wanted from another position.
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

  /** @param sessionId 0 if the leader keeps no session: every request is then a full fetch. */
  onResponse(sessionId: number): void {
    this.#id = sessionId;
    this.#epoch = epochAfterResponse(sessionId, this.#epoch);
  }

  /** Resets the session: the leader does not know it, or its state there is uncertain. */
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
