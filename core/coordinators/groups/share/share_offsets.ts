// Creates, resets and deletes a share group's state in the share coordinator, and keeps
// the group's record of it in step. Each change is durable in the group before the share
// coordinator sees it, and a group has one change in progress at a time.
//
// Source: KIP-932.

import type { Initialization } from "../../share/coordinator/state_decisions.ts";
import {
  NO_START_OFFSET,
  RESTORED_STATE_EPOCH,
  type SharePartitionKey,
} from "../../share/state_batch.ts";
import { KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type { TopicsView } from "../consumer/topics_view.ts";
import type { CoordinatorRecord } from "../coordinator_record.ts";
import type { GroupShard } from "../group_content.ts";
import type { ShareGroup } from "./share_group.ts";
import {
  beginDeleting,
  beginInitializing,
  finishInitializing,
  forgetTopics,
  type NamedPartition,
  partitionsOf,
} from "./state_partitions.ts";

/** The group coordinator's requests to share coordinators. They reject with `KafkaError`. */
export interface ShareStateAdmin {
  initialize(
    key: SharePartitionKey,
    initialization: Initialization,
  ): Promise<unknown>;
  delete(key: SharePartitionKey): Promise<unknown>;
}

export interface PartitionStart extends NamedPartition {
  /** -1 leaves it to `share.auto.offset.reset`. */
  readonly startOffset: number;
}

/** A group, with what is needed to change its state. */
export interface GroupInShard {
  readonly shard: GroupShard;
  readonly group: ShareGroup;
  readonly admin: ShareStateAdmin;
  readonly view: TopicsView;
}

/**
 * Gives partitions a new, empty state. Returns the error of each; `null` for success.
 *
 * @throws {KafkaError} If the group's records cannot be stored.
 */
export async function initializeState(
  { shard, group, admin }: GroupInShard,
  starts: readonly PartitionStart[],
): Promise<(KafkaError | null)[]> {
  // The new epoch fences leaders that have read an earlier state.
  const stateEpoch = group.groupEpoch + 1;
  await store(shard, [group.nextEpoch(), beginInitializing(group, starts)]);
  const errors = await Promise.all(
    starts.map(({ topicId, partition, startOffset }) =>
      errorOf(
        admin.initialize({ groupId: group.groupId, topicId, partition }, {
          stateEpoch,
          startOffset,
        }),
      )
    ),
  );
  await store(shard, [
    finishInitializing(
      group,
      starts.filter((_, index) => errors[index] === null),
    ),
  ]);
  return errors;
}

/**
 * Recreates state that the share coordinator has lost, as after a power failure or an
 * unclean election. Without it, the partition could never be fetched from again.
 */
export async function restoreLostState(
  { group, admin, view }: GroupInShard,
): Promise<void> {
  const partitions = partitionsOf(group.statePartitions.initializedTopics)
    .filter(({ topicId }) => view.topicsById.has(topicId));
  await Promise.all(
    partitions.map(({ topicId, partition }) =>
      errorOf(
        admin.initialize({ groupId: group.groupId, topicId, partition }, {
          stateEpoch: RESTORED_STATE_EPOCH,
          startOffset: NO_START_OFFSET,
        }),
      )
    ),
  );
}

/**
 * Deletes the state of topics. Returns the errors by topic id.
 *
 * @param topics Names by topic id.
 * @throws {KafkaError} If the group's records cannot be stored.
 */
export async function deleteState(
  { shard, group, admin, view }: GroupInShard,
  topics: ReadonlyMap<string, string>,
): Promise<Map<string, KafkaError>> {
  const errors = new Map<string, KafkaError>();
  if (topics.size === 0) return errors;
  await store(shard, [beginDeleting(group, topics)]);
  // The share coordinator itself deletes the state of deleted topics.
  await Promise.all(
    [...topics.keys()].flatMap((topicId) =>
      (view.topicsById.get(topicId)?.partitions ?? []).map(
        async (_, partition) => {
          const error = await errorOf(
            admin.delete({ groupId: group.groupId, topicId, partition }),
          );
          if (error !== null) errors.set(topicId, error);
        },
      )
    ),
  );
  await store(shard, [
    forgetTopics(
      group,
      new Set([...topics.keys()].filter((topicId) => !errors.has(topicId))),
    ),
  ]);
  return errors;
}

/**
 * Runs a change on a group that has no members, and lets none join meanwhile.
 *
 * @throws {KafkaError} NON_EMPTY_GROUP; COORDINATOR_LOAD_IN_PROGRESS during another change.
 */
export async function whileEmpty<T>(
  group: ShareGroup,
  change: () => Promise<T>,
): Promise<T> {
  if (!group.isEmpty) {
    throw new KafkaError(
      "NON_EMPTY_GROUP",
      `Share group ${group.groupId} has active members; stop them first.`,
    );
  }
  checkNotBeingAltered(group);
  group.isBeingAltered = true;
  try {
    await group.initializing;
    return await change();
  } finally {
    group.isBeingAltered = false;
  }
}

/** @throws {KafkaError} COORDINATOR_LOAD_IN_PROGRESS, which clients retry. */
export function checkNotBeingAltered(
  { groupId, isBeingAltered }: ShareGroup,
): void {
  if (isBeingAltered) {
    throw new KafkaError(
      "COORDINATOR_LOAD_IN_PROGRESS",
      `The offsets of share group ${groupId} are being changed.`,
    );
  }
}

/** Appends records, and resolves when they are durable. */
export async function store(
  shard: GroupShard,
  records: readonly CoordinatorRecord[],
): Promise<void> {
  await shard.run(() => ({ records, response: null }));
}

function errorOf(request: Promise<unknown>): Promise<KafkaError | null> {
  return request.then(() => null, (error) => {
    if (error instanceof KafkaError) return error;
    throw error;
  });
}
