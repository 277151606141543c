// The log directories that a plan specifies for replicas, and whether the replicas are
// in them.

import type { Admin } from "../../client/admin.ts";
import type { ReplicaDirectory } from "../../client/admin/types.ts";
import { partitionKey } from "../../client/metadata.ts";
import type { Reassignment } from "./reassignment_file.ts";

export function directoriesOf(
  { topic, partition, replicas, logDirs }: Reassignment,
): ReplicaDirectory[] {
  return replicas.flatMap((brokerId, place) => {
    const path = logDirs[place];
    return path === null ? [] : [{ topic, partition, brokerId, path }];
  });
}

/** Partitions with replicas that are not in the plan's log directories, and whether these are being moved. */
export async function misplacedPartitions(
  admin: Admin,
  plan: readonly Reassignment[],
): Promise<Map<string, "moving" | "elsewhere">> {
  const wanted = plan.flatMap(directoriesOf);
  if (wanted.length === 0) return new Map();
  const brokers = await admin.describeLogDirs({ partitions: wanted });
  const found = new Map(
    brokers.flatMap(({ brokerId, directories }) =>
      directories.flatMap(({ path, replicas }) =>
        replicas.map((replica) =>
          [
            `${brokerId} ${path} ${partitionKey(replica)}`,
            replica.isFuture ? "moving" as const : "there" as const,
          ] as const
        )
      )
    ),
  );
  const misplaced = new Map<string, "moving" | "elsewhere">();
  for (const each of wanted) {
    const key = partitionKey(each);
    const state = found.get(`${each.brokerId} ${each.path} ${key}`) ??
      "elsewhere";
    if (state === "there" || misplaced.get(key) === "moving") continue;
    misplaced.set(key, state);
  }
  return misplaced;
}

/** The plan's replicas that are being moved to another log directory, each with its current one. */
export async function movingReplicas(
  admin: Admin,
  plan: readonly Reassignment[],
): Promise<ReplicaDirectory[]> {
  const keyOf = (each: ReplicaDirectory) =>
    `${each.brokerId} ${partitionKey(each)}`;
  const wanted = new Set(plan.flatMap(directoriesOf).map(keyOf));
  if (wanted.size === 0) return [];
  const brokers = await admin.describeLogDirs({ partitions: plan });
  const replicas = brokers.flatMap(({ brokerId, directories }) =>
    directories.flatMap(({ path, replicas }) =>
      replicas.map((replica) => ({ ...replica, brokerId, path }))
    )
  );
  const moving = wanted.intersection(
    new Set(replicas.filter(({ isFuture }) => isFuture).map(keyOf)),
  );
  return replicas.filter((each) => !each.isFuture && moving.has(keyOf(each)));
}
