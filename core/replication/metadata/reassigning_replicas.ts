// The roles of a partition's replicas during a reassignment. A replica that is both adding
// and removing is left from a canceled or replaced reassignment, and may have the only copy.

import type { PartitionImage } from "./cluster_image.ts";

type Assignment = Pick<
  PartitionImage,
  "replicas" | "addingReplicas" | "removingReplicas"
>;

/** The replicas from before the reassignment in progress. */
export function originOf({ replicas, addingReplicas }: Assignment): number[] {
  return replicas.filter((id) => !addingReplicas.includes(id));
}

/** The replicas after the reassignment in progress, if any, completes. */
export function targetOf({ replicas, removingReplicas }: Assignment): number[] {
  return replicas.filter((id) => !removingReplicas.includes(id));
}

/** The adding replicas that will stay. */
export function newReplicasOf(
  { addingReplicas, removingReplicas }: Omit<Assignment, "replicas">,
): number[] {
  return addingReplicas.filter((id) => !removingReplicas.includes(id));
}
