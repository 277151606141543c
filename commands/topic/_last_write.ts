// When topics were last written, by the newest timestamp of their records.

import type { Admin } from "../../core/client/admin.ts";
import { OffsetAt } from "../../core/client/list_offsets.ts";

export interface LastWrite {
  /** `null` if the topic has no record with a timestamp, or with an error. */
  readonly lastWriteMs: number | null;
  readonly error: Error | null;
}

/** By topic. One partition that fails makes its topic's time unknown. */
export async function lastWrites(
  admin: Admin,
  names: readonly string[],
): Promise<Map<string, LastWrite>> {
  const topics = await admin.describeTopics(names);
  const results = Map.groupBy(
    await admin.listOffsets(
      topics.flatMap(({ partitions }) => partitions).map((
        { topic, partition },
      ) => ({ topic, partition, timestampMs: OffsetAt.maxTimestamp })),
    ),
    ({ topic }) => topic,
  );
  return new Map(topics.map((topic) => {
    const own = results.get(topic.name) ?? [];
    const error = topic.error ?? own.find(({ error }) =>
      error !== null
    )?.error ?? null;
    const newestMs = own.reduce(
      (ms, { value }) => Math.max(ms, value?.timestampMs ?? -1),
      -1,
    );
    return [topic.name, {
      lastWriteMs: error !== null || newestMs < 0 ? null : newestMs,
      error,
    }];
  }));
}
