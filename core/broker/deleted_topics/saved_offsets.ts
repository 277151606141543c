// The format of the committed offsets of deleted topics. They are stored in parts, each
// in a znode below the topic's tombstone.

import { crc32c } from "../../platform/base/crc32c.ts";
import { toInt64 } from "../../platform/base/int64.ts";
import { KIB } from "../../platform/base/units.ts";
import type { CoordinatorRecord } from "../../coordinators/groups/coordinator_record.ts";
import type { DeletedOffsets } from "../../coordinators/groups/deleted_offsets.ts";
import type { ShardState } from "../../coordinators/groups/shard_state.ts";
import { ZERO_UUID } from "../../replication/metadata/uuid.ts";
import { encodeJson } from "../../replication/metadata/znode_layout.ts";

const PART_BYTES = 64 * KIB;

type OffsetRow = readonly [
  group: string,
  partition: number,
  offset: string,
  leaderEpoch: number,
  metadata: string,
];

/** Offsets of one topic in one partition of `__consumer_offsets`: one znode. */
export interface OffsetsPart {
  readonly topic: string;
  readonly shard: number;
  readonly rows: readonly OffsetRow[];
}

/** Splits the offsets of a deleted topic into parts. */
export function* partsOf(
  shard: number,
  { topic, committed }: DeletedOffsets,
): Generator<OffsetsPart> {
  let rows: OffsetRow[] = [];
  let sizeBytes = 0;
  for (const [group, partitions] of committed) {
    for (const [index, { offset, leaderEpoch, metadata }] of partitions) {
      rows.push([group, index, `${offset}`, leaderEpoch, metadata]);
      sizeBytes += 50 + topic.length + group.length + metadata.length;
      if (sizeBytes <= PART_BYTES) continue;
      yield { topic, shard, rows };
      [rows, sizeBytes] = [[], 0];
    }
  }
  if (rows.length > 0) yield { topic, shard, rows };
}

/** The start of the names of a shard's parts. */
export function partPrefix(shard: number): string {
  return `offsets-${shard}-`;
}

/**
 * A retry gives a part the same name, so it is not stored twice. The checksum
 * distinguishes parts if a reloaded shard splits its offsets differently.
 */
export function encodePart(
  part: OffsetsPart,
  index: number,
): { readonly name: string; readonly data: Uint8Array } {
  const data = encodeJson({ version: 1, ...part });
  return { name: `${partPrefix(part.shard)}${index}-${crc32c(data)}`, data };
}

/** The commits that restore saved offsets, except where a group has committed since. */
export function restoringCommits(
  { offsets }: ShardState,
  topic: string,
  rows: readonly OffsetRow[],
  nowMs: number,
): CoordinatorRecord[] {
  return rows.filter(([group, partition]) =>
    offsets.get(group, topic, partition) === undefined
  ).map(([group, partition, offset, leaderEpoch, metadata]) => ({
    kind: "offsetCommit",
    key: { group, topic, partition },
    value: {
      offset: toInt64(BigInt(offset)),
      leaderEpoch,
      metadata,
      commitTimestamp: nowMs,
      expireTimestamp: -1,
      topicId: ZERO_UUID,
    },
  }));
}
