// A topic as it is saved for later: in a tombstone, or in a broker's copy of the
// metadata. It holds what is needed to create the topic's znodes again.
//
//   {"name", "id", "config": {…},
//    "partitions": [[replicas, ISR, leader epoch, adding?, removing?], …]}

import type { ZnodeOperation } from "../../platform/coordination/znode_client.ts";
import {
  type ConfigOverrides,
  NO_LEADER,
  type PartitionImage,
  type TopicImage,
} from "./cluster_image.ts";
import { UNKNOWN_EPOCH } from "./broker_start.ts";
import { ZERO_UUID } from "./uuid.ts";
import {
  arrayOf,
  encodeState,
  encodeTopic,
  objectOf,
  partitionPath,
  partitionsPath,
  type PartitionState,
  statePath,
  topicPath,
} from "./znode_layout.ts";

export interface SavedPartition {
  readonly replicas: readonly number[];
  /** Replicas that had all committed records when the topic was saved. */
  readonly isr: readonly number[];
  /** -1 before the first election. */
  readonly leaderEpoch: number;
  readonly adding: readonly number[];
  readonly removing: readonly number[];
}

export interface SavedTopic {
  readonly name: string;
  readonly topicId: string;
  readonly config: ConfigOverrides;
  readonly partitions: readonly SavedPartition[];
}

export function savedPartition(partition: PartitionImage): SavedPartition {
  return {
    replicas: partition.replicas,
    isr: [...partition.isr, ...partition.elr?.map(({ id }) => id) ?? []],
    leaderEpoch: partition.leaderEpoch,
    adding: partition.addingReplicas,
    removing: partition.removingReplicas,
  };
}

export function savedTopic(topic: TopicImage): SavedTopic {
  const { name, topicId, config, partitions } = topic;
  return { name, topicId, config, partitions: partitions.map(savedPartition) };
}

export function savedTopicToJson(topic: SavedTopic): unknown {
  return {
    name: topic.name,
    id: topic.topicId,
    config: Object.fromEntries(topic.config),
    partitions: topic.partitions.map(partitionToJson),
  };
}

export function partitionToJson(partition: SavedPartition): unknown {
  const { replicas, isr, leaderEpoch, adding, removing } = partition;
  return adding.length + removing.length === 0
    ? [replicas, isr, leaderEpoch]
    : [replicas, isr, leaderEpoch, adding, removing];
}

export function savedTopicFromJson(value: unknown): SavedTopic {
  const json = objectOf(value);
  const ids = (list: unknown) => arrayOf(list).map(Number);
  return {
    name: String(json.name),
    topicId: String(json.id),
    config: new Map(
      Object.entries(objectOf(json.config)).map((
        [key, text],
      ) => [key, String(text)]),
    ),
    partitions: arrayOf(json.partitions).map(arrayOf).map((row) => ({
      replicas: ids(row[0]),
      isr: ids(row[1]),
      leaderEpoch: Number(row[2]),
      adding: ids(row[3]),
      removing: ids(row[4]),
    })),
  };
}

/** The content of the topic's znode. */
export function encodeAssignment(
  { topicId, partitions }: Pick<SavedTopic, "topicId" | "partitions">,
): Uint8Array {
  const byPartition = (field: "adding" | "removing") =>
    new Map(
      partitions.map((partition, index) => [index, partition[field]] as const)
        .filter(([, brokers]) => brokers.length > 0),
    );
  return encodeTopic({
    topicId: topicId === ZERO_UUID ? null : topicId,
    replicas: new Map(
      partitions.map(({ replicas }, index) => [index, replicas]),
    ),
    adding: byPartition("adding"),
    removing: byPartition("removing"),
  });
}

/**
 * A state without a leader in which no replica is known to be complete: the
 * controller compares the logs of the ISR to elect one.
 */
export function leaderlessState(
  { isr, leaderEpoch }: SavedPartition,
  controllerEpoch: number,
): PartitionState {
  const isrEpochs = isr.map(() => UNKNOWN_EPOCH);
  return { controllerEpoch, leader: NO_LEADER, leaderEpoch, isr, isrEpochs };
}

/**
 * Creates a topic together with the states of its partitions. The assignment is set
 * last, so the operations may be split over several transactions: a controller never
 * sees a partition without a state, which it would start at leader epoch 0.
 */
export function createTopicOperations(
  topic: SavedTopic,
  states: readonly PartitionState[],
): ZnodeOperation[] {
  const { name, topicId } = topic;
  const path = topicPath(name);
  return [
    createOperation(path, encodeAssignment({ topicId, partitions: [] })),
    createOperation(partitionsPath(name)),
    ...states.flatMap((state, index) => [
      createOperation(partitionPath(name, index)),
      createOperation(statePath(name, index), encodeState(state)),
    ]),
    { kind: "set", path, data: encodeAssignment(topic), version: -1 },
  ];
}

/** Creates a persistent znode. */
export function createOperation(
  path: string,
  data: Uint8Array | null = null,
): ZnodeOperation {
  return { kind: "create", path, data, mode: "persistent" };
}
