// `kq topic purge --all` on full disks. A leader's last records are not replicated then, and brokers
// delete only below the high watermark. So a first deletion frees the followers' disks, the followers
// replicate those records, and a second deletion frees the leader's disk.

import type { Admin } from "../../core/client/admin.ts";
import type { RecordsToDelete } from "../../core/client/admin/partitions.ts";
import {
  partitionKey,
  type TopicPartition,
} from "../../core/client/metadata.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { nameList } from "../../core/tools/cli/item_errors.ts";
import {
  deletableBounds,
  type PartitionPurge,
} from "../../core/tools/topics/purge_offsets.ts";

const REPLICATION_WAIT_MS = 30_000;

/** The partitions whose leader is full and has unreplicated records, each up to its log end offset. */
export function unreplicatedEnds(
  purges: readonly PartitionPurge[],
): RecordsToDelete[] {
  return purges
    .filter((each) => each.isDiskFull && each.logEndOffset > each.highWatermark)
    .map(({ topic, partition, logEndOffset }) => ({
      topic,
      partition,
      beforeOffset: logEndOffset,
    }));
}

/** Replaces the items of the partitions that `updates` has. */
export function withUpdates<T extends TopicPartition>(
  items: readonly T[],
  updates: readonly T[],
): T[] {
  const byKey = new Map(updates.map((each) => [partitionKey(each), each]));
  return items.map((each) => byKey.get(partitionKey(each)) ?? each);
}

/** Deletes each partition's records as soon as they are replicated. @returns The deletions that succeeded in time. */
export async function purgeWhenReplicated(
  context: CommandContext,
  admin: Admin,
  ends: readonly RecordsToDelete[],
): Promise<RecordsToDelete[]> {
  const deadlineMs = admin.cluster.deadline(REPLICATION_WAIT_MS);
  const waiting = new Set(ends);
  for (let attempt = 1; waiting.size > 0; attempt++) {
    if (!await admin.cluster.pause(attempt, deadlineMs)) break;
    const bounds = await deletableBounds(admin, [...waiting]);
    const ready = [...waiting].filter((each) =>
      (bounds.get(partitionKey(each))!.end ?? -1) >= each.beforeOffset
    );
    if (ready.length === 0) continue;
    for (
      const [index, { error }] of (await admin.deleteRecords(ready)).entries()
    ) {
      if (error === null) waiting.delete(ready[index]);
    }
  }
  if (waiting.size > 0) {
    const names = nameList(
      [...waiting].map(({ topic, partition }) => `${topic}:${partition}`),
    );
    context.note(
      `warning: the last records of ${names} are not replicated, so they stay and may keep a disk full; repeat the purge when a follower is in sync`,
    );
  }
  return ends.filter((each) => !waiting.has(each));
}
