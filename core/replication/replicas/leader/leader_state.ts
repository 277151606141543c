// A partition leader's state during one leader epoch: the progress of its followers,
// the ISR, and the resulting limit on the high watermark. Time and events are passed
// in; it writes and sends nothing.
//
//   begins (epoch, ISR) ─► fetches of followers ─► high watermark
//                          a follower joins, or is behind for too long
//                             ─► proposal ─► the controller confirms or rejects
//
// Only one ISR proposal is in flight at a time. A replica that it adds counts for the
// high watermark at once; one that it removes counts until the change is confirmed. So
// whatever the controller decides, every acknowledged record is on every replica that
// may lead next.
//
// A replica joins only on its own evidence: an offset, together with the broker epoch of
// the fetch that reported it. The controller rejects the proposal if that epoch has ended.

import { assert } from "../../../platform/base/assert.ts";
import type {
  IsrMember,
  IsrRemoval,
} from "../../controller/isr/decide_isr_change.ts";
import {
  contradicts,
  type FollowerFetch,
  hasReportedOffsets,
  newProgress,
  noteFetch,
  noteRejection,
  noteRemoval,
  type Progress,
  resetProgress,
} from "./follower_progress.ts";
import { type IsrFacts, type LeaderFacts, standingOf } from "./standing.ts";

/** The controller's state of a partition, as far as its leader needs it. */
export interface IsrState {
  readonly leaderEpoch: number;
  /** Version of the partition's state: the guard of its next change. */
  readonly partitionEpoch: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
}

interface LeaderStateOptions {
  readonly brokerId: number;
  readonly state: IsrState;
  /** Its log end offset when it became leader. */
  readonly epochStartOffset: number;
  readonly nowMs: number;
  /**
   * This broker's state from the preceding leader epoch, with the same log. It has the
   * followers' progress.
   */
  readonly former?: LeaderState | null;
}

/** Tracks follower progress and the ISR of one partition during one leader epoch. */
export class LeaderState implements IsrFacts {
  readonly #brokerId: number;
  readonly #epochStartOffset: number;
  readonly #followers = new Map<number, Progress>();
  #state: IsrState;
  #proposed: readonly number[] | null = null;
  #proposedMembers: readonly IsrMember[] = [];
  #removals: readonly IsrRemoval[] = [];

  constructor(
    { brokerId, state, epochStartOffset, nowMs, former = null }:
      LeaderStateOptions,
  ) {
    assert(
      former === null || state.leaderEpoch > former.state.leaderEpoch,
      "A leader's next epoch is higher than its last",
    );
    this.#brokerId = brokerId;
    this.#epochStartOffset = epochStartOffset;
    this.#state = state;
    // A follower that has left the ISR must fetch again first: it may be dead, and no new
    // write should wait for it.
    for (const [id, follower] of former?.followers ?? []) {
      if (state.isr.includes(id)) this.#followers.set(id, follower);
    }
    this.#follow(nowMs);
  }

  get state(): IsrState {
    return this.#state;
  }

  get isr(): readonly number[] {
    return this.#state.isr;
  }

  /**
   * The log end offset at the start of the leader epoch. Earlier records may have been
   * acknowledged.
   */
  get epochStartOffset(): number {
    return this.#epochStartOffset;
  }

  get followers(): ReadonlyMap<number, Progress> {
    return this.#followers;
  }

  /** The proposed ISR, while it is neither confirmed nor rejected. */
  get proposed(): readonly number[] | null {
    return this.#proposed;
  }

  /**
   * What to send for the proposal, with the broker epochs from when it was made. A joining
   * follower whose progress was discarded is left out. It stays in `proposed`, because an
   * earlier request may have reached the controller.
   */
  proposedMembers(): readonly IsrMember[] {
    assert(this.#proposed !== null, "Only a pending proposal is sent");
    return this.#proposedMembers;
  }

  /** Why the proposal removes members. */
  get removals(): readonly IsrRemoval[] {
    return this.#removals;
  }

  /** Applies a newer state of the same leader epoch; an older one changes nothing. */
  update(state: IsrState, nowMs: number): void {
    assert(
      state.leaderEpoch === this.#state.leaderEpoch,
      "Each leader epoch has its own leader state",
    );
    if (state.partitionEpoch < this.#state.partitionEpoch) return;
    // Any proposal was made from an outdated state.
    if (state.partitionEpoch > this.#state.partitionEpoch) {
      this.#proposed = null;
    }
    for (const id of this.#state.isr) {
      const follower = this.#followers.get(id);
      if (follower && !state.isr.includes(id)) noteRemoval(follower);
    }
    this.#state = state;
    this.#follow(nowMs);
  }

  /**
   * Records that the log is about to grow. A follower that had all of it counts as
   * caught up until its last fetch, even though it has not reported this partition
   * since.
   */
  growing(leaderEnd: number, heardMs: (brokerId: number) => number): void {
    for (const follower of this.#followers.values()) {
      if (follower.endOffset !== leaderEnd) continue;
      const { brokerId, caughtUpMs } = follower;
      follower.caughtUpMs = Math.max(caughtUpMs, heardMs(brokerId));
    }
  }

  /** Records a fetch. @returns Whether it comes from a replica. */
  fetched(fetch: FollowerFetch, leaderEnd: number, nowMs: number): boolean {
    const follower = this.#followers.get(fetch.brokerId);
    if (follower === undefined) return false;
    if (contradicts(fetch, follower)) this.discardProgress(fetch.brokerId);
    noteFetch(follower, fetch, { leaderEnd, nowMs });
    return true;
  }

  /** Forgets what a follower has reported, because it has restarted or its log has shrunk. */
  discardProgress(brokerId: number): void {
    const follower = this.#followers.get(brokerId);
    if (follower === undefined || !hasReportedOffsets(follower)) return;
    resetProgress(follower);
    if (this.#state.isr.includes(brokerId)) return;
    this.#proposedMembers = this.#proposedMembers.filter((member) =>
      member.brokerId !== brokerId
    );
  }

  /**
   * How far the high watermark may advance: the lowest log end offset of the replicas
   * that count.
   *
   * @returns `null` if the ISR is too small (KIP-966).
   */
  highWatermark(facts: LeaderFacts): number | null {
    if (this.isr.length < facts.isrMin) return null;
    let offset = facts.leaderEnd;
    for (const follower of this.#followers.values()) {
      if (
        follower.endOffset < offset && standingOf(follower, this, facts).counts
      ) offset = follower.endOffset;
    }
    return offset;
  }

  /** Proposes a follower that has caught up; `null` if it may not join, or a proposal is in flight. */
  proposeExpand(
    brokerId: number,
    facts: LeaderFacts,
  ): readonly number[] | null {
    const follower = this.#followers.get(brokerId);
    if (follower === undefined || this.#proposed !== null) return null;
    if (!standingOf(follower, this, facts).mayJoin) return null;
    return this.#propose([...this.isr, brokerId]);
  }

  /** As `proposeExpand`, for the first eligible follower, after a change other than its fetch. */
  proposeAnyExpand(facts: LeaderFacts): readonly number[] | null {
    for (const brokerId of this.#followers.keys()) {
      const isr = this.proposeExpand(brokerId, facts);
      if (isr !== null) return isr;
    }
    return null;
  }

  /** Proposes an ISR without the followers that must leave; `null` if there are none. */
  proposeShrink(facts: LeaderFacts): readonly number[] | null {
    if (this.#proposed !== null) return null;
    const removals: IsrRemoval[] = [];
    const kept = this.isr.filter((id) => {
      const follower = this.#followers.get(id);
      if (follower === undefined) return id === this.#brokerId;
      const { mustLeave, reason } = standingOf(follower, this, facts);
      if (mustLeave) removals.push({ brokerId: id, reason });
      return !mustLeave;
    });
    return kept.length === this.isr.length
      ? null
      : this.#propose(kept, removals);
  }

  #propose(
    isr: readonly number[],
    removals: readonly IsrRemoval[] = [],
  ): readonly number[] {
    this.#removals = removals;
    this.#proposedMembers = isr.map((brokerId) => ({
      brokerId,
      brokerEpoch: this.#followers.get(brokerId)?.brokerEpoch ?? -1,
    }));
    return this.#proposed = isr;
  }

  /** The proposal has failed: the ISR that the controller last confirmed applies. */
  rejected(nowMs: number): void {
    for (const brokerId of this.#proposed ?? []) {
      const follower = this.#followers.get(brokerId);
      if (follower !== undefined && !this.#state.isr.includes(brokerId)) {
        noteRejection(follower, nowMs);
      }
    }
    this.#proposed = null;
  }

  #follow(nowMs: number): void {
    const { replicas, isr } = this.#state;
    for (const id of this.#followers.keys()) {
      if (!replicas.includes(id)) this.#followers.delete(id);
    }
    for (const id of replicas) {
      if (id === this.#brokerId || this.#followers.has(id)) continue;
      const isInSync = isr.includes(id);
      this.#followers.set(id, newProgress(id, { isInSync, nowMs }));
    }
  }
}
