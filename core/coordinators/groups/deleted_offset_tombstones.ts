// Decides the tombstones for the offsets of a deleted topic, a few at a time.
//
// Offsets that were pending in open transactions get tombstones too. A group with no
// members or offsets left is also deleted.
//
// Source: observed on Kafka 3.9.

import type { CoordinatorRecord } from "./coordinator_record.ts";
import { offsetTombstone } from "./delete_offsets.ts";
import { type DeletedOffsets, endMarker } from "./deleted_offsets.ts";
import type { ShardState } from "./shard_state.ts";

export const OFFSETS_PER_STEP = 200;

/**
 * Each step is decided on the current state: append it before anything else runs.
 *
 * The last step has the end marker, unless an open transaction has committed one of the
 * same partitions for a recreated topic. A tombstone would delete that offset, and
 * without one the old offset would stay in the log if the transaction aborts. The
 * caller then tries again later.
 */
export function* tombstoneSteps(
  state: ShardState,
  deleted: DeletedOffsets,
): Generator<CoordinatorRecord[]> {
  const { topic } = deleted;
  let records: CoordinatorRecord[] = [];
  let count = 0;
  let isComplete = true;
  for (const [groupId, partitions] of partitionsByGroup(deleted)) {
    for (const partition of partitions) {
      if (count++ === OFFSETS_PER_STEP) {
        yield records;
        [records, count] = [[], 1];
      }
      // A commit for the recreated topic has replaced the old record.
      if (state.offsets.get(groupId, topic, partition) !== undefined) continue;
      if (state.pending.has(groupId, topic, partition)) isComplete = false;
      else records.push(offsetTombstone(groupId, topic, partition));
    }
    const group = state.groups.get(groupId);
    const isUnused = group?.isEmpty === true && group.type !== "share" &&
      state.offsets.of(groupId).size === 0 && !state.pending.hasGroup(groupId);
    if (isUnused) records.push(...group.tombstones());
  }
  if (isComplete) records.push(endMarker(deleted));
  yield records;
}

/** The committed and the pending partitions; each group appears once. */
function* partitionsByGroup(
  { committed, pending }: DeletedOffsets,
): Generator<[groupId: string, partitions: Iterable<number>]> {
  const open = Map.groupBy(pending, ({ group }) => group);
  const openIn = (groupId: string): number[] =>
    open.get(groupId)?.map(({ partition }) => partition) ?? [];
  for (const [groupId, offsets] of committed) {
    yield [groupId, new Set([...offsets.keys(), ...openIn(groupId)])];
  }
  for (const groupId of open.keys()) {
    if (!committed.has(groupId)) yield [groupId, openIn(groupId)];
  }
}
