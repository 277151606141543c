// Reads partitions of the source, one long poll for each leader, one answer ahead of
// whoever writes.
//
// At the start and after every failure the last batch that was taken is read again and
// compared: a source that has lost records, or is another one, is never copied on from.

import { NO_BYTES } from "../base/bytes.ts";
import { KIB, MIB } from "../base/units.ts";
import type { Admin } from "../client/admin.ts";
import { asError, mayPass } from "../client/client_error.ts";
import { FetchSession } from "../client/fetch_session.ts";
import { sizeOfCutBatch } from "../client/fetched_data.ts";
import { leaderEpochOf, leaderOf } from "../client/leader_calls.ts";
import { NO_TOPIC_ID } from "../client/metadata.ts";
import { sleep } from "../host/host.ts";
import { batchBaseOffset } from "../record/batch_header.ts";
import { ErrorCode, KafkaError } from "../wire/kafka/errors.ts";
import type { FetchResponse } from "../wire/kafka/messages/fetch.ts";
import { Alarm } from "./alarm.ts";
import { isSameSeam, type Seam, seamOf, splitBatches } from "./batches.ts";
import {
  FETCH,
  fetchRequestOf,
  NAMES_VERSION_MAX,
  readableEndOf,
} from "./fetching.ts";
import { mapAtOnce, refresh, spansOf } from "./link.ts";
import type { Pace } from "./pace.ts";
import type { Piece, Track } from "./track.ts";
import { explained, isPassing, Parted, type Troubles } from "./trouble.ts";

const WAIT_MS = 500;
const RETRY_MS = 200;
/** Answers grow while they are fetched and written within `SLOW_MS`, so that a thin line times nothing out. */
const ANSWER_BYTES = { min: 32 * KIB, max: 2 * MIB };
const SLOW_MS = 2000;

type PartitionData = FetchResponse["responses"][number]["partitions"][number];

interface Cursor<T extends Track> {
  readonly track: T;
  next: number;
  seam: Seam | null;
  isInDoubt: boolean;
  /** In a request, or in an answer that was not taken yet. */
  isBusy: boolean;
  /** As it was last asked with. */
  leaderEpoch: number;
  maxBytes: number;
}

interface Leader {
  readonly id: number;
  readonly session: FetchSession;
  isBusy: boolean;
  askedMs: number;
  maxBytes: number;
}

export interface Reading<T extends Track> {
  readonly pieces: Piece<T>[];
  readonly troubles: Troubles;
}

interface Answer<T extends Track> {
  readonly leader: Leader;
  readonly cursors: readonly Cursor<T>[];
  readonly outcomes: Map<T, Piece<T> | Error>;
}

export class SourceReader<T extends Track> {
  readonly #source: Admin;
  readonly #pace: Pace;
  readonly #isCommittedOnly: boolean;
  readonly #alarm: Alarm;
  /** Who had records last comes last. */
  readonly #cursors = new Map<T, Cursor<T>>();
  readonly #leaders = new Map<number, Leader>();
  #answers: Answer<T>[] = [];
  #learning: Promise<void> | null = null;

  constructor(source: Admin, pace: Pace, isCommittedOnly: boolean) {
    this.#source = source;
    this.#pace = pace;
    this.#isCommittedOnly = isCommittedOnly;
    this.#alarm = new Alarm(source.cluster.host.clock);
  }

  add(track: T): void {
    const { position: next, seam } = track;
    this.#cursors.set(track, {
      track,
      next,
      seam,
      isInDoubt: true,
      isBusy: false,
      leaderEpoch: -1,
      maxBytes: MIB,
    });
    this.wake();
  }

  has(track: T): boolean {
    return this.#cursors.has(track);
  }

  drop(track: T): void {
    this.#cursors.delete(track);
  }

  wake(): void {
    this.#alarm.ring();
  }

  /** What has come, at most one piece of a partition; waits a while where nothing has. */
  async poll(): Promise<Reading<T>> {
    if (this.#answers.length === 0) await this.#alarm.sleep(2 * WAIT_MS);
    const reading: Reading<T> = { pieces: [], troubles: new Map() };
    for (const { leader, cursors, outcomes } of this.#answers.splice(0)) {
      leader.isBusy = false;
      for (const cursor of cursors) cursor.isBusy = false;
      for (const [track, outcome] of outcomes) {
        const cursor = this.#cursors.get(track);
        if (!this.#cursors.delete(track)) continue;
        if (outcome instanceof Error) {
          reading.troubles.set(track.topic, outcome);
        } else {
          this.#cursors.set(track, cursor!);
          reading.pieces.push(outcome);
        }
      }
    }
    this.askLeaders();
    return reading;
  }

  /** Sends a request to each leader that has none under way. */
  askLeaders(): void {
    const { cluster } = this.#source;
    if (cluster.isClosed) return;
    const free = [...this.#cursors.values()].filter(({ isBusy }) => !isBusy);
    for (
      const [id, cursors] of Map.groupBy(
        free,
        ({ track }) => leaderOf(cluster, track),
      )
    ) {
      if (typeof id !== "number") {
        void this.#learnLeaders();
        continue;
      }
      const leader = this.#leaders.get(id) ??
        {
          id,
          session: new FetchSession(),
          isBusy: false,
          askedMs: -Infinity,
          maxBytes: 0,
        };
      this.#leaders.set(id, leader);
      if (!leader.isBusy) {
        void this.#ask({ leader, cursors, outcomes: new Map() });
      }
    }
  }

  #learnLeaders(): Promise<void> {
    const learn = async () => {
      const topics = new Set(
        [...this.#cursors.keys()].map(({ topic }) => topic),
      );
      // Who cannot be reached is named by the flow's own looks at the source.
      await refresh(this.#source, [...topics]).catch(() => {});
      const { cluster } = this.#source;
      if (!cluster.isClosed) await sleep(cluster.host.clock, RETRY_MS);
      this.#learning = null;
      this.wake();
    };
    return this.#learning ??= learn();
  }

  async #ask(answer: Answer<T>): Promise<void> {
    const { leader, cursors, outcomes } = answer;
    leader.isBusy = true;
    for (const cursor of cursors) cursor.isBusy = true;
    let hasFailed = false;
    const fail = (cursor: Cursor<T>, error: Error) => {
      hasFailed = cursor.isInDoubt = true;
      if (!isPassing(error) && !mayPass(error)) {
        outcomes.set(
          cursor.track,
          explained(error, "cannot read it at the source"),
        );
      }
    };
    try {
      await mapAtOnce(
        await this.#fetch(leader, cursors),
        async ([cursor, data]) => {
          try {
            const piece = data.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE
              ? await this.#findPlace(cursor)
              : this.#take(cursor, data);
            if (piece !== null) outcomes.set(cursor.track, piece);
          } catch (error) {
            fail(cursor, asError(error));
          }
        },
      );
    } catch (error) {
      leader.session.failed();
      for (const cursor of cursors) fail(cursor, asError(error));
    }
    if (hasFailed) await this.#learnLeaders();
    this.#answers.push(answer);
    this.wake();
  }

  async #fetch(
    leader: Leader,
    cursors: readonly Cursor<T>[],
  ): Promise<[Cursor<T>, PartitionData][]> {
    const { cluster } = this.#source;
    const hasIds = cursors.every(({ track }) =>
      track.pair.topicId !== NO_TOPIC_ID
    );
    const wanted = cursors.map((cursor) => this.#wanted(cursor));
    // A session says nothing of a partition that it knows already.
    if (cursors.some(({ track }) => track.sourceEnd < 0)) {
      leader.session.failed();
    }
    const limits = {
      maxWaitMs: WAIT_MS,
      maxBytes: this.#resize(leader),
      isCommittedOnly: this.#isCommittedOnly,
    };
    let usesIds = false;
    const response = await cluster.callNode(leader.id, FETCH, (version) => {
      usesIds = version > NAMES_VERSION_MAX;
      return fetchRequestOf(leader.session.next(wanted, usesIds), limits);
    }, {
      deadlineMs: cluster.deadline(cluster.settings.requestTimeoutMs),
      lane: "fetch",
      versionMax: hasIds ? undefined : NAMES_VERSION_MAX,
    });
    if (response.errorCode !== ErrorCode.NONE) {
      throw KafkaError.ofCode(response.errorCode);
    }
    leader.session.answered(response.sessionId, null);
    if (response.responses.length === 0) return [];
    const byTopic = Map.groupBy(
      cursors,
      ({ track }) => usesIds ? track.pair.topicId : track.topic,
    );
    const found: [Cursor<T>, PartitionData][] = [];
    let byteCount = 0;
    for (const { topic, topicId, partitions } of response.responses) {
      const asked = new Map(
        byTopic.get(usesIds ? topicId : topic)?.map((
          each,
        ) => [each.track.partition, each]),
      );
      for (const data of partitions) {
        const cursor = asked.get(data.partitionIndex);
        if (cursor !== undefined) found.push([cursor, data]);
        byteCount += data.records?.length ?? 0;
      }
    }
    await this.#pace.pay(byteCount);
    return found;
  }

  #wanted(cursor: Cursor<T>) {
    const { track: { topic, partition, pair: { topicId } }, maxBytes } = cursor;
    const leaderEpoch = leaderEpochOf(this.#source.cluster, cursor.track);
    if (leaderEpoch !== cursor.leaderEpoch) cursor.isInDoubt = true;
    cursor.leaderEpoch = leaderEpoch;
    if (cursor.seam === null) cursor.isInDoubt = false;
    const fetchOffset = cursor.next - (cursor.isInDoubt ? 1 : 0);
    return { topic, partition, topicId, fetchOffset, leaderEpoch, maxBytes };
  }

  #resize(leader: Leader): number {
    const nowMs = this.#source.cluster.host.clock.monotonicMs();
    const wanted = leader.maxBytes *
      (nowMs - leader.askedMs < SLOW_MS ? 2 : 0.25);
    leader.askedMs = nowMs;
    const most = Math.min(ANSWER_BYTES.max, this.#pace.bytesPerSecond / 8);
    return leader.maxBytes = Math.ceil(
      Math.min(Math.max(wanted, ANSWER_BYTES.min), most),
    );
  }

  #take(cursor: Cursor<T>, data: PartitionData): Piece<T> | null {
    if (data.errorCode !== ErrorCode.NONE) {
      throw KafkaError.ofCode(data.errorCode);
    }
    const { track, next: from } = cursor;
    const bytes = data.records ?? NO_BYTES;
    const batches = splitBatches(bytes);
    if (batches.length === 0) {
      cursor.maxBytes = Math.max(cursor.maxBytes, sizeOfCutBatch(bytes) ?? 0);
    } else if (cursor.isInDoubt) checkSeam(cursor, batches[0]);
    if (cursor.isInDoubt) return null;
    track.sourceEnd = readableEndOf(data, this.#isCommittedOnly);
    if (batches.length === 0) return null;
    const seam = seamOf(batches.at(-1)!);
    if (seam.lastOffset < from) return null;
    cursor.next = seam.lastOffset + 1;
    cursor.seam = seam;
    return {
      track,
      from,
      next: cursor.next,
      batches,
      seam,
      aborted: data.abortedTransactions ?? [],
    };
  }

  /** The source does not have the offset that was asked for. */
  async #findPlace(cursor: Cursor<T>): Promise<Piece<T> | null> {
    const { track, next: from } = cursor;
    const [{ start, end }] = await spansOf(this.#source, [track]);
    if (end < from) throw parted(track, from);
    if (start < from) throw new KafkaError("OFFSET_NOT_AVAILABLE");
    cursor.seam = null;
    cursor.next = start;
    track.sourceEnd = end;
    return start === from
      ? null
      : { track, from, next: start, batches: [], aborted: [], seam: null };
  }
}

function checkSeam(cursor: Cursor<Track>, first: Uint8Array): void {
  const isCompactedAway = batchBaseOffset(first) >= cursor.next;
  if (!isCompactedAway && !isSameSeam(seamOf(first), cursor.seam!)) {
    throw parted(cursor.track, cursor.next);
  }
  cursor.isInDoubt = false;
}

function parted({ partition, pair }: Track, next: number): Parted {
  return new Parted(
    `offset ${
      next - 1
    } of partition ${partition} is not what was copied: the source has lost records, or was made anew`,
    pair.copy,
  );
}
