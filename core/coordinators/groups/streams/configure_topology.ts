// Matches a topology with the cluster's topics: derives the partition counts of the
// internal topics and the number of tasks, or finds why the application cannot run yet.
//
// The counts must equal Kafka's, because Kafka may have created the topics: a repartition
// topic first gets the task count of its writer, and co-partitioning then overrides that.
//
// Source: KIP-1071; observed on Kafka 4.4.

import { encodeHex, encodeUtf8 } from "../../../platform/base/bytes.ts";
import { hash } from "../../../platform/base/hash.ts";
import { sum } from "../../../platform/base/sum.ts";
import type { TopicsView } from "../consumer/topics_view.ts";
import { type Status, statusOf, summarize } from "./status.ts";
import {
  allTopicsOf,
  inputTopicsOf,
  type InternalTopic,
  invalidTopology,
  sortedSubtopologies,
  type Subtopology,
  type Topology,
} from "./topology.ts";

/** The assignment of more tasks does not fit into a record batch of the default size. */
const TASK_COUNT_MAX = 100_000;

/** A subtopology whose internal topics all have a partition count. */
export interface ConfiguredSubtopology extends Subtopology {
  readonly taskCount: number;
}

/** The result of the match. */
interface Readiness {
  /** Why no task can be assigned; `null` if the topology is ready. */
  readonly problem: Status | null;
  /** By id; empty unless the topology is ready. */
  readonly subtopologies: ReadonlyMap<string, ConfiguredSubtopology>;
  /** The internal topics to create. */
  readonly missingTopics: readonly InternalTopic[];
}

export interface ConfiguredTopology extends Readiness {
  readonly topology: Topology;
  /** Changes when a topic of the topology is created, deleted or gets more partitions. */
  readonly metadataHash: number;
  /** The partition counts of those of its topics that exist. */
  readonly partitionCounts: Counts;
}

type Counts = ReadonlyMap<string, number>;

/** A hash of some JSON that fits into `bitCount` bits, a multiple of 4 up to 52. */
export function fingerprint(value: unknown, bitCount: number): number {
  const digest = hash("SHA-256", encodeUtf8(JSON.stringify(value)));
  return parseInt(encodeHex(digest).slice(0, bitCount / 4), 16);
}

/**
 * @param previous An earlier result, which is returned if it is still valid.
 * @throws {KafkaError} STREAMS_INVALID_TOPOLOGY.
 */
export function configureTopology(
  topology: Topology,
  view: TopicsView,
  previous: ConfiguredTopology | null = null,
): ConfiguredTopology {
  const topics = [...allTopicsOf(topology.subtopologies)].flatMap((name) =>
    view.topics.get(name) ?? []
  );
  const metadataHash = fingerprint(
    topics.map((
      { name, topicId, partitions },
    ) => [name, topicId, partitions.length]),
    52,
  );
  if (
    previous?.topology === topology && previous.metadataHash === metadataHash
  ) return previous;
  const partitionCounts = new Map(
    topics.map(({ name, partitions }) => [name, partitions.length]),
  );
  return {
    topology,
    metadataHash,
    partitionCounts,
    ...readinessOf(sortedSubtopologies(topology), partitionCounts),
  };
}

function readinessOf(
  subtopologies: readonly Subtopology[],
  existing: Counts,
): Readiness {
  const sources = new Set(subtopologies.flatMap((each) => each.sourceTopics));
  const missingSources = [...sources].filter((name) => !existing.has(name))
    .sort();
  if (missingSources.length > 0) {
    return notReady(
      statusOf(
        "MISSING_SOURCE_TOPICS",
        `Create the missing source topics: ${summarize(missingSources)}.`,
      ),
    );
  }
  const counts = new Map([...existing].filter(([name]) => sources.has(name)));
  deriveRepartitionCounts(subtopologies, counts);
  for (const subtopology of subtopologies) {
    const problem = copartition(subtopology, counts, existing);
    if (problem !== null) return notReady(problem);
  }
  return checkInternalTopics(
    subtopologies.map((each) => withCounts(each, counts)),
    existing,
  );
}

function notReady(
  problem: Status,
  missingTopics: readonly InternalTopic[] = [],
): Readiness {
  return { problem, subtopologies: new Map(), missingTopics };
}

/** The highest known count of the topics; 0 if none is known. */
function highestCount(topics: readonly string[], counts: Counts): number {
  return topics.reduce((max, name) => Math.max(max, counts.get(name) ?? 0), 0);
}

/** Adds the repartition topics to `counts`. One known input is enough, because a foreign-key join forms a cycle. */
function deriveRepartitionCounts(
  subtopologies: readonly Subtopology[],
  counts: Map<string, number>,
): void {
  const topics = subtopologies.flatMap((each) => each.repartitionSourceTopics);
  for (const { name, partitions } of topics) {
    if (partitions > 0) counts.set(name, partitions);
  }
  const waiting = new Map(
    subtopologies.map((each) => [each, inputTopicsOf(each)]),
  );
  for (let sizeBefore = Infinity; waiting.size < sizeBefore;) {
    sizeBefore = waiting.size;
    for (const [writer, inputs] of waiting) {
      const count = highestCount(inputs, counts);
      if (count === 0) continue;
      waiting.delete(writer);
      for (const name of writer.repartitionSinkTopics) {
        if (!counts.has(name)) counts.set(name, count);
      }
    }
  }
  const unknown = topics.find(({ name }) => !counts.has(name));
  if (unknown !== undefined) {
    throw invalidTopology(
      `no source topic feeds the repartition topic ${unknown.name}, so its partition count is unknown`,
    );
  }
}

/** Gives joined topics one count in `counts`; returns a status if that is impossible. */
function copartition(
  subtopology: Subtopology,
  counts: Map<string, number>,
  existing: Counts,
): Status | null {
  for (const group of subtopology.copartitionGroups) {
    const repartitions = group.repartitionSourceTopics.map((index) =>
      subtopology.repartitionSourceTopics[index]
    );
    const names = repartitions.map(({ name }) => name);
    const fixed = [
      ...group.sourceTopics.map((index) => subtopology.sourceTopics[index]),
      ...repartitions.filter((each) => each.partitions > 0).map(({ name }) =>
        name
      ),
    ];
    const other = fixed.find((name) =>
      counts.get(name) !== counts.get(fixed[0])
    );
    if (other !== undefined) {
      return statusOf(
        "INCORRECTLY_PARTITIONED_TOPICS",
        `Joined topics need the same number of partitions, but ${
          fixed[0]
        } has ${counts.get(fixed[0])} and ${other} has ${counts.get(other)}.`,
      );
    }
    const count = highestCount(fixed, counts) ||
      highestCount(names, existing) || highestCount(names, counts);
    for (const name of names) counts.set(name, count);
  }
  return null;
}

function withCounts(
  subtopology: Subtopology,
  counts: Counts,
): ConfiguredSubtopology {
  const taskCount = highestCount(inputTopicsOf(subtopology), counts);
  return {
    ...subtopology,
    taskCount,
    repartitionSourceTopics: subtopology.repartitionSourceTopics.map((
      topic,
    ) => ({ ...topic, partitions: counts.get(topic.name)! })),
    stateChangelogTopics: subtopology.stateChangelogTopics.map((topic) => ({
      ...topic,
      partitions: taskCount,
    })),
  };
}

function checkInternalTopics(
  subtopologies: readonly ConfiguredSubtopology[],
  existing: Counts,
): Readiness {
  const taskCount = sum(subtopologies.map((each) => each.taskCount));
  if (taskCount > TASK_COUNT_MAX) {
    throw invalidTopology(
      `it has ${taskCount} tasks, and the limit is ${TASK_COUNT_MAX}`,
    );
  }
  const missing = new Map<string, InternalTopic>();
  const topics = subtopologies.flatMap((
    each,
  ) => [...each.repartitionSourceTopics, ...each.stateChangelogTopics]);
  for (const topic of topics) {
    const count = existing.get(topic.name);
    if (count === undefined) missing.set(topic.name, topic);
    else if (count !== topic.partitions) {
      return notReady(statusOf(
        "INCORRECTLY_PARTITIONED_TOPICS",
        `The internal topic ${topic.name} has ${count} partitions, but the topology needs ${topic.partitions}. Reset the application to recreate it.`,
      ));
    }
  }
  if (missing.size > 0) {
    return notReady(
      statusOf(
        "MISSING_INTERNAL_TOPICS",
        `The group waits for its internal topics: ${
          summarize([...missing.keys()])
        }.`,
      ),
      [...missing.values()],
    );
  }
  return {
    problem: null,
    subtopologies: new Map(
      subtopologies.map((each) => [each.subtopologyId, each]),
    ),
    missingTopics: [],
  };
}
