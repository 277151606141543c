// Auto-creates missing topics that a client has requested.
//
// The request does not wait for the creation: the response says that the topic is not
// available yet, and the client retries.

import { stackOf } from "../../platform/logging/logger.ts";
import {
  collidingNames,
  isInternalTopic,
  topicNameProblem,
} from "../../replication/metadata/topic_name.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { LogDirs } from "../../log/directories/log_dirs.ts";
import type { Partitions } from "../../replication/replicas/partitions.ts";
import { createImplicitly, type TopicMaker } from "./internal_topic.ts";
import type { AuditActor } from "../../platform/logging/audit_event.ts";
import type { Host } from "../../platform/host/host.ts";
import type { CreateTopicOptions } from "../../replication/controller/cluster.ts";
import { logEvent } from "../../platform/logging/events.ts";
import { clientOfActor } from "../../platform/monitor/audit_events.ts";
import { configuredReplicationFactor } from "../../platform/config/broker/replication_defaults.ts";

interface AutoCreator extends TopicMaker {
  readonly host: Pick<Host, "clock">;
  readonly logDirs: Pick<LogDirs, "ignoresCase" | "topicNameProblem">;
  readonly partitions: Pick<Partitions, "creation">;
}

/**
 * KRaft reports a topic that is being created as unknown. Clients of these Metadata versions,
 * such as KafkaJS, retry only LEADER_NOT_AVAILABLE, so they get that in every kind of cluster.
 */
const STRICT_VERSIONS = { min: 4, max: 8 };
/** Longer than a client's backoff. After it, more brokers may have registered. */
const REJECTION_VALID_MS = 5000;

/** Creates missing topics for one broker. */
export class AutoCreation {
  readonly #broker: AutoCreator;
  /** Topics that are being created: clients retry many times meanwhile. */
  readonly #creating = new Set<string>();
  /** Topics that a restore is about to create, with the end of their pause. */
  readonly #pausedUntilMs = new Map<string, number>();
  /** The reason for which creations currently fail. It is logged once, although clients retry. */
  #rejection: KafkaError | null = null;
  /** When the controller last rejected the replication factor. */
  #factorRejectedMs = -Infinity;

  constructor(broker: AutoCreator) {
    this.#broker = broker;
  }

  /**
   * Starts to create a missing topic, if that is allowed.
   *
   * @param request Whether the client allows auto-creation, its version of Metadata, and whether it is kq's.
   * @param takeQuota Counts the new partitions; `false` postpones the creation to a retry.
   * @returns The error code that the client gets for the topic now.
   */
  start(
    name: string,
    { mayCreate, apiVersion, isOwnClient }: {
      readonly mayCreate: boolean;
      readonly apiVersion: number;
      readonly isOwnClient: boolean;
    },
    actor: AuditActor,
    takeQuota: (partitionCount: number) => boolean,
  ): number {
    if (topicNameProblem(name) !== null) {
      return ErrorCode.INVALID_TOPIC_EXCEPTION;
    }
    const { config, cluster, host, logDirs } = this.#broker;
    const isOn = config["auto.create.topics.enable"];
    if (!mayCreate || !isOn || isInternalTopic(name)) {
      return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    }
    if (this.#isPaused(name)) return ErrorCode.LEADER_NOT_AVAILABLE;
    const lacksBrokers =
      cluster.image.brokers.size < config["default.replication.factor"];
    if (lacksBrokers && !this.#isKraftStyle) {
      return ErrorCode.INVALID_REPLICATION_FACTOR;
    }
    const names = [...cluster.image.topics.keys(), ...this.#creating];
    if (
      collidingNames(name, names, logDirs.ignoresCase).length > 0 ||
      logDirs.topicNameProblem(name) !== null
    ) {
      return ErrorCode.INVALID_TOPIC_EXCEPTION;
    }
    if (!this.#creating.has(name) && takeQuota(config["num.partitions"])) {
      this.#creating.add(name);
      this.#create(name, actor).finally(() => this.#creating.delete(name));
    }
    // Only the controller knows whether offline brokers are enough, so a retry gets its reason.
    if (
      lacksBrokers &&
      host.clock.monotonicMs() - this.#factorRejectedMs < REJECTION_VALID_MS
    ) {
      return ErrorCode.INVALID_REPLICATION_FACTOR;
    }
    // For kq's commands, an unknown topic has another exit code.
    if (isOwnClient) return ErrorCode.LEADER_NOT_AVAILABLE;
    const isRetried = apiVersion < STRICT_VERSIONS.min ||
      apiVersion > STRICT_VERSIONS.max;
    return this.#isKraftStyle && isRetried
      ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
      : ErrorCode.LEADER_NOT_AVAILABLE;
  }

  /**
   * Creates an internal topic of a streams group, unless its creation is in progress or paused.
   *
   * @param takeQuota `false` postpones the creation to a retry.
   * @throws {KafkaError} If the controller rejects it.
   */
  async create(
    topic: CreateTopicOptions,
    actor: AuditActor,
    takeQuota: () => boolean,
  ): Promise<void> {
    const { name } = topic;
    if (this.#isPaused(name) || this.#creating.has(name) || !takeQuota()) {
      return;
    }
    this.#creating.add(name);
    try {
      await createImplicitly(this.#broker, topic, actor);
    } finally {
      this.#creating.delete(name);
    }
  }

  get #isKraftStyle(): boolean {
    return this.#broker.config["process.roles"].length > 0;
  }

  /** Does not create these topics for a time. Clients retry meanwhile. */
  pause(names: readonly string[], durationMs: number): void {
    const untilMs = this.#broker.host.clock.monotonicMs() + durationMs;
    for (const name of names) this.#pausedUntilMs.set(name, untilMs);
    for (const name of this.#pausedUntilMs.keys()) {
      if (!this.#isPaused(name)) this.#pausedUntilMs.delete(name);
    }
  }

  #isPaused(name: string): boolean {
    return this.#broker.host.clock.monotonicMs() <
      (this.#pausedUntilMs.get(name) ?? -Infinity);
  }

  /** Whether this broker auto-creates a topic, and may not have created its logs yet. */
  isWaitingForLogs(name: string): boolean {
    return this.#broker.partitions.creation !== null &&
      this.#creating.has(name);
  }

  async #create(name: string, actor: AuditActor): Promise<void> {
    const { config, host, logger } = this.#broker;
    try {
      await createImplicitly(this.#broker, {
        name,
        partitionCount: config["num.partitions"],
        replicationFactor: configuredReplicationFactor(config),
      }, actor);
      this.#rejection = null;
      logEvent(logger, {
        kind: "topic-auto-created",
        topic: name,
        client: clientOfActor(actor),
        cause:
          "the client requested a topic that did not exist, and auto.create.topics.enable is true",
      });
    } catch (error) {
      if (
        error instanceof KafkaError &&
        error.errorName === "INVALID_REPLICATION_FACTOR"
      ) {
        this.#factorRejectedMs = host.clock.monotonicMs();
      }
      if (!(error instanceof KafkaError)) {
        logger(
          `Cannot create the topic "${name}" on demand: ${stackOf(error)}`,
        );
      } else if (
        error.errorName !== "TOPIC_ALREADY_EXISTS" &&
        error.message !== this.#rejection?.message
      ) {
        this.#rejection = error;
        logger(`Cannot create the topic "${name}" on demand: ${error.message}`);
      }
    }
    await this.#broker.partitions.creation;
  }
}
