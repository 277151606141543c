// The cluster state that a reassignment plan needs: brokers with racks and free space,
// partitions with replicas and sizes.

import type { Admin } from "../../client/admin.ts";
import type {
  BrokerLogDirs,
  LogDirDescription,
  PartitionReassignment,
} from "../../client/admin/types.ts";
import { type ClusterNode, partitionKey } from "../../client/metadata.ts";
import type {
  PlacedPartition,
  PlannedBroker,
} from "../../replication/planner/plan_types.ts";
import { placesOf } from "../../replication/metadata/failure_domains.ts";
import {
  newReplicasOf,
  targetOf,
} from "../../replication/metadata/reassigning_replicas.ts";
import { acceptsReplicas } from "./cordoned_brokers.ts";
import {
  type BrokerStatus,
  canTakeReplicas,
} from "../../replication/metadata/broker_eligibility.ts";
import type { Marks } from "../brokers/broker_marks.ts";
import { readStatuses } from "./broker_status.ts";

/** The fraction of a disk that reassignments leave free, for data written in the meantime. */
const FREE_PART = 0.05;

export interface Placement extends Marks {
  /** Only a broker that can take replicas counts as live. */
  readonly brokers: readonly PlannedBroker[];
  /** Partitions that are being reassigned count as being at their target, and stay there. */
  readonly partitions: readonly PlacedPartition[];
  readonly moving: readonly PartitionReassignment[];
  readonly statuses: readonly BrokerStatus[];
  /** Brokers whose log directories could not be described. */
  readonly unreported: readonly number[];
}

/** Requests all topics, including internal ones. */
export async function readPlacement(admin: Admin): Promise<Placement> {
  const topics = await admin.listTopics({ includeInternal: true });
  const [{ nodes }, moving, logDirs, described] = await Promise.all([
    admin.describeCluster(),
    admin.listPartitionReassignments(),
    admin.describeLogDirs(),
    admin.describeTopics(topics.map(({ name }) => name)),
  ]);
  const sizes = sizesOf(logDirs);
  const { statuses, marks } = await readStatuses(admin, logDirs);
  const targets = new Map(
    moving.map((move) => [partitionKey(move), targetOf(move)]),
  );
  return {
    brokers: brokersOf(nodes, logDirs).map((broker) => ({
      ...broker,
      isLive: statuses.some((each) =>
        each.id === broker.id && canTakeReplicas(each)
      ),
      isInMaintenance: marks.maintenance.ids.includes(broker.id),
    })),
    statuses,
    ...marks,
    partitions: described.flatMap(({ partitions }) => partitions)
      .map(({ topic, partition, replicas, isr, leader }) => {
        const key = partitionKey({ topic, partition });
        const target = targets.get(key);
        return {
          topic,
          partition,
          replicas: target ?? replicas,
          isr,
          leader,
          sizeBytes: sizes.get(key) ?? 0,
          isFixed: target !== undefined,
        };
      }),
    moving,
    unreported: logDirs.filter(({ error }) => error !== null)
      .map(({ brokerId }) => brokerId),
  };
}

/** The brokers for a plan in which the user has named some as targets. */
export function withNamedTargets(
  { brokers, statuses }: Placement,
  named: readonly number[],
): PlannedBroker[] {
  return brokers.map((broker) => ({
    ...broker,
    isLive: statuses.some((each) =>
      each.id === broker.id && canTakeReplicas(each, named.includes(each.id))
    ),
  }));
}

export function isOnline(
  { statuses }: Pick<Placement, "statuses">,
  id: number,
): boolean {
  return statuses.some((each) => each.id === id && each.isOnline);
}

/** The brokers that are in the metadata or have replicas. */
export function knownBrokers(
  { brokers, partitions, moving }: Placement,
): number[] {
  return [
    ...new Set([
      ...brokers.map(({ id }) => id),
      ...[...partitions, ...moving].flatMap(({ replicas }) => replicas),
    ]),
  ];
}

/** The partitions with a replica on these brokers, also one that a reassignment is removing. */
export function partitionsOn(
  { partitions, moving }: Placement,
  ids: readonly number[],
): PlacedPartition[] {
  const current = new Map(
    moving.map((move) => [partitionKey(move), move.replicas]),
  );
  return partitions.filter((each) =>
    (current.get(partitionKey(each)) ?? each.replicas).some((id) =>
      ids.includes(id)
    )
  );
}

/** The reassignments in progress that add a replica to these brokers. */
export function arrivingAt(
  { moving }: Placement,
  ids: readonly number[],
): PartitionReassignment[] {
  return moving.filter((move) =>
    newReplicasOf(move).some((id) => ids.includes(id))
  );
}

/** A partition's size is that of its largest replica. */
export function sizesOf(
  brokers: readonly BrokerLogDirs[],
): Map<string, number> {
  const sizes = new Map<string, number>();
  for (
    const { replicas } of brokers.flatMap(({ directories }) => directories)
  ) {
    for (const replica of replicas) {
      const key = partitionKey(replica);
      sizes.set(key, Math.max(sizes.get(key) ?? 0, replica.sizeBytes));
    }
  }
  return sizes;
}

function brokersOf(
  nodes: readonly ClusterNode[],
  logDirs: readonly BrokerLogDirs[],
): PlannedBroker[] {
  const places = placesOf(nodes);
  return nodes.map(({ id }) => ({
    id,
    place: places.of.get(id)!,
    node: places.nodeOf.get(id),
    isLive: true,
    spaceBytes: spaceOf(
      logDirs.find(({ brokerId }) => brokerId === id)?.directories ?? [],
    ),
  }));
}

/** Directories on the same volume report the same numbers. */
function spaceOf(directories: readonly LogDirDescription[]): number {
  const volumes = new Map(
    directories.filter(acceptsReplicas).map((directory) => [
      `${directory.totalBytes} ${directory.usableBytes}`,
      directory,
    ]),
  );
  if (volumes.size === 0) return Infinity;
  let freeSpace = 0;
  for (const { totalBytes, usableBytes } of volumes.values()) {
    if (totalBytes < 0 || usableBytes < 0) return Infinity;
    freeSpace += Math.max(0, usableBytes - totalBytes * FREE_PART);
  }
  return freeSpace;
}
