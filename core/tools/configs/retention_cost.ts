// Estimates the records that a change of retention or cleanup policy deletes, on any Kafka.
// Brokers delete whole segments, which clients cannot see, so some of these records go later.

import type { Admin } from "../../client/admin.ts";
import type { ConfigChanges } from "../../client/admin/types.ts";
import { partitionKey, type TopicPartition } from "../../client/metadata.ts";
import { byTopic } from "../../platform/base/by_topic.ts";
import { offerToCancel } from "../cli/confirmation.ts";
import { boundsOf } from "../groups/groups.ts";
import { ifAvailable } from "../topics/replica_status.ts";
import { bestEffort } from "../change/best_effort.ts";
import type { FlagRows } from "../cli/args/flags.ts";
import type { CommandContext } from "../cli/command.ts";
import { withUnit } from "../cli/expressions/setting_units.ts";
import { sizesOf } from "../reassignment/placement.ts";
import {
  affectsRetention,
  type RetentionChange,
  stricterRetention,
} from "./retention_changes.ts";
import {
  type OffsetRange,
  readersOf,
  recordCount,
  recordsIn,
  unreadText,
} from "../groups/topic_readers.ts";
import { withRecordOffsets } from "../groups/record_offsets.ts";

export const retentionFlags = {
  yes: {
    kind: "switch",
    short: "y",
    doc: "On a terminal, do not ask before a change that deletes records",
  },
} as const satisfies FlagRows;

/** Further topics are only counted. */
const LINES_MAX = 10;

/** The records of one topic that a change deletes. */
interface Cost {
  readonly topic: string;
  readonly text: string;
  readonly ranges: readonly OffsetRange[];
}

/**
 * Warns of the records that validated requests delete. It never fails.
 *
 * @returns Whether they may delete any.
 */
export async function warnOfRetention(
  { note }: CommandContext,
  admin: Admin,
  requests: readonly ConfigChanges[],
): Promise<boolean> {
  const relevant = requests.filter(affectsRetention);
  if (relevant.length === 0) return false;
  const costs = await bestEffort(
    admin,
    async () => await estimate(admin, await stricterRetention(admin, relevant)),
  );
  if (costs instanceof Error) {
    note(
      `warning: cannot estimate whether this change deletes records for good: ${costs.message}`,
    );
    return true;
  }
  if (costs.length === 0) return false;
  const readers = await readersOf(admin);
  costs.sort((a, b) => countOf(b.ranges) - countOf(a.ranges));
  for (const { topic, text, ranges } of costs.slice(0, LINES_MAX)) {
    note(
      `warning: ${topic}: ${text}${
        ranges.length === 0 ? "" : `; ${unreadText(readers, topic, ranges)}`
      }`,
    );
  }
  const rest = costs.slice(LINES_MAX);
  if (rest.length > 0) {
    const topicCount = new Set(rest.map(({ topic }) => topic)).size;
    note(
      `warning: up to ${
        recordCount(countOf(rest.flatMap(({ ranges }) => ranges)))
      } in ${topicCount} more topics are deleted for good`,
    );
  }
  return true;
}

/**
 * On a terminal, asks before a change that deletes records. It also asks for a value such as
 * `retention.ms=7`, which probably lacks its unit; 0, 1 and 1000 are common ways to empty a topic.
 *
 * @param typed The settings as the user wrote them.
 * @throws {ExitError} If the user declines.
 */
export async function confirmRetention(
  context: CommandContext,
  { yes, deletesRecords, typed = [] }: {
    readonly yes: boolean;
    readonly deletesRecords: boolean;
    readonly typed?: readonly string[];
  },
): Promise<void> {
  if (yes) return;
  const [item, count] = typed.flatMap((text) => text.split(","))
    .map((item) => /^(?:log\.)?retention\.ms=(\d{1,3})$/.exec(item.trim()))
    .find((match) => Number(match?.[1]) > 1) ?? [];
  if (item === undefined && !deletesRecords) return;
  await offerToCancel(
    context,
    item === undefined
      ? "No undo restores deleted records. Continue?"
      : `${item} deletes records after ${count} milliseconds; for days, write ${count}d. Continue?`,
  );
}

/** A partition's offsets, and the first offset that its limits keep; NaN where that is unknown. */
interface Measured extends OffsetRange {
  readonly keptFrom: number;
}

async function estimate(
  admin: Admin,
  changes: readonly RetentionChange[],
): Promise<Cost[]> {
  if (changes.length === 0) return [];
  const changeOf = new Map(changes.map((change) => [change.topic, change]));
  const partitions = (await admin.describeTopics([...changeOf.keys()])).flatMap(
    ({ partitions, error }) => {
      if (error !== null) throw error;
      return partitions;
    },
  );
  // A request for a partition without a leader would wait for one.
  const online = partitions.filter(({ leader }) => leader >= 0);
  const sized = online.filter(({ topic }) =>
    changeOf.get(topic)!.retentionBytes !== null
  );
  const nowMs = admin.cluster.host.clock.wallMs();
  const [bounds, unexpired, first, logDirs] = await Promise.all([
    boundsOf(admin, online),
    firstOffsetsAt(admin, online, (topic) => {
      const { retentionMs } = changeOf.get(topic)!;
      return retentionMs === null
        ? null
        : Math.max(Math.floor(nowMs - retentionMs), 0);
    }),
    // Compaction removes the first records without advancing the log start offset.
    firstOffsetsAt(
      admin,
      online,
      (topic) => changeOf.get(topic)!.wasCompacted ? 0 : null,
    ),
    sized.length === 0
      ? []
      : ifAvailable(admin.describeLogDirs({ partitions: sized })),
  ]);
  const sizes = sizesOf(logDirs);
  const measured = partitions.map(({ topic, partition }): Measured => {
    const key = partitionKey({ topic, partition });
    const { retentionBytes, isTiered } = changeOf.get(topic)!;
    const end = bounds.get(key)?.end ?? NaN;
    const start = Math.min(
      end,
      Math.max(bounds.get(key)?.start ?? NaN, first.get(key) || 0),
    );
    // Log directories do not report the size of remote segments.
    const sizeBytes = isTiered ? NaN : sizes.get(key) ?? NaN;
    const bySize = retentionBytes === null || start === end
      ? start
      : end - Math.ceil((end - start) * retentionBytes / sizeBytes);
    return {
      topic,
      partition,
      start,
      end,
      keptFrom: Math.min(
        end,
        Math.max(start, bySize, unexpired.get(key) ?? start),
      ),
    };
  });
  const deleted = byTopic(
    await withRecordOffsets(
      admin,
      measured.filter(isKnown).map((each) =>
        Number.isNaN(each.keptFrom) ? each : { ...each, end: each.keptFrom }
      ),
    ),
  );
  const whole = byTopic(measured);
  return changes.flatMap((
    change,
  ) => [
    ...costsOf(
      change,
      whole.get(change.topic) ?? [],
      deleted.get(change.topic) ?? [],
    ),
  ]);
}

function isKnown({ start, end }: OffsetRange): boolean {
  return end >= start;
}

/**
 * The first record at or after a time, by `partitionKey`: Infinity if there is none, and NaN if the lookup fails.
 *
 * @param timeOf Returns `null` to skip a topic.
 */
async function firstOffsetsAt(
  admin: Admin,
  partitions: readonly TopicPartition[],
  timeOf: (topic: string) => number | null,
): Promise<Map<string, number>> {
  const queries = partitions.flatMap(({ topic, partition }) => {
    const timestampMs = timeOf(topic);
    return timestampMs === null ? [] : [{ topic, partition, timestampMs }];
  });
  const found = queries.length === 0 ? [] : await admin.listOffsets(queries);
  return new Map(
    found.map((
      each,
    ) => [
      partitionKey(each),
      each.value?.offset === -1 ? Infinity : each.value?.offset ?? NaN,
    ]),
  );
}

/** @param ranges What the limits delete. */
function* costsOf(
  change: RetentionChange,
  partitions: readonly Measured[],
  ranges: readonly OffsetRange[],
): Iterable<Cost> {
  const { topic } = change;
  const known = partitions.filter(isKnown);
  const limits = limitsText(change);
  const hasGaps = change.wasCompacted &&
    ranges.some(({ offsets }) => offsets === undefined);
  if (countOf(ranges) > 0) {
    const records = recordCount(countOf(ranges));
    const text = known.some(({ keptFrom }) => Number.isNaN(keptFrom))
      ? `${limits} may delete up to ${records} for good, whose size or age cannot be read`
      : `${limits} deletes ${hasGaps ? "up to" : "about"} ${records} for good`;
    yield { topic, ranges, text: text + segmentCaveat(change) };
  }
  if (change.startsCompaction && countOf(known) > 0) {
    yield {
      topic,
      ranges: known,
      text: `compaction deletes up to ${
        recordCount(countOf(known))
      } for good: the older values of each key, and all records without a key`,
    };
  }
  if (known.length < partitions.length) {
    yield {
      topic,
      ranges: [],
      text: `cannot count the records to delete in ${
        partitions.length - known.length
      } of ${partitions.length} partitions, whose leaders are unavailable`,
    };
  }
}

/** A size limit below the segment size may free no space for a long time. */
function segmentCaveat(
  { retentionBytes, segmentBytes }: RetentionChange,
): string {
  return retentionBytes !== null && retentionBytes < segmentBytes
    ? `, but only in whole segments of up to ${
      withUnit("segment.bytes", `${segmentBytes}`)
    } (segment.bytes), so it may free no space now`
    : "";
}

function limitsText({ retentionMs, retentionBytes }: RetentionChange): string {
  return [
    ...retentionMs === null
      ? []
      : [`retention.ms=${durationText(retentionMs)}`],
    ...retentionBytes === null
      ? []
      : [`retention.bytes=${withUnit("retention.bytes", `${retentionBytes}`)}`],
  ].join(" with ");
}

const TIME_UNITS = [["days", 86_400_000], ["hours", 3_600_000], [
  "minutes",
  60_000,
], ["seconds", 1000]] as const;

/** Always shows a unit, because a time in seconds is a common mistake. */
function durationText(durationMs: number): string {
  const exact = withUnit("retention.ms", `${durationMs}`);
  if (exact !== `${durationMs}`) return exact;
  const unit = TIME_UNITS.find(([, sizeMs]) => durationMs >= 2 * sizeMs);
  return unit === undefined
    ? `${exact}ms`
    : `${exact} (${Math.round(durationMs / unit[1])} ${unit[0]})`;
}

function countOf(ranges: readonly OffsetRange[]): number {
  return ranges.reduce((sum, range) => sum + recordsIn(range), 0);
}
