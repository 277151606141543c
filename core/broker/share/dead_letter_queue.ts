// Writes a share group's rejected and exhausted records to its dead-letter topic.
//
// The broker writes with its own permissions. A topic therefore has to opt in, and to
// have the configured prefix, before a group's settings can direct records into it.
//
// Source: KIP-1191.

import { type Trace, WARN } from "../../platform/base/trace.ts";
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
import { reachAllReplicas } from "../../replication/replicas/leader/await_replication.ts";
import type { Partition } from "../../replication/replicas/partition.ts";
import type { Partitions } from "../../replication/replicas/partitions.ts";
import type { PeerBrokers } from "../../replication/replicas/peer_brokers.ts";
import type { Purgatory } from "../../replication/replicas/purgatory.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import { deadLettersOf } from "../../coordinators/share/dead_letter_records.ts";
import type { InFlightRange } from "../../coordinators/share/in_flight_ranges.ts";
import type { RemoteLogManager } from "../features/tiered/remote_log_manager.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  produceRequest,
  produceResponse,
} from "../../platform/wire/kafka/messages/produce.ts";

const PRODUCE = exchange(produceRequest, produceResponse);
const OPT_IN = "errors.deadletterqueue.group.enable";
const BATCH_BYTES = 512 * 1024;
const TIMEOUT_MS = 10_000;

export interface DeadLetterQueueOptions {
  readonly clock: Clock;
  readonly cluster: ClusterMembership;
  readonly config: () => BrokerConfig;
  readonly groupConfig: (groupId: string) => GroupConfig;
  readonly partitions: Partitions;
  readonly tiered: RemoteLogManager;
  readonly purgatory: Purgatory;
  readonly peers: Pick<PeerBrokers, "ask">;
  readonly metrics: ShareMetrics;
  readonly trace: Trace;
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
    const topic = await this.#topic(name);
    const letters = deadLettersOf(ranges, {
      groupId,
      topic: source.topic,
      partition: source.partition,
      log: this.#options.tiered.leaderLog(source),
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
      await cluster.createTopic({
        name,
        partitionCount: config["num.partitions"],
        replicationFactor: config["default.replication.factor"],
        config: new Map([[OPT_IN, "true"]]),
      });
    }
    const topic = cluster.image.topics.get(name);
    if (topic === undefined) {
      throw new KafkaError(
        "UNKNOWN_TOPIC_OR_PARTITION",
        `Topic ${name} does not exist; create it with ${OPT_IN}=true.`,
      );
    }
    if (topic.config.get(OPT_IN)?.trim().toLowerCase() === "true") return topic;
    throw new KafkaError(
      "INVALID_CONFIG",
      `Topic ${name} does not accept dead letters; set ${OPT_IN}=true on it.`,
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

  /** The remaining headers still say where the record is. */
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
    this.#options.trace(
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
      await this.#send(target, encodeBatch({ records }));
      meters.records.count += records.length;
    } catch (error) {
      meters.failedProduces.count++;
      throw error;
    }
  }

  async #send(
    { topic: { name, topicId, partitions: images }, index }: Target,
    batch: Uint8Array,
  ): Promise<void> {
    const { clock, cluster, partitions, purgatory, peers } = this.#options;
    const { leader } = images[index];
    if (leader < 0) {
      throw new KafkaError(
        "LEADER_NOT_AVAILABLE",
        `${name}-${index} has no leader.`,
      );
    }
    if (leader === cluster.brokerId) {
      const partition = partitions.getById(topicId, index);
      const appended = partition.append(batch, {
        nowMs: clock.wallMs(),
        needsAll: true,
      });
      return await reachAllReplicas(partition, appended, {
        purgatory,
        timeoutMs: TIMEOUT_MS,
      });
    }
    const { responses } = await peers.ask(leader, PRODUCE, {
      transactionalId: null,
      acks: -1,
      timeoutMs: TIMEOUT_MS,
      topicData: [{
        name,
        topicId,
        partitionData: [{ index, records: batch }],
      }],
    });
    const { errorCode = ErrorCode.UNKNOWN_SERVER_ERROR, errorMessage } =
      responses[0]?.partitionResponses[0] ?? {};
    if (errorCode !== ErrorCode.NONE) {
      throw KafkaError.ofCode(errorCode, errorMessage);
    }
  }
}
