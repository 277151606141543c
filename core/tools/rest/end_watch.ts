// Wakes the readers of one user when their partitions get records. A broker serves the requests of
// a connection in order, so one long poll for each broker waits on behalf of all readers.

import type { Cluster } from "../../client/cluster.ts";
import { leaderOf } from "../../client/leader_calls.ts";
import { SECOND_MS } from "../../platform/base/units.ts";
import { apiKeys } from "../../platform/wire/kafka/api_keys.ts";
import {
  fetchFrom,
  type FetchPlace,
  type FetchResult,
} from "./shared_fetches.ts";

/** A partition that joins the watch waits at most this long for the next poll. */
const POLL_MS = 250;
/** Limits the polls of a partition that gets records all the time. */
const PAUSE_MS = 5;
/** A partition stays in the watch for this long, because its reader usually returns. */
const LINGER_MS = 2 * SECOND_MS;

interface Watched {
  readonly key: string;
  /** Its offset is the partition's last stable offset. */
  place: FetchPlace;
  /** With the offset that each one waits at. */
  readonly waiters: Map<() => void, number>;
  leftMs: number;
}

export class EndWatch {
  readonly #watched = new Map<string, Watched>();
  /** The ids of the brokers that are being polled. */
  readonly #polled = new Set<number>();

  constructor(private readonly cluster: Cluster) {}

  /**
   * Resolves when a partition has records or an error, after `timeoutMs`, or at the signal.
   *
   * @param results Of fetches that have found no records.
   */
  async wait(
    results: readonly FetchResult[],
    timeoutMs: number,
    signal: AbortSignal,
  ): Promise<void> {
    if (signal.aborted) return;
    const { clock } = this.cluster.host;
    const { promise, resolve } = Promise.withResolvers<void>();
    const wake = () => resolve();
    const own = results.map(({ place, end }) => {
      const key = `${place.topicId} ${place.topic} ${place.partition}`;
      const watched = this.#watched.get(key) ??
        {
          key,
          place: { ...place, fetchOffset: end },
          waiters: new Map(),
          leftMs: 0,
        };
      this.#watched.set(key, watched);
      watched.waiters.set(wake, place.fetchOffset);
      if (place.fetchOffset < watched.place.fetchOffset) wake();
      return watched;
    });
    const cancel = clock.after(timeoutMs, wake);
    signal.addEventListener("abort", wake);
    this.#pollLeadersOf(own);
    await promise;
    cancel();
    signal.removeEventListener("abort", wake);
    const nowMs = clock.monotonicMs();
    for (const watched of own) {
      watched.waiters.delete(wake);
      watched.leftMs = nowMs;
    }
  }

  #pollLeadersOf(partitions: Iterable<Watched>): void {
    for (const watched of partitions) {
      const leader = leaderOf(this.cluster, watched.place);
      if (leader instanceof Error) this.#drop(watched);
      else if (!this.#polled.has(leader)) void this.#poll(leader);
    }
  }

  async #poll(nodeId: number): Promise<void> {
    const { cluster } = this;
    this.#polled.add(nodeId);
    for (let own; !cluster.isClosed && (own = this.#ledBy(nodeId)).length;) {
      const { results, throttleMs } = await fetchFrom(
        cluster,
        nodeId,
        own.map(({ place }) => place),
        { lane: `api-${apiKeys.Fetch}`, maxBytes: 1, maxWaitMs: POLL_MS },
      );
      for (const [index, { error, end }] of results.entries()) {
        if (error !== null) this.#drop(own[index]);
        else advance(own[index], end);
      }
      await cluster.sleep(Math.max(throttleMs, PAUSE_MS));
      // A partition may have another leader now.
      if (!cluster.isClosed) this.#pollLeadersOf(this.#watched.values());
    }
    this.#polled.delete(nodeId);
  }

  #ledBy(nodeId: number): Watched[] {
    const limitMs = this.cluster.host.clock.monotonicMs() - LINGER_MS;
    for (const watched of this.#watched.values()) {
      if (watched.waiters.size === 0 && watched.leftMs < limitMs) {
        this.#drop(watched);
      }
    }
    return [...this.#watched.values()].filter(({ place }) =>
      leaderOf(this.cluster, place) === nodeId
    );
  }

  /** Its readers find the error, if there is one, with their own fetches. */
  #drop({ key, waiters }: Watched): void {
    this.#watched.delete(key);
    for (const wake of waiters.keys()) wake();
  }
}

function advance(watched: Watched, end: number): void {
  watched.place = { ...watched.place, fetchOffset: end };
  for (const [wake, offset] of watched.waiters) if (offset < end) wake();
}
