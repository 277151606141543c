// Polls a cluster during a reassignment.

import type { Admin } from "../../client/admin.ts";
import { partitionKey } from "../../client/metadata.ts";
import type { PartitionReassignment } from "../../client/admin/types.ts";
import type { Observation } from "./plan_step.ts";
import type { Reassignment } from "./reassignment_file.ts";
import type { MoveLook } from "./progress.ts";
import { throttledReplicas } from "./throttle_configs.ts";
import {
  assignedReplicas,
  misplacedPartitions,
} from "./replica_directories.ts";
import { deniedTopics } from "../access/permissions.ts";
import { fullDisks } from "./disk_space.ts";

/** Lists all reassignments in progress, and locates the replicas of `moves`. */
export async function observe(
  admin: Admin,
  moves: readonly Reassignment[],
): Promise<Observation> {
  // The listing comes first, so that a reassignment that completes meanwhile is not missed.
  const moving = new Map(
    (await admin.listPartitionReassignments()).map((
      move,
    ) => [partitionKey(move), move]),
  );
  const idle = moves.filter((move) => !moving.has(partitionKey(move)));
  const atMs = admin.cluster.host.clock.monotonicMs();
  const assigned = await assignedReplicas(admin, moves);
  return {
    atMs,
    moving,
    assigned,
    misplaced: await misplacedPartitions(admin, idle),
  };
}

/** Samples the progress of reassignments. */
export async function lookAtMoves(
  admin: Admin,
  moving: readonly PartitionReassignment[],
): Promise<MoveLook> {
  const { clock } = admin.cluster.host;
  const { nodes } = await admin.describeCluster();
  const liveBrokers = new Set(nodes.map(({ id }) => id));
  if (moving.length === 0) {
    return {
      atMs: clock.monotonicMs(),
      moving,
      liveBrokers,
      leaders: new Map(),
      sizes: new Map(),
      throttled: new Map(),
    };
  }
  const wanted = new Set(moving.map(partitionKey));
  const topics = await admin.describeTopics([
    ...new Set(moving.map(({ topic }) => topic)),
  ]);
  const leaders = new Map(
    topics.flatMap(({ partitions }) => partitions)
      .filter((partition) => wanted.has(partitionKey(partition)))
      .map((
        { leader, isr, ...place },
      ) => [partitionKey(place), { leader, isr }]),
  );
  const asked = new Set([
    ...moving.flatMap(({ addingReplicas }) => addingReplicas),
    ...[...leaders.values()].map(({ leader }) => leader),
  ]);
  const brokers = await admin.describeLogDirs({
    brokers: [...asked].filter((id) => liveBrokers.has(id)),
    partitions: moving,
  });
  const atMs = clock.monotonicMs();
  const names = topics.map(({ name }) => name);
  const throttled = await throttledReplicas(admin, names);
  const denied = await deniedTopics(
    admin,
    "DescribeConfigs",
    names.filter((name) => !throttled.get(name)?.length),
  );
  return {
    atMs,
    moving,
    liveBrokers,
    leaders,
    fullDisks: await fullDisks(admin, brokers),
    throttled,
    unreadTopics: new Set(denied.keys()),
    sizes: new Map(
      brokers.flatMap(({ brokerId, directories }) =>
        directories.flatMap(({ replicas }) => replicas)
          .filter(({ isFuture }) => !isFuture)
          .map((replica) =>
            [`${brokerId} ${partitionKey(replica)}`, replica.sizeBytes] as const
          )
      ),
    ),
  };
}
