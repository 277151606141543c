// A consumer's group membership under the classic protocol.
//
//   out ── JoinGroup, SyncGroup ──→ joined ── heartbeats ──→ (asked to) join again
//
// A rebalance starts and ends in the application's polls: `needsJoin` calls for `join`,
// whose outcome waits in `outcome` until it is taken. In between the requests continue in
// the background, and so do heartbeats.
//
// Source: Kafka protocol guide, "Group Membership API"; KIP-62 (heartbeats), KIP-345
// (fixed names), KIP-394 (member ids first).

import { exchange } from "../../platform/rpc/exchange.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  heartbeatRequest,
  heartbeatResponse,
} from "../../platform/wire/kafka/messages/heartbeat.ts";
import {
  leaveGroupRequest,
  leaveGroupResponse,
} from "../../platform/wire/kafka/messages/leave_group.ts";
import { asError, errorOfCode } from "../client_error.ts";
import type { Cluster } from "../cluster.ts";
import type { GroupSettings } from "../consumer/consumer_settings.ts";
import { isCoordinatorFailure } from "../coordinator_calls.ts";
import { CoordinatorNode } from "../coordinator_node.ts";
import type { Committer } from "./group_offsets.ts";
import { type JoinPlan, MemberIdRequired, sendJoin } from "./group_join.ts";
import {
  type AssignmentOutcome,
  isExpulsion,
  type Membership,
  pollTimeoutText,
} from "./membership.ts";
import type { Obstacle } from "../stall_reason.ts";

const HEARTBEAT = exchange(heartbeatRequest, heartbeatResponse);
const LEAVE_GROUP = exchange(leaveGroupRequest, leaveGroupResponse);
/** The first version that names members in a list. */
const LEAVE_LIST_VERSION_MIN = 3;
/** A retried join that is not rejected within this time is waiting for other members. */
const JOIN_HELD_MS = 500;

export interface GroupMemberParts {
  readonly cluster: Cluster;
  readonly settings: GroupSettings;
  /** Returns the current parameters for a join. */
  readonly plan: () => JoinPlan;
  /** Called when `needsJoin`, `outcome`, `isLost` or `takeFailure` has changed. */
  readonly onChange: () => void;
}

const OUT = { memberId: "", generationId: -1 };

export class ClassicMember implements Membership {
  readonly keepsPartitions = false;
  readonly #parts: GroupMemberParts;
  readonly #coordinator: CoordinatorNode;
  #identity: { readonly memberId: string; readonly generationId: number } = OUT;
  #isWanted = false;
  #isLost = false;
  #outcome: AssignmentOutcome | null = null;
  #failure: Error | null = null;
  #joining: Promise<void> | null = null;
  #joinSinceMs = 0;
  /** Why the join in progress has not succeeded yet; `null` while it proceeds normally. */
  #joinFailure: Error | null = null;
  /** When the last join was sent; `Infinity` once it has failed. */
  #joinSentMs = Infinity;
  #lastPollMs = 0;
  #lastHeartbeatMs = 0;
  #isBeating = false;
  #cancelTimer: (() => void) | null = null;
  #isClosed = false;

  constructor(parts: GroupMemberParts) {
    this.#parts = parts;
    this.#coordinator = new CoordinatorNode(
      parts.cluster,
      parts.settings.groupId,
    );
  }

  /** The identity under which offsets are committed. */
  get committer(): Committer {
    const { groupId, instanceId } = this.#parts.settings;
    return { group: groupId, instanceId, ...this.#identity };
  }

  get generationId(): number {
    return this.#identity.generationId;
  }

  /** True if `join` has to be called. */
  get needsJoin(): boolean {
    return this.#isWanted && this.#joining === null && this.#outcome === null;
  }

  get isJoining(): boolean {
    return this.#joining !== null;
  }

  /** True if other members may own this member's partitions. */
  get isLost(): boolean {
    return this.#isLost;
  }

  get obstacle(): Obstacle | null {
    if (this.#joining === null) return null;
    const isHeld = this.#nowMs() - this.#joinSentMs >= JOIN_HELD_MS;
    const failure = isHeld ? null : this.#joinFailure;
    const { groupId } = this.#parts.settings;
    return {
      partition: null,
      kind: failure === null ? "others" : "cluster",
      reason: failure ?? new KafkaError(
        "REBALANCE_IN_PROGRESS",
        `group ${groupId}: its coordinator waits for the other members`,
      ),
      sinceMs: this.#joinSinceMs,
    };
  }

  /** Requests a join at the next poll. */
  requestJoin(): void {
    this.#isWanted = true;
    this.#parts.onChange();
  }

  /** Notes that the application is alive. */
  notePoll(): void {
    this.#lastPollMs = this.#nowMs();
  }

  /** Why this consumer is not a member; returned only once. */
  takeFailure(): Error | null {
    const failure = this.#failure;
    // A fenced member stays out: another member has the same instance id.
    const isFenced = failure instanceof KafkaError &&
      failure.errorName === "FENCED_INSTANCE_ID";
    if (!isFenced) this.#failure = null;
    return failure;
  }

  /** The outcome of the last join; returned only once. */
  takeOutcome(): AssignmentOutcome | null {
    const outcome = this.#outcome;
    this.#outcome = null;
    return outcome;
  }

  /** Revoked partitions go to other members in another round. */
  noteAssigned({ hasRevoked }: { readonly hasRevoked: boolean }): void {
    if (hasRevoked) this.requestJoin();
  }

  /** Starts to join; the owned partitions have been revoked as far as necessary. */
  join(): void {
    this.#isWanted = false;
    this.#isLost = false;
    this.#joinSinceMs = this.#nowMs();
    this.#joinFailure = null;
    this.#joining = this.#joinUntilDone().finally(() => {
      this.#joining = null;
      this.#parts.onChange();
    });
  }

  /**
   * The broker that coordinates the group.
   *
   * @throws {KafkaError} If there is none for now.
   * @throws {ClusterUnreachableError} If no broker responds.
   */
  coordinator(deadlineMs: number): Promise<number> {
    return this.#coordinator.find(deadlineMs);
  }

  /** Invalidates the cached coordinator if the error calls for that. */
  noteFailure(error: unknown): void {
    this.#coordinator.noteFailure(error);
  }

  /** Notes that the coordinator does not know this member, or this generation, any more. */
  noteExpulsion(error: KafkaError, as: Committer): void {
    const { memberId, generationId } = this.#identity;
    if (as.memberId !== memberId || as.generationId !== generationId) return;
    // The pending response may announce a generation that has already begun.
    if (this.#joining !== null) return;
    this.#expelled(error);
  }

  /** Leaves the group; a static member stays until its session expires. */
  async leave(reason: string, deadlineMs: number): Promise<void> {
    const { cluster, settings } = this.#parts;
    const { memberId } = this.#identity;
    this.#stopBeating();
    this.#identity = OUT;
    if (memberId === "" || settings.instanceId !== null) return;
    try {
      const nodeId = await this.coordinator(deadlineMs);
      await cluster.callNode(nodeId, LEAVE_GROUP, (version) => ({
        groupId: settings.groupId,
        memberId: version < LEAVE_LIST_VERSION_MIN ? memberId : "",
        members: version < LEAVE_LIST_VERSION_MIN
          ? []
          : [{ memberId, groupInstanceId: null, reason }],
      }), { deadlineMs });
    } catch {
      // If the request did not arrive, the session expires by itself.
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#stopBeating();
  }

  async #joinUntilDone(): Promise<void> {
    const { cluster, settings } = this.#parts;
    const giveUpMs = cluster.deadline();
    for (let attempt = 1; !this.#isClosed; attempt++) {
      const deadlineMs = cluster.deadline();
      try {
        const nodeId = await this.coordinator(deadlineMs);
        this.#joinSentMs = this.#nowMs();
        this.#stopBeating();
        const outcome = await sendJoin(cluster, {
          nodeId,
          settings,
          memberId: this.#identity.memberId,
          plan: this.#parts.plan(),
          onJoined: (identity) => this.#identity = identity,
        });
        if (this.#isClosed) return;
        this.#outcome = outcome;
        this.#lastHeartbeatMs = this.#nowMs();
        this.#beatLater();
        return;
      } catch (error) {
        this.#joinSentMs = Infinity;
        if (error instanceof MemberIdRequired) {
          this.#joinFailure = null;
          this.#identity = { memberId: error.memberId, generationId: -1 };
          continue;
        }
        if (!this.#mayJoinAgain(error)) return;
        this.#joinFailure = asError(error);
        if (isCoordinatorFailure(error) && this.#nowMs() < giveUpMs) {
          await cluster.pause(attempt, Infinity);
        } else {
          // The application gets the error, and may keep polling.
          if (isCoordinatorFailure(error)) this.#failure = asError(error);
          // Rejoin through a poll, since the owned partitions may be lost.
          this.#isWanted = true;
          if (this.#identity.generationId >= 0) this.#beatLater();
          return;
        }
      }
    }
  }

  /** Handles a failed join. @returns False if a retry is pointless. */
  #mayJoinAgain(error: unknown): boolean {
    this.noteFailure(error);
    if (isCoordinatorFailure(error)) return !this.#isClosed;
    if (error instanceof KafkaError) {
      if (error.errorName === "REBALANCE_IN_PROGRESS") return true;
      if (isExpulsion(error)) {
        this.#expelled(error);
        return true;
      }
    }
    this.#fail(error);
    return false;
  }

  #expelled(error: KafkaError): void {
    const { memberId } = this.#identity;
    if (error.errorName === "FENCED_INSTANCE_ID") return this.#fail(error);
    this.#identity = error.errorName === "UNKNOWN_MEMBER_ID"
      ? OUT
      : { memberId, generationId: -1 };
    this.#isLost = true;
    this.#stopBeating();
    this.requestJoin();
  }

  #fail(error: unknown): void {
    const failure = asError(error);
    this.#failure = failure instanceof KafkaError
      ? new KafkaError(
        failure.errorName,
        `Group ${this.#parts.settings.groupId}: ${failure.message}`,
        { cause: failure },
      )
      : new KafkaError("UNKNOWN_SERVER_ERROR", failure.message, {
        cause: failure,
      });
    this.#isLost = true;
    this.#isWanted = true;
    this.#identity = OUT;
    this.#stopBeating();
    this.#parts.onChange();
  }

  #beatLater(): void {
    const { cluster, settings } = this.#parts;
    this.#isBeating = true;
    this.#cancelTimer?.();
    this.#cancelTimer = cluster.host.clock.after(
      settings.heartbeatIntervalMs,
      () => void this.#beat(),
    );
  }

  #stopBeating(): void {
    this.#isBeating = false;
    this.#cancelTimer?.();
    this.#cancelTimer = null;
  }

  async #beat(): Promise<void> {
    const { cluster, settings } = this.#parts;
    const as = this.committer;
    const nowMs = this.#nowMs();
    if (nowMs - this.#lastPollMs > settings.pollIntervalMaxMs) {
      return await this.#leaveStuck();
    }
    if (nowMs - this.#lastHeartbeatMs > settings.sessionTimeoutMs) {
      this.#coordinator.forget();
      this.#lastHeartbeatMs = nowMs;
    }
    const deadlineMs = cluster.deadline(settings.sessionTimeoutMs);
    try {
      const nodeId = await this.coordinator(deadlineMs);
      if (!this.#isSame(as)) return;
      const response = await cluster.callNode(nodeId, HEARTBEAT, {
        groupId: as.group,
        generationId: as.generationId,
        memberId: as.memberId,
        groupInstanceId: as.instanceId,
      }, { deadlineMs, lane: "group" });
      if (!this.#isSame(as)) return;
      this.#takeHeartbeat(errorOfCode(response.errorCode));
    } catch (error) {
      if (!this.#isSame(as)) return;
      this.noteFailure(error);
    }
    if (this.#isSame(as)) this.#beatLater();
  }

  #takeHeartbeat(error: KafkaError | null): void {
    if (error === null || error.errorName === "REBALANCE_IN_PROGRESS") {
      this.#lastHeartbeatMs = this.#nowMs();
      if (error !== null && !this.#isWanted) this.requestJoin();
    } else if (isExpulsion(error)) {
      this.#expelled(error);
    } else if (isCoordinatorFailure(error)) {
      this.noteFailure(error);
    } else {
      this.#fail(error);
    }
  }

  /** The application has not polled for too long: other members take over its partitions. */
  async #leaveStuck(): Promise<void> {
    const { cluster, settings } = this.#parts;
    cluster.host.warn?.(pollTimeoutText(settings));
    await this.leave(
      "consumer poll timeout has expired.",
      cluster.deadline(cluster.settings.requestTimeoutMs),
    );
    this.#isLost = true;
    this.requestJoin();
  }

  /** True while the membership is the one that a request was sent under. */
  #isSame(as: Committer): boolean {
    const { memberId, generationId } = this.#identity;
    return this.#isBeating && !this.#isClosed && memberId === as.memberId &&
      generationId === as.generationId;
  }

  #nowMs(): number {
    return this.#parts.cluster.host.clock.monotonicMs();
  }
}
