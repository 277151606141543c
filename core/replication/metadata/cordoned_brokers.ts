// The brokers that may get new replicas: all except cordoned ones, which are being
// drained, and those whose disk is full.

import type { BrokerImage, ClusterImage } from "./cluster_image.ts";

const KEY = "new.replicas.enable";

export function isCordoned(
  { brokerConfigs }: Pick<ClusterImage, "brokerConfigs">,
  brokerId: number,
): boolean {
  return brokerConfigs.get(brokerId)?.get(KEY) === "false";
}

/** The brokers to choose replicas from. Cordoned and full ones count only if there are too few others. */
export function openBrokers(
  { brokers, brokerConfigs }: Pick<ClusterImage, "brokers" | "brokerConfigs">,
  replicationFactor: number,
  isDiskFull: (brokerId: number) => boolean = () => false,
): BrokerImage[] {
  const all = [...brokers.values()];
  const open = all.filter(({ id }) => !isCordoned({ brokerConfigs }, id));
  const candidates = open.length < replicationFactor ? all : open;
  const full = candidates.filter(({ id }) => isDiskFull(id));
  // A replica on a full disk cannot stay in the ISR, so a partition gets as few as possible.
  const skipped = full.slice(
    0,
    Math.max(0, candidates.length - replicationFactor),
  );
  return candidates.filter((broker) => !skipped.includes(broker));
}
