// Classifies replica problems of partitions, by the same rules as Kafka's
// kafka-topics.sh.
//
// Source: Kafka documentation, "Basic Kafka Operations"; KIP-351.

import { type Admin, ConfigResourceType } from "../../client/admin.ts";
import type { DescribedPartition } from "../../client/admin/types.ts";
import {
  ClusterUnreachableError,
  isNetworkFailure,
  isUnsupported,
} from "../../client/client_error.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { ConfigSource } from "../../client/admin/types.ts";

export type Trouble =
  /** A replica is not in sync; those that a reassignment adds do not count. */
  | "underReplicated"
  /** There is no live leader. */
  | "unavailable"
  /** The ISR is smaller than `min.insync.replicas`: acks=all is rejected. */
  | "underMinIsr"
  /**
   * The ISR is exactly at its minimum: acks=all is rejected once another replica goes
   * offline.
   */
  | "atMinIsr";

/** Facts that a partition's description does not include. */
export interface ReplicaFacts {
  /** -1 if there is none, or it cannot be reached. */
  readonly controllerId: number;
  readonly liveBrokers: ReadonlySet<number>;
  /** `min.insync.replicas` by topic; omitted if the broker does not report it. */
  readonly minInSync: ReadonlyMap<string, number>;
  /** How many replicas a reassignment adds, by `TOPIC:PARTITION`. */
  readonly adding: ReadonlyMap<string, number>;
}

/** Requests the facts for some topics. */
export async function replicaFacts(
  admin: Admin,
  topics: readonly string[],
): Promise<ReplicaFacts> {
  const { nodes, controllerId } = await admin.describeCluster();
  const [minInSync, moves] = await Promise.all([
    minInSyncOf(admin, topics),
    // Only the controller knows about reassignments; without one, none makes progress.
    controllerId < 0
      ? []
      : ifAvailable(admin.listPartitionReassignments()).catch((error) => {
        // Without a quorum, the brokers keep naming a controller that has stopped.
        const isDown = isNetworkFailure(error) &&
          !(error instanceof ClusterUnreachableError);
        if (isDown) return null;
        throw error;
      }),
  ]);
  return {
    controllerId: moves === null ? -1 : controllerId,
    liveBrokers: new Set(nodes.map(({ id }) => id)),
    minInSync,
    adding: new Map(
      moves?.map(({ topic, partition, addingReplicas }) => [
        `${topic}:${partition}`,
        addingReplicas.length,
      ]),
    ),
  };
}

/**
 * The `min.insync.replicas` of the topics whose settings this user may read.
 *
 * @param options `isSetOnly` omits a default, which follows the number of replicas.
 */
export async function minInSyncOf(
  admin: Admin,
  topics: readonly string[],
  { isSetOnly = false }: { readonly isSetOnly?: boolean } = {},
): Promise<Map<string, number>> {
  const key = "min.insync.replicas";
  const type = ConfigResourceType.topic;
  const described = await ifAvailable(admin.describeConfigs(
    topics.map((name) => ({ type, name })),
    { keys: [key] },
  ));
  const found = new Map<string, number>();
  for (const { resource, entries } of described) {
    const entry = entries.find(({ name }) => name === key);
    if (isSetOnly && entry?.source === ConfigSource.default) continue;
    if (entry?.value) found.set(resource.name, Number(entry.value));
  }
  return found;
}

/** Returns an empty list if the broker lacks the API, or denies it to this user. */
export async function ifAvailable<T>(response: Promise<T[]>): Promise<T[]> {
  try {
    return await response;
  } catch (error) {
    const isRejected = error instanceof KafkaError &&
      error.errorName === "CLUSTER_AUTHORIZATION_FAILED";
    if (isRejected || isUnsupported(error)) return [];
    throw error;
  }
}

/** All problems of a partition. */
export function troublesOf(
  partition: DescribedPartition,
  { liveBrokers, minInSync, adding }: ReplicaFacts,
): Set<Trouble> {
  const { topic, leader, replicas, isr } = partition;
  const troubles = new Set<Trouble>();
  const added = adding.get(`${topic}:${partition.partition}`) ?? 0;
  if (isr.length < replicas.length - added) troubles.add("underReplicated");
  if (!liveBrokers.has(leader)) troubles.add("unavailable");
  const wanted = minInSync.get(topic) ?? 0;
  // A broker never requires more in-sync replicas than the partition has replicas.
  const least = Math.min(wanted, replicas.length - added);
  if (leader < 0 || isr.length < least) troubles.add("underMinIsr");
  if (isr.length === least) troubles.add("atMinIsr");
  return troubles;
}
