// Finds which offsets of a range hold records. Compaction and transaction markers leave gaps.

import type { Admin } from "../../client/admin.ts";
import { Cluster } from "../../client/cluster.ts";
import { Consumer } from "../../client/consumer.ts";
import { readConsumerSettings } from "../../client/consumer/consumer_settings.ts";
import { partitionKey } from "../../client/metadata.ts";
import { RangeReader } from "../../client/range_reader.ts";
import { deniedTopics } from "../access/permissions.ts";
import type { OffsetRange } from "./topic_readers.ts";

const RECORDS_MAX = 200_000;
const READ_BYTES_MAX = 32 * 1024 * 1024;
const FETCH_BYTES_MAX = 4 * 1024 * 1024;
const READ_MAX_MS = 2000;

/**
 * Adds `offsets` to the ranges that the user may read, and that a short read covers. It never fails.
 */
export async function withRecordOffsets<T extends OffsetRange>(
  admin: Admin,
  ranges: readonly T[],
): Promise<T[]> {
  const single = [...Map.groupBy(ranges, partitionKey).values()].filter((
    { length },
  ) => length === 1).flat();
  const found = await readOffsets(
    admin,
    single.filter(({ start, end }) => end > start),
  ).catch(() => null);
  return ranges.map((range) => ({
    ...range,
    offsets: range.end <= range.start ? [] : found?.get(partitionKey(range)),
  }));
}

/** By `partitionKey`, for the ranges that were read to their end. */
async function readOffsets(
  admin: Admin,
  ranges: readonly OffsetRange[],
): Promise<Map<string, number[]>> {
  const denied = await deniedTopics(
    admin,
    "Read",
    ranges.map(({ topic }) => topic),
  );
  const readable = ranges.filter(({ topic }) => !denied.has(topic));
  const found = new Map(
    readable.map((range) => [partitionKey(range), [] as number[]]),
  );
  if (found.size === 0) return found;
  const { host, settings } = admin.cluster;
  const consumer = new Consumer(
    new Cluster(host, settings),
    readConsumerSettings({
      "bootstrap.servers": "unused:9092",
      "allow.auto.create.topics": "false",
      "fetch.max.bytes": `${FETCH_BYTES_MAX}`,
    }),
  );
  try {
    const reader = new RangeReader(
      consumer,
      readable.map(({ topic, partition, start, end }) => ({
        topic,
        partition,
        from: start,
        to: end,
      })),
      {
        deadlineMs: host.clock.monotonicMs() +
          Math.min(READ_MAX_MS, settings.apiTimeoutMs / 8),
      },
    );
    let count = 0;
    let sizeBytes = 0;
    while (
      !reader.isDone && count < RECORDS_MAX && sizeBytes < READ_BYTES_MAX
    ) {
      for (const chunk of await reader.poll()) {
        const offsets = found.get(partitionKey(chunk))!;
        count += chunk.records.length;
        for (const { offset, key, value } of chunk.records) {
          offsets.push(offset);
          sizeBytes += (key?.length ?? 0) + (value?.length ?? 0);
        }
      }
    }
    for (const place of [...reader.open, ...reader.missing]) {
      found.delete(partitionKey(place));
    }
    return found;
  } finally {
    consumer.close();
  }
}
