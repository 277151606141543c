// The subjects under which reassignments record their effects.

import { partitionKey, type TopicPartition } from "../../client/metadata.ts";

/** The subject of a partition's reassignment. */
export function replicasOf(place: TopicPartition): string {
  return `the replicas of ${partitionKey(place)}`;
}

export const THROTTLES = "the replication throttles";
