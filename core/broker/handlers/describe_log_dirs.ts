// DescribeLogDirs (key 35): the replicas in this broker's log directories, their sizes,
// and the free space.
//
// Source: Kafka protocol guide; KIP-113, KIP-827 (sizes of the file system).

import { type Host, HostError } from "../../platform/host/host.ts";
import type { LogDirectory } from "../../log/directories/log_directory.ts";
import type { LogDirs } from "../../log/directories/log_dirs.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import {
  type DescribeLogDirsRequest,
  describeLogDirsRequest,
  describeLogDirsResponse,
} from "../../platform/wire/kafka/messages/describe_log_dirs.ts";
import type { InferInput } from "../../platform/wire/kafka/schema.ts";
import { OWN_NAME } from "../api/api_negotiation.ts";
import type { BrokerView } from "../api/broker.ts";
import { type HandlerContext, serve } from "../api/context.ts";

type Response = InferInput<typeof describeLogDirsResponse>;
type DirectoryResponse = Response["results"][number];
type TopicResponse = DirectoryResponse["topics"][number];

/** First version with a top-level error. */
const TOP_LEVEL_ERROR_SINCE = 3;

export const describeLogDirs = serve(
  describeLogDirsRequest,
  describeLogDirsResponse,
  {
    versions: [0, 5],
    requires: [["Describe", "Cluster"]],
    handle: (request, { broker, connection }: HandlerContext<"logDirs">) => {
      const isWanted = filterOf(request);
      // Kafka's reassignment tool accepts only absolute paths. kq's commands show those of log.dirs.
      const shown = (path: string) =>
        connection.clientSoftwareName === OWN_NAME
          ? path
          : broker.host.disk.absolutePath?.(path) ?? path;
      return {
        throttleTimeMs: 0,
        results: broker.logDirs.directories.map((directory) => ({
          ...describe(directory, isWanted, broker),
          logDir: shown(directory.path),
        })),
      };
    },
    failure: ({ errorCode }, _request, { apiVersion }) =>
      apiVersion >= TOP_LEVEL_ERROR_SINCE
        ? { throttleTimeMs: 0, errorCode, results: [] }
        : { throttleTimeMs: 0, results: [] },
  },
);

type Filter = (topic: string, partition: number) => boolean;

function filterOf({ topics }: DescribeLogDirsRequest): Filter {
  if (topics === null) return () => true;
  const wanted = new Map<string, Set<number>>();
  for (const { topic, partitions } of topics) {
    const known = wanted.get(topic) ?? [];
    wanted.set(topic, new Set([...known, ...partitions]));
  }
  return (topic, partition) => wanted.get(topic)?.has(partition) ?? false;
}

function describe(
  directory: LogDirectory,
  isWanted: Filter,
  { host, logDirs, config }: BrokerView<"logDirs">,
): Omit<DirectoryResponse, "logDir"> {
  const { path, state, writer } = directory;
  if (!state.isOnline || writer?.isStalled) {
    return {
      errorCode: ErrorCode.KAFKA_STORAGE_ERROR,
      topics: [],
    };
  }
  return {
    errorCode: ErrorCode.NONE,
    isCordoned: logDirs.isCordoned(path),
    topics: topicsIn(directory, isWanted, logDirs),
    ...spaceOf(host, path, config["brokers.per.machine"]),
  };
}

function topicsIn(
  directory: LogDirectory,
  isWanted: Filter,
  logDirs: LogDirs,
): TopicResponse[] {
  const topics = new Map<
    string,
    TopicResponse["partitions"][number][]
  >();
  const show = (log: PartitionLog, offsetLag: number, isFutureKey: boolean) => {
    if (!isWanted(log.topic, log.partition)) return;
    const partitions = topics.get(log.topic) ?? [];
    topics.set(log.topic, partitions);
    partitions.push({
      partitionIndex: log.partition,
      partitionSize: log.sizeBytes,
      offsetLag,
      isFutureKey,
    });
  };
  const showCurrent = (log: PartitionLog): void =>
    show(log, Math.max(0, log.highWatermark - log.logEndOffset), false);
  // Clients take a move without a future log as complete, so it has one until its last step.
  const moving = new Set<string>();
  for (const move of logDirs.moves.unfinished()) {
    const { origin, target, source, future, isCopying } = move;
    moving.add(source.name);
    if (origin === directory) showCurrent(isCopying ? source : future);
    if (target === directory) {
      show(future, isCopying ? move.offsetLag : 0, true);
    }
  }
  for (const log of directory.logs.values()) {
    // If the last step of a move fails, the replaced log stays until the next start.
    const isReplaced = (logDirs.log(log.topic, log.partition) ?? log) !== log;
    if (!moving.has(log.name) && !isReplaced) showCurrent(log);
  }
  return [...topics].map(([name, partitions]) => ({
    name,
    partitions: partitions.sort((a, b) => a.partitionIndex - b.partitionIndex),
  }));
}

/**
 * The response says -1 where the file system does not tell. Each of a machine's brokers
 * reports its share, so that a plan does not count the same free space several times.
 */
function spaceOf(
  host: Host,
  path: string,
  brokerCount: number,
): Pick<DirectoryResponse, "totalBytes" | "usableBytes"> {
  try {
    const { totalBytes, freeBytes } = host.disk.space(path);
    return {
      totalBytes: Math.floor(totalBytes / brokerCount),
      usableBytes: Math.floor(freeBytes / brokerCount),
    };
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
    return {};
  }
}
