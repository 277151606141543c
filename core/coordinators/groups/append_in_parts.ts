// Appends any number of tombstones, split into batches that the topic accepts.
// Tombstones are independent, so a partial append does no harm.

import { utf8Size } from "../../platform/wire/writer.ts";
import type { CoordinatorRecord } from "./coordinator_record.ts";
import type { GroupShard } from "./group_content.ts";

/** Far below the `max.message.bytes` of any cluster that works. */
const PART_BYTES = 64 * 1024;
/** A tombstone without its names, rounded up. */
const RECORD_BYTES = 32;

/**
 * Appends and applies records, in order.
 *
 * @throws {KafkaError} As `Shard.append`; records that were already appended stay.
 */
export function appendInParts(
  shard: GroupShard,
  records: readonly CoordinatorRecord[],
): void {
  let from = 0;
  let sizeBytes = 0;
  for (const [index, record] of records.entries()) {
    const ownBytes = sizeOf(record);
    if (index > from && sizeBytes + ownBytes > PART_BYTES) {
      shard.append(records.slice(from, index));
      from = index;
      sizeBytes = 0;
    }
    sizeBytes += ownBytes;
  }
  shard.append(from === 0 ? records : records.slice(from));
}

function sizeOf({ key }: CoordinatorRecord): number {
  const group = "group" in key ? key.group : key.groupId;
  const topic = "topic" in key ? key.topic : "";
  return RECORD_BYTES + utf8Size(group) + utf8Size(topic);
}
