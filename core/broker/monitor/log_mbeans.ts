// MBeans for a broker's logs, log directories and log cleaner.
//
// Source: Kafka documentation, "Monitoring".

import type { LogDirectory } from "../../log/directories/log_directory.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import {
  type MbeanRow,
  only,
  Rows,
  type Subjects,
  subjects,
  sumOf,
} from "../../platform/monitor/mbean.ts";
import { quoted } from "../../platform/monitor/object_name.ts";
import type { Broker } from "../api/broker.ts";
import { spaceOf } from "../common/monitoring.ts";
import { PARTITION_TAGS } from "./replica_mbeans.ts";

export function logRows(broker: Broker): MbeanRow[] {
  const { logDirs, metrics } = broker;
  const logs = subjects<PartitionLog>(
    () => logDirs.logs(),
    PARTITION_TAGS,
    ([topic, index]) => logDirs.log(topic, Number(index)),
  );
  const directories = subjects(() => logDirs.directories, {
    logDirectory: ({ path }) => quoted(path),
  });
  return [
    ...new Rows("kafka.log:type=Log", logs).gauges({
      long: {
        Size: (log) => log.sizeBytes,
        LogStartOffset: (log) => log.earliestOffset,
        LogEndOffset: (log) => log.logEndOffset,
      },
      int: { NumLogSegments: (log) => log.segments.count },
    }),
    ...new Rows("kafka.log:type=LogFlushStats", only(null))
      .timers({ LogFlushRateAndTimeMs: () => metrics.fsyncs }),
    ...directoryRows(broker, directories),
    ...cleanerRows(broker, directories),
    ...producerRows(broker),
  ];
}

function producerRows(broker: Broker): MbeanRow[] {
  const largestTopic = (): { name: string; count: number }[] => {
    const counts = new Map<string, number>();
    let largest = { name: "", count: 0 };
    for (const { topic, producers } of broker.logDirs.logs()) {
      const count = (counts.get(topic) ?? 0) + producers.count;
      counts.set(topic, count);
      if (count > largest.count) largest = { name: topic, count };
    }
    return largest.count > 0 ? [largest] : [];
  };
  // As a key, the topic's name is hidden from clients that may not describe it.
  const topics = subjects(largestTopic, { topic: ({ name }) => name });
  return [
    ...new Rows("kq:type=ProducerIds", only(null)).plain({
      long: {
        Kept: () => sumOf(broker.logDirs.logs(), (log) => log.producers.count),
        Limit: () => broker.config["producer.id.max.count"],
      },
    }),
    ...new Rows("kq:type=TopicProducerIds", topics).plain({
      long: { Kept: ({ count }) => count },
    }),
  ];
}

function directoryRows(
  broker: Broker,
  directories: Subjects<LogDirectory>,
): MbeanRow[] {
  const offline = ({ state }: LogDirectory) => Number(!state.isOnline);
  const online = {
    ...directories,
    all: () => broker.logDirs.directories.filter(({ state }) => state.isOnline),
  };
  return [
    ...new Rows("kafka.log:type=LogManager", only(null))
      .gauges({
        int: {
          OfflineLogDirectoryCount: () => sumOf(directories.all(), offline),
        },
      }),
    ...new Rows("kafka.log:type=LogManager", directories).gauges({
      int: { LogDirectoryOffline: offline },
    }),
    ...new Rows("kq:type=LogDirectory", online).plain({
      string: { Path: ({ path }) => path },
      int: {
        Stalled: ({ writer }) => Number(writer?.isStalled ?? false),
        Full: ({ freeSpace }) => Number(freeSpace.isLow),
      },
      long: {
        FreeBytes: ({ path }) => spaceOf(broker, path).freeBytes,
        TotalBytes: ({ path }) => spaceOf(broker, path).totalBytes,
        QueuedBytes: ({ writer }) => writer?.queuedBytes ?? 0,
      },
      double: {
        FullInSeconds: ({ path }) =>
          broker.monitoring.diskTrends.get(path)?.fullInSeconds ?? Infinity,
      },
    }),
  ];
}

function cleanerRows(
  { logDirs: { cleaner } }: Broker,
  directories: Subjects<LogDirectory>,
): MbeanRow[] {
  const uncleanable = ({ logs }: LogDirectory) =>
    logs.values().filter((log) =>
      cleaner.state(log).uncleanableReason !== null
    );
  return [
    ...new Rows("kafka.log:type=LogCleaner", only(null)).gauges({
      int: {
        // The cleaner sets aside a log that it fails on, and continues.
        "DeadThreadCount": () => 0,
        "max-buffer-utilization-percent": () =>
          Math.floor(100 * cleaner.metrics.maxMapUtilization),
        "max-clean-time-secs": () =>
          Math.floor(cleaner.metrics.maxRunMs / 1000),
      },
    }),
    ...new Rows("kafka.log:type=LogCleanerManager", only(null)).gauges({
      int: {
        "max-dirty-percent": () =>
          Math.floor(100 * cleaner.metrics.maxDirtyRatio),
      },
      long: {
        "time-since-last-run-ms": () =>
          Math.round(cleaner.metrics.sinceLookMs ?? 0),
      },
    }),
    ...new Rows("kafka.log:type=LogCleanerManager", directories).gauges({
      int: {
        "uncleanable-partitions-count": (each) =>
          sumOf(uncleanable(each), () => 1),
      },
      long: {
        "uncleanable-bytes": (each) =>
          sumOf(uncleanable(each), (log) => log.sizeBytes),
      },
    }),
  ];
}
