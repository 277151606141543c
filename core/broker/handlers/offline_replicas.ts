// The offline replicas of a partition: those on offline brokers, and this broker's if
// its log directory has failed. (It knows nothing about other brokers' directories.)

import type { PartitionImage } from "../../replication/metadata/cluster_image.ts";
import type { BrokerView } from "../api/broker.ts";

/** Ids of brokers, in the order of the replicas. */
export function offlineReplicas(
  { cluster, logDirs, brokerId }: BrokerView<"logDirs">,
  topic: string,
  { index, replicas }: PartitionImage,
): number[] {
  const { brokers } = cluster.image;
  return replicas.filter((id) =>
    !brokers.has(id) || (id === brokerId && logDirs.isOffline(topic, index))
  );
}
