// The topology that a member sends when it joins: the topics that each subtopology reads
// and writes. The checks here do not depend on the cluster's topics.
//
// Source: KIP-1071; observed on Kafka 4.4.

import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type { StreamsGroupTopologyValue } from "../../../platform/wire/kafka/messages/streams_group_records.ts";
import {
  isInternalTopic,
  topicNameProblem,
} from "../../../replication/metadata/topic_name.ts";
import { rejectIf } from "../reconciliation/member_checks.ts";

export type Topology = StreamsGroupTopologyValue;
export type Subtopology = Topology["subtopologies"][number];
/** A changelog or repartition topic. Its partition count and replication factor are 0 if not set. */
export type InternalTopic = Subtopology["stateChangelogTopics"][number];
/** The part of a subtopology that StreamsGroupDescribe also has. */
export type SubtopologyTopics = Omit<
  Subtopology,
  "sourceTopicRegex" | "copartitionGroups"
>;

/** Deriving the partition counts can take one pass over the topology for each subtopology. */
const SUBTOPOLOGY_COUNT_MAX = 2000;

/** The topics that the tasks of a subtopology consume. */
export function inputTopicsOf(subtopology: SubtopologyTopics): string[] {
  return [
    ...subtopology.sourceTopics,
    ...subtopology.repartitionSourceTopics.map(({ name }) => name),
  ];
}

/** Every topic that the subtopologies name. */
export function allTopicsOf(
  subtopologies: readonly SubtopologyTopics[],
): Set<string> {
  return new Set(subtopologies.flatMap((each) => [
    ...inputTopicsOf(each),
    ...each.repartitionSinkTopics,
    ...each.stateChangelogTopics.map(({ name }) => name),
  ]));
}

/** The subtopologies, ordered by id. */
export function sortedSubtopologies(
  { subtopologies }: Topology,
): Subtopology[] {
  return subtopologies.toSorted((a, b) =>
    a.subtopologyId < b.subtopologyId ? -1 : 1
  );
}

export function invalidTopology(reason: string): KafkaError {
  return new KafkaError(
    "STREAMS_INVALID_TOPOLOGY",
    `The topology is invalid: ${reason}.`,
  );
}

/** @throws {KafkaError} STREAMS_INVALID_TOPOLOGY, or INVALID_REQUEST for a pattern subscription. */
export function checkTopology({ epoch, subtopologies }: Topology): void {
  const { length } = subtopologies;
  if (epoch < 0) throw invalidTopology(`its epoch is ${epoch}`);
  if (length > SUBTOPOLOGY_COUNT_MAX) {
    throw invalidTopology(
      `it has ${length} subtopologies, and the limit is ${SUBTOPOLOGY_COUNT_MAX}`,
    );
  }
  if (new Set(subtopologies.map((each) => each.subtopologyId)).size < length) {
    throw invalidTopology("two subtopologies have the same id");
  }
  for (const name of allTopicsOf(subtopologies)) {
    if (isInternalTopic(name)) {
      throw invalidTopology(`applications cannot use the topic ${name}`);
    }
    if (topicNameProblem(name) !== null) {
      throw invalidTopology(`"${name}" is not a valid topic name`);
    }
  }
  subtopologies.forEach(checkSubtopology);
}

function checkSubtopology(subtopology: Subtopology): void {
  const { subtopologyId, sourceTopics, repartitionSourceTopics } = subtopology;
  rejectIf(
    subtopology.sourceTopicRegex.length > 0,
    "A streams group cannot subscribe to a pattern. List the source topics, or set group.protocol=classic.",
  );
  if (inputTopicsOf(subtopology).length === 0) {
    throw invalidTopology(`subtopology ${subtopologyId} has no source topic`);
  }
  for (const { name, partitions } of subtopology.stateChangelogTopics) {
    if (partitions !== 0) {
      throw invalidTopology(
        `the changelog topic ${name} must not set a partition count`,
      );
    }
  }
  for (const { name, partitions } of repartitionSourceTopics) {
    if (partitions < 0) {
      throw invalidTopology(
        `the repartition topic ${name} has ${partitions} partitions`,
      );
    }
  }
  const areIndexesValid = subtopology.copartitionGroups.every((group) =>
    group.sourceTopics.every((index) => index in sourceTopics) &&
    group.repartitionSourceTopics.every((index) =>
      index in repartitionSourceTopics
    )
  );
  if (!areIndexesValid) {
    throw invalidTopology(
      `subtopology ${subtopologyId} co-partitions a topic that it does not read`,
    );
  }
}
