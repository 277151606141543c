// One assigned partition of a consumer: its position and its buffered records.
//
//   unset → resetting → fetching ⇄ validating (the leader has changed)
//
// `offset` is the next record for the application, `fetchOffset` the next one to fetch;
// the records in between are buffered.
//
// Source: Kafka documentation, "Consumer API"; KIP-320 (validation).

import type { FetchedData } from "./fetched_data.ts";
import { OffsetAt } from "../list_offsets.ts";
import type { TopicPartition } from "../metadata.ts";

/** What keeps a partition from being read, for as long as it does. */
export interface Hindrance {
  readonly reason: Error;
  /** On the monotonic clock. */
  readonly sinceMs: number;
}

/** An offset that is still to be found: a time, or one of `OffsetAt`. */
export interface ResetTarget {
  readonly timestampMs: number;
}

/** Is notified when a position moves other than by reading. */
export interface PositionObserver {
  /** The topic has a new id. The position is then reset to its start. */
  onRecreated(): void;
  /** A seek or a reset has moved the position from one known offset to another. */
  onJump(before: number, after: number): void;
}

/** Reads ahead by so many answers beyond the one in the application's hands. */
const FETCHED_MAX = 2;

export class PartitionPosition implements TopicPartition {
  isPaused = false;
  /** Bytes that came and were not taken, oldest first. */
  readonly fetched: FetchedData[] = [];
  /** Not to be asked for before this time, on the monotonic clock. */
  retryAtMs = 0;
  /** What the next poll has to throw. */
  error: Error | null = null;
  /** The error of this partition that a poll threw last. */
  thrown: Error | null = null;
  observer: PositionObserver | null = null;
  /** How much to ask for where the next batch needs more than usual; else 0. */
  neededBytes = 0;
  /** Since when a response is waited for; `null` if nothing is asked. */
  askedAtMs: number | null = null;
  /** Since when all that is left belongs to open transactions; `null` if it does not. */
  heldSinceMs: number | null = null;
  /**
   * Since when the leader has records but returns none, as while it waits for tiered
   * storage, and until when that counts without another such response.
   */
  unreadable: { readonly sinceMs: number; readonly untilMs: number } | null =
    null;
  /** As of the last response; -1 before. */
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
  /** All that have been seen: brokers may tell of the former one for a while. */
  readonly #topicIds = new Set<string>();
  #startsAtCommitted = false;
  /** Leader epoch under which the position was last found to be good. */
  #validEpoch = -1;
  /** Rises with each seek, so that what was in progress is known to be stale. */
  #generation = 0;

  constructor(readonly topic: string, readonly partition: number) {}

  /** The next offset that the application gets; -1 while it is not known. */
  get offset(): number {
    return this.#offset;
  }

  /** The next offset to ask for; -1 while it is not known. */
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

  /** Where to look for the position; `null` if it is known, or by the reset policy. */
  get resetTarget(): ResetTarget | null {
    return this.#reset;
  }

  /** True if an offset has to be found before anything can be fetched. */
  get needsReset(): boolean {
    return this.#needsReset;
  }

  /** True if the reset begins with what the group has committed. */
  get startsAtCommitted(): boolean {
    return this.#startsAtCommitted;
  }

  /** True if more may be asked for: the application keeps up. */
  get hasRoom(): boolean {
    return this.fetched.length < FETCHED_MAX;
  }

  /** What failed last, and since when nothing has succeeded. */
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
   * Takes in the topic's id, which is another once the topic has been deleted and
   * recreated: all there is in it is new then, and is read from the start.
   */
  noteTopic(topicId: string): void {
    if (this.#topicIds.has(topicId)) return;
    this.#topicIds.add(topicId);
    if (this.#topicIds.size === 1) return;
    this.observer?.onRecreated();
    this.requestReset({ timestampMs: OffsetAt.earliest });
  }

  /** Sets the position, and drops what is in hand. */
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

  /** Wants the position found where the group has committed it, or else by the reset policy. */
  requestCommitted(): void {
    this.requestReset(null);
    this.#startsAtCommitted = true;
  }

  /** Wants the position found; by the reset policy where `target` is `null`. */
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

  /** True if the leader has changed since the position was found to be good. */
  needsValidation(leaderEpoch: number): boolean {
    return !this.#needsReset && this.#offsetEpoch >= 0 &&
      leaderEpoch > this.#validEpoch;
  }

  /** Notes that the position is good under a leader epoch. */
  validated(leaderEpoch: number): void {
    this.#validEpoch = Math.max(this.#validEpoch, leaderEpoch);
  }

  /** Takes a response in. */
  add(data: FetchedData): void {
    this.fetched.push(data);
    this.#fetchOffset = data.endOffset;
    this.unreadable = null;
  }

  /** Notes how far the application has come. */
  advance(offset: number, offsetEpoch: number): void {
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
