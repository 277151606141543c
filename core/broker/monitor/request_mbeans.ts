// MBeans for a broker's requests: counts, latencies, and per-topic activity.
//
// Source: Kafka documentation, "Monitoring"; KIP-896 (deprecated versions).

import type { TopicMetrics } from "../../platform/metrics/broker_metrics.ts";
import {
  type MbeanRow,
  only,
  Rows,
  type Subjects,
  subjects,
  sumOf,
} from "../../platform/monitor/mbean.ts";
import { errorByCode } from "../../platform/wire/kafka/errors.ts";
import type { Broker } from "../api/broker.ts";

const REQUESTS = "kafka.network:type=RequestMetrics";
const TOPICS = "kafka.server:type=BrokerTopicMetrics";

/** Tools expect these even before the first such request. */
const ALWAYS_REPORTED = [
  "Produce",
  "Fetch",
  "FetchConsumer",
  "FetchFollower",
  "Metadata",
  "ListOffsets",
  "UpdateMetadata",
];

/** The requests that wait in each of Kafka's purgatories. */
const PURGATORIES = Object.entries({
  Produce: ["Produce"],
  Fetch: ["Fetch"],
  ShareFetch: ["ShareFetch"],
  DeleteRecords: ["DeleteRecords"],
  ElectLeader: ["ElectLeaders"],
  Rebalance: ["JoinGroup", "SyncGroup"],
  AlterAcls: ["CreateAcls", "DeleteAcls"],
  topic: ["CreateTopics", "CreatePartitions", "DeleteTopics"],
});

/** Kafka 3.9 deprecates the versions below these. */
const CURRENT_SINCE: Readonly<Record<string, number>> = {
  AlterReplicaLogDirs: 1,
  CreateAcls: 1,
  CreateDelegationToken: 1,
  CreateTopics: 2,
  DeleteAcls: 1,
  DeleteTopics: 1,
  DescribeAcls: 1,
  DescribeConfigs: 1,
  DescribeDelegationToken: 1,
  DescribeLogDirs: 1,
  ExpireDelegationToken: 1,
  Fetch: 4,
  JoinGroup: 2,
  ListOffsets: 1,
  OffsetCommit: 2,
  OffsetFetch: 1,
  OffsetForLeaderEpoch: 2,
  Produce: 3,
  RenewDelegationToken: 1,
};

export function requestRows(broker: Broker): MbeanRow[] {
  const { metrics } = broker;
  for (const name of ALWAYS_REPORTED) metrics.request(name);
  const topics = subjects(
    () => metrics.topics.values(),
    { topic: ({ name }) => name },
    ([name]) => metrics.topics.get(name),
  );
  return [
    ...timeRows(broker),
    ...countRows(broker),
    ...topicRows(only(metrics.allTopics)),
    ...topicRows(topics),
    ...copyRows(broker),
    ...waitRows(broker),
  ];
}

function timeRows({ metrics }: Broker): Iterable<MbeanRow> {
  const kinds = subjects(() => metrics.requests.values(), {
    request: ({ name }) => name,
  });
  return new Rows(REQUESTS, kinds).histograms({
    TotalTimeMs: (kind) => kind.total,
    RequestQueueTimeMs: (kind) => kind.requestQueue,
    LocalTimeMs: (kind) => kind.local,
    RemoteTimeMs: (kind) => kind.remote,
    ResponseQueueTimeMs: (kind) => kind.responseQueue,
    ResponseSendTimeMs: (kind) => kind.responseSend,
    ThrottleTimeMs: (kind) => kind.throttle,
    RequestBytes: (kind) => kind.bytes,
  });
}

function countRows({ metrics }: Broker): MbeanRow[] {
  const each = (by: "byVersion" | "byErrorCode") => () =>
    metrics.requests.values().flatMap((kind) =>
      kind[by].entries().map(([number, meter]) => ({
        name: kind.name,
        number,
        meter,
      }))
    );
  const versions = subjects(each("byVersion"), {
    request: ({ name }) => name,
    version: ({ number }) => number,
  });
  const deprecated = {
    ...versions,
    all: () =>
      each("byVersion")().filter(({ name, number }) =>
        number < CURRENT_SINCE[name]
      ),
  };
  const errors = subjects(each("byErrorCode"), {
    request: ({ name }) => name,
    error: ({ number }) => errorByCode(number).name,
  });
  return Object.entries({
    RequestsPerSec: versions,
    DeprecatedRequestsPerSec: deprecated,
    ErrorsPerSec: errors,
  }).flatMap(([name, counted]) => [
    ...new Rows(REQUESTS, counted).meters("requests", {
      [name]: ({ meter }) => meter,
    }),
  ]);
}

function topicRows(topics: Subjects<TopicMetrics>): Iterable<MbeanRow> {
  return new Rows(TOPICS, topics)
    .meters("messages", { MessagesInPerSec: (topic) => topic.messagesIn })
    .meters("bytes", {
      BytesInPerSec: (topic) => topic.bytesIn,
      BytesOutPerSec: (topic) => topic.bytesOut,
      BytesRejectedPerSec: (topic) => topic.bytesRejected,
    })
    .meters("requests", {
      TotalProduceRequestsPerSec: (topic) => topic.produces,
      FailedProduceRequestsPerSec: (topic) => topic.failedProduces,
      TotalFetchRequestsPerSec: (topic) => topic.fetches,
      FailedFetchRequestsPerSec: (topic) => topic.failedFetches,
    });
}

function copyRows({ metrics }: Broker): Iterable<MbeanRow> {
  return new Rows(TOPICS, only(metrics.replication))
    .meters("bytes", {
      ReplicationBytesInPerSec: (copied) => copied.bytesIn,
      ReplicationBytesOutPerSec: (copied) => copied.bytesOut,
      ReassignmentBytesInPerSec: (copied) => copied.movedBytesIn,
      ReassignmentBytesOutPerSec: (copied) => copied.movedBytesOut,
    })
    .meters("requests", {
      ProduceMessageConversionsPerSec: () => metrics.produceConversions,
      FetchMessageConversionsPerSec: () => metrics.fetchConversions,
    });
}

function waitRows({ metrics, fetchSessions }: Broker): MbeanRow[] {
  const purgatories = subjects(() => PURGATORIES, {
    delayedOperation: ([name]) => name,
  });
  const waiting = ([, kinds]: [string, string[]]) =>
    sumOf(kinds, (kind) => metrics.requests.get(kind)?.waitingCount ?? 0);
  return [
    ...new Rows("kafka.server:type=DelayedOperationPurgatory", purgatories)
      .gauges({
        int: { NumDelayedOperations: waiting, PurgatorySize: waiting },
      }),
    ...new Rows("kafka.server:type=FetchSessionCache", only(null))
      .gauges({
        int: { NumIncrementalFetchSessions: () => fetchSessions.size },
      })
      .meters("evictions", {
        IncrementalFetchSessionEvictionsPerSec: () => metrics.sessionEvictions,
      }),
  ];
}
