// Counts the brokers that compete for one machine's cores.

import type { BrokerImage } from "../../replication/metadata/cluster_image.ts";

/**
 * The live brokers that advertise the same hosts as this one, itself included. One common
 * host is not enough, because it may be a load balancer's.
 */
export function brokersOnSameHost(
  brokers: ReadonlyMap<number, Pick<BrokerImage, "endpoints">>,
  brokerId: number,
): number {
  const hostsOf = (id: number) =>
    brokers.get(id)?.endpoints.map(({ host }) => host).sort().join();
  const own = hostsOf(brokerId);
  return 1 +
    [...brokers.keys()].filter((id) => id !== brokerId && hostsOf(id) === own)
      .length;
}
