// The partitions of the cluster that this broker knows, by topic name and id.

import type { ClusterImage, TopicImage } from "../metadata/cluster_image.ts";
import type { TopicConfig } from "../../platform/config/topic/topic_config.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { LeaderCheck, Partition } from "./partition.ts";

/** A topic's partitions by index; those that are not known yet are missing. */
interface TopicPartitions {
  readonly name: string;
  readonly id: string;
  readonly partitions: (Partition | undefined)[];
  count: number;
}

export class Partitions {
  /** By name: the replicas whose log was withheld as damaged, until the new one has joined the ISR. */
  readonly rebuilding: Map<string, Pick<Partition, "topic" | "partition">> =
    new Map();
  readonly #byName = new Map<string, TopicPartitions>();
  readonly #byId = new Map<string, TopicPartitions>();
  readonly #image: () => ClusterImage;
  #all: readonly Partition[] | null = null;

  /** Pending while many logs are created, deleted or set aside; a new topic's other partitions are missing until then. */
  creation: Promise<void> | null = null;

  /** Set by tiered storage. */
  leaderCheck: LeaderCheck | null = null;

  constructor(image: () => ClusterImage) {
    this.#image = image;
  }

  /** How many partitions of a topic there are. */
  countOf(topicId: string): number {
    return this.#byId.get(topicId)?.count ?? 0;
  }

  /** How many partitions there are, of all topics. */
  get size(): number {
    let count = 0;
    for (const topic of this.#byName.values()) count += topic.count;
    return count;
  }

  /** The current partitions. */
  [Symbol.iterator](): IterableIterator<Partition> {
    this.#all ??= [...this.#byName.values()]
      .flatMap(partitionsOf);
    return this.#all.values();
  }

  find(topic: string, partition: number): Partition | undefined {
    return this.#byName.get(topic)?.partitions[partition];
  }

  /**
   * A topic's config, which all its logs share, except for a delayed retention change.
   * `undefined` if this broker has a log of none of these partitions.
   */
  configOf(
    topic: string,
    among: readonly { readonly index: number }[],
  ): TopicConfig | undefined {
    for (const { index } of among) {
      const log = this.find(topic, index)?.log;
      if (log) return log.config;
    }
    return undefined;
  }

  findById(topicId: string, partition: number): Partition | undefined {
    return this.#byId.get(topicId)?.partitions[partition];
  }

  /**
   * @throws {KafkaError} UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER.
   */
  get(topic: string, partition: number): Partition {
    const found = this.find(topic, partition);
    if (found !== undefined) return found;
    this.#checkNotPending(this.#image().topics.get(topic), partition);
    throw unknownPartition(topic, partition);
  }

  /**
   * @throws {KafkaError} UNKNOWN_TOPIC_ID, UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER.
   */
  getById(topicId: string, partition: number): Partition {
    const topic = this.#byId.get(topicId);
    const found = topic?.partitions[partition];
    if (found !== undefined) return found;
    this.#checkNotPending(this.#image().topicsById.get(topicId), partition);
    if (topic !== undefined) throw unknownPartition(topic.name, partition);
    throw KafkaError.withoutStack(
      "UNKNOWN_TOPIC_ID",
      `No topic of this cluster has the id ${topicId}.`,
    );
  }

  /** As in Kafka, a partition in the metadata is never unknown: clients would skip it. */
  #checkNotPending(topic: TopicImage | undefined, partition: number): void {
    if (this.creation === null || topic?.partitions[partition] === undefined) {
      return;
    }
    throw KafkaError.withoutStack(
      "NOT_LEADER_OR_FOLLOWER",
      `This broker is still creating partition ${partition} of topic "${topic.name}".`,
    );
  }

  add(partition: Partition): void {
    let topic = this.#byName.get(partition.topic);
    if (topic === undefined) {
      topic = {
        name: partition.topic,
        id: partition.topicId,
        partitions: [],
        count: 0,
      };
      this.#byName.set(topic.name, topic);
      this.#byId.set(topic.id, topic);
    }
    if (topic.partitions[partition.partition] === undefined) topic.count += 1;
    topic.partitions[partition.partition] = partition;
    this.#all = null;
  }

  /** The id under which a topic is known; `undefined` if it is not. */
  topicId(name: string): string | undefined {
    return this.#byName.get(name)?.id;
  }

  names(): Iterable<string> {
    return this.#byName.keys();
  }

  /** Removes a topic; returns its partitions. */
  removeTopic(name: string): Partition[] {
    const topic = this.#byName.get(name);
    if (topic === undefined) return [];
    this.#byName.delete(name);
    this.#byId.delete(topic.id);
    this.#all = null;
    return partitionsOf(topic);
  }
}

function partitionsOf({ partitions }: TopicPartitions): Partition[] {
  return partitions.filter((each) => each !== undefined);
}

function unknownPartition(topic: string, partition: number): KafkaError {
  return KafkaError.withoutStack(
    "UNKNOWN_TOPIC_OR_PARTITION",
    `This broker does not know a partition ${partition} of a topic "${topic}".`,
  );
}
