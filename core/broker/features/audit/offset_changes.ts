// Audited changes to the offsets of groups: resets and deletions, but not ordinary commits.

import {
  alterShareGroupOffsetsRequest,
  alterShareGroupOffsetsResponse,
} from "../../../platform/wire/kafka/messages/alter_share_group_offsets.ts";
import {
  deleteGroupsRequest,
  deleteGroupsResponse,
} from "../../../platform/wire/kafka/messages/delete_groups.ts";
import {
  deleteShareGroupOffsetsRequest,
  deleteShareGroupOffsetsResponse,
} from "../../../platform/wire/kafka/messages/delete_share_group_offsets.ts";
import {
  offsetCommitRequest,
  offsetCommitResponse,
} from "../../../platform/wire/kafka/messages/offset_commit.ts";
import {
  offsetDeleteRequest,
  offsetDeleteResponse,
} from "../../../platform/wire/kafka/messages/offset_delete.ts";
import { fetchOffsets } from "../../../coordinators/groups/commit_offsets.ts";
import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type { Broker } from "../../api/broker.ts";
import type { RequestContext } from "../../api/context.ts";
import { GroupProgress } from "../../progress/group_progress.ts";
import { ofGroup, resources } from "./attempted_changes.ts";
import { auditRow, type Change, valuesOf } from "./change.ts";
import { movesBack, type Offsets, OutsideCommits } from "./outside_commits.ts";

interface Topic<P> {
  readonly name: string;
  readonly partitions: readonly (P & { readonly partitionIndex: number })[];
}

type Results = readonly Topic<{ errorCode: number }>[];

/** By `topic:partition`; empty if this broker does not have the group's offsets. */
function committedOffsets(
  { groups }: Broker,
  groupId: string,
  topics: readonly Topic<unknown>[] | null,
): Offsets {
  try {
    const found = fetchOffsets(groups.shardOf(groupId).state, {
      groupId,
      by: { memberId: null, memberEpoch: -1 },
      topics: topics &&
        topics.map(({ name, partitions }) => ({
          name,
          partitionIndexes: partitions.map((each) => each.partitionIndex),
        })),
      requireStable: false,
    });
    return new Map(
      [...found].flatMap(([name, partitions]) =>
        partitions.flatMap(({ partition, committed }) =>
          committed ? [[`${name}:${partition}`, committed.offset] as const] : []
        )
      ),
    );
  } catch (error) {
    if (error instanceof KafkaError) return new Map();
    throw error;
  }
}

function byPartition<P, T>(
  topics: readonly Topic<P>[],
  valueOf: (partition: P) => T,
): Map<string, T> {
  return new Map(
    topics.flatMap(({ name, partitions }) =>
      partitions.map((
        each,
      ) => [`${name}:${each.partitionIndex}`, valueOf(each)])
    ),
  );
}

/** One change for each result. */
function* offsetChanges(
  groupId: string,
  results: readonly Topic<{ errorCode: number }>[],
  before?: Offsets,
  after?: Offsets,
): Iterable<Change> {
  const codes = byPartition(results, ({ errorCode }) => errorCode);
  for (
    const [errorCode, keys] of Map.groupBy(
      codes.keys(),
      (key) => codes.get(key),
    )
  ) {
    const values = (offsets?: Offsets) =>
      offsets && valuesOf(keys.map((key) => [key, offsets.get(key)]));
    yield {
      resource: groupId,
      before: values(before),
      after: values(after),
      errorCode,
    };
  }
}

/** The offsets whose commit has succeeded. */
function accepted(
  offsets: Offsets,
  results: readonly Topic<{ errorCode: number }>[],
): [string, number | bigint][] {
  const codes = byPartition(results, ({ errorCode }) => errorCode);
  return [...offsets].filter(([key]) => codes.get(key) === ErrorCode.NONE);
}

/** A mirror's commits are no resets, unless they move a group back. */
function asCopies(changes: Iterable<Change>): Change[] {
  return Array.from(
    changes,
    (each) => ({ ...each, action: "offsets.copy", isRoutine: true }),
  );
}

/** A coordinator also returns these if it has appended a change, and could not replicate it. */
const AFTER_APPEND: readonly (number | undefined)[] = [
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.NOT_COORDINATOR,
];

function coordinates({ groups }: Broker, groupId: string): boolean {
  try {
    groups.shardOf(groupId);
    return true;
  } catch (error) {
    if (error instanceof KafkaError) return false;
    throw error;
  }
}

/** Those errors leave the outcome unknown, if this broker coordinated the group when the request came. */
function mayHaveTakenEffect(
  request: unknown,
  { broker }: RequestContext,
): (change: Change) => boolean {
  const { groupId, groupsNames = [groupId!] } = request as {
    readonly groupId?: string;
    readonly groupsNames?: readonly string[];
  };
  const own = new Set(groupsNames.filter((id) => coordinates(broker, id)));
  return ({ resource, errorCode }) =>
    own.has(resource) && AFTER_APPEND.includes(errorCode);
}

const ROWS = [
  auditRow(
    "offsets.reset",
    [offsetCommitRequest, offsetCommitResponse],
    ofGroup,
    ({ groupId, topics, isRoutine }, context) => {
      const before = committedOffsets(context.broker, groupId, topics);
      const after = byPartition(
        topics,
        ({ committedOffset }) => committedOffset,
      );
      const earlier = new OutsideCommits(groupId, isRoutine, context);
      const progress = context.broker.features.get(GroupProgress);
      const commits = topics.flatMap(({ name: topic, partitions }) =>
        partitions.map(({ partitionIndex: partition, committedOffset }) => ({
          topic,
          partition,
          before: Number(before.get(`${topic}:${partition}`) ?? -1),
          after: Number(committedOffset),
        }))
      );
      if (earlier.continues(before, after)) {
        earlier.add(after);
        return (response) => {
          const results = response.topics as Results;
          if (!isRoutine && accepted(after, results).length === after.size) {
            progress.noteContinuedCommit(groupId, commits, context);
          }
          return [];
        };
      }
      return async (response) => {
        const results = response.topics as Results;
        const done = accepted(after, results);
        earlier.add(done);
        const changes = offsetChanges(groupId, results, before, after);
        if (isRoutine && !movesBack(before, after)) return asCopies(changes);
        const isConsumer = done.length === after.size &&
          await progress.isConsumerCommit(groupId, commits, context);
        return isConsumer ? [] : changes;
      };
    },
    // An empty group accepts such a commit with any member id.
    ({ generationIdOrMemberEpoch }) => generationIdOrMemberEpoch < 0,
  ),
  auditRow(
    "offsets.delete",
    [offsetDeleteRequest, offsetDeleteResponse],
    ofGroup,
    ({ groupId, topics }, { broker }) => {
      const before = committedOffsets(broker, groupId, topics);
      return ({ errorCode, topics }) =>
        errorCode
          ? [{ resource: groupId, errorCode }]
          : offsetChanges(groupId, topics, before);
    },
  ),
  auditRow(
    "group.delete",
    [deleteGroupsRequest, deleteGroupsResponse],
    ({ groupsNames }) => resources(groupsNames),
    ({ groupsNames }, { broker, authorizer }) => {
      const before = new Map(
        [...new Set(groupsNames)].filter((id) =>
          authorizer.sees("Delete", "Group", id)
        ).map((id) => [id, committedOffsets(broker, id, null)]),
      );
      return ({ results }) =>
        results.map(({ groupId, errorCode }) => ({
          resource: groupId,
          before: valuesOf(before.get(groupId) ?? []),
          errorCode,
        }));
    },
  ),
  auditRow(
    "offsets.reset",
    [alterShareGroupOffsetsRequest, alterShareGroupOffsetsResponse],
    ofGroup,
    ({ groupId, topics, isRoutine }, context) => ({ errorCode, responses }) => {
      if (errorCode) return [{ resource: groupId, errorCode }];
      const named = <T extends { topicName: string }>(topic: T) => ({
        ...topic,
        name: topic.topicName,
      });
      const results = responses.map(named);
      const after = byPartition(topics.map(named), (each) => each.startOffset);
      const changes = offsetChanges(groupId, results, undefined, after);
      if (!isRoutine) return changes;
      // The start offsets are kept on other brokers, so the mirror's last copy stands for them.
      const earlier = new OutsideCommits(groupId, isRoutine, context);
      const isProgress = earlier.continues(earlier.offsets, after);
      const isReset = movesBack(earlier.offsets, after);
      earlier.add(accepted(after, results));
      return isProgress ? [] : isReset ? changes : asCopies(changes);
    },
  ),
  auditRow(
    "offsets.delete",
    [deleteShareGroupOffsetsRequest, deleteShareGroupOffsetsResponse],
    ofGroup,
    ({ groupId }) => ({ errorCode, responses }) =>
      errorCode
        ? [{ resource: groupId, errorCode }]
        : responses.map(({ topicName, errorCode }) => ({
          resource: groupId,
          before: { topic: topicName },
          errorCode,
        })),
  ),
];

export const OFFSET_ROWS = ROWS.map((row) => ({ ...row, mayHaveTakenEffect }));
