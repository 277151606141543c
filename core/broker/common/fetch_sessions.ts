// Fetch sessions: the broker remembers which partitions a client fetches, so that
// requests and responses for a thousand partitions list only those that changed.
//
//   session id, epoch of the request      what it means
//   0 or an open one, 0                   full fetch; opens a session
//   any, -1                               full fetch; closes the session
//   an open one, the epoch expected       incremental request and response
//
// The epoch increases by one with each request of a session and wraps around to 1. Each
// session takes one slot. If no slot is free, the client gets id 0 and continues
// without a session, which is always allowed.
//
// Source: KIP-227 (sessions), KIP-516 (topic ids).

import type { FetchRequest } from "../../platform/wire/kafka/messages/fetch.ts";
import {
  FINAL_EPOCH,
  INITIAL_EPOCH,
  nextSessionEpoch,
} from "../../platform/wire/kafka/fetch_session_epoch.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import { PartitionMap } from "../../platform/base/partition_map.ts";
import { ConsumerSession, type WantedPartition } from "./consumer_session.ts";

/** A session that was used within this time keeps its slot. */
export const EVICTION_MS = 120_000;

/** What one fetch request reads. */
export interface FetchPlan {
  /** Not 0 if the request does not match the session; then nothing is read. */
  readonly errorCode: number;
  /** `null` if the request has none. */
  readonly session: ConsumerSession | null;
  /** Without a session: the partitions, in the order in which they are read. */
  readonly wanted: readonly WantedPartition[];
}

interface FetchSessionsOptions {
  readonly slotCount: number;
  readonly onEvicted?: () => void;
  readonly randomBytes: (count: number) => Uint8Array;
}

/** The open sessions of a broker, at most `slotCount`. */
export class FetchSessions {
  readonly #options: FetchSessionsOptions;
  /** By id; the least recently used first. */
  readonly #sessions = new Map<number, ConsumerSession>();

  constructor(options: FetchSessionsOptions) {
    this.#options = options;
  }

  get size(): number {
    return this.#sessions.size;
  }

  /**
   * Interprets a request in the context of its session.
   *
   * @param usesTopicIds Whether the request names topics by id.
   */
  plan(
    request: FetchRequest,
    usesTopicIds: boolean,
    nowMs: number,
  ): FetchPlan {
    const { sessionId, sessionEpoch } = request;
    if (sessionEpoch === FINAL_EPOCH || sessionEpoch === INITIAL_EPOCH) {
      this.close(sessionId);
      const session = sessionEpoch === INITIAL_EPOCH
        ? this.#open(usesTopicIds, nowMs)
        : null;
      if (session === null) return fullPlan(distinct(request, usesTopicIds));
      addWanted(session, request);
      return sessionPlan(session);
    }
    const session = this.#sessions.get(sessionId);
    if (session === undefined) {
      return rejection(ErrorCode.FETCH_SESSION_ID_NOT_FOUND);
    }
    if (session.expectedEpoch !== sessionEpoch) {
      return rejection(ErrorCode.INVALID_FETCH_SESSION_EPOCH);
    }
    if (session.usesTopicIds !== usesTopicIds) {
      return rejection(ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR);
    }
    this.#touch(session, nowMs);
    addWanted(session, request);
    forget(session, request);
    if (session.size === 0) {
      this.close(session.id);
      return fullPlan([]);
    }
    return sessionPlan(session);
  }

  close(sessionId: number): void {
    this.#sessions.get(sessionId)?.close();
    this.#sessions.delete(sessionId);
  }

  #open(usesTopicIds: boolean, nowMs: number): ConsumerSession | null {
    const { slotCount } = this.#options;
    if (this.#sessions.size >= slotCount) {
      const [oldest] = this.#sessions.values();
      if (oldest === undefined || nowMs - oldest.usedMs < EVICTION_MS) {
        return null;
      }
      this.close(oldest.id);
      this.#options.onEvicted?.();
    }
    const session = new ConsumerSession(this.#newId(), usesTopicIds, nowMs);
    this.#sessions.set(session.id, session);
    return session;
  }

  #touch(session: ConsumerSession, nowMs: number): void {
    session.usedMs = nowMs;
    session.expectedEpoch = nextSessionEpoch(session.expectedEpoch);
    this.#sessions.delete(session.id);
    this.#sessions.set(session.id, session);
  }

  /** Positive, unused and unguessable, since the id alone identifies a session. */
  #newId(): number {
    for (;;) {
      const bytes = this.#options.randomBytes(4);
      const id = new DataView(bytes.buffer, bytes.byteOffset).getInt32(0) &
        0x7fff_ffff;
      if (id !== 0 && !this.#sessions.has(id)) return id;
    }
  }
}

function wantedOf(
  request: FetchRequest,
  usesTopicIds: boolean,
): readonly WantedPartition[] {
  const all: WantedPartition[] = [];
  for (const topic of request.topics) {
    const topicKey = usesTopicIds ? topic.topicId : topic.topic;
    for (const partition of topic.partitions) {
      all.push({
        topicKey,
        partition: partition.partition,
        fetchOffset: partition.fetchOffset,
        maxBytes: partition.partitionMaxBytes,
        currentLeaderEpoch: partition.currentLeaderEpoch,
        lastFetchedEpoch: partition.lastFetchedEpoch,
        knownAs: undefined,
        wasFound: false,
      });
    }
  }
  return all;
}

/** Deduplicates the partitions; the last entry wins. */
function distinct(
  request: FetchRequest,
  usesTopicIds: boolean,
): readonly WantedPartition[] {
  const all = wantedOf(request, usesTopicIds);
  if (all.length === 1) return all;
  const places = new PartitionMap<number>();
  const each: WantedPartition[] = [];
  for (const wanted of all) {
    const place = places.get(wanted.topicKey, wanted.partition) ?? each.length;
    places.set(wanted.topicKey, wanted.partition, place);
    each[place] = wanted;
  }
  return each;
}

function addWanted(session: ConsumerSession, request: FetchRequest): void {
  for (const wanted of wantedOf(request, session.usesTopicIds)) {
    session.want(wanted);
  }
}

function forget(session: ConsumerSession, request: FetchRequest): void {
  for (const topic of request.forgottenTopicsData) {
    const topicKey = session.usesTopicIds ? topic.topicId : topic.topic;
    for (const partition of topic.partitions) {
      session.forget(topicKey, partition);
    }
  }
}

function rejection(errorCode: number): FetchPlan {
  return { errorCode, session: null, wanted: [] };
}

function fullPlan(wanted: readonly WantedPartition[]): FetchPlan {
  return { errorCode: ErrorCode.NONE, session: null, wanted };
}

function sessionPlan(session: ConsumerSession): FetchPlan {
  return { errorCode: ErrorCode.NONE, session, wanted: [] };
}
