// The committed offsets of deleted topics, from the topic's deletion until their
// tombstones are written. No request sees them.
//
// Two markers in the partition of `__consumer_offsets` enclose that time:
//
//   begin   the topic's offsets before this record belong to a deleted topic; those
//           after it belong to a new topic with the same name
//   end     they are saved for an undelete, and their tombstones are written
//
// A marker is the tombstone of an offset that cannot exist, because its partition is
// negative. Other readers of the log have nothing to delete, and compaction removes it.

import type { CoordinatorRecord, RecordOf } from "./coordinator_record.ts";
import type { OffsetsByGroup } from "./group_offsets.ts";

type OffsetKey = RecordOf<"offsetCommit">["key"];

const MARKER_PREFIX = "__kq_deleted_topic";
const BEGIN = -1;
const END = -2;

/** One shard's offsets of one deleted topic. Immutable. */
export interface DeletedOffsets {
  /** The group id in its markers. */
  readonly markerId: string;
  readonly topic: string;
  /** `ZERO_UUID` if the broker does not know which topic had the name. */
  readonly topicId: string;
  readonly committed: OffsetsByGroup;
  /** Offsets of transactions that were open. */
  readonly pending: readonly OffsetKey[];
}

/** @param logEndOffset Makes the key unique, so that compaction keeps every marker. */
export function beginMarker(
  topic: string,
  topicId: string,
  logEndOffset: number,
): CoordinatorRecord {
  const group = `${MARKER_PREFIX}:${topicId}:${logEndOffset}:${topic}`;
  const key = { group, topic, partition: BEGIN };
  return { kind: "offsetCommit", key, value: null };
}

export function endMarker(
  { markerId: group, topic }: DeletedOffsets,
): CoordinatorRecord {
  const key = { group, topic, partition: END };
  return { kind: "offsetCommit", key, value: null };
}

/** @returns `null` if the key of a tombstone is not that of a marker. */
export function parseMarker(
  { group, partition }: OffsetKey,
): { readonly isBegin: boolean; readonly topicId: string } | null {
  if (partition !== BEGIN && partition !== END) return null;
  const [prefix, topicId] = group.split(":");
  if (prefix !== MARKER_PREFIX || topicId === undefined) return null;
  return { isBegin: partition === BEGIN, topicId };
}
