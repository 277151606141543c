// The persistent metadata of a cluster as one value: read from the coordinator, saved
// by each broker, and written back by a recovery.

import { encodeUtf8 } from "../../../platform/base/bytes.ts";
import type {
  ZnodeClient,
  ZnodeOperation,
} from "../../../platform/coordination/znode_client.ts";
import { readConfig } from "../../metadata/config_writes.ts";
import { partitionImage } from "../../metadata/image_draft.ts";
import { savedPartition, type SavedTopic } from "../../metadata/saved_topic.ts";
import { KQ_ROOT, TOMBSTONES } from "../../metadata/tombstones.ts";
import { ZERO_UUID } from "../../metadata/uuid.ts";
import {
  BROKER_SEQUENCE,
  CONFIG_CHANGES,
  CONTROLLER_EPOCH,
  parseEpoch,
  parseProducerIds,
  parseState,
  parseTopic,
  PRODUCER_IDS,
  statePath,
  topicPath,
  TOPICS,
} from "../../metadata/znode_layout.ts";
import { type CachedTree, ZnodeCache } from "../../metadata/znode_cache.ts";
import { isZkError } from "../../../platform/wire/zookeeper/errors.ts";
import { find } from "./history.ts";

export interface MetadataSnapshot {
  /** By name. */
  readonly topics: ReadonlyMap<string, SavedTopic>;
  /** Text by path: settings, users, quotas, ACLs, delegation tokens, tombstones, losses and erasures. */
  readonly znodes: ReadonlyMap<string, string>;
  readonly controllerEpoch: number;
  /** The highest producer id that was allocated; -1 if none was. */
  readonly lastProducerId: number;
  /** How many broker ids were generated. */
  readonly brokerSequence: number;
}

/** A snapshot of the coordinator, with what a conditional write needs. */
export interface StoredSnapshot extends MetadataSnapshot {
  /** Versions of the topics' znodes, by name. */
  readonly topicVersions: ReadonlyMap<string, number>;
}

/** What an export to Apache Kafka needs to know of an adopted KRaft cluster. */
export const KRAFT_ORIGIN = `${KQ_ROOT}/kraft`;

/** See `integrity/loss_znodes.ts`. */
export const LOSSES = `${KQ_ROOT}/losses`;

/** See `core/broker/features/erasure/erasure_ledger.ts`. */
export const ERASURES = `${KQ_ROOT}/erasures`;

/** Everything in a snapshot besides the topics and the controller epoch. */
export const SNAPSHOT_TREES: readonly CachedTree[] = [
  { path: "/config", depth: 4, except: ["/config/topics", CONFIG_CHANGES] },
  { path: "/kafka-acl", depth: 2 },
  { path: "/kafka-acl-extended", depth: 3 },
  {
    path: "/delegation_token",
    depth: 2,
    except: ["/delegation_token/token_changes"],
  },
  { path: TOMBSTONES, depth: 2 },
  { path: LOSSES, depth: 1 },
  { path: ERASURES, depth: 1 },
  { path: KRAFT_ORIGIN, depth: 0 },
  { path: PRODUCER_IDS, depth: 0 },
  { path: BROKER_SEQUENCE, depth: 0 },
];

/** @param cache Of `SNAPSHOT_TREES`. */
export function snapshotOf(
  topics: Iterable<SavedTopic>,
  controllerEpoch: number,
  { nodes }: ZnodeCache,
): MetadataSnapshot {
  const znodes = new Map([...nodes].map(([path, { text }]) => [path, text]));
  const block = parseProducerIds(encodeUtf8(znodes.get(PRODUCER_IDS) ?? ""));
  znodes.delete(PRODUCER_IDS);
  znodes.delete(BROKER_SEQUENCE);
  return {
    topics: new Map([...topics].map((topic) => [topic.name, topic])),
    znodes,
    controllerEpoch,
    lastProducerId: block?.end ?? -1,
    brokerSequence: nodes.get(BROKER_SEQUENCE)?.version ?? 0,
  };
}

/** Reads the coordinator's metadata; an empty coordinator yields an empty snapshot. */
export async function readSnapshot(
  znodes: ZnodeClient,
): Promise<StoredSnapshot> {
  const cache = new ZnodeCache(znodes, SNAPSHOT_TREES, null);
  const [names, epoch] = await Promise.all([
    childrenOf(znodes, TOPICS),
    find(znodes, CONTROLLER_EPOCH),
    cache.refresh(),
  ]);
  const read = (await Promise.all(names.map((name) => readTopic(znodes, name))))
    .filter((each) => each !== null);
  const controllerEpoch = epoch === null ? 0 : parseEpoch(epoch.data);
  return {
    ...snapshotOf(read.map(({ topic }) => topic), controllerEpoch, cache),
    topicVersions: new Map(
      read.map(({ topic, version }) => [topic.name, version]),
    ),
  };
}

async function readTopic(
  znodes: ZnodeClient,
  name: string,
): Promise<{ topic: SavedTopic; version: number } | null> {
  const found = await find(znodes, topicPath(name));
  if (found === null) return null;
  const assignment = parseTopic(topicPath(name), found.data);
  const length = Math.max(-1, ...assignment.replicas.keys()) + 1;
  const readPartition = async (index: number) => {
    const path = statePath(name, index);
    const stored = await find(znodes, path);
    const state = stored &&
      { ...parseState(path, stored.data), partitionEpoch: stored.stat.version };
    return savedPartition(partitionImage(index, assignment, state));
  };
  const [{ config }, partitions] = await Promise.all([
    readConfig(znodes, { kind: "topics", name }),
    Promise.all(Array.from({ length }, (_, index) => readPartition(index))),
  ]);
  const topicId = assignment.topicId ?? ZERO_UUID;
  return {
    topic: { name, topicId, config, partitions },
    version: found.stat.version,
  };
}

/** Sorted names of a znode's children; none if it does not exist. */
export async function childrenOf(
  znodes: ZnodeClient,
  path: string,
): Promise<string[]> {
  try {
    return (await znodes.children(path)).names.sort();
  } catch (error) {
    if (isZkError(error, "NO_NODE")) return [];
    throw error;
  }
}

/** Deletes a znode and everything below it, children first. */
export async function deleteTreeOperations(
  znodes: ZnodeClient,
  path: string,
): Promise<ZnodeOperation[]> {
  if (await znodes.exists(path) === null) return [];
  const below = await Promise.all(
    (await childrenOf(znodes, path)).map((name) =>
      deleteTreeOperations(znodes, `${path}/${name}`)
    ),
  );
  return [...below.flat(), { kind: "delete", path, version: -1 }];
}
