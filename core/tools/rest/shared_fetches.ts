// Fetches that do not wait for records, so that all readers of a user can share one connection to
// each broker. Readers at the same position also share the request.

import type { Lane } from "../../client/broker_pool.ts";
import {
  FETCH,
  fetchRequestOf,
  NAMES_VERSION_MAX,
  readableEndOf,
} from "../../client/batches/fetch_batches.ts";
import { asError, errorOfCode } from "../../client/client_error.ts";
import type { Cluster } from "../../client/cluster.ts";
import type { AbortedTransaction } from "../../client/consumer/fetched_data.ts";
import { leaderOf } from "../../client/leader_calls.ts";
import { NO_TOPIC_ID, type TopicPartition } from "../../client/metadata.ts";
import { NO_BYTES } from "../../platform/base/bytes.ts";
import { KIB, SECOND_MS } from "../../platform/base/units.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { overQuota } from "./rest_error.ts";

/** From each leader. */
const FETCH_BYTES = 512 * KIB;
/** A broker that hangs delays the other partitions of a read by this long. */
const FETCH_TIMEOUT_MS = 5 * SECOND_MS;
/** The responses in flight are not counted as a request's memory yet. */
const IN_FLIGHT_MAX = 4;

export interface FetchPlace extends TopicPartition {
  readonly topicId: string;
  readonly fetchOffset: number;
}

export interface FetchResult {
  readonly place: FetchPlace;
  readonly error: Error | null;
  readonly bytes: Uint8Array;
  readonly aborted: readonly AbortedTransaction[];
  /** The last stable offset. */
  readonly end: number;
}

function failed(place: FetchPlace, error: Error): FetchResult {
  return { place, error, bytes: NO_BYTES, aborted: [], end: -1 };
}

/** Sends one Fetch request for committed records. It does not fail: each place gets the error. */
export async function fetchFrom(
  cluster: Cluster,
  nodeId: number,
  places: readonly FetchPlace[],
  { lane, ...limits }: { lane: Lane; maxBytes: number; maxWaitMs: number },
): Promise<{ results: FetchResult[]; throttleMs: number }> {
  const request = fetchRequestOf({
    sessionId: 0,
    epoch: -1,
    partitions: places.map((place) => ({
      ...place,
      maxBytes: limits.maxBytes,
      leaderEpoch: -1,
    })),
    forgotten: [],
  }, { ...limits, isCommittedOnly: true });
  const hasIds = places.every(({ topicId }) => topicId !== NO_TOPIC_ID);
  try {
    const { errorCode, throttleTimeMs, responses } = await cluster.callNode(
      nodeId,
      FETCH,
      request,
      {
        lane,
        deadlineMs: cluster.deadline(FETCH_TIMEOUT_MS),
        versionMax: hasIds ? undefined : NAMES_VERSION_MAX,
      },
    );
    if (errorCode !== 0) throw KafkaError.ofCode(errorCode);
    // A response has either the names of topics or their ids.
    const byPlace = new Map(
      responses.flatMap(({ topic, topicId, partitions }) =>
        partitions.map((data) =>
          [`${topic || topicId} ${data.partitionIndex}`, data] as const
        )
      ),
    );
    const results = places.map((place): FetchResult => {
      const data = byPlace.get(`${place.topicId} ${place.partition}`) ??
        byPlace.get(`${place.topic} ${place.partition}`);
      if (data === undefined) {
        return failed(place, overQuota("consume", throttleTimeMs));
      }
      return {
        place,
        error: errorOfCode(data.errorCode),
        bytes: data.records ?? NO_BYTES,
        aborted: data.abortedTransactions ?? [],
        end: readableEndOf(data, true),
      };
    });
    return { results, throttleMs: throttleTimeMs };
  } catch (error) {
    const results = places.map((place) => failed(place, asError(error)));
    return { results, throttleMs: 0 };
  }
}

export class SharedFetches {
  readonly #pending = new Map<string, Promise<FetchResult[]>>();
  /** By broker. A throttled connection is muted, so a request on it would time out. */
  readonly #throttledUntilMs = new Map<number, number>();
  readonly #queued: (() => void)[] = [];
  #inFlightCount = 0;

  constructor(private readonly cluster: Cluster) {}

  /** @param key Equal for equal places. @returns One result for each place, in any order. */
  fetch(key: string, places: readonly FetchPlace[]): Promise<FetchResult[]> {
    let results = this.#pending.get(key);
    if (results === undefined) {
      results = this.#inTurn(places).finally(() => this.#pending.delete(key));
      this.#pending.set(key, results);
    }
    return results;
  }

  async #inTurn(places: readonly FetchPlace[]): Promise<FetchResult[]> {
    if (this.#inFlightCount < IN_FLIGHT_MAX) this.#inFlightCount++;
    else await new Promise<void>((resolve) => this.#queued.push(resolve));
    try {
      // A leader fills its response in the order of the request, so each partition must be first sometimes.
      const first = Math.floor(this.cluster.host.random() * places.length);
      const byLeader = Map.groupBy(
        [...places.slice(first), ...places.slice(0, first)],
        (place) => leaderOf(this.cluster, place),
      );
      const results = await Promise.all(
        [...byLeader].map(([leader, own]) => this.#fromLeader(leader, own)),
      );
      return results.flat();
    } finally {
      const next = this.#queued.shift();
      if (next === undefined) this.#inFlightCount--;
      else next();
    }
  }

  async #fromLeader(
    leader: number | Error,
    places: readonly FetchPlace[],
  ): Promise<FetchResult[]> {
    if (leader instanceof Error) {
      return places.map((place) => failed(place, leader));
    }
    const { clock } = this.cluster.host;
    const waitMs = (this.#throttledUntilMs.get(leader) ?? 0) -
      clock.monotonicMs();
    if (waitMs > 0) {
      const error = overQuota("consume", waitMs);
      return places.map((place) => failed(place, error));
    }
    const { results, throttleMs } = await fetchFrom(
      this.cluster,
      leader,
      places,
      { lane: "fetch", maxBytes: FETCH_BYTES, maxWaitMs: 0 },
    );
    if (throttleMs > 0) {
      this.#throttledUntilMs.set(leader, clock.monotonicMs() + throttleMs);
    }
    return results;
  }
}
