// MBeans of tiered storage. They exist only on a broker that uses it.
//
// Source: Kafka documentation, "Tiered Storage Monitoring".

import {
  type MbeanRow,
  only,
  Rows,
  subjects,
  sumOf,
} from "../../../platform/monitor/mbean.ts";
import type { TieredStatus } from "./tiered_partition.ts";
import type { BrokerView } from "../../api/broker.ts";
import { PARTITION_TAGS } from "../../monitor/replica_mbeans.ts";
import type { RemoteLogManager } from "./remote_log_manager.ts";

const TOPICS = "kafka.server:type=BrokerTopicMetrics";

type Status = TieredStatus & { topic: string; partition: number };

export function tieredRows(
  { partitions, metrics }: BrokerView<"metrics" | "partitions">,
  tiered: RemoteLogManager,
): MbeanRow[] {
  const all = (): Status[] =>
    [...partitions].flatMap((each) => {
      const status = tiered.status(each);
      const { topic, partition } = each;
      return status === null ? [] : [{ ...status, topic, partition }];
    });
  const replicas = new Rows(
    "kq:type=TieredPartition",
    subjects(all, PARTITION_TAGS),
  ).plain({
    long: {
      CopyLagSegments: (each) => each.lagSegments,
      CopyLagBytes: (each) => each.lagBytes,
      HeldBytes: (each) => each.heldBytes,
      StalledMs: (each) => each.stalledMs,
      RemoteBytes: (each) => each.remoteBytes,
      MissingOffsets: (each) => each.missingOffsets,
      SetAsideOffsets: (each) => each.setAsideOffsets,
      Failing: (each) => Number(each.error !== ""),
    },
    string: { Error: (each) => each.error, Reason: (each) => each.reason },
  });
  const failing = () => {
    const some = all().filter(({ outage }) => outage !== "");
    return some.length === 0 ? [] : [some];
  };
  const outages = new Rows("kq:type=TieredOutage", subjects(failing, {})).plain(
    {
      long: { PartitionCount: (some) => some.length },
      string: { Message: (some) => some[0].outage },
    },
  );
  if (!tiered.isEnabled) return [...replicas, ...outages];
  const totals = {
    RemoteCopyLagBytes: (some: Status[]) =>
      sumOf(some, (each) => each.lagBytes),
    RemoteCopyLagSegments: (some: Status[]) =>
      sumOf(some, (each) => each.lagSegments),
    RemoteLogSizeBytes: (some: Status[]) =>
      sumOf(some, (each) => each.remoteBytes),
  };
  const byTopic = subjects(
    () => Map.groupBy(all(), ({ topic }) => topic).values(),
    { topic: ([{ topic }]) => topic },
  );
  const meters = metrics.tiered;
  return [
    ...replicas,
    ...outages,
    ...new Rows(TOPICS, byTopic).gauges({ long: totals }),
    ...new Rows(TOPICS, subjects(() => [all()], {})).gauges({ long: totals }),
    ...new Rows(TOPICS, only(null)).meters("bytes", {
      RemoteCopyBytesPerSec: () => meters.copyBytes,
      RemoteFetchBytesPerSec: () => meters.fetchBytes,
    }).meters("requests", {
      RemoteCopyRequestsPerSec: () => meters.copyRequests,
      RemoteCopyErrorsPerSec: () => meters.copyErrors,
      RemoteFetchRequestsPerSec: () => meters.fetchRequests,
      RemoteFetchErrorsPerSec: () => meters.fetchErrors,
      RemoteDeleteRequestsPerSec: () => meters.deleteRequests,
      RemoteDeleteErrorsPerSec: () => meters.deleteErrors,
    }),
  ];
}
