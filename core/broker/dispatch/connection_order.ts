// Decides when each request of a connection starts.
//
// The rule: a request starts once the responses to all earlier requests of its connection are
// complete, so no response shows an older state than the response before it. Two requests
// overlap only if a client cannot tell: each makes its change in arrival order, then waits
// only until that change is durable, and reports nothing but its own result.
//
// Source: Kafka protocol guide, "Network".

import { assert } from "../../platform/base/assert.ts";
import {
  apiKeys,
  type ApiOfKind,
  byApiKey,
} from "../../platform/wire/kafka/api_keys.ts";

/**
 * What a connection does while a request waits.
 *
 * - `exclusive`: it is not read.
 * - `poll`: it is read, so that a disconnect ends the long poll, but no request starts.
 * - `produce`, `coordination`: it is read, and further requests of the same kind start.
 */
export type RequestKind = "exclusive" | "poll" | "produce" | "coordination";

const WAITS: Readonly<Record<ApiOfKind<"wait">, RequestKind>> = {
  // These read the state again when their wait ends.
  Fetch: "poll",
  ShareFetch: "poll",
  JoinGroup: "exclusive",
  SyncGroup: "exclusive",
};
const WAITS_BY_KEY = byApiKey(WAITS);

/** Earlier versions of AddPartitionsToTxn come from clients. */
const ADD_PARTITIONS_OF_BROKERS_SINCE = 4;

/** Applies the rule to an API. */
export function requestKindOf(apiKey: number, version: number): RequestKind {
  switch (apiKey) {
    case apiKeys.Produce:
      return "produce";
    // A producer's second request would find its transaction busy with the first.
    case apiKeys.AddPartitionsToTxn:
      return version >= ADD_PARTITIONS_OF_BROKERS_SINCE
        ? "coordination"
        : "exclusive";
    // A broker sends these for many independent transactions and share partitions.
    case apiKeys.WriteTxnMarkers:
    case apiKeys.InitializeShareGroupState:
    case apiKeys.ReadShareGroupState:
    case apiKeys.WriteShareGroupState:
    case apiKeys.DeleteShareGroupState:
    case apiKeys.ReadShareGroupStateSummary:
      return "coordination";
    default:
      return WAITS_BY_KEY.get(apiKey) ?? "exclusive";
  }
}

interface QueuedRequest {
  readonly kind: RequestKind;
  readonly start: () => void;
}

/** The requests of one connection that have no response yet. */
export class ConnectionOrder {
  readonly #pendingWrites: () => Promise<unknown> | undefined;
  readonly #queue: QueuedRequest[] = [];
  /** Requests whose handlers wait. They are all of `#runningKind`. */
  #runningCount = 0;
  #runningKind: RequestKind = "exclusive";

  /** @param pendingWrites The writes of Produce requests with acks=0, for which no response waits. */
  constructor(pendingWrites: () => Promise<unknown> | undefined) {
    this.#pendingWrites = pendingWrites;
  }

  /** Whether a request that arrives now starts at once. Otherwise it must be queued. */
  mayStart(kind: RequestKind): boolean {
    return this.#queue.length === 0 && this.#fitsRunning(kind) &&
      this.#writesBefore(kind) === undefined;
  }

  /** Calls `start`, which must not throw, when it is the request's turn. */
  enqueue(kind: RequestKind, start: () => void): void {
    if (this.#queue.push({ kind, start }) === 1) this.#startQueued();
  }

  /** A handler has returned without a response. */
  beginWait(kind: RequestKind): void {
    this.#runningKind = kind;
    this.#runningCount++;
  }

  /** A handler's wait has ended. The caller must encode its response before it yields. */
  endWait(): void {
    assert(this.#runningCount > 0, "A request ended twice");
    if (--this.#runningCount === 0 && this.#queue.length > 0) {
      queueMicrotask(() => this.#startQueued());
    }
  }

  #fitsRunning(kind: RequestKind): boolean {
    return this.#runningCount === 0 ||
      (kind === this.#runningKind &&
        (kind === "produce" || kind === "coordination"));
  }

  #writesBefore(kind: RequestKind): Promise<unknown> | undefined {
    return kind === "produce" ? undefined : this.#pendingWrites();
  }

  #startQueued(): void {
    while (this.#queue.length > 0 && this.#fitsRunning(this.#queue[0].kind)) {
      const writes = this.#writesBefore(this.#queue[0].kind);
      if (writes) return void writes.then(() => this.#startQueued());
      this.#queue.shift()!.start();
    }
  }
}
