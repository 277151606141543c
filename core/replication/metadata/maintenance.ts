// Brokers in maintenance lead only the partitions that have no other in-sync replica.
//
// Their ids are one cluster-wide setting, which can also change while they are offline.

import type { ClusterImage } from "./cluster_image.ts";
import { parseIdList } from "./broker_marks.ts";

export const MAINTENANCE_KEY = "maintenance.brokers";

export function brokersInMaintenance(
  { brokerDefaultConfig }: Pick<ClusterImage, "brokerDefaultConfig">,
): Set<number> {
  return parseIdList(brokerDefaultConfig.get(MAINTENANCE_KEY));
}

/** Replicas in the order in which they are elected: those in maintenance come last. */
export function electionOrder(
  replicas: readonly number[],
  maintenance?: ReadonlySet<number>,
): readonly number[] {
  if (!maintenance?.size) return replicas;
  return replicas.toSorted((a, b) =>
    Number(maintenance.has(a)) - Number(maintenance.has(b))
  );
}
