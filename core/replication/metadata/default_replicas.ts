// The replicas of a topic for which neither the request nor a setting names a number. Pure.

import { SAFE_REPLICATION_FACTOR } from "../../platform/config/broker/replication_defaults.ts";
import { eligibilityOf, nodeCountOf } from "./broker_eligibility.ts";
import type {
  ClusterImage,
  RegisteredBroker,
  TopicImage,
} from "./cluster_image.ts";
import { offlineReplicaHolders, statusOf } from "./cordoned_brokers.ts";

/**
 * One replica for each node, up to three. An offline node counts, so that an outage does not weaken
 * a new topic. A node that is drained, cordoned or removed does not.
 *
 * @param offline The registered brokers that are not in the image. If omitted, those that have replicas.
 */
export function automaticReplicationFactor(
  image: ClusterImage,
  offline?: readonly RegisteredBroker[],
): number {
  const nodeCount = (brokers: readonly RegisteredBroker[]): number =>
    nodeCountOf(
      brokers.map((broker) => statusOf(image, broker)).filter((status) =>
        !status.isDrained && eligibilityOf(status) !== "excluded"
      ),
    );
  const live = [...image.brokers.values()];
  // Finding the offline brokers takes a scan of all partitions.
  if (nodeCount(live) >= SAFE_REPLICATION_FACTOR) {
    return SAFE_REPLICATION_FACTOR;
  }
  const count = nodeCount([
    ...live,
    ...offline ?? offlineReplicaHolders(image),
  ]);
  return Math.min(Math.max(count, 1), SAFE_REPLICATION_FACTOR);
}

/** The most replicas that a partition of a topic has, without those that a reassignment adds. */
export function replicationFactorOf({ partitions }: TopicImage): number {
  return partitions.reduce(
    (most, { replicas, addingReplicas }) =>
      Math.max(most, replicas.length - addingReplicas.length),
    0,
  );
}

/**
 * The topics that have one replica although the cluster could hold more, and no user has chosen that.
 * A topic's own `min.insync.replicas=1` counts as that choice.
 */
export function unreplicatedTopics(image: ClusterImage): string[] {
  if (automaticReplicationFactor(image) === 1) return [];
  return [...image.topics.values()].filter((topic) =>
    !topic.isOneReplicaChosen &&
    topic.config.get("min.insync.replicas") !== "1" &&
    topic.partitions.some(({ replicas }) => replicas.length === 1)
  ).map(({ name }) => name);
}
