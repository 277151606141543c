// Asks kq brokers what a purge or another retention would free. Every replica is asked, because
// the outcome depends on its own segments and on the free space of its disk.

import type { Admin } from "../../client/admin.ts";
import { OffsetAt } from "../../client/list_offsets.ts";
import { partitionKey, type TopicPartition } from "../../client/metadata.ts";
import { brokerList } from "../../replication/metadata/replica_logs.ts";
import { formatBytes } from "../cli/expressions/rate_expression.ts";
import {
  ANY_REPLICA,
  type Listed,
  lookUpOn,
  type OffsetQuery,
} from "./purge_offsets.ts";

/** With more brokers, only the total and the nearly full ones are printed. */
const BROKERS_MAX = 6;

export interface ReplicatedPartition extends TopicPartition {
  readonly leader: number;
  readonly replicas: readonly number[];
  readonly offlineReplicas: readonly number[];
}

export interface Replica extends TopicPartition {
  readonly brokerId: number;
  readonly isLeader: boolean;
}

export interface ReplicaEstimate extends Replica {
  /** `null` if the broker has reported none. */
  readonly estimate: Listed["purge"] | null;
}

export function onlineReplicas(
  partitions: readonly ReplicatedPartition[],
): Replica[] {
  return partitions.flatMap((
    { topic, partition, leader, replicas, offlineReplicas },
  ) =>
    replicas.filter((id) => !offlineReplicas.includes(id))
      .map((brokerId) => ({
        topic,
        partition,
        brokerId,
        isLeader: brokerId === leader,
      }))
  );
}

/** It never fails, and waits only briefly for a broker. */
export async function estimateReplicas(
  admin: Admin,
  replicas: readonly Replica[],
  deletionOf: (
    replica: Replica,
  ) => Pick<OffsetQuery, "purgeOffset" | "retention">,
): Promise<ReplicaEstimate[]> {
  const { cluster } = admin;
  const deadlineMs = cluster.deadline(cluster.settings.apiTimeoutMs / 8);
  const byBroker = Map.groupBy(replicas, ({ brokerId }) => brokerId);
  return (await Promise.all([...byBroker].map(async ([brokerId, own]) => {
    const queries = own.map((each) => ({
      ...each,
      ...deletionOf(each),
      timestampMs: OffsetAt.latest,
      leaderEpoch: -1 as const,
    }));
    const results = await lookUpOn(admin, brokerId, queries, {
      replicaId: ANY_REPLICA,
      deadlineMs,
    })
      .catch(() => []);
    const found = new Map(
      results.filter(({ value }) => value.purge.freedBytes >= 0)
        .map((each) => [partitionKey(each), each.value.purge]),
    );
    return own.map((each) => ({
      ...each,
      estimate: found.get(partitionKey(each)) ?? null,
    }));
  }))).flat();
}

export function freedBytesOf(replicas: readonly ReplicaEstimate[]): number {
  return replicas.reduce(
    (sum, { estimate }) => sum + (estimate?.freedBytes ?? 0),
    0,
  );
}

export function isOnFullDisk({ estimate }: ReplicaEstimate): boolean {
  return estimate !== null && (estimate.isNearlyFull || estimate.isDiskFull);
}

/** Such as `45 MB on broker 1 and 0 B on each of brokers 2, 3`. */
export function freedText(replicas: readonly ReplicaEstimate[]): string {
  const brokers = [...Map.groupBy(replicas, ({ brokerId }) => brokerId)].sort((
    [a],
    [b],
  ) => a - b);
  const isKnown = (own: readonly ReplicaEstimate[]): boolean =>
    own.every(({ estimate }) => estimate !== null);
  if (isKnown(replicas) && freedBytesOf(replicas) === 0) return "0 B";
  const { named = [], summed = [] } = Object.groupBy(
    brokers,
    ([, own]) =>
      brokers.length <= BROKERS_MAX || own.some(isOnFullDisk) || !isKnown(own)
        ? "named"
        : "summed",
  );
  const bySize = Map.groupBy(
    named,
    ([, own]) =>
      isKnown(own) ? formatBytes(freedBytesOf(own)) : "an unknown size",
  );
  const parts = [...bySize].map(([size, alike]) =>
    `${size} on ${alike.length > 1 ? "each of " : ""}${
      brokerList(alike.map(([id]) => id))
    }`
  );
  if (summed.length > 0) {
    parts.push(
      `${
        formatBytes(freedBytesOf(summed.flatMap(([, own]) => own)))
      } in total on ${brokerList(summed.map(([id]) => id))}`,
    );
  }
  return parts.join(" and ") +
    (replicas.some(({ estimate }) => estimate?.isGrowing)
      ? ", or less if producers write more first"
      : "");
}
