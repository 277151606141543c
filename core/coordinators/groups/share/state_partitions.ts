// Tracks for which partitions the share coordinator holds a group's state (record type 15).
//
//   initializing ─► initialized ─► deleting
//
// Only initialized partitions are assigned. A partition is noted before its state is
// created and until that is deleted, so that no state is ever orphaned.
//
// Source: KIP-932.

import type { TopicsView } from "../consumer/topics_view.ts";
import type { CoordinatorRecord } from "../coordinator_record.ts";
import type { ShareGroup, StatePartitions } from "./share_group.ts";

type Topics = StatePartitions["initializedTopics"];

export interface NamedPartition {
  readonly topicId: string;
  readonly topicName: string;
  readonly partition: number;
}

export function partitionsOf(topics: Topics): NamedPartition[] {
  return topics.flatMap(({ topicId, topicName, partitions }) =>
    partitions.map((partition) => ({ topicId, topicName, partition }))
  );
}

/** The partitions of subscribed topics that have no state yet. */
export function uninitializedPartitions(
  group: ShareGroup,
  view: TopicsView,
): NamedPartition[] {
  return [...group.subscribedTopics()].flatMap((topicName) => {
    const topic = view.topics.get(topicName);
    if (topic === undefined) return [];
    const { topicId } = topic;
    const initialized = new Set(
      group.statePartitions.initializedTopics.find((each) =>
        each.topicId === topicId
      )?.partitions,
    );
    return [...topic.partitions.keys()].filter((partition) =>
      !initialized.has(partition)
    )
      .map((partition) => ({ topicId, topicName, partition }));
  });
}

/**
 * Whether a partition was added to a topic that the group already reads. All its records
 * are new to the group, so `share.auto.offset.reset` does not apply (as in Kafka 4.4).
 */
export function isAddedPartition(
  group: ShareGroup,
  partition: NamedPartition,
): boolean {
  return !group.newTopicPartitions.has(keyOf(partition)) &&
    group.statePartitions.initializedTopics.some(({ topicId }) =>
      topicId === partition.topicId
    );
}

export function keyOf({ topicId, partition }: NamedPartition): string {
  return `${topicId}:${partition}`;
}

/** The topics of which the group has, or may have, state. */
export function topicsWithState(
  { statePartitions }: ShareGroup,
): Map<string, string> {
  return new Map(
    Object.values(statePartitions).flat().map((
      { topicId, topicName },
    ) => [topicId, topicName]),
  );
}

/** Partitions that are initialized already stay so: a failed reset must not lose their state. */
export function beginInitializing(
  group: ShareGroup,
  partitions: readonly NamedPartition[],
): CoordinatorRecord {
  const { initializingTopics, initializedTopics, deletingTopics } =
    group.statePartitions;
  return recordOf(group, {
    initializingTopics: without(
      merged(initializingTopics, partitions),
      partitionsOf(initializedTopics),
    ),
    initializedTopics,
    deletingTopics: deletingTopics.filter(({ topicId }) =>
      !partitions.some((each) => each.topicId === topicId)
    ),
  });
}

export function finishInitializing(
  group: ShareGroup,
  partitions: readonly NamedPartition[],
): CoordinatorRecord {
  const { initializingTopics, initializedTopics, deletingTopics } =
    group.statePartitions;
  return recordOf(group, {
    initializingTopics: without(initializingTopics, partitions),
    initializedTopics: merged(initializedTopics, partitions),
    deletingTopics,
  });
}

/** @param topics Names by topic id. */
export function beginDeleting(
  group: ShareGroup,
  topics: ReadonlyMap<string, string>,
): CoordinatorRecord {
  const rest = withoutTopics(group, topics);
  const added = Array.from(
    topics,
    ([topicId, topicName]) => ({ topicId, topicName }),
  );
  return recordOf(group, {
    ...rest,
    deletingTopics: [...rest.deletingTopics, ...added],
  });
}

export function forgetTopics(
  group: ShareGroup,
  topicIds: ReadonlySet<string>,
): CoordinatorRecord {
  return recordOf(group, withoutTopics(group, topicIds));
}

function withoutTopics(
  { statePartitions }: ShareGroup,
  topicIds: { has(topicId: string): boolean },
): StatePartitions {
  const isKept = ({ topicId }: { readonly topicId: string }) =>
    !topicIds.has(topicId);
  return {
    initializingTopics: statePartitions.initializingTopics.filter(isKept),
    initializedTopics: statePartitions.initializedTopics.filter(isKept),
    deletingTopics: statePartitions.deletingTopics.filter(isKept),
  };
}

function merged(topics: Topics, added: readonly NamedPartition[]): Topics {
  const byId = new Map<
    string,
    { topicName: string; partitions: Set<number> }
  >();
  for (
    const { topicId, topicName, partition } of [
      ...partitionsOf(topics),
      ...added,
    ]
  ) {
    const topic = byId.get(topicId) ?? { topicName, partitions: new Set() };
    byId.set(topicId, topic);
    topic.partitions.add(partition);
  }
  return Array.from(
    byId,
    ([topicId, { topicName, partitions }]) => ({
      topicId,
      topicName,
      partitions: [...partitions].sort((a, b) => a - b),
    }),
  );
}

function without(topics: Topics, removed: readonly NamedPartition[]): Topics {
  const keys = new Set(removed.map(keyOf));
  return merged(
    [],
    partitionsOf(topics).filter((each) => !keys.has(keyOf(each))),
  );
}

function recordOf(
  { groupId }: ShareGroup,
  value: StatePartitions,
): CoordinatorRecord {
  return { kind: "shareGroupStatePartitionMetadata", key: { groupId }, value };
}
