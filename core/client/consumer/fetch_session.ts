// A fetch session: the broker remembers what a consumer fetches, so that requests and
// responses carry only what has changed.
//
//   full (epoch 0) → incremental (1, 2, 3 …) → full again, when the broker has
//                                              lost it or a request was lost
//
// A broker that creates no session responds with id 0; every request is then a full
// fetch.
//
// Source: KIP-227, KIP-516 (topic ids).

import {
  epochAfterResponse,
  INITIAL_EPOCH,
} from "../../platform/wire/kafka/fetch_session_epoch.ts";
import { partitionKey, type TopicPartition } from "../metadata.ts";

/** What to fetch of one partition. */
export interface FetchPartition extends TopicPartition {
  readonly topicId: string;
  readonly fetchOffset: number;
  /** -1 if it is not known. */
  readonly leaderEpoch: number;
  readonly maxBytes: number;
}

/** The session fields of a request. */
export interface SessionRequest {
  readonly sessionId: number;
  readonly epoch: number;
  readonly partitions: readonly FetchPartition[];
  readonly forgotten: readonly FetchPartition[];
}

/** One consumer's session with one broker. */
export class FetchSession {
  #id = 0;
  #epoch = INITIAL_EPOCH;
  #partitions = new Map<string, FetchPartition>();
  #usesTopicIds = true;

  /** All partitions of the session; the response may include any of them. */
  get partitions(): Iterable<FetchPartition> {
    return this.#partitions.values();
  }

  /**
   * The next request, for the partitions that are wanted now.
   *
   * @param usesTopicIds True if the request names topics by id; a change starts a new
   * session.
   */
  next(
    wanted: readonly FetchPartition[],
    usesTopicIds: boolean,
  ): SessionRequest {
    if (usesTopicIds !== this.#usesTopicIds) this.#epoch = INITIAL_EPOCH;
    this.#usesTopicIds = usesTopicIds;
    const before = this.#partitions;
    const now = new Map(wanted.map((p) => [partitionKey(p), p]));
    this.#partitions = now;
    const sessionId = this.#id, epoch = this.#epoch;
    if (epoch === INITIAL_EPOCH) {
      return { sessionId, epoch, partitions: wanted, forgotten: [] };
    }
    const partitions: FetchPartition[] = [];
    const forgotten: FetchPartition[] = [];
    for (const [key, partition] of now) {
      const known = before.get(key);
      if (known !== undefined && isSame(known, partition)) continue;
      partitions.push(partition);
      if (known !== undefined && known.topicId !== partition.topicId) {
        forgotten.push(known);
      }
    }
    for (const [key, partition] of before) {
      if (!now.has(key)) forgotten.push(partition);
    }
    return { sessionId, epoch, partitions, forgotten };
  }

  /**
   * Handles a response.
   *
   * @returns False if the broker rejected the session: the request must be retried, and
   * will be a full fetch.
   */
  onResponse(sessionId: number, error: SessionError | null): boolean {
    if (error !== null) {
      if (error === "FETCH_SESSION_ID_NOT_FOUND") this.#id = 0;
      this.#epoch = INITIAL_EPOCH;
      return false;
    }
    this.#id = sessionId;
    this.#epoch = epochAfterResponse(sessionId, this.#epoch);
    return true;
  }

  /** Handles a request that will get no response. */
  failed(): void {
    this.#epoch = INITIAL_EPOCH;
  }
}

/** Top-level errors that end a session. */
export type SessionError =
  | "FETCH_SESSION_ID_NOT_FOUND"
  | "INVALID_FETCH_SESSION_EPOCH"
  | "FETCH_SESSION_TOPIC_ID_ERROR"
  | "UNKNOWN_TOPIC_ID"
  | "INCONSISTENT_TOPIC_ID";

function isSame(a: FetchPartition, b: FetchPartition): boolean {
  return a.topicId === b.topicId && a.fetchOffset === b.fetchOffset &&
    a.leaderEpoch === b.leaderEpoch && a.maxBytes === b.maxBytes;
}
