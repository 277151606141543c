// A consumer's group membership under the KIP-848 consumer protocol: one request sends
// the member's subscription and owned partitions, and returns its assignment.
//
//   out ── epoch 0 ──→ member ── assignment ──→ outcome (poll) ── owned ──→ member
//        fenced, unknown: the owned partitions are lost, and the next poll rejoins
//
// A request carries only the fields that changed, or all fields after a failed request.
//
// Source: KIP-848 (the protocol), KIP-1082 (members make up their ids).

import { backoffMs } from "../../platform/base/backoff.ts";
import { encodeBase64Url } from "../../platform/base/bytes.ts";
import type { ClientHost } from "../../platform/host/host.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import { TooOldError } from "../../platform/rpc/too_old.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  consumerGroupHeartbeatRequest,
  type ConsumerGroupHeartbeatResponse,
  consumerGroupHeartbeatResponse,
} from "../../platform/wire/kafka/messages/consumer_group_heartbeat.ts";
import type { InferInput } from "../../platform/wire/kafka/schema.ts";
import { asError, errorOfCode } from "../client_error.ts";
import type { Cluster } from "../cluster.ts";
import type { GroupSettings } from "../consumer/consumer_settings.ts";
import { isCoordinatorFailure } from "../coordinator_calls.ts";
import { CoordinatorNode } from "../coordinator_node.ts";
import type { Committer } from "./group_offsets.ts";
import {
  type AssignmentOutcome,
  isExpulsion,
  type Membership,
  pollTimeoutText,
} from "./membership.ts";
import type { Obstacle } from "../stall_reason.ts";
import {
  type OwnedTopic,
  partitionsOf,
  sameTopics,
  TopicNames,
} from "./topic_names.ts";

const HEARTBEAT = exchange(
  consumerGroupHeartbeatRequest,
  consumerGroupHeartbeatResponse,
);
/** The first version with patterns, and with client-generated member ids. */
const PATTERN_VERSION_MIN = 1;
const JOINING_EPOCH = 0;
const LEAVING_EPOCH = -1;
/** The leave epoch of a static member, which will be back. */
const STATIC_LEAVE_EPOCH = -2;
const OUT_EPOCH = -1;
const MEMBER_ID_BYTES = 16;

/** In Kafka's id format, and never an id that a tool would mistake for a flag. */
export function randomId(host: ClientHost): string {
  for (;;) {
    const id = encodeBase64Url(host.randomBytes(MEMBER_ID_BYTES));
    if (!id.startsWith("-")) return id;
  }
}

/** The member's current subscription. */
export interface MemberSubscription {
  readonly topics: readonly string[];
  /** For the broker to match; `null` if `topics` lists the subscription. */
  readonly pattern: string | null;
}

export interface HeartbeatMemberParts {
  readonly cluster: Cluster;
  readonly settings: GroupSettings;
  /** Empty for none. */
  readonly rack: string;
  readonly wishes: () => MemberSubscription;
  /** Called when state that `poll` must check has changed. */
  readonly onChange: () => void;
}

type Request = InferInput<typeof consumerGroupHeartbeatRequest>;

export class HeartbeatMember implements Membership {
  readonly keepsPartitions = true;
  readonly isJoining = false;
  readonly #parts: HeartbeatMemberParts;
  readonly #coordinator: CoordinatorNode;
  readonly #names: TopicNames;
  #memberId = "";
  #epoch = OUT_EPOCH;
  #isWanted = false;
  #isLost = false;
  #failure: Error | null = null;
  /** The target assignment from the coordinator, until this member owns it. */
  #target: readonly OwnedTopic[] | null = null;
  /** The assignment that waits for a poll to take it, and the same by topic id. */
  #outcome: AssignmentOutcome | null = null;
  #offered: readonly OwnedTopic[] = [];
  #hasOffered = false;
  /** The assignment that the application has been given, and has not confirmed. */
  #given: readonly OwnedTopic[] | null = null;
  #owned: readonly OwnedTopic[] = [];
  /** What the coordinator last received; `null` if all fields must be sent. */
  #lastSent: { wishes: string; owned: readonly OwnedTopic[] } | null = null;
  #hasSentPattern = false;
  #canMatch = true;
  #intervalMs: number;
  #lastPollMs = 0;
  #failureCount = 0;
  #failingSinceMs = 0;
  /** Why the last heartbeat failed; `null` if it did not. */
  #lastFailure: Error | null = null;
  /** Counts joins and leaves: a response from before one of them is ignored. */
  #runId = 0;
  #isBeating = false;
  #isDue = false;
  #cancelTimer: (() => void) | null = null;
  #isClosed = false;

  constructor(parts: HeartbeatMemberParts) {
    this.#parts = parts;
    this.#coordinator = new CoordinatorNode(
      parts.cluster,
      parts.settings.groupId,
    );
    this.#names = new TopicNames(parts.cluster);
    this.#intervalMs = parts.settings.heartbeatIntervalMs;
  }

  get committer(): Committer {
    const { groupId, instanceId } = this.#parts.settings;
    const isIn = this.#epoch > JOINING_EPOCH;
    return {
      group: groupId,
      instanceId: isIn ? instanceId : null,
      memberId: isIn ? this.#memberId : "",
      generationId: this.generationId,
      isByEpoch: true,
    };
  }

  get generationId(): number {
    return this.#epoch > JOINING_EPOCH ? this.#epoch : -1;
  }

  get needsJoin(): boolean {
    return this.#isWanted;
  }

  get isLost(): boolean {
    return this.#isLost;
  }

  get obstacle(): Obstacle | null {
    const failure = this.#lastFailure;
    if (this.#epoch !== JOINING_EPOCH || failure === null) return null;
    const sinceMs = this.#failingSinceMs;
    return { partition: null, kind: "cluster", reason: failure, sinceMs };
  }

  requestJoin(): void {
    this.#isWanted = true;
    this.#parts.onChange();
  }

  /** Joins, or sends the changed subscription if this is already a member. */
  join(): void {
    this.#isWanted = false;
    this.#isLost = false;
    if (this.#epoch === OUT_EPOCH) {
      this.#runId++;
      this.#epoch = JOINING_EPOCH;
      this.#forget();
      this.#failureCount = 0;
    }
    this.#beatNow();
  }

  notePoll(): void {
    this.#lastPollMs = this.#nowMs();
  }

  takeFailure(): Error | null {
    const failure = this.#failure;
    // A fenced member stays out: another member has the same instance id.
    const isFenced = failure instanceof KafkaError &&
      failure.errorName === "FENCED_INSTANCE_ID";
    if (!isFenced) this.#failure = null;
    return failure;
  }

  takeOutcome(): AssignmentOutcome | null {
    const outcome = this.#outcome;
    if (outcome === null) return null;
    this.#outcome = null;
    this.#given = this.#offered;
    return outcome;
  }

  /** Acknowledges the assignment to the coordinator, which gives the revoked partitions to other members. */
  noteAssigned(): void {
    if (this.#given === null) return;
    this.#owned = this.#given;
    this.#given = null;
    this.#beatNow();
  }

  coordinator(deadlineMs: number): Promise<number> {
    return this.#coordinator.find(deadlineMs);
  }

  noteFailure(error: unknown): void {
    this.#coordinator.noteFailure(error);
  }

  noteExpulsion(error: KafkaError, as: Committer): void {
    const isThis = as.memberId === this.#memberId &&
      as.generationId === this.#epoch;
    if (isThis) this.#expelled(error);
  }

  async leave(_reason: string, deadlineMs: number): Promise<void> {
    const { cluster, settings } = this.#parts;
    const memberId = this.#memberId;
    const wasIn = this.#epoch !== OUT_EPOCH && memberId !== "";
    this.#out();
    if (!wasIn) return;
    try {
      const nodeId = await this.coordinator(deadlineMs);
      await cluster.callNode(nodeId, HEARTBEAT, {
        groupId: settings.groupId,
        memberId,
        memberEpoch: settings.instanceId === null
          ? LEAVING_EPOCH
          : STATIC_LEAVE_EPOCH,
        instanceId: settings.instanceId,
      }, { deadlineMs, lane: "group" });
    } catch {
      // If the request did not arrive, the session expires by itself.
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelTimer?.();
  }

  /** Ends the membership locally. */
  #out(): void {
    this.#runId++;
    this.#epoch = OUT_EPOCH;
    this.#cancelTimer?.();
    this.#cancelTimer = null;
    this.#forget();
  }

  #forget(): void {
    this.#target = null;
    this.#outcome = null;
    this.#hasOffered = false;
    this.#given = null;
    this.#owned = [];
    this.#lastSent = null;
    this.#hasSentPattern = false;
  }

  #expelled(error: KafkaError): void {
    if (error.errorName === "FENCED_INSTANCE_ID") return this.#fail(error);
    this.#out();
    this.#isLost = true;
    this.requestJoin();
  }

  #fail(thrown: unknown): void {
    const { settings } = this.#parts;
    const error = asError(thrown);
    const name = error instanceof KafkaError
      ? error.errorName
      : "UNKNOWN_SERVER_ERROR";
    // A broker that has the protocol disabled reports only that it is unsupported.
    const isSwitchedOff = name === "UNSUPPORTED_VERSION" &&
      !(error instanceof TooOldError);
    const message = isSwitchedOff
      ? "the cluster does not support group.protocol=consumer; set it to " +
        "classic"
      : error.message;
    this.#failure = new KafkaError(
      name,
      `Group ${settings.groupId}: ${message}`,
      { cause: error },
    );
    this.#out();
    this.#isLost = true;
    this.requestJoin();
  }

  #beatNow(): void {
    this.#isDue = true;
    this.#cancelTimer?.();
    this.#cancelTimer = null;
    if (!this.#isBeating) void this.#beat();
  }

  #beatLater(pauseMs: number): void {
    this.#cancelTimer?.();
    const stuckInMs = this.#lastPollMs +
      this.#parts.settings.pollIntervalMaxMs + 1 - this.#nowMs();
    this.#cancelTimer = this.#parts.cluster.host.clock.after(
      Math.max(Math.min(pauseMs, stuckInMs), 0),
      () => this.#beatNow(),
    );
  }

  /** Sends heartbeats one after another, for as long as one is due. */
  async #beat(): Promise<void> {
    this.#isBeating = true;
    while (this.#isDue && !this.#isClosed && this.#epoch !== OUT_EPOCH) {
      this.#isDue = false;
      const { pollIntervalMaxMs } = this.#parts.settings;
      if (this.#nowMs() - this.#lastPollMs > pollIntervalMaxMs) {
        await this.#leaveStuck();
        continue;
      }
      const runId = this.#runId;
      const pauseMs = await this.#beatOnce(runId);
      if (runId === this.#runId && !this.#isDue) this.#beatLater(pauseMs);
    }
    this.#isBeating = false;
    this.#isDue = false;
  }

  /** @returns The time until the next heartbeat. */
  async #beatOnce(runId: number): Promise<number> {
    const { cluster } = this.#parts;
    const deadlineMs = cluster.deadline(cluster.settings.requestTimeoutMs);
    try {
      const nodeId = await this.coordinator(deadlineMs);
      if (runId !== this.#runId) return 0;
      const response = await cluster.callNode(
        nodeId,
        HEARTBEAT,
        (version) => this.#request(version),
        { deadlineMs, lane: "group" },
      );
      if (runId !== this.#runId) return 0;
      const error = errorOfCode(response.errorCode, response.errorMessage);
      if (error !== null) throw error;
      await this.#take(response, runId);
      return this.#intervalMs;
    } catch (error) {
      return runId === this.#runId ? this.#failed(error) : 0;
    }
  }

  /** Builds a request with the fields that have not been sent yet. */
  #request(version: number): Request {
    const { settings, rack, wishes, cluster } = this.#parts;
    const canMatch = version >= PATTERN_VERSION_MIN && this.#canMatch;
    if (this.#memberId === "" && version >= PATTERN_VERSION_MIN) {
      this.#memberId = randomId(cluster.host);
    }
    const { topics, pattern } = wishes();
    const regex = canMatch ? pattern : null;
    const names = regex === null ? topics : [];
    const wanted = JSON.stringify([regex, names]);
    const lastSent = this.#lastSent;
    const isJoining = this.#epoch === JOINING_EPOCH;
    const isWhole = isJoining || lastSent === null;
    const tellsWishes = isWhole || lastSent.wishes !== wanted;
    const tellsOwned = isWhole || lastSent.owned !== this.#owned;
    this.#lastSent = { wishes: wanted, owned: this.#owned };
    const tellsPattern = tellsWishes &&
      (regex !== null || this.#hasSentPattern);
    if (tellsPattern) this.#hasSentPattern = regex !== null;
    return {
      groupId: settings.groupId,
      memberId: this.#memberId,
      memberEpoch: this.#epoch,
      instanceId: settings.instanceId,
      rackId: isWhole && rack !== "" ? rack : null,
      rebalanceTimeoutMs: isWhole ? settings.pollIntervalMaxMs : -1,
      subscribedTopicNames: tellsWishes ? [...names] : null,
      ...(tellsPattern ? { subscribedTopicRegex: regex ?? "" } : {}),
      serverAssignor: isWhole ? settings.remoteAssignor : null,
      topicPartitions: tellsOwned ? [...this.#owned] : null,
    };
  }

  async #take(
    response: ConsumerGroupHeartbeatResponse,
    runId: number,
  ): Promise<void> {
    this.#failureCount = 0;
    this.#lastFailure = null;
    this.#memberId = response.memberId ?? this.#memberId;
    this.#epoch = response.memberEpoch;
    if (response.heartbeatIntervalMs > 0) {
      this.#intervalMs = response.heartbeatIntervalMs;
    }
    if (response.assignment !== null) {
      this.#target = response.assignment.topicPartitions;
      this.#outcome = null;
    }
    if (!this.#hasOffered) this.#target ??= [];
    if (this.#target !== null && this.#outcome === null) {
      await this.#offer(this.#target, runId);
    }
  }

  /** Offers the target assignment to a poll, as far as the topic names are known. */
  async #offer(target: readonly OwnedTopic[], runId: number): Promise<void> {
    const names = await this.#names.known(target);
    // A leave since then takes precedence.
    if (runId !== this.#runId || target !== this.#target) return;
    const offered = target.filter(({ topicId }) => names.has(topicId));
    if (offered.length === target.length) this.#target = null;
    const current = this.#given ?? this.#owned;
    if (this.#hasOffered && sameTopics(offered, current)) return;
    this.#hasOffered = true;
    this.#offered = offered;
    this.#outcome = {
      generationId: this.#epoch,
      partitions: partitionsOf(offered, names),
      partitionCounts: null,
    };
    this.#parts.onChange();
  }

  /** @returns The time until the retry. */
  #failed(thrown: unknown): number {
    const { cluster } = this.#parts;
    this.noteFailure(thrown);
    this.#lastFailure = asError(thrown);
    // It is unknown whether the request arrived.
    this.#lastSent = null;
    const name = thrown instanceof KafkaError ? thrown.errorName : "";
    if (name === "INVALID_REGULAR_EXPRESSION" && this.#canMatch) {
      // The client then matches the pattern itself.
      this.#canMatch = false;
      this.#hasSentPattern = false;
      return 0;
    }
    if (isCoordinatorFailure(thrown) || name === "STALE_MEMBER_EPOCH") {
      const nowMs = this.#nowMs();
      if (this.#failureCount++ === 0) this.#failingSinceMs = nowMs;
      const { retryBackoff, apiTimeoutMs } = cluster.settings;
      const isLong = nowMs - this.#failingSinceMs >= apiTimeoutMs;
      if (this.#epoch === JOINING_EPOCH && isLong) {
        // The application gets the error, and may keep polling.
        this.#failingSinceMs = nowMs;
        this.#failure = asError(thrown);
        this.#parts.onChange();
      }
      return backoffMs(retryBackoff, this.#failureCount, cluster.host.random);
    }
    if (thrown instanceof KafkaError && isExpulsion(thrown)) {
      this.#expelled(thrown);
    } else {
      this.#fail(thrown);
    }
    return 0;
  }

  /** The application has not polled for too long: other members take over its partitions. */
  async #leaveStuck(): Promise<void> {
    const { cluster, settings } = this.#parts;
    cluster.host.warn?.(pollTimeoutText(settings));
    await this.leave(
      "",
      cluster.deadline(cluster.settings.requestTimeoutMs),
    );
    this.#isLost = true;
    this.requestJoin();
  }

  #nowMs(): number {
    return this.#parts.cluster.host.clock.monotonicMs();
  }
}
