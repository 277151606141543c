// The brokers that may get new replicas: all except cordoned ones, which are being
// drained.

import type { BrokerImage, ClusterImage } from "./cluster_image.ts";

const KEY = "new.replicas.enable";

export function isCordoned(
  { brokerConfigs }: Pick<ClusterImage, "brokerConfigs">,
  brokerId: number,
): boolean {
  return brokerConfigs.get(brokerId)?.get(KEY) === "false";
}

/**
 * The brokers to choose replicas from; those that are being emptied as well, where
 * there are too few others.
 */
export function openBrokers(
  { brokers, brokerConfigs }: Pick<ClusterImage, "brokers" | "brokerConfigs">,
  replicationFactor: number,
): BrokerImage[] {
  const all = [...brokers.values()];
  const open = all.filter(({ id }) => !isCordoned({ brokerConfigs }, id));
  return open.length < replicationFactor ? all : open;
}
