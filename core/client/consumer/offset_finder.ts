// Looks up a consumer's missing positions, and validates positions after a leader
// change.
//
// Source: Kafka protocol guide, "Offset API", "OffsetForLeaderEpoch"; KIP-320.

import { byTopic } from "../../platform/base/by_topic.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  offsetForLeaderEpochRequest,
  offsetForLeaderEpochResponse,
} from "../../platform/wire/kafka/messages/offset_for_leader_epoch.ts";
import {
  asError,
  ClusterUnreachableError,
  isTransient,
} from "../client_error.ts";
import type { Cluster } from "../cluster.ts";
import type { OffsetToCommit } from "../group/group_offsets.ts";
import type { OffsetReset } from "./consumer_settings.ts";
import { askLeaders, leaderEpochOf } from "../leader_calls.ts";
import {
  type IsolationLevel,
  listOffsets,
  OffsetAt,
  type OffsetQuery,
} from "../list_offsets.ts";
import { partitionKey, type TopicPartition } from "../metadata.ts";
import type { PartitionPosition } from "./position.ts";

const OFFSET_FOR_LEADER_EPOCH = exchange(
  offsetForLeaderEpochRequest,
  offsetForLeaderEpochResponse,
);
/** Older versions need a permission that consumers do not have. */
const EPOCH_VERSION_MIN = 3;

export interface OffsetFinderOptions {
  readonly isolationLevel: IsolationLevel;
  readonly offsetReset: OffsetReset;
  readonly resumesAtOldest?: boolean;
}

/**
 * Finds the offsets of positions that need one. A permanent failure is stored with its
 * position, for the next poll; others are retried later.
 *
 * @param onResetToEnd Receives the offsets that `auto.offset.reset=latest` has chosen,
 *   before anything is fetched from them. It must not reject.
 */
export async function findPositions(
  cluster: Cluster,
  positions: readonly PartitionPosition[],
  options: OffsetFinderOptions,
  onResetToEnd?: (ends: readonly OffsetToCommit[]) => Promise<void>,
): Promise<void> {
  const asked: (OffsetQuery & { readonly position: PartitionPosition })[] = [];
  for (const position of positions) {
    const timestampMs = position.resetTarget?.timestampMs ??
      policyTimestamp(options.offsetReset);
    if (timestampMs === null) {
      position.error = noPosition(position);
      continue;
    }
    const { topic, partition } = position;
    asked.push({ topic, partition, timestampMs, position });
  }
  const generations = asked.map(({ position }) => position.generation);
  const found = await offsetsOrEnd(cluster, asked, options.isolationLevel);
  const isByPolicy = (i: number): boolean =>
    asked[i].position.generation === generations[i] &&
    asked[i].position.resetTarget === null;
  // A position before the end of the log would skip records on its way there.
  const resumed = found.flatMap((end, i) => {
    const before = asked[i].position.offsetBeforeReset;
    const wouldSkip = !(end instanceof Error) && before >= 0 &&
      before < end.offset;
    return options.resumesAtOldest && isByPolicy(i) && wouldSkip ? [i] : [];
  });
  if (resumed.length > 0) {
    const firsts = await offsetsOrEnd(
      cluster,
      resumed.map((i) => ({ ...asked[i], timestampMs: OffsetAt.earliest })),
      options.isolationLevel,
    );
    resumed.forEach((i, j) => found[i] = firsts[j]);
  }
  if (onResetToEnd !== undefined && options.offsetReset === "latest") {
    await onResetToEnd(found.flatMap((result, i) => {
      const { topic, partition } = asked[i].position;
      return result instanceof Error || !isByPolicy(i) || resumed.includes(i)
        ? []
        : [{ topic, partition, offset: result.offset }];
    }));
  }
  found.forEach((result, i) => {
    const { position } = asked[i];
    // A seek in between wins.
    if (position.generation !== generations[i]) return;
    if (result instanceof Error) return failLookup(cluster, position, result);
    const before = position.offsetBeforeReset;
    if (
      position.resetTarget === null && before >= 0 && before !== result.offset
    ) {
      const move = result.offset > before ? "skips" : "goes back";
      cluster.host.warn?.(
        `Offset ${before} of ${partitionKey(position)} is out of range; ` +
          (resumed.includes(i)
            ? `the consumer continues at the oldest record, offset ${result.offset}`
            : `with auto.offset.reset=${options.offsetReset}, the consumer ${move} to offset ${result.offset}`),
      );
    }
    position.seek(result.offset, result.leaderEpoch);
    position.validated(leaderEpochOf(cluster, position));
  });
}

/** If no record is at or after the requested time, the end offset is used. */
async function offsetsOrEnd(
  cluster: Cluster,
  queries: readonly OffsetQuery[],
  isolationLevel: IsolationLevel,
): Promise<(Error | { offset: number; leaderEpoch: number })[]> {
  const deadlineMs = cluster.deadline();
  const options = { isolationLevel, deadlineMs };
  let results;
  try {
    results = await listOffsets(cluster, queries, options);
  } catch (error) {
    return queries.map(() => asError(error));
  }
  const late = queries.filter((query, i) =>
    query.timestampMs >= 0 && results[i].value?.offset === -1
  );
  const ends = late.length === 0 ? [] : await listOffsets(
    cluster,
    late.map((query) => ({ ...query, timestampMs: OffsetAt.latest })),
    options,
  );
  const endOf = new Map(ends.map((result) => [partitionKey(result), result]));
  return results.map((result, i) => {
    const isLate = queries[i].timestampMs >= 0 && result.value?.offset === -1;
    const { error, value } = isLate ? endOf.get(partitionKey(result))! : result;
    return error ?? value!;
  });
}

/**
 * Validates positions against their new leaders: if a leader's log ends before a
 * position, records were lost, and the position moves back to the point of divergence.
 */
export async function validatePositions(
  cluster: Cluster,
  positions: readonly PartitionPosition[],
  options: OffsetFinderOptions,
): Promise<void> {
  const generations = positions.map((position) => position.generation);
  const epochs = positions.map((position) => leaderEpochOf(cluster, position));
  const offsetEpochs = positions.map((position) => position.offsetEpoch);
  const deadlineMs = cluster.deadline(cluster.settings.requestTimeoutMs);
  let results;
  try {
    results = await askLeaders(cluster, positions, {
      deadlineMs,
      isRead: true,
      ask: async (nodeId, asked) => {
        const connection = await cluster.connectionTo(nodeId, { deadlineMs });
        const version = connection.versionOf(offsetForLeaderEpochRequest);
        if (version < EPOCH_VERSION_MIN) {
          return asked.map(({ topic, partition, offset }) => ({
            topic,
            partition,
            errorCode: 0,
            value: { endOffset: offset, leaderEpoch: 0 },
          }));
        }
        return await askEpochs(cluster, { nodeId, asked, deadlineMs });
      },
    });
  } catch {
    return; // Retried at the next check of the partitions.
  }
  results.forEach(({ error, value }, i) => {
    const position = positions[i];
    if (position.generation !== generations[i]) return;
    // The application has advanced to records of another epoch, which is validated next.
    if (position.offsetEpoch !== offsetEpochs[i]) return;
    if (error !== null) return failLookup(cluster, position, error);
    const { endOffset, leaderEpoch } = value!;
    if (endOffset < 0 || leaderEpoch < 0) {
      position.requestReset(null);
    } else {
      if (endOffset < position.offset) {
        truncated(position, { endOffset, leaderEpoch }, options);
      } else if (endOffset < position.fetchOffset) {
        // Buffered records beyond this point are from later epochs, or were truncated, so
        // they are fetched again.
        position.seek(position.offset, position.offsetEpoch);
      }
      position.validated(epochs[i]);
    }
  });
}

/** Requests from a leader the offset at which each `offsetEpoch` ends in its log. */
export async function askEpochs(
  cluster: Cluster,
  call: {
    readonly nodeId: number;
    readonly asked: readonly Pick<
      PartitionPosition,
      "topic" | "partition" | "offsetEpoch"
    >[];
    readonly deadlineMs: number;
  },
): Promise<
  (TopicPartition & {
    errorCode: number;
    value: { endOffset: number; leaderEpoch: number };
  })[]
> {
  const response = await cluster.callNode(
    call.nodeId,
    OFFSET_FOR_LEADER_EPOCH,
    {
      replicaId: -1,
      topics: [...byTopic(call.asked)].map(([topic, partitions]) => ({
        topic,
        partitions: partitions.map((position) => ({
          partition: position.partition,
          currentLeaderEpoch: leaderEpochOf(cluster, position),
          leaderEpoch: position.offsetEpoch,
        })),
      })),
    },
    call,
  );
  return response.topics.flatMap(({ topic, partitions }) =>
    partitions.map(({ partition, errorCode, endOffset, leaderEpoch }) => ({
      topic,
      partition,
      errorCode,
      value: { endOffset, leaderEpoch },
    }))
  );
}

function truncated(
  position: PartitionPosition,
  end: { readonly endOffset: number; readonly leaderEpoch: number },
  options: OffsetFinderOptions,
): void {
  if (options.offsetReset === "none") {
    position.error = new KafkaError(
      "OFFSET_OUT_OF_RANGE",
      `The log of ${partitionKey(position)} was truncated to offset ` +
        `${end.endOffset}, before the position ${position.offset}`,
    );
  } else {
    position.seek(end.endOffset, end.leaderEpoch);
  }
}

/** Stores a permanent failure for the next poll, or schedules a retry. */
export function failLookup(
  cluster: Cluster,
  position: PartitionPosition,
  error: Error,
): void {
  if (!isTransient(error) || error instanceof ClusterUnreachableError) {
    position.error = error;
    return;
  }
  const nowMs = cluster.host.clock.monotonicMs();
  position.hinder(error, nowMs);
  position.retryAtMs = nowMs + cluster.settings.retryBackoff.firstMs;
}

function policyTimestamp(policy: OffsetReset): number | null {
  if (policy === "none") return null;
  return policy === "earliest" ? OffsetAt.earliest : OffsetAt.latest;
}

function noPosition(position: PartitionPosition): KafkaError {
  return new KafkaError(
    "OFFSET_OUT_OF_RANGE",
    `There is no valid position for ${partitionKey(position)}, and ` +
      `auto.offset.reset=none: seek to one`,
  );
}
