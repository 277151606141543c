// Membership in a share group: heartbeats in the background, which bring the assignment.
// Nothing is revoked, so a new assignment applies at once.
//
// Source: KIP-932, "ShareGroupHeartbeat".

import { backoffMs } from "../../platform/base/backoff.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import { tooOld } from "../../platform/rpc/too_old.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  shareGroupHeartbeatRequest,
  shareGroupHeartbeatResponse,
} from "../../platform/wire/kafka/messages/share_group_heartbeat.ts";
import { asError, errorOfCode } from "../client_error.ts";
import type { Cluster } from "../cluster.ts";
import { isCoordinatorFailure } from "../coordinator_calls.ts";
import { CoordinatorNode } from "../coordinator_node.ts";
import { randomId } from "../group/heartbeat_member.ts";
import type { OwnedTopic } from "../group/topic_names.ts";
import type { ShareSettings } from "./share_settings.ts";

const HEARTBEAT = exchange(
  shareGroupHeartbeatRequest,
  shareGroupHeartbeatResponse,
);

const JOINING_EPOCH = 0;
const LEAVING_EPOCH = -1;
/** Version 0 was Kafka 4.0's early access, which is not compatible. */
const VERSION_MIN = 1;
/** A new group's partitions are assigned only once their state is initialized. */
const FIRST_INTERVAL_MS = 50;

export interface MemberListener {
  readonly onAssignment: () => void;
  /** Heartbeats continue after a failure. */
  readonly onFailure: (error: Error) => void;
}

export class ShareMember {
  readonly memberId: string;
  assignment: readonly OwnedTopic[] = [];
  readonly #cluster: Cluster;
  readonly #settings: ShareSettings;
  readonly #listener: MemberListener;
  readonly #coordinator: CoordinatorNode;
  #topics: readonly string[] = [];
  /** The subscription that the coordinator has confirmed. */
  #sentTopics: readonly string[] | null = null;
  #epoch = JOINING_EPOCH;
  #earlyIntervalMs = FIRST_INTERVAL_MS;
  #failureCount = 0;
  #failingSinceMs = 0;
  #cancelTimer: (() => void) | null = null;
  #isInFlight = false;
  /** Whether a heartbeat may have reached the coordinator. */
  #mayBeMember = false;
  #hasLeft = false;

  constructor(
    cluster: Cluster,
    settings: ShareSettings,
    listener: MemberListener,
  ) {
    this.#cluster = cluster;
    this.#settings = settings;
    this.#listener = listener;
    this.#coordinator = new CoordinatorNode(cluster, settings.groupId);
    this.memberId = randomId(cluster.host);
  }

  get topics(): readonly string[] {
    return this.#topics;
  }

  subscribe(topics: readonly string[]): void {
    this.#topics = topics;
    this.#earlyIntervalMs = FIRST_INTERVAL_MS;
    if (!this.#isInFlight) this.#schedule(0);
  }

  /** If this fails, the coordinator removes the member after its session timeout. */
  async leave(deadlineMs: number): Promise<void> {
    this.#hasLeft = true;
    this.#cancelTimer?.();
    if (!this.#mayBeMember) return;
    this.#mayBeMember = false;
    await this.#send(LEAVING_EPOCH, null, deadlineMs).catch(() => {});
  }

  #schedule(delayMs: number): void {
    this.#cancelTimer?.();
    if (this.#hasLeft) return;
    this.#cancelTimer = this.#cluster.host.clock.after(delayMs, async () => {
      this.#isInFlight = true;
      const nextMs = await this.#heartbeat().catch((error) =>
        this.#handleFailure(asError(error))
      );
      this.#isInFlight = false;
      this.#schedule(nextMs);
    });
  }

  /** @returns The time until the next heartbeat. */
  async #heartbeat(): Promise<number> {
    const topics = this.#topics;
    const cluster = this.#cluster;
    const response = await this.#send(
      this.#epoch,
      topics === this.#sentTopics ? null : topics,
      cluster.deadline(
        Math.min(
          cluster.settings.requestTimeoutMs,
          cluster.settings.apiTimeoutMs,
        ),
      ),
    );
    this.#failureCount = 0;
    this.#sentTopics = topics;
    this.#epoch = response.memberEpoch;
    if (response.assignment !== null) {
      this.assignment = response.assignment.topicPartitions;
      this.#listener.onAssignment();
    }
    if (topics !== this.#topics) return 0;
    const intervalMs = Math.max(response.heartbeatIntervalMs, 1);
    if (this.assignment.length >= topics.length) return intervalMs;
    this.#earlyIntervalMs = Math.min(this.#earlyIntervalMs * 1.5, intervalMs);
    return this.#earlyIntervalMs;
  }

  async #send(
    memberEpoch: number,
    subscribedTopicNames: readonly string[] | null,
    deadlineMs: number,
  ) {
    const { groupId, rack } = this.#settings;
    const nodeId = await this.#coordinator.find(deadlineMs);
    const response = await this.#cluster.callNode(
      nodeId,
      HEARTBEAT,
      (version, broker) => {
        if (version < VERSION_MIN) {
          throw tooOld(broker, shareGroupHeartbeatRequest, {
            versionMin: VERSION_MIN,
          });
        }
        if (this.#hasLeft && memberEpoch !== LEAVING_EPOCH) {
          throw new Error(
            "The member has left",
          );
        }
        this.#mayBeMember = !this.#hasLeft;
        return {
          groupId,
          memberId: this.memberId,
          memberEpoch,
          rackId: subscribedTopicNames === null ? null : rack,
          subscribedTopicNames,
        };
      },
      { deadlineMs, lane: "group" },
    );
    const error = errorOfCode(response.errorCode, response.errorMessage);
    if (error !== null) throw error;
    return response;
  }

  /** @returns The time until the next heartbeat. */
  #handleFailure(error: Error): number {
    const { host, settings } = this.#cluster;
    const nowMs = host.clock.monotonicMs();
    // A lost response may have had the assignment; a full request gets it again.
    this.#sentTopics = null;
    this.#coordinator.noteFailure(error);
    if (this.#failureCount++ === 0) this.#failingSinceMs = nowMs;
    const isFenced = error instanceof KafkaError &&
      (error.errorName === "UNKNOWN_MEMBER_ID" ||
        error.errorName === "FENCED_MEMBER_EPOCH" ||
        (error.errorName === "GROUP_ID_NOT_FOUND" &&
          this.#epoch !== JOINING_EPOCH));
    if (isFenced) {
      this.#epoch = JOINING_EPOCH;
      this.#earlyIntervalMs = FIRST_INTERVAL_MS;
    } else if (
      !isCoordinatorFailure(error) || "addresses" in error ||
      nowMs - this.#failingSinceMs >= settings.apiTimeoutMs
    ) {
      this.#failingSinceMs = nowMs;
      this.#listener.onFailure(error);
    }
    return backoffMs(settings.retryBackoff, this.#failureCount, host.random);
  }
}
