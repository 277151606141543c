// Topic and group metrics under the names of kafka_exporter, which many dashboards use.
//
// Source: kafka_exporter's documentation, "Metrics".

import { only, subjects, sumOf } from "../../platform/monitor/mbean.ts";
import { type Series, seriesOf } from "../../platform/monitor/prometheus.ts";
import type { Broker } from "../api/broker.ts";
import type { Partition } from "../../replication/replicas/partition.ts";
import {
  type ClusterSample,
  type Detail,
  lagOf,
  type Position,
  POSITION_SUMS,
  withinLimit,
} from "./cluster_sample.ts";
import { isUnderReplicated, PARTITION_TAGS } from "./replica_mbeans.ts";

/** @param samplesMax The limit on per-partition samples; lags are the last to be left out. */
export function exporterSeries(
  { cluster, brokerId }: Broker,
  sample: ClusterSample,
  samplesMax: number,
): Series[] {
  const { brokers } = cluster.image;
  const own = subjects(
    () => brokers.get(brokerId)?.endpoints.slice(0, 1) ?? [],
    {
      id: () => brokerId,
      address: ({ host, port }) => `${host}:${port}`,
    },
  );
  const topics = subjects(() => sample.topics, { topic: ({ name }) => name });
  const groups = subjects(() => sample.groups, {
    consumergroup: ({ group }) => group.groupId,
  });
  const readings = subjects(() => sample.positions, {
    consumergroup: ([first]) => first.groupId,
    topic: ([first]) => first.topic,
  });
  return [
    ...seriesOf("kafka_", only(null), {
      brokers: ["Number of registered brokers.", () => brokers.size],
    }),
    ...seriesOf("kafka_", own, {
      broker_info: ["Address of this broker.", () => 1],
    }),
    ...seriesOf("kafka_topic_", topics, {
      partitions: [
        "Number of partitions of the topic.",
        ({ partitions }) => partitions.length,
      ],
    }),
    ...seriesOf("kafka_consumergroup_", groups, {
      members: [
        "Number of members of the group.",
        ({ group }) => group.members.size,
      ],
    }),
    ...seriesOf("kafka_consumergroup_", readings, {
      current_offset_sum: POSITION_SUMS.offset,
      lag_sum: POSITION_SUMS.lag,
    }),
    ...withinLimit(
      [positionDetail(sample), partitionDetail(sample)],
      samplesMax,
    ),
  ];
}

function positionDetail({ positions }: ClusterSample): Detail {
  const each = subjects<Position>(
    () => positions.values().flatMap((all) => all),
    {
      consumergroup: ({ groupId }) => groupId,
      ...PARTITION_TAGS,
    },
  );
  return {
    subjectCount: sumOf(positions, ({ length }) => length),
    series: seriesOf("kafka_consumergroup_", each, {
      current_offset: [
        "Committed offset of the group.",
        ({ offset }) => offset,
      ],
      lag: ["Lag of the group in the partition.", lagOf],
    }),
  };
}

function partitionDetail({ partitions }: ClusterSample): Detail {
  const each = subjects<Partition>(() => partitions, PARTITION_TAGS);
  return {
    subjectCount: partitions.length,
    series: seriesOf("kafka_topic_partition_", each, {
      current_offset: [
        "High watermark of the partition.",
        ({ log }) => log?.highWatermark ?? null,
      ],
      oldest_offset: [
        "Log start offset of the partition.",
        ({ log }) => log?.earliestOffset ?? null,
      ],
      leader: [
        "Broker id of the partition's leader.",
        ({ leadership }) => leadership.leaderId,
      ],
      replicas: [
        "Number of replicas of the partition.",
        ({ leadership }) => leadership.replicas.length,
      ],
      in_sync_replica: [
        "Number of in-sync replicas of the partition.",
        ({ leadership }) => leadership.isr.length,
      ],
      leader_is_preferred: [
        "1 if the preferred replica is the leader.",
        ({ leadership }) =>
          Number(leadership.leaderId === leadership.replicas[0]),
      ],
      under_replicated_partition: [
        "1 if the partition is under-replicated.",
        ({ leadership }) => Number(isUnderReplicated(leadership)),
      ],
    }),
  };
}
