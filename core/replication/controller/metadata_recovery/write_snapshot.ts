// Turns the coordinator's metadata from one snapshot into another.

import { bytesEqual, encodeUtf8 } from "../../../platform/base/bytes.ts";
import type {
  ZnodeClient,
  ZnodeOperation,
} from "../../../platform/coordination/znode_client.ts";
import {
  createOperation,
  createTopicOperations,
  encodeAssignment,
  leaderlessState,
  type SavedTopic,
} from "../../metadata/saved_topic.ts";
import {
  BROKER_SEQUENCE,
  configPath,
  encodeConfig,
  encodeProducerIds,
  encodeState,
  partitionPath,
  partitionsPath,
  PRODUCER_IDS,
  statePath,
  topicPath,
} from "../../metadata/znode_layout.ts";
import { missingOf } from "../fenced_writes.ts";
import { isSameConfig, isSamePartition } from "./merge.ts";
import {
  deleteTreeOperations,
  type MetadataSnapshot,
  type StoredSnapshot,
} from "./snapshot.ts";

/**
 * Lists the operations that turn `before` into `after`, in an order in which they
 * may be split over transactions. A partition that changes loses its leader. The
 * controller epoch is left to the caller.
 */
export async function snapshotOperations(
  znodes: ZnodeClient,
  before: StoredSnapshot,
  after: MetadataSnapshot,
): Promise<ZnodeOperation[]> {
  const names = new Set([...before.topics.keys(), ...after.topics.keys()]);
  const ofTopics = await Promise.all(
    [...names].map((name) => topicOperations(znodes, name, before, after)),
  );
  // Tombstones come before the removal of the topics that they are about.
  return [
    ...znodeOperations(before.znodes, after.znodes),
    ...ofTopics.flat(),
    ...counterOperations(before, after),
  ];
}

function znodeOperations(
  before: MetadataSnapshot["znodes"],
  after: MetadataSnapshot["znodes"],
): ZnodeOperation[] {
  const removals = [...before.keys()].filter((path) => !after.has(path)).sort()
    .reverse()
    .map((path): ZnodeOperation => ({ kind: "delete", path, version: -1 }));
  const writes = [...after.keys()].sort()
    .filter((path) => before.get(path) !== after.get(path))
    .map((path) => put(path, encodeUtf8(after.get(path)!), before.has(path)));
  return [...removals, ...writes];
}

async function topicOperations(
  znodes: ZnodeClient,
  name: string,
  before: StoredSnapshot,
  after: MetadataSnapshot,
): Promise<ZnodeOperation[]> {
  const old = before.topics.get(name);
  const topic = after.topics.get(name);
  if (old === topic) return [];
  const settings = configPath({ kind: "topics", name });
  const isKept = old !== undefined && old.topicId === topic?.topicId;
  const removal = isKept
    ? []
    : await deleteTreeOperations(znodes, topicPath(name));
  if (topic === undefined) {
    return [...removal, ...await deleteTreeOperations(znodes, settings)];
  }
  const config = isKept && isSameConfig(old.config, topic.config) ? [] : [
    put(
      settings,
      encodeConfig(topic.config),
      await znodes.exists(settings) !== null,
    ),
  ];
  if (isKept) {
    return [...config, ...await changeOperations(znodes, old, topic, before)];
  }
  const states = topic.partitions.map((partition) =>
    leaderlessState(partition, before.controllerEpoch)
  );
  return [...removal, ...config, ...createTopicOperations(topic, states)];
}

async function changeOperations(
  znodes: ZnodeClient,
  old: SavedTopic,
  topic: SavedTopic,
  { controllerEpoch, topicVersions }: StoredSnapshot,
): Promise<ZnodeOperation[]> {
  const { name } = topic;
  const changed = [...topic.partitions.entries()].filter(([index, partition]) =>
    !isSamePartition(old.partitions[index], partition)
  );
  const parentsOf = (index: number) => [
    partitionsPath(name),
    partitionPath(name, index),
  ];
  const paths = changed.flatMap((
    [index],
  ) => [...parentsOf(index), statePath(name, index)]);
  const missing = await missingOf(znodes, [...new Set(paths)]);
  const operations = changed.flatMap(([index, partition]) => [
    ...parentsOf(index).filter((path) => missing.delete(path))
      .map((path) => createOperation(path)),
    put(
      statePath(name, index),
      encodeState(leaderlessState(partition, controllerEpoch)),
      !missing.has(statePath(name, index)),
    ),
  ]);
  const data = encodeAssignment(topic);
  if (!bytesEqual(data, encodeAssignment(old))) {
    const version = topicVersions.get(name)!;
    operations.push({ kind: "set", path: topicPath(name), data, version });
  }
  return operations;
}

function counterOperations(
  before: MetadataSnapshot,
  after: MetadataSnapshot,
): ZnodeOperation[] {
  // The version of this znode is the counter.
  const length = Math.max(0, after.brokerSequence - before.brokerSequence);
  const operations = Array.from(
    { length },
    () => put(BROKER_SEQUENCE, null, true),
  );
  const end = after.lastProducerId;
  if (end > before.lastProducerId) {
    const block = encodeProducerIds(-1, { start: end, end });
    operations.push(put(PRODUCER_IDS, block, true));
  }
  return operations;
}

function put(
  path: string,
  data: Uint8Array | null,
  exists: boolean,
): ZnodeOperation {
  return exists
    ? { kind: "set", path, data, version: -1 }
    : createOperation(path, data);
}
