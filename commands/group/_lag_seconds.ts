// Consumer lag in time: the age of the oldest record that a group has not read yet, and
// how fast the group is catching up.

import type { Host } from "../../core/platform/host/host.ts";
import { sleep } from "../../core/platform/host/host.ts";
import type { Admin } from "../../core/client/admin.ts";
import {
  configMap,
  type ConfigTexts,
} from "../../core/client/client_settings.ts";
import { createConsumer } from "../../core/client/consumer.ts";
import { partitionKey } from "../../core/client/metadata.ts";
import { KafkaError } from "../../core/platform/wire/kafka/errors.ts";
import { groupPositions } from "../../core/tools/admin/group_positions.ts";
import {
  boundsOf,
  type GroupLag,
  type PartitionLag,
} from "../../core/tools/admin/groups.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { RangeReader } from "../../core/client/range_reader.ts";

/** Each read has its own connections. With a thousand at once, many would miss their deadline. */
export const AGE_READS_MAX = 200;
/** The maximum wait for the records of all partitions. */
const FETCH_MS = 3000;
/** Only one record per partition is needed; brokers return at least a whole batch. */
const FETCH_BYTES = "1024";

/**
 * Ages of the first unread records, in milliseconds by `partitionKey`; those that
 * did not come in time, or have no timestamp, are left out.
 */
export async function unreadAges(
  context: CommandContext,
  config: ConfigTexts,
  partitions: readonly PartitionLag[],
): Promise<Map<string, number>> {
  const { host } = context;
  const ages = new Map<string, number>();
  const behind = partitions.filter(({ lag }) => lag !== null && lag > 0);
  if (behind.length === 0) return ages;
  const texts = new Map(configMap(config));
  texts.set("auto.offset.reset", "none");
  texts.set("max.partition.fetch.bytes", FETCH_BYTES);
  texts.set("fetch.max.wait.ms", "100");
  texts.delete("group.id");
  const consumer = createConsumer(host, texts);
  try {
    const ranges = behind.map((
      { topic, partition, committed, start, end },
    ) => ({
      topic,
      partition,
      from: Math.max(Number(committed), start ?? 0),
      to: end ?? Infinity,
    }));
    const reader = new RangeReader(consumer, ranges, {
      deadlineMs: host.clock.monotonicMs() + FETCH_MS,
    });
    const seen = new Set<string>();
    for await (const chunk of reader) {
      const key = partitionKey(chunk);
      if (seen.has(key)) continue;
      seen.add(key);
      reader.remove([chunk]);
      const { timestampMs } = chunk.records[0];
      if (timestampMs >= 0) {
        ages.set(key, Math.max(host.clock.wallMs() - timestampMs, 0));
      }
    }
    // A range that was read to its end without a record has only transaction markers.
    const missing = new Set(reader.missing.map(partitionKey));
    for (const key of ranges.map(partitionKey)) {
      if (!seen.has(key) && !missing.has(key)) ages.set(key, 0);
    }
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    // A user with only Describe permission on a topic still gets the lag in records.
    if (error.errorName !== "TOPIC_AUTHORIZATION_FAILED") {
      context.incomplete(`the lag in seconds is unknown: ${error.message}`);
    }
  } finally {
    consumer.close();
  }
  return ages;
}

/** Records per second, over a sample. */
export interface GroupRate {
  readonly consumedPerSecond: number;
  readonly producedPerSecond: number;
  /** The time until the lag reaches zero; `null` if it does not shrink. */
  readonly drainSeconds: number | null;
}

/** Samples the groups again after a delay, and compares. */
export async function groupRates(
  host: Host,
  admin: Admin,
  before: readonly GroupLag[],
  sampleMs: number,
): Promise<Map<string, GroupRate>> {
  const startMs = host.clock.monotonicMs();
  await sleep(host.clock, sampleMs);
  const places = before.flatMap(({ partitions }) => partitions);
  const [offsets, bounds] = await Promise.all([
    groupPositions(admin, before.map(({ group }) => group.group)),
    boundsOf(admin, [
      ...new Map(places.map((place) => [partitionKey(place), place])).values(),
    ]),
  ]);
  const seconds = (host.clock.monotonicMs() - startMs) / 1000;
  const rates = new Map<string, GroupRate>();
  before.forEach(({ group, partitions }, index) => {
    const now = new Map(
      (offsets[index].value ?? []).map((
        row,
      ) => [partitionKey(row), row]),
    );
    let consumed = 0, produced = 0, lag = 0;
    for (const row of partitions) {
      const { end } = bounds.get(partitionKey(row))!;
      const { offset = -1, lag: shareLag } = now.get(partitionKey(row)) ?? {};
      if (row.lag === null || row.end === null || end === null) continue;
      if (row.lag === 0 && end === row.end) continue;
      const former = Number(row.committed ?? row.start);
      const position = offset < 0 ? former : offset;
      // A share group finishes records out of order, so its start offset may stand still.
      consumed += typeof shareLag === "number"
        ? Math.max(end - shareLag - (row.end - row.lag!), 0)
        : position - former;
      produced += end - row.end;
      lag += shareLag ?? Math.max(end - position, 0);
    }
    const gain = (consumed - produced) / seconds;
    rates.set(group.group, {
      consumedPerSecond: consumed / seconds,
      producedPerSecond: produced / seconds,
      drainSeconds: lag === 0 ? 0 : gain > 0 ? lag / gain : null,
    });
  });
  return rates;
}
