// ListOffsets: looks up a partition's earliest or latest offset, or the offset for a
// timestamp.
//
// Source: Kafka protocol guide, "Offset API (AKA ListOffset)"; KIP-79, KIP-734,
// KIP-405, KIP-1005 (the special timestamps).

import { byTopic } from "../platform/base/by_topic.ts";
import { inParts, READS_IN_FLIGHT } from "../platform/base/concurrency.ts";
import { withTime } from "../platform/record/record.ts";
import { exchange } from "../platform/rpc/exchange.ts";
import { tooOld } from "../platform/rpc/too_old.ts";
import {
  listOffsetsRequest,
  listOffsetsResponse,
} from "../platform/wire/kafka/messages/list_offsets.ts";
import type { Cluster } from "./cluster.ts";
import {
  askLeaders,
  leaderEpochOf,
  type LeaderResult,
  type PartitionResult,
} from "./leader_calls.ts";
import { partitionKey, type TopicPartition } from "./metadata.ts";

/** This many partitions keep a broker busy for about a millisecond. */
const PARTITIONS_PER_REQUEST = 500;

const LIST_OFFSETS = exchange(listOffsetsRequest, listOffsetsResponse);

/** Special timestamps that select a position in the log. */
export const OffsetAt = {
  /** One past the last record that may be read. */
  latest: -1,
  earliest: -2,
  /** The record with the largest timestamp. */
  maxTimestamp: -3,
  /** The first record that is not only in remote storage. */
  earliestLocal: -4,
  /** The last record in remote storage. */
  latestTiered: -5,
} as const;

/** Whether records of open and aborted transactions are visible. */
export type IsolationLevel = "read_committed" | "read_uncommitted";

/** The number of an isolation level on the wire. */
export function isolationCode(level: IsolationLevel): number {
  return level === "read_committed" ? 1 : 0;
}

/** A partition and the timestamp to look up, in milliseconds or as `OffsetAt`. */
export interface OffsetQuery extends TopicPartition {
  readonly timestampMs: number;
}

export interface ListedOffset {
  /** -1 if no record is at or after the time. */
  readonly offset: number;
  /** The timestamp of the record found; -1 for the start or end of the log. */
  readonly timestampMs: number;
  /** The exact timestamp, if a number cannot hold it. */
  readonly wideTimestampMs?: bigint;
  /** The leader epoch of the record found; -1 if it is not known. */
  readonly leaderEpoch: number;
}

/** The lowest request version that supports a timestamp, and a description of the lookup. */
function needOf(timestampMs: number) {
  switch (timestampMs) {
    case OffsetAt.maxTimestamp:
      return { versionMin: 7, purpose: "find the record with the latest time" };
    case OffsetAt.earliestLocal:
      return { versionMin: 8, purpose: "tell local records from remote ones" };
    case OffsetAt.latestTiered:
      return { versionMin: 9, purpose: "tell local records from remote ones" };
  }
  return {
    versionMin: timestampMs >= 0 ? 1 : 0,
    purpose: "find offsets by time",
  };
}

/**
 * Looks up offsets on the partition leaders. A partition may be queried for several
 * timestamps.
 *
 * @returns One result per query, in order; a query that the broker is too old for
 * has the error `UNSUPPORTED_VERSION`.
 */
export async function listOffsets(
  cluster: Cluster,
  queries: readonly OffsetQuery[],
  options: {
    readonly isolationLevel: IsolationLevel;
    readonly deadlineMs: number;
  },
): Promise<PartitionResult<ListedOffset>[]> {
  const results: PartitionResult<ListedOffset>[] = new Array(queries.length);
  // A request may name a partition only once.
  await Promise.all(
    rounds(queries).map(async (round) => {
      const found = await askLeaders(
        cluster,
        round.map((index) => queries[index]),
        {
          deadlineMs: options.deadlineMs,
          isRead: true,
          ask: (nodeId, asked) =>
            inParts(
              asked,
              PARTITIONS_PER_REQUEST,
              (part) => askOne(cluster, { nodeId, asked: part, ...options }),
              READS_IN_FLIGHT,
            ),
        },
      );
      found.forEach((result, i) => results[round[i]] = result);
    }),
  );
  return results;
}

/** The indexes of queries, so that no round has a partition twice. */
function rounds(queries: readonly OffsetQuery[]): number[][] {
  const countOf = new Map<string, number>();
  const rounds: number[][] = [];
  queries.forEach((query, index) => {
    const key = partitionKey(query);
    const round = countOf.get(key) ?? 0;
    countOf.set(key, round + 1);
    (rounds[round] ??= []).push(index);
  });
  return rounds;
}

async function askOne(
  cluster: Cluster,
  call: {
    readonly nodeId: number;
    readonly asked: readonly OffsetQuery[];
    readonly isolationLevel: IsolationLevel;
    readonly deadlineMs: number;
  },
): Promise<LeaderResult<ListedOffset>[]> {
  const { nodeId, deadlineMs } = call;
  const connection = await cluster.connectionTo(nodeId, { deadlineMs });
  const version = connection.versionOf(listOffsetsRequest);
  const isKnown = (query: OffsetQuery) =>
    version >= needOf(query.timestampMs).versionMin;
  const results: LeaderResult<ListedOffset>[] = call.asked
    .filter((query) => !isKnown(query))
    .map(({ topic, partition, timestampMs }) => ({
      topic,
      partition,
      errorCode: UNSUPPORTED_VERSION_CODE,
      errorMessage:
        tooOld(connection, listOffsetsRequest, needOf(timestampMs)).message,
      value: NOT_FOUND,
    }));
  const asked = call.asked.filter(isKnown);
  if (asked.length === 0) return results;
  const response = await cluster.callNode(nodeId, LIST_OFFSETS, {
    replicaId: -1,
    // A broker without isolation levels has no transactions either.
    isolationLevel: version < ISOLATION_VERSION_MIN
      ? 0
      : isolationCode(call.isolationLevel),
    topics: [...byTopic(asked)].map(([name, partitions]) => ({
      name,
      partitions: partitions.map((query) => ({
        partitionIndex: query.partition,
        currentLeaderEpoch: leaderEpochOf(cluster, query),
        timestamp: query.timestampMs,
        maxNumOffsets: 1,
      })),
    })),
  }, { deadlineMs });
  for (const topic of response.topics) {
    for (const entry of topic.partitions) {
      // Records from before Kafka 0.10 have no timestamps, so none matches any time.
      const isTimeless = entry.errorCode === UNSUPPORTED_FORMAT_CODE;
      results.push({
        topic: topic.name,
        partition: entry.partitionIndex,
        errorCode: isTimeless ? 0 : entry.errorCode,
        value: isTimeless ? NOT_FOUND : {
          // Version 0 has a list of offsets in place of one.
          offset: version === 0 ? entry.oldStyleOffsets[0] ?? -1 : entry.offset,
          ...withTime(entry.timestamp),
          leaderEpoch: entry.leaderEpoch,
        },
      });
    }
  }
  return results;
}

const ISOLATION_VERSION_MIN = 2;
const UNSUPPORTED_VERSION_CODE = 35;
const UNSUPPORTED_FORMAT_CODE = 43;
const NOT_FOUND: ListedOffset = {
  offset: -1,
  timestampMs: -1,
  leaderEpoch: -1,
};
