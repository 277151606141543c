// MBeans for share groups, share sessions and the share coordinator.
//
// Source: Kafka documentation, "Monitoring"; KIP-932, KIP-1103, KIP-1191.

import {
  type MbeanRow,
  only,
  Rows,
  subjects,
  sumOf,
} from "../../platform/monitor/mbean.ts";
import { AcknowledgeType } from "../../coordinators/share/acknowledgements.ts";
import type { Broker } from "../api/broker.ts";
import { loadRows, sumOfShards } from "./group_mbeans.ts";

const GROUP_METRICS = "kafka.server:type=ShareGroupMetrics";
const ACKNOWLEDGE_TYPES = Object.entries({
  Accept: AcknowledgeType.ACCEPT,
  Release: AcknowledgeType.RELEASE,
  Reject: AcknowledgeType.REJECT,
  Renew: AcknowledgeType.RENEW,
});

export function shareRows(broker: Broker): MbeanRow[] {
  const { shares: { sessions, coordinator }, metrics: { share } } = broker;
  return [
    ...new Rows(
      GROUP_METRICS,
      subjects(() => ACKNOWLEDGE_TYPES, { ackType: ([name]) => name }),
    )
      .meters("records", {
        RecordAcknowledgementsPerSec: ([, type]) =>
          share.acknowledgements[type],
      }),
    ...new Rows(GROUP_METRICS, only(null)).histograms({
      PartitionLoadTimeMs: () => share.loadTimeMs,
    }),
    ...new Rows(
      GROUP_METRICS,
      subjects(() => share.deadLetters, { group: ([groupId]) => groupId }),
    )
      .meters("records", {
        DeadLetterQueueRecordCount: ([, meters]) => meters.records,
      })
      .meters("requests", {
        DeadLetterQueueTotalProduceRequestsPerSec: ([, meters]) =>
          meters.produces,
        DeadLetterQueueFailedProduceRequestsPerSec: ([, meters]) =>
          meters.failedProduces,
      }),
    ...new Rows("kafka.server:type=BrokerTopicMetrics", only(null)).meters(
      "requests",
      {
        TotalShareFetchRequestsPerSec: () => share.fetchRequests,
        FailedShareFetchRequestsPerSec: () => share.failedFetchRequests,
        TotalShareAcknowledgementRequestsPerSec: () =>
          share.acknowledgeRequests,
        FailedShareAcknowledgementRequestsPerSec: () =>
          share.failedAcknowledgeRequests,
      },
    ),
    ...new Rows("kafka.server:type=ShareSessionCache", only(null)).gauges({
      int: {
        ShareSessionsCount: () => sessions.size,
        SharePartitionsCount: () =>
          sumOf(sessions.all(), ({ partitions }) => partitions.size),
      },
    }).meters("evictions", {
      ShareSessionEvictionsPerSec: () => share.sessionEvictions,
    }),
    ...partitionRows(broker),
    ...new Rows(
      "kafka.server:type=group-coordinator-metrics",
      subjects(() => ["Empty", "Stable"], {
        protocol: () => "share",
        state: (name) => name,
      }),
    )
      .plain({
        double: {
          "share-group-count": (name) =>
            sumOfShards(broker, ({ activeGroups, shareGroups }) => {
              const stable = sumOf(
                activeGroups.values(),
                ({ type }) => type === "share",
              );
              return name === "Stable" ? stable : shareGroups.size - stable;
            }),
        },
      }),
    ...loadRows("share", coordinator, {
      "write-total": () => coordinator.writeCount,
    }),
  ];
}

/** The rows for the share partitions that this broker leads and has loaded. */
function partitionRows({ shares }: Broker): MbeanRow[] {
  const loaded = subjects(
    () => [...shares.leaders()].filter(({ state }) => state !== null),
    {
      group: ({ key }) => key.groupId,
      topic: ({ partition }) => partition.topic,
      partition: ({ key }) => key.partition,
    },
  );
  return [
    ...new Rows("kafka.server:type=SharePartitionMetrics", loaded).gauges({
      int: {
        InFlightMessageCount: ({ state }) =>
          state === null ? 0 : state.endOffset - state.startOffset,
        InFlightBatchCount: ({ state }) => state?.ranges.length ?? 0,
      },
    }).meters("acquisition lock timeout", {
      AcquisitionLockTimeoutPerSec: ({ lockTimeouts }) => lockTimeouts,
    }),
    ...new Rows("kq:type=SharePartition", loaded).plain({
      long: {
        AcquiredCount: ({ state }) => state?.counts.acquired ?? 0,
        DelayedCount: ({ state }) => state?.counts.delayed ?? 0,
        PendingDeadLetterCount: ({ state }) => state?.counts.archiving ?? 0,
        RetriedCount: ({ state }) => state?.totals.retried ?? 0,
        DeadLetteredCount: ({ state }) => state?.totals.deadLettered ?? 0,
        DiscardedCount: ({ state }) => state?.totals.discarded ?? 0,
        ExpiredCount: ({ state }) => state?.totals.expired ?? 0,
      },
    }),
  ];
}
