// Writes a share group's rejected and exhausted records to its dead-letter topic.
//
// The broker writes as itself. A topic therefore has to opt in and to have the configured
// prefix, and the owner of the group's settings must be allowed to copy the records itself.
//
// Source: KIP-1191.

import { type Logger, WARN } from "../../platform/logging/logger.ts";
import type { BrokerConfig } from "../../platform/config/broker/broker_config.ts";
import type { GroupConfig } from "../../platform/config/group/group_config.ts";
import type { ClusterMembership } from "../../replication/controller/cluster.ts";
import type { Clock } from "../../platform/host/host.ts";
import type { TopicImage } from "../../replication/metadata/cluster_image.ts";
import type { ShareMetrics } from "../../platform/metrics/share_metrics.ts";
import {
  encodeBatch,
  type RecordInput,
} from "../../platform/record/record_batch.ts";
import type { Partition } from "../../replication/replicas/partition.ts";
import { deadLettersOf } from "../../coordinators/share/dead_letter_records.ts";
import type { InFlightRange } from "../../coordinators/share/in_flight_ranges.ts";
import type { RemoteLogs } from "../common/remote_logs.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { BrokerProducer } from "../append/broker_producer.ts";
import {
  acceptsDeadLetters,
  DEAD_LETTER_OPT_IN,
} from "../auth/broker_traffic.ts";
import { type Access, Authorizer } from "../auth/authorizer.ts";
import { ownerOf } from "./dead_letter_owner.ts";
import { createImplicitly } from "../common/internal_topic.ts";
import { configuredReplicationFactor } from "../../platform/config/broker/replication_defaults.ts";

const BATCH_BYTES = 512 * 1024;

interface DeadLetterQueueOptions {
  readonly clock: Clock;
  readonly cluster: ClusterMembership;
  readonly config: () => BrokerConfig;
  readonly groupConfig: (groupId: string) => GroupConfig;
  readonly tiered: () => RemoteLogs;
  readonly access: Access | null;
  readonly producer: BrokerProducer;
  readonly metrics: ShareMetrics;
  readonly logger: Logger;
}

/** A partition of a dead-letter topic. */
interface Target {
  readonly groupId: string;
  readonly topic: TopicImage;
  readonly index: number;
}

export class DeadLetterQueue {
  readonly #options: DeadLetterQueueOptions;

  constructor(options: DeadLetterQueueOptions) {
    this.#options = options;
  }

  /**
   * Writes dead letters for a prefix of the ranges, with acks=all, and returns that prefix.
   *
   * @throws {KafkaError} If the topic is missing, not allowed or not writable.
   * @throws {HostError} If its leader is unreachable.
   */
  async write(
    groupId: string,
    source: Partition,
    ranges: readonly InFlightRange[],
  ): Promise<readonly InFlightRange[]> {
    const { clock, groupConfig } = this.#options;
    const config = groupConfig(groupId);
    const name = config["errors.deadletterqueue.topic.name"];
    if (!name) return ranges;
    this.#authorize(groupId, source.topic, name);
    const topic = await this.#topic(name);
    const letters = deadLettersOf(ranges, {
      groupId,
      topic: source.topic,
      partition: source.partition,
      log: this.#options.tiered().leaderLog(source),
      copiesRecord: config["errors.deadletterqueue.copy.record.enable"],
      copiesHeaders: config["errors.deadletterqueue.copy.headers.enable"],
      maxBytes: BATCH_BYTES,
      wallMs: clock.wallMs(),
    });
    await this.#produceFitting({
      groupId,
      topic,
      index: source.partition % topic.partitions.length,
    }, letters.records);
    return letters.ranges;
  }

  #authorize(groupId: string, source: string, target: string): void {
    const { cluster, access, logger } = this.#options;
    const owner = ownerOf(cluster.image.groupConfigs.get(groupId));
    if (owner === null) return;
    const authorizer = new Authorizer({ access, logger }, owner);
    for (
      const [operation, topic] of [["Read", source], ["Write", target]] as const
    ) {
      // The caller retries, and logs the failure once.
      if (authorizer.sees(operation, "Topic", topic)) continue;
      throw new KafkaError(
        "TOPIC_AUTHORIZATION_FAILED",
        `${owner.principal} chose the dead-letter topic, but lacks ${operation} on topic ${topic}; grant it, or set errors.deadletterqueue.topic.name again as a super user.`,
      );
    }
  }

  async #topic(name: string): Promise<TopicImage> {
    const { cluster } = this.#options;
    const config = this.#options.config();
    const prefix = config["errors.deadletterqueue.topic.name.prefix"];
    if (name.startsWith("__") || !name.startsWith(prefix)) {
      throw new KafkaError(
        "INVALID_CONFIG",
        `The name of topic ${name} must start with "${prefix}" (errors.deadletterqueue.topic.name.prefix), and not with "__".`,
      );
    }
    if (
      !cluster.image.topics.has(name) &&
      config["errors.deadletterqueue.auto.create.topics.enable"]
    ) {
      await createImplicitly(this.#options, {
        name,
        partitionCount: config["num.partitions"],
        replicationFactor: configuredReplicationFactor(config),
        config: new Map([[DEAD_LETTER_OPT_IN, "true"]]),
      });
    }
    const topic = cluster.image.topics.get(name);
    if (topic === undefined) {
      throw new KafkaError(
        "UNKNOWN_TOPIC_OR_PARTITION",
        `Topic ${name} does not exist; create it with ${DEAD_LETTER_OPT_IN}=true.`,
      );
    }
    if (acceptsDeadLetters(topic)) return topic;
    throw new KafkaError(
      "INVALID_CONFIG",
      `Topic ${name} does not accept dead letters; set ${DEAD_LETTER_OPT_IN}=true on it.`,
    );
  }

  /** Splits a batch that is too large for the topic. */
  async #produceFitting(
    target: Target,
    records: readonly RecordInput[],
  ): Promise<void> {
    try {
      await this.#produce(target, records);
    } catch (error) {
      const isTooLarge = error instanceof KafkaError &&
        ["MESSAGE_TOO_LARGE", "RECORD_LIST_TOO_LARGE"].includes(
          error.errorName,
        );
      if (!isTooLarge) throw error;
      if (records.length === 1) {
        return await this.#produceWithoutContent(target, records[0]);
      }
      const half = records.length >> 1;
      await this.#produceFitting(target, records.slice(0, half));
      await this.#produceFitting(target, records.slice(half));
    }
  }

  /** The remaining headers still identify the record. */
  async #produceWithoutContent(
    target: Target,
    record: RecordInput,
  ): Promise<void> {
    const headers = record.headers?.filter(({ key }) =>
      key.startsWith("__dlq.")
    );
    await this.#produce(target, [{
      ...record,
      key: null,
      value: null,
      headers,
    }]);
    this.#options.logger(
      `A dead letter of share group "${target.groupId}" is too large for topic ${target.topic.name} and was written without its content; raise the topic's max.message.bytes`,
      WARN,
    );
  }

  async #produce(
    target: Target,
    records: readonly RecordInput[],
  ): Promise<void> {
    const meters = this.#options.metrics.deadLettersOf(target.groupId);
    meters.produces.count++;
    try {
      await this.#options.producer.produce(
        target.topic,
        target.index,
        encodeBatch({ records }),
      );
      meters.records.count += records.length;
    } catch (error) {
      meters.failedProduces.count++;
      throw error;
    }
  }
}
