// The brokers that may get new replicas: all except cordoned ones, which are being
// drained, and those whose disk is full.

import type { BrokerImage, ClusterImage } from "./cluster_image.ts";
import { placesOf, spreadOf } from "./failure_domains.ts";

const KEY = "new.replicas.enable";

export function isCordoned(
  { brokerConfigs }: Pick<ClusterImage, "brokerConfigs">,
  brokerId: number,
): boolean {
  return brokerConfigs.get(brokerId)?.get(KEY) === "false";
}

/**
 * The brokers to choose replicas from. Cordoned and full ones count only if there are too few
 * others, and a full one also if a partition would otherwise miss a failure domain.
 */
export function openBrokers(
  { brokers, brokerConfigs }: Pick<ClusterImage, "brokers" | "brokerConfigs">,
  replicationFactor: number,
  isDiskFull: (brokerId: number) => boolean = () => false,
): BrokerImage[] {
  const all = [...brokers.values()];
  const open = all.filter(({ id }) => !isCordoned({ brokerConfigs }, id));
  const candidates = open.length < replicationFactor ? all : open;
  const { of, nodeOf } = placesOf(candidates);
  const placeOf = ({ id }: BrokerImage) => ({
    id,
    domain: of.get(id)!,
    node: nodeOf.get(id),
  });
  const scoreOf = (chosen: readonly BrokerImage[]): number =>
    [chosen.length, ...spreadOf(chosen.map(placeOf))]
      .reduce((sum, count) => sum + Math.min(count, replicationFactor), 0);
  // A replica on a full disk cannot stay in the ISR, so a partition gets as few as possible.
  let chosen = candidates;
  for (const full of candidates.filter(({ id }) => isDiskFull(id))) {
    const others = chosen.filter((broker) => broker !== full);
    if (scoreOf(others) === scoreOf(chosen)) chosen = others;
  }
  return chosen;
}
