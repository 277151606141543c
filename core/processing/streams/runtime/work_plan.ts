// Maps a topology to a cluster: the application's internal topics, and its tasks with
// their input partitions.
//
// Source: Kafka Streams developer guide, "Architecture"; Apache Kafka 3.9.1,
// RepartitionTopics and CopartitionedTopicsEnforcer.

import {
  clusterTopicName,
  internalTopicName,
  type SourceNode,
  type Subtopology,
  type TopologyPlan,
} from "../topology/plan.ts";
import { matchesWhole } from "../topology/topic_pattern.ts";
import { type TaskName, taskName } from "./task_name.ts";

/** A partition of a topic. */
export interface Place {
  readonly topic: string;
  readonly partition: number;
}

/** An internal topic, which the application creates for itself. */
export interface InternalTopic {
  readonly name: string;
  readonly partitionCount: number;
  readonly config: Readonly<Record<string, string>>;
}

export interface PlannedTask {
  readonly name: TaskName;
  /** Its input partitions, in the order of topics. */
  readonly partitions: readonly Place[];
  /** Where its stores are restored from. */
  readonly changelogs: readonly Place[];
}

export interface WorkPlan {
  readonly internalTopics: readonly InternalTopic[];
  readonly tasks: readonly PlannedTask[];
}

/** Topics that do not suit the topology; the message says what to do. */
export class TopicsError extends Error {
  override readonly name = "TopicsError";
  /** The topics that do not exist. */
  readonly missing: readonly string[];

  constructor(message: string, missing: readonly string[] = []) {
    super(message);
    this.missing = missing;
  }
}

/**
 * Plans the work of a topology.
 *
 * @param counts The partition counts of its input topics; 0 or no entry for one that does
 * not exist.
 * @throws {TopicsError}
 */
export function planWork(
  plan: TopologyPlan,
  applicationId: string,
  counts: ReadonlyMap<string, number>,
): WorkPlan {
  const nameOf = (topic: string) =>
    clusterTopicName(plan, applicationId, topic);
  const reads = new Map(plan.subtopologies.map((part) => [
    part,
    topicsOf(part, counts),
  ]));
  const own = new PartitionCounts(plan, reads, counts);
  const internalTopics: InternalTopic[] = [...plan.repartitions.values()]
    .map(({ topic, config }) => ({
      name: nameOf(topic),
      partitionCount: own.of(topic),
      config,
    }));
  const tasks: PlannedTask[] = [];
  for (const [part, topics] of reads) {
    const taskCount = Math.max(0, ...topics.map((topic) => own.of(topic)));
    const changelogs = part.stores.flatMap(({ changelog }) => changelog ?? []);
    for (const { topic, isSource, config } of changelogs) {
      if (isSource) continue;
      internalTopics.push({
        name: internalTopicName(applicationId, topic),
        partitionCount: taskCount,
        config,
      });
    }
    for (let partition = 0; partition < taskCount; partition++) {
      tasks.push({
        name: taskName(part.id, partition),
        partitions: topics.filter((topic) => partition < own.of(topic))
          .map((topic) => ({ topic: nameOf(topic), partition }))
          .sort((a, b) => a.topic < b.topic ? -1 : 1),
        changelogs: changelogs.map(({ topic, isSource }) => ({
          topic: isSource
            ? nameOf(topic)
            : internalTopicName(applicationId, topic),
          partition,
        })),
      });
    }
  }
  return { internalTopics, tasks };
}

/** The topics that sources name, and the known topics that match their patterns. */
export function topicsOf(
  part: Subtopology,
  counts: ReadonlyMap<string, number>,
): string[] {
  const sources = part.nodes.filter((node): node is SourceNode =>
    node.kind === "source"
  );
  return [
    ...new Set(sources.flatMap(({ topics }) => {
      if (!(topics instanceof RegExp)) return topics;
      return [...counts.keys()].filter((name) => matchesWhole(topics, name))
        .sort();
    })),
  ];
}

/** How many partitions each topic has, or is to have. */
class PartitionCounts {
  readonly #plan: TopologyPlan;
  readonly #reads: ReadonlyMap<Subtopology, readonly string[]>;
  readonly #outside: ReadonlyMap<string, number>;
  readonly #own = new Map<string, number>();

  constructor(
    plan: TopologyPlan,
    reads: ReadonlyMap<Subtopology, readonly string[]>,
    outside: ReadonlyMap<string, number>,
  ) {
    this.#plan = plan;
    this.#reads = reads;
    this.#outside = outside;
    this.#expectTopics();
    for (const { topic, partitions } of plan.repartitions.values()) {
      if (partitions !== null) this.#own.set(topic, partitions);
    }
    // A topic may be fed by a subtopology that reads topics whose counts are not yet
    // known.
    for (let isNew = true; isNew;) {
      isNew = false;
      for (const group of plan.copartitioned) {
        if (this.#match(group)) isNew = true;
      }
      for (const topic of plan.repartitions.keys()) {
        if (!this.#own.has(topic) && this.#derive(topic)) isNew = true;
      }
    }
    for (const group of plan.copartitioned) this.#match(group);
    for (const topic of plan.repartitions.keys()) {
      if (this.#own.has(topic)) continue;
      throw new TopicsError(
        `The number of partitions of ${topic} cannot be inferred: set it ` +
          "with repartition({ partitions })",
      );
    }
  }

  of(topic: string): number {
    return this.#own.get(topic) ?? this.#outside.get(topic) ?? 0;
  }

  #expectTopics(): void {
    const missing = [...this.#reads.values()].flat().filter((topic) =>
      !this.#plan.repartitions.has(topic) && !this.#outside.get(topic)
    );
    if (missing.length === 0) return;
    const [names, which] = missing.length === 1
      ? [`Topic ${missing[0]} does not exist`, "it"]
      : [`Topics ${missing.join(", ")} do not exist`, "them"];
    throw new TopicsError(
      `${names}: create ${which} before the application starts`,
      missing,
    );
  }

  /** A topic gets the highest partition count of the topics that feed it. */
  #derive(topic: string): boolean {
    const feeding = [...this.#reads].filter(([{ nodes }]) =>
      nodes.some((node) => node.kind === "sink" && node.topic === topic)
    );
    const sources = feeding.flatMap(([, topics]) => topics);
    const counts = sources.map((source) => this.of(source));
    if (counts.length === 0 || counts.includes(0)) return false;
    this.#own.set(topic, Math.max(...counts));
    return true;
  }

  /**
   * Gives co-partitioned topics the same partition count.
   *
   * @returns Whether that has determined a previously unknown count.
   */
  #match(group: readonly string[]): boolean {
    const repartitions = this.#plan.repartitions;
    const outside = group.filter((topic) => !repartitions.has(topic));
    const fixed = [
      ...outside,
      ...group.filter((topic) => repartitions.get(topic)?.partitions != null),
    ];
    const free = group.filter((topic) => !fixed.includes(topic));
    const counts = new Set(fixed.map((topic) => this.of(topic)));
    if (counts.size > 1) {
      const list = fixed.map((topic) => `${topic} has ${this.of(topic)}`);
      throw new TopicsError(
        "Joined topics must have the same number of partitions, but " +
          `${list.join(", ")}: repartition() one side before the join`,
      );
    }
    const known = free.map((topic) => this.#own.get(topic) ?? 0);
    if (fixed.length === 0 && known.includes(0)) return false;
    const count = fixed.length > 0 ? [...counts][0] : Math.max(...known);
    let isNew = false;
    for (const topic of free) {
      if (this.#own.get(topic) === count) continue;
      this.#own.set(topic, count);
      isNew = true;
    }
    return isNew;
  }
}
