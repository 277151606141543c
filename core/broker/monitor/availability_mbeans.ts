// An MBean for what makes writes fail while the metadata looks healthy.

import {
  type MbeanRow,
  only,
  Rows,
  subjects,
  sumOf,
} from "../../platform/monitor/mbean.ts";
import type { Broker } from "../api/broker.ts";
import { wantedReplicas } from "../common/internal_topic.ts";
import { growingTopics } from "../../replication/controller/reassignment/growing_topics.ts";
import { brokersInMaintenance } from "../../replication/metadata/maintenance.ts";
import {
  isDrained,
  removedBrokers,
} from "../../replication/metadata/broker_marks.ts";
import { RESPONDING_MS } from "../../replication/metadata/link_faults.ts";
import { configuredReplicationFactor } from "../../platform/config/broker/replication_defaults.ts";
import { unreplicatedTopics } from "../../replication/metadata/default_replicas.ts";

export function availabilityRows(broker: Broker): MbeanRow[] {
  return [
    ...new Rows("kq:type=Availability", only(null)).plain({
      string: {
        SilentBrokers: () => broker.heartbeats.silentBrokers.join(", "),
        RespondingBrokers: () =>
          broker.heartbeats.heardWithin(RESPONDING_MS).join(", "),
        BlockedBrokers: () =>
          broker.heartbeats.probes.blockedBrokers.join(", "),
        LossyBrokers: () =>
          broker.heartbeats.links.lossyPeersOf(broker.brokerId).join(", "),
        StalledFollowers: () => stalledFollowers(broker).join(", "),
        StalledRetries: () => broker.stalledRetries.messages.join("; "),
        MaintenanceBrokers: () =>
          [...brokersInMaintenance(broker.cluster.image)].join(", "),
        DrainedBrokers: () => {
          const { image } = broker.cluster;
          return [...image.brokerConfigs.keys()].filter((id) =>
            isDrained(image, id)
          ).join(", ");
        },
        RemovedBrokers: () =>
          [...removedBrokers(broker.cluster.image)].join(", "),
        GrowingTopics: () => {
          const { image } = broker.cluster;
          return growingTopics(
            image,
            wantedReplicas(broker.config, image.topics.keys()),
          ).join(", ");
        },
        UnreplicatedTopics: () => {
          if (configuredReplicationFactor(broker.config) === 1) return "";
          const { image } = broker.cluster;
          const internal = wantedReplicas(broker.config, image.topics.keys());
          return unreplicatedTopics(image).filter((name) => !internal.has(name))
            .join(", ");
        },
      },
      long: { ClockSkewMs: () => broker.heartbeats.clockSkewMs },
      int: {
        LostHeartbeatCount: () =>
          sumOf(broker.heartbeats.links.losses, ({ count }) => count),
        DemotedBrokerCount: () => broker.cluster.demoted.size,
        UnloadedOffsetsPartitionCount: () =>
          sumOf(broker.groups.shards(), ({ isActive }) => Number(!isActive)),
      },
    }),
    ...new Rows(
      "kq:type=DemotedBroker",
      subjects(() => [...broker.cluster.demoted], {
        broker: ([id]) => String(id),
      }),
    )
      .plain({ string: { Peers: ([, { peers }]) => peers.join(", ") } }),
  ];
}

/** In-sync followers that have stopped fetching. An idle partition keeps them in its ISR. */
function stalledFollowers(
  { host, config, partitions, followerReads }: Broker,
): number[] {
  const limitMs = host.clock.monotonicMs() -
    config["controller.fast.failover.timeout.ms"] -
    config["replica.fetch.wait.max.ms"];
  const stalled = new Set<number>();
  for (const { leaderState, leadership: { isr } } of partitions) {
    for (
      const { brokerId, caughtUpMs } of leaderState?.followers.values() ?? []
    ) {
      const heardMs = Math.max(caughtUpMs, followerReads.heardMs(brokerId));
      if (heardMs < limitMs && isr.includes(brokerId)) stalled.add(brokerId);
    }
  }
  return [...stalled].sort((a, b) => a - b);
}
