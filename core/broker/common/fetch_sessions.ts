// Fetch sessions: the broker remembers which partitions a client fetches, so that
// requests and responses for a thousand partitions list only those that changed.
//
//   session id, epoch of the request      what it means
//   0 or an open one, 0                   everything is named; opens a session
//   any, -1                               everything is named; closes the session
//   an open one, the epoch expected       changes only, and the answer likewise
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

/** A session that was used within this time keeps its slot. */
export const EVICTION_MS = 120_000;

/** One partition that a reader wants, as it last said. */
export interface WantedPartition {
  /** The topic's name, or its id where the request has ids. */
  readonly topicKey: string;
  readonly partition: number;
  readonly fetchOffset: number;
  readonly maxBytes: number;
  /** -1 if the reader does not care. */
  readonly currentLeaderEpoch: number;
  readonly lastFetchedEpoch: number;
  /** The name that the topic's id stood for when it was last found. */
  knownAs?: string;
}

/** What a response says of a partition, as far as sessions care. */
export interface ResponsePartition {
  readonly errorCode: number;
  readonly highWatermark: number;
  readonly logStartOffset: number;
  readonly recordBytes: number;
  readonly hasDivergingEpoch: boolean;
  /** Whether the reader is sent to another replica. */
  readonly isRedirected?: boolean;
}

/** What one fetch request reads. */
export interface FetchPlan {
  /** Not 0 where the session is not as the reader thinks; then nothing is read. */
  readonly errorCode: number;
  /** For the response; 0 if there is no session. */
  readonly sessionId: number;
  /** In the order in which they are read. */
  readonly wanted: readonly WantedPartition[];
  /**
   * Whether a partition belongs in the response; call it once for each that is about to
   * be sent.
   */
  includes(wanted: WantedPartition, responded: ResponsePartition): boolean;
  /** Whether a partition would, without noting it as sent. */
  wouldInclude(wanted: WantedPartition, responded: ResponsePartition): boolean;
}

/** A partition of a session, with the state last sent to its client. */
interface CachedPartition extends WantedPartition {
  readonly key: string;
  fetchOffset: number;
  maxBytes: number;
  currentLeaderEpoch: number;
  lastFetchedEpoch: number;
  sentHighWatermark: number;
  sentLogStartOffset: number;
}

interface Session {
  readonly id: number;
  readonly usesTopicIds: boolean;
  readonly partitions: Map<string, CachedPartition>;
  expectedEpoch: number;
  usedMs: number;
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
  readonly #sessions = new Map<number, Session>();

  constructor(options: FetchSessionsOptions) {
    this.#options = options;
  }

  get size(): number {
    return this.#sessions.size;
  }

  /**
   * Reads a request in the light of its session.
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
      this.#sessions.delete(sessionId);
      const session = sessionEpoch === INITIAL_EPOCH
        ? this.#open(usesTopicIds, nowMs)
        : null;
      if (session === null) return fullPlan(distinct(request, usesTopicIds));
      addWanted(session, request);
      return sessionPlan(session, true);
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
    if (session.partitions.size === 0) {
      this.#sessions.delete(session.id);
      return fullPlan([]);
    }
    return sessionPlan(session, false);
  }

  /** Closes a session whose id the client will never receive. */
  close(sessionId: number): void {
    this.#sessions.delete(sessionId);
  }

  #open(usesTopicIds: boolean, nowMs: number): Session | null {
    const { slotCount } = this.#options;
    if (this.#sessions.size >= slotCount) {
      const [oldest] = this.#sessions.values();
      if (oldest === undefined || nowMs - oldest.usedMs < EVICTION_MS) {
        return null;
      }
      this.#sessions.delete(oldest.id);
      this.#options.onEvicted?.();
    }
    const session: Session = {
      id: this.#newId(),
      usesTopicIds,
      partitions: new Map(),
      expectedEpoch: 1,
      usedMs: nowMs,
    };
    this.#sessions.set(session.id, session);
    return session;
  }

  #touch(session: Session, nowMs: number): void {
    session.usedMs = nowMs;
    session.expectedEpoch = nextSessionEpoch(session.expectedEpoch);
    this.#sessions.delete(session.id);
    this.#sessions.set(session.id, session);
  }

  /** Positive and not in use; not to be guessed, since it is all that names a session. */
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
      });
    }
  }
  return all;
}

/** Each partition once, as it was said last. */
function distinct(
  request: FetchRequest,
  usesTopicIds: boolean,
): readonly WantedPartition[] {
  const all = wantedOf(request, usesTopicIds);
  if (all.length === 1) return all;
  const byKey = new Map<string, WantedPartition>();
  for (const wanted of all) {
    byKey.set(cacheKey(wanted.topicKey, wanted.partition), wanted);
  }
  return [...byKey.values()];
}

/** Takes over what a request says; new partitions come last. */
function addWanted(session: Session, request: FetchRequest): void {
  for (const wanted of wantedOf(request, session.usesTopicIds)) {
    const key = cacheKey(wanted.topicKey, wanted.partition);
    const cached = session.partitions.get(key);
    if (cached === undefined) {
      session.partitions.set(key, {
        ...wanted,
        key,
        sentHighWatermark: -1,
        sentLogStartOffset: -1,
      });
    } else {
      cached.fetchOffset = wanted.fetchOffset;
      cached.maxBytes = wanted.maxBytes;
      cached.currentLeaderEpoch = wanted.currentLeaderEpoch;
      cached.lastFetchedEpoch = wanted.lastFetchedEpoch;
    }
  }
}

function forget(session: Session, request: FetchRequest): void {
  for (const topic of request.forgottenTopicsData) {
    const topicKey = session.usesTopicIds ? topic.topicId : topic.topic;
    for (const partition of topic.partitions) {
      session.partitions.delete(cacheKey(topicKey, partition));
    }
  }
}

function cacheKey(topicKey: string, partition: number): string {
  return `${partition} ${topicKey}`;
}

function rejection(errorCode: number): FetchPlan {
  return { ...fullPlan([]), errorCode };
}

function fullPlan(wanted: readonly WantedPartition[]): FetchPlan {
  return {
    errorCode: ErrorCode.NONE,
    sessionId: 0,
    wanted,
    includes: () => true,
    wouldInclude: () => true,
  };
}

/** @param isFull Whether the answer names every partition. */
function sessionPlan(session: Session, isFull: boolean): FetchPlan {
  const wouldInclude = (
    wanted: WantedPartition,
    responded: ResponsePartition,
  ) => isFull || isNews(wanted as CachedPartition, responded);
  return {
    errorCode: ErrorCode.NONE,
    sessionId: session.id,
    wanted: [...session.partitions.values()],
    wouldInclude,
    includes: (wanted, responded) => {
      const cached = wanted as CachedPartition;
      const isIncluded = wouldInclude(wanted, responded);
      if (isIncluded) note(session, cached, responded, isFull);
      return isIncluded;
    },
  };
}

function isNews(
  cached: CachedPartition,
  responded: ResponsePartition,
): boolean {
  return responded.recordBytes > 0 ||
    responded.errorCode !== ErrorCode.NONE ||
    responded.hasDivergingEpoch ||
    responded.isRedirected === true ||
    responded.highWatermark !== cached.sentHighWatermark ||
    responded.logStartOffset !== cached.sentLogStartOffset;
}

function note(
  session: Session,
  cached: CachedPartition,
  responded: ResponsePartition,
  isFull: boolean,
): void {
  // An error is reported each time until it is over, and then the recovery is reported.
  const isError = responded.errorCode !== ErrorCode.NONE;
  cached.sentHighWatermark = isError ? -1 : responded.highWatermark;
  cached.sentLogStartOffset = responded.logStartOffset;
  if (responded.recordBytes === 0 || isFull) return;
  // Who got records goes to the end of the line, so that a full answer does not
  // starve the others. A partition forgotten meanwhile does not come back.
  if (session.partitions.delete(cached.key)) {
    session.partitions.set(cached.key, cached);
  }
}
