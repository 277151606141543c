// One assigned partition of a consumer: its position and its buffered records.
//
//   unset → resetting → fetching ⇄ validating (the leader has changed)
//
// `offset` is the next record for the application, `fetchOffset` the next one to fetch;
// the records in between are buffered.
//
// Source: Kafka documentation, "Consumer API"; KIP-320 (validation).

import { lineageOf } from "../../platform/base/topic_lineage.ts";
import type { FetchedData, FetchedDataOptions } from "./fetched_data.ts";
import { OffsetAt } from "../list_offsets.ts";
import type { TopicPartition } from "../metadata.ts";

/** What currently prevents a partition from being read. */
export interface Hindrance {
  readonly reason: Error;
  /** On the monotonic clock. */
  readonly sinceMs: number;
}

/** An offset that is still to be looked up: a timestamp, or one of `OffsetAt`. */
export interface ResetTarget {
  readonly timestampMs: number;
}

/** Is notified when a position moves other than by reading. */
export interface PositionObserver {
  /** The topic was recreated. The position is then reset to its start. */
  onRecreated(): void;
  /** A seek or a reset has moved the position from one known offset to another. */
  onJump(before: number, after: number): void;
}

/** Prefetches this many responses beyond the one that the application is consuming. */
const FETCHED_MAX = 2;

export class PartitionPosition implements TopicPartition {
  isPaused = false;
  /** Fetched data that has not been consumed, oldest first. */
  readonly fetched: FetchedData[] = [];
  /** No fetch is sent before this time, on the monotonic clock. */
  retryAtMs = 0;
  /** What the next poll has to throw. */
  error: Error | null = null;
  /** The error of this partition that a poll threw last. */
  thrown: Error | null = null;
  observer: PositionObserver | null = null;
  /** See `FetchedDataOptions`. */
  onTransactional: FetchedDataOptions["onTransactional"];
  /** The fetch size if the next batch needs more than usual; else 0. */
  neededBytes = 0;
  /** Lowers `max.partition.fetch.bytes` for this partition, but not below the size of the broker's batches. */
  fetchLimitBytes = Infinity;
  /** When the in-flight request was sent; `null` if there is none. */
  askedAtMs: number | null = null;
  /** Since when all remaining records belong to open transactions; `null` if they do not. */
  heldSinceMs: number | null = null;
  /**
   * Since when the leader has records but returns none, as while it waits for tiered
   * storage, and until when that counts without another such response.
   */
  unreadable: { readonly sinceMs: number; readonly untilMs: number } | null =
    null;
  /** As of the last response; -1 before the first. */
  highWatermark = -1;
  lastStableOffset = -1;
  logStartOffset = -1;
  /** A follower that the leader wants this consumer to read from; -1 for none. */
  preferredReplica = -1;
  preferredUntilMs = 0;
  #offset = -1;
  #offsetBeforeReset = -1;
  #offsetEpoch = -1;
  #fetchOffset = -1;
  #reset: ResetTarget | null = null;
  #needsReset = true;
  #hindrance: Hindrance | null = null;
  /** All ids seen so far: brokers may report the former one for a while. */
  readonly #topicIds = new Set<string>();
  #topicId: string | null = null;
  /** The topic's id when the application last read; it outlasts a recreation. */
  #readTopicId: string | null = null;
  #startsAtCommitted = false;
  /** The leader epoch under which the position was last validated. */
  #validEpoch = -1;
  /** Incremented by each seek, so that work in progress is recognized as stale. */
  #generation = 0;

  constructor(readonly topic: string, readonly partition: number) {}

  /** The next offset that the application gets; -1 while it is not known. */
  get offset(): number {
    return this.#offset;
  }

  /** The next offset to fetch; -1 while it is not known. */
  get fetchOffset(): number {
    return this.#fetchOffset;
  }

  /** Leader epoch of the record before the position; -1 if it is not known. */
  get offsetEpoch(): number {
    return this.#offsetEpoch;
  }

  /** The last known offset, while a reset is in progress; -1 if there was none. */
  get offsetBeforeReset(): number {
    return this.#offsetBeforeReset;
  }

  get generation(): number {
    return this.#generation;
  }

  /** The target of the reset; `null` if the position is known, or the reset policy applies. */
  get resetTarget(): ResetTarget | null {
    return this.#reset;
  }

  /** True if an offset has to be found before anything can be fetched. */
  get needsReset(): boolean {
    return this.#needsReset;
  }

  /** True if the reset tries the group's committed offset first. */
  get startsAtCommitted(): boolean {
    return this.#startsAtCommitted;
  }

  /** True if more may be fetched, because the application keeps up. */
  get hasSpace(): boolean {
    return this.fetched.length < FETCHED_MAX;
  }

  /** Takes a period out of the waits that had begun by its end. */
  discountWaits(fromMs: number, toMs: number): void {
    const later = (sinceMs: number) => Math.min(sinceMs + toMs - fromMs, toMs);
    if (this.askedAtMs !== null) this.askedAtMs = later(this.askedAtMs);
    if (this.heldSinceMs !== null) this.heldSinceMs = later(this.heldSinceMs);
    this.#hindrance &&= {
      ...this.#hindrance,
      sinceMs: later(this.#hindrance.sinceMs),
    };
    this.unreadable &&= {
      ...this.unreadable,
      sinceMs: later(this.unreadable.sinceMs),
    };
  }

  /** The last failure, and since when nothing has succeeded. */
  get hindrance(): Hindrance | null {
    return this.#hindrance;
  }

  /** Notes why the partition cannot be read for now. */
  hinder(reason: Error, nowMs: number): void {
    const sinceMs = this.#hindrance?.sinceMs ?? this.askedAtMs ?? nowMs;
    this.#hindrance = { reason, sinceMs };
  }

  /** Notes that the partition's leader has responded. */
  unhinder(): void {
    this.#hindrance = null;
  }

  /**
   * Records the topic's id. A new id means that the topic was deleted and recreated, so
   * it is read from the start. An undeleted topic has its old records, and keeps the position.
   */
  noteTopic(topicId: string): void {
    if (this.#topicIds.has(topicId)) return;
    this.#topicIds.add(topicId);
    const formerId = this.#topicId;
    this.#topicId = topicId;
    if (formerId === null) return;
    if (lineageOf(formerId) === lineageOf(topicId)) {
      if (this.#readTopicId === formerId) this.#readTopicId = topicId;
      return;
    }
    this.observer?.onRecreated();
    this.requestReset({ timestampMs: OffsetAt.earliest });
  }

  /** The id of the topic that an offset of the application belongs to; `null` if none is known. */
  topicIdOf(offset: number): string | null {
    const isCurrent = offset === 0 || offset === this.#offset;
    return isCurrent ? this.#topicId : this.#readTopicId ?? this.#topicId;
  }

  /** Sets the position, and drops the buffered records. */
  seek(offset: number, offsetEpoch = -1): void {
    const before = this.#needsReset ? this.#offsetBeforeReset : this.#offset;
    if (before >= 0 && before !== offset) this.observer?.onJump(before, offset);
    this.#drop();
    this.#hindrance = null;
    this.#offset = offset;
    this.#fetchOffset = offset;
    this.#offsetEpoch = offsetEpoch;
    this.#reset = null;
    this.#needsReset = false;
    this.#startsAtCommitted = false;
    this.#validEpoch = -1;
  }

  /** Requests a reset to the group's committed offset, or else by the reset policy. */
  requestCommitted(): void {
    this.requestReset(null);
    this.#startsAtCommitted = true;
  }

  /** Requests a reset; by the reset policy if `target` is `null`. */
  requestReset(target: ResetTarget | null): void {
    if (!this.#needsReset) this.#offsetBeforeReset = this.#offset;
    this.#drop();
    this.#offset = -1;
    this.#fetchOffset = -1;
    this.#offsetEpoch = -1;
    this.#reset = target;
    this.#needsReset = true;
    this.#startsAtCommitted = false;
  }

  /** True if the leader has changed since the position was validated. */
  needsValidation(leaderEpoch: number): boolean {
    return !this.#needsReset && this.#offsetEpoch >= 0 &&
      leaderEpoch > this.#validEpoch;
  }

  /** Marks the position as valid under a leader epoch. */
  validated(leaderEpoch: number): void {
    this.#validEpoch = Math.max(this.#validEpoch, leaderEpoch);
  }

  /** Buffers fetched data. */
  add(data: FetchedData): void {
    this.fetched.push(data);
    this.#fetchOffset = data.endOffset;
    this.unreadable = null;
  }

  /** Records how far the application has consumed. */
  advance(offset: number, offsetEpoch: number): void {
    this.#readTopicId = this.#topicId;
    this.#offset = offset;
    if (offsetEpoch < 0) return;
    this.#offsetEpoch = offsetEpoch;
    // Records of an epoch can only come from a leader that has it.
    this.validated(offsetEpoch);
  }

  #drop(): void {
    this.#generation++;
    this.fetched.length = 0;
    this.error = null;
    this.retryAtMs = 0;
    this.preferredReplica = -1;
    this.heldSinceMs = null;
    this.unreadable = null;
  }
}
