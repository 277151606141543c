// Moves committed offsets out of a log's lost tail. New records take those offsets, so a group
// would skip them.
//
// Some programs keep their own positions as the offsets of a topic that never has a record. So
// beside an empty log, an offset moves only if its leader epoch shows that a record was read.

import type { JobTurn } from "../../platform/host/turns.ts";
import { appendInParts } from "./append_in_parts.ts";
import type { CoordinatorRecord } from "./coordinator_record.ts";
import type { GroupShard } from "./group_content.ts";
import type { CommittedOffset } from "./group_offsets.ts";
import { ZERO_UUID } from "./offset_record.ts";

/** Where a log ended after its recovery. */
export interface RecoveredEnd {
  readonly endOffset: number;
  /** When it got its leader, in milliseconds since 1970. */
  readonly sinceMs: number;
  /** The leader epoch that began there; -1 if it is unknown. */
  readonly leaderEpoch: number;
}

interface BeyondEnd<End> {
  readonly end: End;
  readonly groupId: string;
  /** What the group had committed. */
  readonly offset: number;
  readonly isRewound: boolean;
}

/** A consumer that has outlived the recovery may commit its old position once more. */
function isInLostTail(
  { offset, leaderEpoch, commitTimestampMs }: Pick<
    CommittedOffset,
    "offset" | "leaderEpoch" | "commitTimestampMs"
  >,
  end: RecoveredEnd,
): boolean {
  return offset > end.endOffset &&
    (commitTimestampMs < end.sinceMs ||
      leaderEpoch >= 0 && leaderEpoch < end.leaderEpoch);
}

/**
 * Resolves when the new offsets are durable.
 *
 * @returns `isDone` is false while an open transaction may still commit an offset in a lost tail.
 * @throws {KafkaError} As `Shard.run`.
 */
export async function rewindOffsets<End extends RecoveredEnd>(
  shard: GroupShard,
  endOf: (topic: string, partition: number) => End | undefined,
  turn: JobTurn,
): Promise<{ readonly found: BeyondEnd<End>[]; readonly isDone: boolean }> {
  shard.assertActive();
  const { offsets, pending } = shard.state;
  const isDone = ![...pending.all()].some(({ key, value }) => {
    const end = endOf(key.topic, key.partition);
    const commitTimestampMs = value.commitTimestamp;
    return end && isInLostTail({ ...value, commitTimestampMs }, end);
  });
  const found: BeyondEnd<End>[] = [];
  for (const groupId of offsets.groupIds()) {
    const records: CoordinatorRecord[] = [];
    for (const [topic, partitions] of offsets.of(groupId)) {
      for (const [partition, committed] of partitions) {
        const end = endOf(topic, partition);
        if (end === undefined || !isInLostTail(committed, end)) continue;
        const offset = Math.min(
          Number(committed.offset),
          Number.MAX_SAFE_INTEGER,
        );
        const isRewound = end.endOffset > 0 || committed.leaderEpoch >= 0;
        found.push({ end, groupId, offset, isRewound });
        if (!isRewound) continue;
        records.push({
          kind: "offsetCommit",
          key: { group: groupId, topic, partition },
          value: {
            offset: end.endOffset,
            leaderEpoch: -1,
            metadata: committed.metadata,
            commitTimestamp: committed.commitTimestampMs,
            expireTimestamp: committed.expireTimestampMs,
            topicId: ZERO_UUID,
          },
        });
      }
    }
    appendInParts(shard, records);
    if (turn.isOver()) await turn.next();
  }
  return await shard.run(() => ({
    records: [],
    response: { found, isDone },
  }));
}
