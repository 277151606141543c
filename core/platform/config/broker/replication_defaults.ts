// Unless they are set, `default.replication.factor` follows the size of the cluster, and
// `min.insync.replicas` the number of a partition's replicas. Apache Kafka has 1 for both.

import type { TopicConfig } from "../topic/topic_config.ts";
import type { BrokerConfig } from "./broker_config.ts";
import { isConfigured } from "./release_defaults.ts";
import { hasEmbeddedCoordinator } from "./kraft_settings.ts";

/** The replication factor of a new topic, if the cluster has that many nodes. */
export const SAFE_REPLICATION_FACTOR = 3;

/** `default.replication.factor`, or `undefined` if the size of the cluster decides. */
export function configuredReplicationFactor(
  config: BrokerConfig,
): number | undefined {
  return isConfigured(config, "default.replication.factor")
    ? config["default.replication.factor"]
    : undefined;
}

/** The replication factor of a new topic once all nodes have joined, as far as one file shows it. */
export function expectedReplicationFactor(config: BrokerConfig): number {
  return configuredReplicationFactor(config) ??
    (hasEmbeddedCoordinator(config) ? 1 : SAFE_REPLICATION_FACTOR);
}

/** The `min.insync.replicas` of a partition whose topic and broker set none. */
export function defaultMinIsr(replicaCount: number): number {
  return replicaCount >= SAFE_REPLICATION_FACTOR ? 2 : 1;
}

/**
 * The `min.insync.replicas` in force for a partition.
 *
 * @param assignment Replicas that a reassignment adds do not count yet.
 */
export function minIsrInForce(
  config: TopicConfig,
  { replicas, adding }: {
    readonly replicas: readonly number[];
    readonly adding?: readonly number[];
  },
): number {
  return config.isMinIsrSet
    ? config["min.insync.replicas"]
    : defaultMinIsr(replicas.length - (adding?.length ?? 0));
}
