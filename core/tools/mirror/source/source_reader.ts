// Fetches the source's partitions for a copier, with one long poll for each leader.
//
//   sendFetches ─► #fetch ─► FetchPosition, for each partition ─► #completed ─► poll
//
// `poll` sends the next fetches before it returns. The source is thus read while the sink
// writes, but at most one response ahead. After a retriable error, the reader refreshes its
// metadata and fetches again. After any other error, it drops the partition and reports that.

import { MIB } from "../../../platform/base/units.ts";
import type { Admin } from "../../../client/admin.ts";
import { asError, isTransient } from "../../../client/client_error.ts";
import { FetchSession } from "../../../client/consumer/fetch_session.ts";
import { leaderOf } from "../../../client/leader_calls.ts";
import { sleep } from "../../../platform/host/host.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import { Sleeper } from "../sleeper.ts";
import { FetchPosition } from "./fetch_position.ts";
import { mapAtOnce } from "../clients.ts";
import type { RateLimit } from "../rate_limit.ts";
import type { FetchedBatches, MirroredPartition } from "../partition.ts";
import { explained, isRetriable } from "../topic_errors.ts";
import { refresh } from "../../../client/topic_lookups.ts";
import {
  fetchPartitions,
  isUnreadable,
  nextFetchBytes,
  type PartitionData,
} from "../../transfer/fetch_partitions.ts";

const FETCH_WAIT_MS = 500;
const BACKOFF_MS = 200;
const RESPONSE_MAX_BYTES = 2 * MIB;

/** A source broker that leads some of the partitions. */
class Leader {
  readonly session = new FetchSession();
  /** It has a fetch that is in flight, or that `poll` has not returned yet. */
  isBusy = false;
  /** The time and the size limit of the last fetch, which decide the next limit. */
  sentMs = -Infinity;
  maxBytes = 0;

  constructor(readonly id: number) {}
}

/** One Fetch request, and its outcome. */
class Fetch {
  /** For each partition whose position has moved, its batches. For each that has failed permanently, its error. */
  readonly results = new Map<MirroredPartition, FetchedBatches | Error>();
  /** Why the whole request failed. */
  error: Error | null = null;
  needsMetadata = false;

  constructor(readonly leader: Leader, readonly positions: FetchPosition[]) {}

  fail(position: FetchPosition, error: Error): void {
    // The next fetch reads the last batch again, to detect that the source has diverged.
    position.needsValidation = true;
    this.needsMetadata = true;
    if (isRetriable(error) || isTransient(error)) return;
    const reported = explained(error, "cannot read it at the source");
    this.results.set(position.partition, reported);
  }
}

interface Polled {
  /** At most one for each partition. */
  readonly fetches: FetchedBatches[];
  /** The partitions that are no longer read. */
  readonly errors: Map<MirroredPartition, Error>;
  /** By broker id, why it has not responded; `null` if it has. */
  readonly leaders: Map<number, Error | null>;
}

export class SourceReader {
  readonly #source: Admin;
  readonly #rateLimit: RateLimit;
  readonly #isCommittedOnly: boolean;
  readonly #sleeper: Sleeper;
  /** In the order of requests. A partition that had records moves to the end, so that none starves. */
  readonly #positions = new Map<MirroredPartition, FetchPosition>();
  readonly #leaders = new Map<number, Leader>();
  readonly #completed: Fetch[] = [];
  #refreshing: Promise<void> | null = null;

  constructor(source: Admin, rateLimit: RateLimit, isCommittedOnly: boolean) {
    this.#source = source;
    this.#rateLimit = rateLimit;
    this.#isCommittedOnly = isCommittedOnly;
    this.#sleeper = new Sleeper(source.cluster.host.clock);
  }

  add(partition: MirroredPartition): void {
    this.#positions.set(partition, new FetchPosition(this.#source, partition));
    this.wakeUp();
  }

  has(partition: MirroredPartition): boolean {
    return this.#positions.has(partition);
  }

  get partitions(): MirroredPartition[] {
    return [...this.#positions.keys()];
  }

  drop(partition: MirroredPartition): void {
    this.#positions.delete(partition);
  }

  wakeUp(): void {
    this.#sleeper.wakeUp();
  }

  /** Returns the results of the completed fetches; waits a while if there are none. */
  async poll(): Promise<Polled> {
    const completed = this.#completed;
    if (completed.length === 0) await this.#sleeper.sleep(2 * FETCH_WAIT_MS);
    const all: Polled = { fetches: [], errors: new Map(), leaders: new Map() };
    for (const { leader, positions, results, error } of completed.splice(0)) {
      all.leaders.set(leader.id, error);
      leader.isBusy = false;
      for (const position of positions) position.isBusy = false;
      for (const [partition, result] of results) {
        const position = this.#positions.get(partition);
        if (position === undefined) continue; // Dropped during the fetch.
        this.#positions.delete(partition);
        if (result instanceof Error) all.errors.set(partition, result);
        else {
          // Adding it again moves it to the end.
          this.#positions.set(partition, position);
          all.fetches.push(result);
        }
      }
    }
    this.sendFetches();
    return all;
  }

  /** Sends a fetch to each leader that is not busy. */
  sendFetches(): void {
    const { cluster } = this.#source;
    if (cluster.isClosed) return;
    const byLeader = Map.groupBy(
      this.#positions.values().filter(({ isBusy }) => !isBusy),
      ({ partition }) => leaderOf(cluster, partition),
    );
    for (const [id, positions] of byLeader) {
      if (typeof id !== "number") {
        // These partitions have no known leader.
        this.#refreshing ??= this.#refreshMetadata();
        continue;
      }
      const leader = this.#leaders.get(id) ?? new Leader(id);
      this.#leaders.set(id, leader);
      if (!leader.isBusy) void this.#fetch(new Fetch(leader, positions));
    }
  }

  /** Runs a fetch, and leaves its outcome for `poll`. Never rejects. */
  async #fetch(fetch: Fetch): Promise<void> {
    const { leader, positions } = fetch;
    leader.isBusy = true;
    for (const position of positions) position.isBusy = true;
    try {
      await mapAtOnce(
        await this.#send(fetch),
        ([position, data]) => this.#onResponse(fetch, position, data),
      );
    } catch (error) {
      leader.session.failed();
      fetch.error = asError(error);
      for (const position of positions) fetch.fail(position, fetch.error);
    }
    if (fetch.needsMetadata) {
      await (this.#refreshing ??= this.#refreshMetadata());
    }
    this.#completed.push(fetch);
    this.wakeUp();
  }

  /**
   * Sends the request, checks for stalled partitions, and waits for the rate limit.
   *
   * @returns The partitions in the response. A fetch session omits those that have not changed.
   */
  async #send(
    { leader, positions }: Fetch,
  ): Promise<[FetchPosition, PartitionData][]> {
    const { cluster } = this.#source, { id, session } = leader;
    const wanted = positions.map((position) => position.nextFetch());
    // Start a new session, which is sure to report the end offset of a partition that was just opened.
    if (positions.some((each) => each.partition.sourceEnd < 0)) {
      session.failed();
    }
    const limits = {
      maxWaitMs: FETCH_WAIT_MS,
      maxBytes: this.#nextMaxBytes(leader),
      isCommittedOnly: this.#isCommittedOnly,
    };
    const results = await fetchPartitions(cluster, id, wanted, limits, session);
    const found: [FetchPosition, PartitionData][] = [];
    let byteCount = 0;
    for (const [index, data] of results.entries()) {
      if (data !== undefined) found.push([positions[index], data]);
      byteCount += data?.records?.length ?? 0;
    }
    // A fuller response may have left partitions out for lack of space.
    const hadSpace = byteCount < limits.maxBytes / 2;
    for (const [index, position] of positions.entries()) {
      const { errorCode = ErrorCode.NONE, records } = results[index] ?? {};
      if (errorCode !== ErrorCode.NONE || records?.length) continue;
      const isStalled = position.noteEmptyResponse(hadSpace);
      if (isStalled) await position.recordReadFailure(null);
    }
    await this.#rateLimit.throttle(byteCount);
    return found;
  }

  async #onResponse(
    fetch: Fetch,
    position: FetchPosition,
    data: PartitionData,
  ): Promise<void> {
    const fail = (error: unknown) => fetch.fail(position, asError(error));
    try {
      const fetched = data.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE
        ? await position.handleOutOfRange()
        : position.onResponse(data, this.#isCommittedOnly);
      if (fetched !== null) fetch.results.set(position.partition, fetched);
    } catch (error) {
      if (isUnreadable(error)) await position.onUnreadable(error).catch(fail);
      fail(error);
    }
  }

  /** Limits a response to 125 ms of data at the rate limit. */
  #nextMaxBytes(leader: Leader): number {
    const nowMs = this.#source.cluster.host.clock.monotonicMs();
    const elapsedMs = nowMs - leader.sentMs;
    leader.sentMs = nowMs;
    const { bytesPerSecond } = this.#rateLimit;
    const limit = Math.min(RESPONSE_MAX_BYTES, bytesPerSecond / 8);
    return leader.maxBytes = nextFetchBytes(leader.maxBytes, elapsedMs, limit);
  }

  /** Finds the current leaders, and backs off. Its callers share one run, in `#refreshing`. */
  async #refreshMetadata(): Promise<void> {
    const { cluster } = this.#source;
    const topics = new Set(this.partitions.map(({ topic }) => topic));
    // Unreachable brokers are reported by the flow's own checks of the source.
    await refresh(this.#source, [...topics]).catch(() => {});
    if (!cluster.isClosed) await sleep(cluster.host.clock, BACKOFF_MS);
    this.#refreshing = null;
    this.wakeUp();
  }
}
