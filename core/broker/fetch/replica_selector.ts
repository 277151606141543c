// Directs consumers to a replica in their own rack, if the broker is configured to do
// so.
//
// Source: KIP-392.

import { endpointOf } from "../../replication/metadata/cluster_image.ts";
import { preferredReplica } from "../../replication/replicas/leader/preferred_replica.ts";
import type { HandlerContext } from "../api/context.ts";
import type { Partition } from "../../replication/replicas/partition.ts";

/** The value of `replica.selector.class` that enables rack awareness. */
const RACK_AWARE = "org.apache.kafka.common.replica.RackAwareReplicaSelector";

/** The first version in which a consumer sends its rack, and may read from followers. */
export const ANY_REPLICA_SINCE = 11;

/** The preferred read replica for a consumer; `null` for this broker. */
export function placeOfReader(
  partition: Partition,
  reader: { readonly rack: string; readonly fetchOffset: number },
  { broker, connection, apiVersion }: HandlerContext,
): number | null {
  const { leaderState } = partition;
  if (leaderState === null || reader.rack === "") return null;
  if (apiVersion < ANY_REPLICA_SINCE) return null;
  if (broker.config["replica.selector.class"] !== RACK_AWARE) return null;
  const { brokers } = broker.cluster.image;
  return preferredReplica(reader, {
    leaderId: broker.brokerId,
    isr: partition.leadership.isr,
    rackOf: (id) => {
      const found = brokers.get(id);
      if (found === undefined) return null;
      return endpointOf(found, connection.listenerName) === null
        ? null
        : found.rack;
    },
  }, leaderState.followers.values());
}
