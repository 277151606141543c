// Admin calls for compaction. These are kq's own APIs: only a kq broker serves them,
// each for its own replicas.

import { byTopic } from "../../platform/base/by_topic.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  compactPartitionsRequest,
  compactPartitionsResponse,
} from "../../platform/wire/kafka/messages/compact_partitions.ts";
import {
  describeCompactionRequest,
  describeCompactionResponse,
} from "../../platform/wire/kafka/messages/describe_compaction.ts";
import type { Infer } from "../../platform/wire/kafka/schema.ts";
import { errorOfCode } from "../client_error.ts";
import type { Cluster } from "../cluster.ts";
import {
  askLeaders,
  type LeaderCall,
  type PartitionResult,
} from "../leader_calls.ts";
import { partitionKey, type TopicPartition } from "../metadata.ts";

const COMPACT_PARTITIONS = exchange(
  compactPartitionsRequest,
  compactPartitionsResponse,
);
const DESCRIBE_COMPACTION = exchange(
  describeCompactionRequest,
  describeCompactionResponse,
);

/** The result of the log cleaner's last run on a partition. */
export interface CompactionOutcome {
  /** Milliseconds since 1970 UTC. */
  readonly endedMs: number;
  readonly elapsedMs: number;
  /** The size of the segments that were cleaned. */
  readonly bytesBefore: number;
  readonly bytesAfter: number;
  readonly recordsBefore: number;
  readonly recordsAfter: number;
}

/** The compaction status of a partition. */
export interface CompactionDescription {
  /** Whether `cleanup.policy` includes compaction. */
  readonly isCompacted: boolean;
  readonly isRunning: boolean;
  /** The dirty share of the cleanable part of the log, 0 to 1. */
  readonly dirtyRatio: number;
  readonly cleanBytes: number;
  readonly dirtyBytes: number;
  /** The log is compacted below this offset; -1 if the broker does not report it. */
  readonly cleanOffset: number;
  /** The bytes read by the run in progress. */
  readonly readBytes: number;
  readonly totalBytes: number;
  /** `null` if there was none since the broker started. */
  readonly lastRun: CompactionOutcome | null;
  /** Why the cleaner skips the partition; `null` if it does not. */
  readonly uncleanableReason: string | null;
  /** Why closed segments cannot be compacted yet, such as an open transaction; otherwise `null`. */
  readonly delayReason: string | null;
  /** The request that is queued or in progress; 0 for none. */
  readonly openRequestId: number;
  /** The last request that has ended; 0 for none. */
  readonly endedRequestId: number;
  /** That request's error; `null` if it succeeded. */
  readonly requestError: Error | null;
}

interface CompactionCall {
  readonly deadlineMs: number;
  /** The broker whose replicas are addressed. Default: each partition's leader. */
  readonly brokerId?: number;
}

/**
 * Requests immediate compaction of partitions.
 *
 * @returns The number of each request: it has ended when `endedRequestId` of the
 * partition's description reaches it.
 */
export function compactPartitions(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  options: CompactionCall,
): Promise<PartitionResult<number>[]> {
  return askReplicas(cluster, partitions, options.brokerId, {
    deadlineMs: options.deadlineMs,
    ask: async (nodeId, asked) => {
      const response = await cluster.callNode(
        nodeId,
        COMPACT_PARTITIONS,
        requestFor(asked),
        options,
      );
      return resultsOf(response.topics, ({ requestId }) => requestId);
    },
  });
}

export function describeCompaction(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  options: CompactionCall,
): Promise<PartitionResult<CompactionDescription>[]> {
  return askReplicas(cluster, partitions, options.brokerId, {
    deadlineMs: options.deadlineMs,
    ask: async (nodeId, asked) => {
      const response = await cluster.callNode(
        nodeId,
        DESCRIBE_COMPACTION,
        requestFor(asked),
        options,
      );
      return resultsOf(response.topics, descriptionOf);
    },
  });
}

/** Whether an error means that the broker is not a kq broker. */
export function isNotServed(error: Error | null): boolean {
  return error instanceof KafkaError &&
    error.errorName === "UNSUPPORTED_VERSION";
}

async function askReplicas<T>(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  brokerId: number | undefined,
  call: LeaderCall<TopicPartition, T>,
): Promise<PartitionResult<T>[]> {
  if (brokerId === undefined) {
    return await askLeaders(cluster, partitions, call);
  }
  await cluster.ensureNodes(call.deadlineMs);
  const results = new Map(
    (await call.ask(brokerId, partitions)).map((
      each,
    ) => [partitionKey(each), each]),
  );
  return partitions.map(({ topic, partition }) => {
    const { errorCode, errorMessage, value } = results.get(
      partitionKey({ topic, partition }),
    )!;
    const error = errorOfCode(errorCode, errorMessage);
    return { topic, partition, error, value: error === null ? value : null };
  });
}

function requestFor(partitions: readonly TopicPartition[]) {
  return {
    topics: [...byTopic(partitions)].map(([name, some]) => ({
      name,
      partitionIndexes: some.map(({ partition }) => partition),
    })),
  };
}

interface PartitionResponse {
  readonly partitionIndex: number;
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

/** One row for each partition of a response. */
function resultsOf<P extends PartitionResponse, T>(
  topics: readonly {
    readonly name: string;
    readonly partitions: readonly P[];
  }[],
  valueOf: (partition: P) => T,
) {
  return topics.flatMap(({ name, partitions }) =>
    partitions.map((partition) => ({
      topic: name,
      partition: partition.partitionIndex,
      errorCode: partition.errorCode,
      errorMessage: partition.errorMessage,
      value: valueOf(partition),
    }))
  );
}

type Described = Infer<
  typeof describeCompactionResponse
>["topics"][number]["partitions"][number];

function descriptionOf(response: Described): CompactionDescription {
  return {
    isCompacted: response.isCompacted,
    isRunning: response.isRunning,
    dirtyRatio: response.dirtyRatio,
    cleanBytes: response.cleanBytes,
    dirtyBytes: response.dirtyBytes,
    cleanOffset: response.cleanOffset,
    readBytes: response.readBytes,
    totalBytes: response.totalBytes,
    lastRun: response.endedMs < 0 ? null : {
      endedMs: response.endedMs,
      elapsedMs: response.elapsedMs,
      bytesBefore: response.bytesBefore,
      bytesAfter: response.bytesAfter,
      recordsBefore: response.recordsBefore,
      recordsAfter: response.recordsAfter,
    },
    uncleanableReason: response.uncleanableReason,
    delayReason: response.delayReason,
    openRequestId: response.openRequestId,
    endedRequestId: response.endedRequestId,
    requestError: errorOfCode(
      response.requestErrorCode,
      response.requestErrorMessage,
    ),
  };
}
