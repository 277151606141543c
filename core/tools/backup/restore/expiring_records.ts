// Checks whether a topic's retention would delete restored records at once.

import { splitBatches } from "../../../client/batches/batch_views.ts";
import { mapConcurrently } from "../../../platform/base/concurrency.ts";
import { MIB } from "../../../platform/base/units.ts";
import {
  batchMaxTimestampMs,
  batchRecordCount,
} from "../../../platform/record/batch_header.ts";
import { formatMoment } from "../../cli/expressions/time_expression.ts";
import type { Harm } from "../../cli/harm.ts";
import type { Job } from "../../transfer/retries.ts";
import type {
  Settings,
  SnapshotPartition,
  SnapshotTopic,
} from "../snapshot.ts";

/** In a smaller partition, one entry of the index can span many segments, so its first batch is read. */
const QUIET_BYTES_MAX = 16 * MIB;
const READS_AT_ONCE = 8;

export interface TopicToCheck {
  readonly name: string;
  readonly source: SnapshotTopic;
  /** The topic's own settings after the restore. */
  readonly settings: Settings;
}

/** Warns of each topic whose oldest records are past its retention. */
export async function expiryHarms(
  job: Job,
  topics: readonly TopicToCheck[],
): Promise<Harm[]> {
  const limited = topics.flatMap(({ name, source, settings: own }) => {
    const settings = { ...source.defaults, ...own };
    const retentionMs = Number(settings["retention.ms"] ?? -1);
    if (retentionMs < 0 || settings["cleanup.policy"] === "compact") return [];
    const limitMs = job.clock.wallMs() - retentionMs;
    return [{ name, source, retentionMs, limitMs, isFound: false }];
  });
  const partitions = limited.flatMap((topic) =>
    topic.source.partitions.map((partition) => ({ topic, partition }))
  );
  const heads = (await mapConcurrently(
    partitions,
    READS_AT_ONCE,
    async ({ topic, partition }) => {
      if (topic.isFound) return [];
      // Records without a timestamp (-1) expire by the time of the restore.
      const offset = Math.max(await partition.seek(0), partition.startOffset);
      if (await partition.seek(topic.limitMs) > offset) topic.isFound = true;
      if (topic.isFound || partition.sizeBytes > QUIET_BYTES_MAX) return [];
      const head = await partition.cutAfter?.(offset) ?? partition;
      return [{ topic, head, offset }];
    },
  )).flat().filter(({ topic }) => !topic.isFound);
  // The first records of all partitions are mostly neighbors in one pack.
  for (const { head } of heads) await head.announce?.();
  await mapConcurrently(heads, READS_AT_ONCE, async (each) => {
    const { topic, head, offset } = each;
    if (topic.isFound) return;
    const timestampMs = await firstTimestampMs(head, offset);
    if (timestampMs >= 0 && timestampMs < topic.limitMs) topic.isFound = true;
  });
  const expiring = limited.filter(({ isFound }) => isFound);
  for (const { name, retentionMs, limitMs } of expiring) {
    job.note(
      `warning: ${name} has records from before ${formatMoment(limitMs)}, ` +
        `which retention.ms=${retentionMs} will delete: to keep them, ` +
        "restore with --config retention.ms=-1",
    );
  }
  return expiring.length > 0 ? ["write records that expire at once"] : [];
}

/** The latest timestamp in the batch at an offset; -1 if there is none. */
async function firstTimestampMs(
  partition: SnapshotPartition,
  offset: number,
): Promise<number> {
  try {
    for await (const bytes of partition.read(offset)) {
      for (const batch of splitBatches(bytes)) {
        const timestampMs = Number(batchMaxTimestampMs(batch));
        // The batch of erased records has no timestamp.
        if (timestampMs >= 0 || batchRecordCount(batch) > 0) return timestampMs;
      }
    }
  } catch {
    // The restore reads the same object, and reports the error after it has restored what it can.
  }
  return -1;
}
