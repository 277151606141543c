// The dynamic settings that mark a broker as drained or removed.

import type { ClusterImage } from "./cluster_image.ts";

/** A setting of one broker, which is `false` after a drain. */
export const NEW_REPLICAS_KEY = "new.replicas.enable";

/** A setting of the whole cluster, so that it can name a broker that is dead. */
export const REMOVED_KEY = "removed.brokers";

/** The broker ids in the value of a list setting. */
export function parseIdList(text: string | null | undefined): Set<number> {
  return new Set(text?.match(/\d+/g)?.map(Number));
}

export function removedBrokers(
  { brokerDefaultConfig }: Pick<ClusterImage, "brokerDefaultConfig">,
): Set<number> {
  return parseIdList(brokerDefaultConfig.get(REMOVED_KEY));
}

export function isDrained(
  { brokerConfigs }: Pick<ClusterImage, "brokerConfigs">,
  brokerId: number,
): boolean {
  return brokerConfigs.get(brokerId)?.get(NEW_REPLICAS_KEY) === "false";
}
