// The group and transaction coordinators of a broker, built on its view of the cluster.
// `TopicShards` notifies them of the partitions they lead.

import type { BrokerConfig } from "../../platform/config/broker/broker_config.ts";
import type { ClusterMembership } from "../../replication/controller/cluster.ts";
import {
  GroupCoordinator,
  type GroupCoordinatorOptions,
  OFFSETS_TOPIC,
} from "../../coordinators/groups/group_coordinator.ts";
import type { Host } from "../../platform/host/host.ts";
import type { MarkerWriter } from "../../coordinators/transactions/marker_writer.ts";
import {
  TransactionCoordinator,
  TRANSACTIONS_TOPIC,
} from "../../coordinators/transactions/transaction_coordinator.ts";
import type { ProducerIds } from "../transactions/producer_ids.ts";
import type { Logger } from "../../platform/logging/logger.ts";

interface CoordinatorOptions {
  readonly host: Host;
  readonly cluster: ClusterMembership;
  readonly config: () => BrokerConfig;
  readonly logger: Logger;
}

/** Creates the coordinator of groups and their offsets. */
export function newGroupCoordinator(
  { host, cluster, config, logger, shareState }:
    & CoordinatorOptions
    & Pick<GroupCoordinatorOptions, "shareState">,
  trash: Pick<
    GroupCoordinatorOptions,
    "saveOffsets" | "unsettledIn" | "hasTopic"
  >,
): GroupCoordinator {
  return new GroupCoordinator({
    ...trash,
    shareState,
    host,
    config,
    partitionCount: () =>
      cluster.image.topics.get(OFFSETS_TOPIC)?.partitions.length ??
        config()["offsets.topic.num.partitions"],
    topics: () => cluster.image,
    groupOverrides: () => cluster.image,
    logger,
  });
}

/** Creates the coordinator of transactional ids and their transactions. */
export function newTransactionCoordinator(
  { host, cluster, config, logger, producerIds, markers }:
    & CoordinatorOptions
    & {
      readonly producerIds: ProducerIds;
      readonly markers: MarkerWriter;
    },
): TransactionCoordinator {
  return new TransactionCoordinator({
    host,
    config,
    partitionCount: () =>
      cluster.image.topics.get(TRANSACTIONS_TOPIC)?.partitions.length ??
        config()["transaction.state.log.num.partitions"],
    nextProducerId: () => producerIds.next(),
    markers,
    isDeleted: ({ topic, partition }) =>
      cluster.image.topics.get(topic)?.partitions[partition] === undefined,
    logger,
  });
}
