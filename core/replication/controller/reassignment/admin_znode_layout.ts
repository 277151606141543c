// The format of the admin znodes that the tools of Kafka 0.8 to 2.8 write for the
// controller.
//
// Source: Kafka documentation 2.8, "Expanding your cluster"; observed: the znodes that
// kafka-reassign-partitions.sh and kafka-preferred-replica-election.sh of 2.3.1 make.

import {
  arrayOf,
  encodeJson,
  objectOf,
  parseObject,
} from "../../metadata/znode_layout.ts";

export const REASSIGN_PARTITIONS = "/admin/reassign_partitions";
export const PREFERRED_ELECTION = "/admin/preferred_replica_election";

interface NotedPartition {
  readonly topic: string;
  readonly partition: number;
}

/** A partition with its target replicas. */
export interface ReassignedPartition extends NotedPartition {
  readonly replicas: readonly number[];
}

export function encodeReassignment(
  partitions: readonly ReassignedPartition[],
): Uint8Array {
  return encodeJson({ version: 1, partitions });
}

export function parseReassignment(
  path: string,
  data: Uint8Array,
): ReassignedPartition[] {
  return rowsOf(path, data).map((row) => ({
    ...notedOf(row),
    replicas: arrayOf(row.replicas).map(Number),
  }));
}

export function parseElection(
  path: string,
  data: Uint8Array,
): NotedPartition[] {
  return rowsOf(path, data).map(notedOf);
}

function rowsOf(path: string, data: Uint8Array): Record<string, unknown>[] {
  return arrayOf(parseObject(path, data).partitions).map(objectOf);
}

function notedOf({ topic, partition }: Record<string, unknown>) {
  return { topic: String(topic), partition: Number(partition) };
}
