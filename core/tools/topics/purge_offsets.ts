// The offset lookups before a deletion. A new leader usually reports no end offset until its
// followers have caught up, which they cannot on full disks. kq brokers answer these lookups anyway.

import type { Admin } from "../../client/admin.ts";
import type { RecordsToDelete } from "../../client/admin/partitions.ts";
import {
  askLeaders,
  leaderEpochOf,
  type PartitionResult,
} from "../../client/leader_calls.ts";
import { OffsetAt } from "../../client/list_offsets.ts";
import { partitionKey, type TopicPartition } from "../../client/metadata.ts";
import { byTopic } from "../../platform/base/by_topic.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import {
  listOffsetsRequest,
  type ListOffsetsResponse,
  listOffsetsResponse,
} from "../../platform/wire/kafka/messages/list_offsets.ts";
import {
  type OffsetExpression,
  resolveOffset,
} from "../cli/expressions/offset_expression.ts";

const LIST_OFFSETS = exchange(listOffsetsRequest, listOffsetsResponse);

type Listed = ListOffsetsResponse["topics"][number]["partitions"][number];

/** An offset is `null` if its lookup has failed. */
interface Bounds {
  readonly start: number | null;
  readonly end: number | null;
  readonly error: Error | null;
}

/** The log start offset and the high watermark of each partition, by `partitionKey`. */
export async function deletableBounds(
  admin: Admin,
  partitions: readonly TopicPartition[],
): Promise<Map<string, Bounds>> {
  const [starts, ends] = await Promise.all([
    lookUp(admin, partitions, OffsetAt.earliest),
    lookUp(admin, partitions, OffsetAt.latest),
  ]);
  return new Map(
    partitions.map((partition, index) => [partitionKey(partition), {
      start: starts[index].value?.offset ?? null,
      end: ends[index].value?.offset ?? null,
      error: starts[index].error ?? ends[index].error,
    }]),
  );
}

/** @throws {KafkaError} A leader's error for any of the partitions. */
export function resolvePurgeOffsets(
  admin: Admin,
  partitions: readonly TopicPartition[],
  expression: OffsetExpression,
): Promise<RecordsToDelete[]> {
  const lookups = new Map<number, Promise<PartitionResult<Listed>[]>>();
  const offsetAt = async (
    timestampMs: number,
    index: number,
  ): Promise<number> => {
    if (!lookups.has(timestampMs)) {
      lookups.set(timestampMs, lookUp(admin, partitions, timestampMs));
    }
    const { error, value } = (await lookups.get(timestampMs)!)[index];
    if (error !== null) throw error;
    return value!.offset;
  };
  return Promise.all(partitions.map(async (partition, index) => ({
    ...partition,
    beforeOffset: await resolveOffset(expression, {
      earliest: () => offsetAt(OffsetAt.earliest, index),
      latest: () => offsetAt(OffsetAt.latest, index),
      atTime: async (timestampMs) => {
        const offset = await offsetAt(timestampMs, index);
        return offset < 0 ? null : offset;
      },
      stored: () => Promise.resolve(null),
    }),
  })));
}

export type PartitionPurge = RecordsToDelete & Listed["purge"] & {
  readonly highWatermark: number;
};

/** What each leader would free. Apache Kafka and kq before 0.13 do not report it. */
export async function estimatePurge(
  admin: Admin,
  targets: readonly RecordsToDelete[],
): Promise<PartitionPurge[]> {
  const queries = targets.map((target) => ({
    ...target,
    purgeOffset: target.beforeOffset < 0
      ? Number.MAX_SAFE_INTEGER
      : target.beforeOffset,
  }));
  const results = await lookUp(admin, queries, OffsetAt.latest);
  return results.flatMap(({ value }, index) =>
    value === null || value.purge.freedBytes < 0
      ? []
      : [{ ...targets[index], ...value.purge, highWatermark: value.offset }]
  );
}

function lookUp(
  { cluster }: Admin,
  queries: readonly (TopicPartition & { readonly purgeOffset?: number })[],
  timestamp: number,
): Promise<PartitionResult<Listed>[]> {
  const deadlineMs = cluster.deadline();
  return askLeaders(cluster, queries, {
    deadlineMs,
    isRead: true,
    ask: async (nodeId, own) => {
      // A request may name a partition only once.
      const distinct = new Map(own.map((each) => [partitionKey(each), each]));
      const { topics } = await cluster.callNode(nodeId, LIST_OFFSETS, {
        replicaId: -1,
        isForDeletion: true,
        topics: [...byTopic([...distinct.values()])].map((
          [name, partitions],
        ) => ({
          name,
          partitions: partitions.map((query) => ({
            partitionIndex: query.partition,
            currentLeaderEpoch: leaderEpochOf(cluster, query),
            timestamp,
            purgeOffset: query.purgeOffset,
          })),
        })),
      }, { deadlineMs });
      return topics.flatMap(({ name, partitions }) =>
        partitions.map((each) => ({
          topic: name,
          partition: each.partitionIndex,
          errorCode: each.errorCode,
          value: { ...each, offset: each.oldStyleOffsets[0] ?? each.offset },
        }))
      );
    },
  });
}
