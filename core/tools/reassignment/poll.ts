// Polls a cluster during a reassignment.

import type { Admin } from "../../client/admin.ts";
import { partitionKey, type TopicPartition } from "../../client/metadata.ts";
import type { MoveLook } from "./progress.ts";
import { throttledReplicas } from "./throttle.ts";

/** @param isWanted Selects the reassignments to sample. */
export async function lookAtMoves(
  admin: Admin,
  isWanted: (partition: TopicPartition) => boolean = () => true,
): Promise<MoveLook> {
  const { clock } = admin.cluster.host;
  const moving = (await admin.listPartitionReassignments()).filter(isWanted);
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
  return {
    atMs,
    moving,
    liveBrokers,
    leaders,
    throttled: await throttledReplicas(admin, topics.map(({ name }) => name)),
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
