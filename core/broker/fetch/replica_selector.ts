// Directs consumers to a replica in their own rack, if the broker is configured to do
// so.
//
// Source: KIP-392.

import { endpointOf } from "../../replication/metadata/cluster_image.ts";
import { preferredReplica } from "../../replication/replicas/leader/preferred_replica.ts";
import type { HandlerContext } from "../api/context.ts";
import type { Partition } from "../../replication/replicas/partition.ts";

/** Value of `replica.selector.class` that has racks looked at. */
const RACK_AWARE = "org.apache.kafka.common.replica.RackAwareReplicaSelector";

/** First version in which a consumer says its rack, and may read from followers. */
export const ANY_REPLICA_SINCE = 11;

/** The follower that a consumer is to read a partition from; `null` for this broker. */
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
