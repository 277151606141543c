// Admin calls for the committed offsets of groups.
//
// Source: Kafka protocol guide, "OffsetFetch" (KIP-709), "OffsetCommit",
// "OffsetDelete" (KIP-496).

import { byTopic } from "../../platform/base/by_topic.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import {
  offsetDeleteRequest,
  offsetDeleteResponse,
} from "../../platform/wire/kafka/messages/offset_delete.ts";
import { errorOfCode } from "../client_error.ts";
import type { Cluster } from "../cluster.ts";
import {
  askCoordinators,
  type CoordinatorResult,
  type GroupResult,
} from "../coordinator_calls.ts";
import {
  type CommitResult,
  type CommittedOffset,
  type Committer,
  type GroupOffsetsQuery,
  type OffsetToCommit,
  sendOffsetCommit,
  sendOffsetFetch,
} from "../group/group_offsets.ts";
import { type TopicPartition } from "../metadata.ts";

const OFFSET_DELETE = exchange(offsetDeleteRequest, offsetDeleteResponse);

interface Timed {
  readonly deadlineMs: number;
}

/**
 * The committed offsets of groups: for the requested partitions, with offset -1 if there
 * is none, or for all partitions that a group has committed. A group that does not exist
 * has none.
 */
export async function listGroupOffsets(
  cluster: Cluster,
  queries: readonly GroupOffsetsQuery[],
  options: Timed & { readonly requireStable: boolean },
): Promise<GroupResult<CommittedOffset[]>[]> {
  const queryOf = new Map(queries.map((query) => [query.group, query]));
  const groups = queries.map(({ group }) => group);
  return await askCoordinators(cluster, groups, {
    deadlineMs: options.deadlineMs,
    isRead: true,
    ask: async (nodeId, asked) => {
      const results = await sendOffsetFetch(
        cluster,
        asked.map((group) => queryOf.get(group)!),
        { nodeId, ...options },
      );
      return results.map(failedAsOne);
    },
  });
}

/** An offset that is not stable yet, or that the broker failed to read, causes a retry for its whole group. */
function failedAsOne(
  result: CoordinatorResult<CommittedOffset[]>,
): CoordinatorResult<CommittedOffset[]> {
  const failed = result.value.find(({ error }) =>
    error?.errorName === "UNSTABLE_OFFSET_COMMIT" ||
    error?.errorName === "UNKNOWN_SERVER_ERROR"
  );
  return failed === undefined
    ? result
    : { ...result, errorCode: failed.error!.code };
}

/**
 * Sets offsets of a group that has no members; the group is created if it does not exist.
 *
 * @returns One result per offset; if the group has members, all have the error
 * `UNKNOWN_MEMBER_ID`.
 */
export function alterGroupOffsets(
  cluster: Cluster,
  group: string,
  offsets: readonly OffsetToCommit[],
  options: Timed & { readonly isRoutine?: boolean },
): Promise<CommitResult[]> {
  const committer = { group, generationId: -1, memberId: "", instanceId: null };
  return commitOffsetsAs(cluster, committer, offsets, options);
}

/** Commits offsets, and follows a group coordinator that moves. */
export async function commitOffsetsAs(
  cluster: Cluster,
  committer: Committer,
  offsets: readonly OffsetToCommit[],
  options: Timed & { readonly isRoutine?: boolean },
): Promise<CommitResult[]> {
  if (offsets.length === 0) return [];
  const { group } = committer;
  const [{ error, value }] = await askCoordinators(cluster, [group], {
    deadlineMs: options.deadlineMs,
    ask: async (nodeId) => {
      const results = await sendOffsetCommit(cluster, committer, offsets, {
        nodeId,
        ...options,
      });
      // A coordinator that has moved reports that for each partition.
      const whole = results.find(({ error }) =>
        error !== null && WHOLE.has(error.errorName)
      );
      return [{
        group,
        errorCode: whole?.error?.code ?? 0,
        value: results,
      }];
    },
  });
  if (error !== null) throw error;
  return value!;
}

const WHOLE: ReadonlySet<string> = new Set([
  "COORDINATOR_LOAD_IN_PROGRESS",
  "COORDINATOR_NOT_AVAILABLE",
  "NOT_COORDINATOR",
]);

/** Deletes the offsets of partitions that the group's members do not consume. */
export async function deleteGroupOffsets(
  cluster: Cluster,
  group: string,
  partitions: readonly TopicPartition[],
  options: Timed,
): Promise<CommitResult[]> {
  const [{ error, value }] = await askCoordinators(cluster, [group], {
    deadlineMs: options.deadlineMs,
    ask: async (nodeId) => {
      const response = await cluster.callNode(nodeId, OFFSET_DELETE, {
        groupId: group,
        topics: [...byTopic(partitions)].map(([name, entries]) => ({
          name,
          partitions: entries.map(({ partition }) => ({
            partitionIndex: partition,
          })),
        })),
      }, options);
      return [{
        group,
        errorCode: response.errorCode,
        value: response.topics.flatMap(({ name, partitions }) =>
          partitions.map(({ partitionIndex, errorCode }) => ({
            topic: name,
            partition: partitionIndex,
            error: errorOfCode(errorCode),
          }))
        ),
      }];
    },
  });
  if (error !== null) throw error;
  return value!;
}
