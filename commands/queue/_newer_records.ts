// Finds the records that are no longer the newest of their key. A redrive appends a record, so a
// loader's table or a compacted topic would go back to that record's old value.

import { Admin } from "../../core/client/admin.ts";
import type { Consumer } from "../../core/client/consumer.ts";
import {
  partitionKey,
  type TopicPartition,
} from "../../core/client/metadata.ts";
import { RangeReader } from "../../core/client/range_reader.ts";
import { decodeLatin1 } from "../../core/platform/base/bytes.ts";
import { boundsOf } from "../../core/tools/groups/groups.ts";
import { requireComplete } from "../../core/tools/records/incomplete_read.ts";

export interface KeyedRecord extends TopicPartition {
  readonly offset: number;
  readonly key: Uint8Array;
}

/** Reads each partition from its first given record to its end. @returns The offset of the newest record of each outdated one's key. */
export async function newerOffsets<T extends KeyedRecord>(
  consumer: Consumer,
  records: readonly T[],
  signal: AbortSignal,
): Promise<Map<T, number>> {
  const newer = new Map<T, number>();
  const byPartition = Map.groupBy(records, partitionKey);
  const bounds = await boundsOf(
    new Admin(consumer.cluster),
    Array.from(byPartition.values(), ([first]) => first),
  );
  for (const [name, own] of byPartition) {
    const [{ topic, partition }] = own;
    const { start, end, error } = bounds.get(name)!;
    if (start === null || end === null) throw error;
    const from = Math.max(Math.min(...own.map(({ offset }) => offset)), start);
    if (from >= end) continue;
    const newest = new Map(own.map(({ key }) => [decodeLatin1(key), -1]));
    const range = { topic, partition, from, to: end };
    const reader = new RangeReader(consumer, [range], { signal });
    while (!reader.isDone) {
      for (const chunk of await reader.poll()) {
        for (const { key, offset } of chunk.records) {
          const text = key && decodeLatin1(key);
          if (text !== null && newest.has(text)) newest.set(text, offset);
        }
      }
    }
    requireComplete(reader.missing);
    for (const record of own) {
      const offset = newest.get(decodeLatin1(record.key))!;
      if (offset > record.offset) newer.set(record, offset);
    }
  }
  return newer;
}
