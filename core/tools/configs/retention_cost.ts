// Estimates the records that a change of retention or cleanup policy deletes, on any Kafka.
// Brokers delete whole segments, so some of these records go later. Only kq brokers report which
// (`retention_space.ts`).

import type { Admin } from "../../client/admin.ts";
import type { ConfigChanges } from "../../client/admin/types.ts";
import { partitionKey, type TopicPartition } from "../../client/metadata.ts";
import { byTopic } from "../../platform/base/by_topic.ts";
import { acceptingFlag, type Harm } from "../cli/harm.ts";
import {
  isOnFullDisk,
  onlineReplicas,
  type ReplicaEstimate,
} from "../topics/freed_space.ts";
import { deletableBounds, lookUp } from "../topics/purge_offsets.ts";
import {
  describeRetentionSpace,
  estimateRetention,
  startOffsetsOf,
} from "./retention_space.ts";
import { ifAvailable } from "../topics/replica_status.ts";
import { bestEffort } from "../change/best_effort.ts";
import type { FlagRows } from "../cli/args/flags.ts";
import type { CommandContext } from "../cli/command.ts";
import { withUnit } from "../cli/expressions/setting_units.ts";
import { sizesOf } from "../reassignment/placement.ts";
import {
  affectsRetention,
  limitsText,
  type RetentionChange,
  stricterRetention,
} from "./retention_changes.ts";
import {
  amountIn,
  areCounted,
  type OffsetRange,
  readersOf,
  recordCount,
  recordsIn,
  unreadText,
} from "../groups/topic_readers.ts";
import { withRecordOffsets } from "../groups/record_offsets.ts";
import { BEFORE_CHANGE, notChecked } from "../cli/check_result.ts";

export const retentionFlags = {
  yes: acceptingFlag("the change deletes records"),
} as const satisfies FlagRows;

/** Further topics are only counted. */
const LINES_MAX = 10;

/** The records of one topic that a change deletes. */
interface Cost {
  readonly topic: string;
  readonly text: string;
  readonly ranges: readonly OffsetRange[];
  /** How many of them stay until the rest of their segment has expired, if the brokers report it. */
  readonly deferredCount?: number;
  /** Set if the change deletes only some records of the ranges. */
  readonly isUpperBound?: boolean;
}

/** Warns of the records that validated requests delete. It fails only for `--require-checks`. */
export async function retentionHarms(
  context: CommandContext,
  admin: Admin,
  requests: readonly ConfigChanges[],
): Promise<Harm[]> {
  const { note } = context;
  const relevant = requests.filter(affectsRetention);
  if (relevant.length === 0) return [];
  const found = await bestEffort(
    admin,
    async () => await estimate(admin, await stricterRetention(admin, relevant)),
  );
  if (found instanceof Error) {
    context.notChecked(
      notChecked("whether this change deletes records for good", found),
      BEFORE_CHANGE,
    );
    return ["delete records for good"];
  }
  const { costs, spaces } = found;
  if (costs.length > 0) await noteCosts(context, admin, costs);
  const lines = await bestEffort(
    admin,
    () =>
      Promise.all(
        spaces.slice(0, LINES_MAX).map(({ change, replicas }) =>
          describeRetentionSpace(admin, change, replicas)
        ),
      ),
  );
  if (lines instanceof Error) {
    note(
      `warning: cannot estimate the space that this change frees: ${lines.message}`,
    );
  } else for (const line of lines) if (line !== null) note(line);
  return costs.length > 0 ? ["delete records for good"] : [];
}

async function noteCosts(
  context: CommandContext,
  admin: Admin,
  costs: Cost[],
): Promise<void> {
  const { note } = context;
  const readers = await readersOf(context, admin);
  // Compaction and retention may delete the same records of a topic.
  for (const own of Map.groupBy(costs, ({ topic }) => topic).values()) {
    const counts = own.map(({ ranges }) =>
      ranges.length === 0 ? NaN : countOf(ranges)
    );
    const inexactness = !areCounted(own.flatMap(({ ranges }) => ranges))
      ? "offsets"
      : own.some(({ isUpperBound }) => isUpperBound)
      ? "upperBound"
      : "estimate";
    context.preview?.count("deletedRecords", Math.max(...counts), inexactness);
    if (own.length === 1 && own[0].deferredCount) {
      context.preview?.count(
        "deferredRecords",
        own[0].deferredCount,
        inexactness,
      );
    }
  }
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
}

/**
 * Warns of a value such as `retention.ms=7`, which probably lacks its unit, and deletes the records
 * that arrive later too. 0, 1 and 1000 are common ways to empty a topic.
 *
 * @param typed The settings as the user wrote them.
 */
export function missingUnitHarms(
  { note }: CommandContext,
  typed: readonly string[],
): Harm[] {
  const [item, count] = typed.flatMap((text) => text.split(","))
    .map((item) => /^(?:log\.)?retention\.ms=(\d{1,3})$/.exec(item.trim()))
    .find((match) => Number(match?.[1]) > 1) ?? [];
  if (item === undefined) return [];
  note(
    `warning: ${item} deletes records after ${count} milliseconds; for days, write ${count}d`,
  );
  return ["delete records for good"];
}

/** A partition's offsets, and the first offset that its limits keep; NaN where that is unknown. */
interface Measured extends OffsetRange {
  readonly keptFrom: number;
  /** The log start offset after the next retention check, if the leader reports it. */
  readonly nextStart: number | undefined;
}

interface Estimate {
  readonly costs: Cost[];
  /** The topics whose space is worth a line, with the most expired records first. */
  readonly spaces: { change: RetentionChange; replicas: ReplicaEstimate[] }[];
}

async function estimate(
  admin: Admin,
  changes: readonly RetentionChange[],
): Promise<Estimate> {
  if (changes.length === 0) return { costs: [], spaces: [] };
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
    deletableBounds(admin, online),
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
  const replicas = await estimateRetention(
    admin,
    changes,
    onlineReplicas(online.filter((each) => {
      const { retentionMs, retentionBytes, isTiered } = changeOf.get(
        each.topic,
      )!;
      return (retentionMs ?? retentionBytes) !== null && !isTiered &&
        bounds.get(partitionKey(each))!.logEnd !== null;
    })),
  );
  const nextStarts = startOffsetsOf(replicas);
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
      nextStart: nextStarts.get(key),
      keptFrom: Math.min(
        end,
        Math.max(
          start,
          bySize,
          unexpired.get(key) ?? start,
          nextStarts.get(key) ?? start,
        ),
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
  const costs = changes.flatMap((
    change,
  ) => [
    ...costsOf(
      change,
      whole.get(change.topic) ?? [],
      deleted.get(change.topic) ?? [],
    ),
  ]);
  const expiredIn = (topic: string): number =>
    countOf(deleted.get(topic) ?? []);
  const spaces = [...byTopic(replicas)]
    .filter(([topic, own]) =>
      own.some(isOnFullDisk) ||
      (expiredIn(topic) > 0 && own.some(({ estimate }) => estimate !== null))
    )
    .sort(([a], [b]) => expiredIn(b) - expiredIn(a))
    .map(([topic, replicas]) => ({ change: changeOf.get(topic)!, replicas }));
  return { costs, spaces };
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
  const found = queries.length === 0 ? [] : await lookUp(admin, queries);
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
  ranges: readonly Measured[],
): Iterable<Cost> {
  const { topic } = change;
  const known = partitions.filter(isKnown);
  const limits = limitsText(change);
  const hasGaps = change.wasCompacted &&
    ranges.some(({ offsets }) => offsets === undefined);
  if (countOf(ranges) > 0) {
    const total = countOf(ranges);
    const about = (count: number): string =>
      hasGaps
        ? `up to ${recordCount(count)}`
        : `about ${amountIn(ranges, count)}`;
    const isReported = ranges.every(({ nextStart }) => nextStart !== undefined);
    const later = isReported
      ? ranges.reduce(
        (sum, range) => sum + recordsIn(range, range.nextStart),
        0,
      )
      : 0;
    const isUpperBound = known.some(({ keptFrom }) => Number.isNaN(keptFrom));
    const text = isUpperBound
      ? `may delete up to ${
        recordCount(total)
      } for good, whose size or age cannot be read`
      : later === 0
      ? `deletes ${about(total)} for good`
      : `deletes ${
        later === total ? "no records" : about(total - later)
      } at first, and ${
        about(later)
      } for good when the rest of their segments is past the limit`;
    yield {
      topic,
      ranges,
      deferredCount: later,
      isUpperBound,
      text: `${limits} ${text}${
        isReported ? "" : segmentCaveat(change, known)
      }`,
    };
  }
  if (change.startsCompaction && countOf(known) > 0) {
    yield {
      topic,
      ranges: known,
      isUpperBound: true,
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

/** For brokers that report no estimate: a limit that ends inside a segment may free no space for a long time. */
function segmentCaveat(
  { retentionMs, retentionBytes, segmentBytes }: RetentionChange,
  partitions: readonly Measured[],
): string {
  const mayEndInside = retentionMs === null
    ? retentionBytes! < segmentBytes
    : segmentBytes > 0 && partitions.some(({ start, keptFrom, end }) =>
      start < keptFrom && keptFrom < end
    );
  return mayEndInside
    ? `, but usually in whole segments of up to ${
      withUnit("segment.bytes", `${segmentBytes}`)
    } (segment.bytes), so it may free no space now`
    : "";
}

function countOf(ranges: readonly OffsetRange[]): number {
  return ranges.reduce((sum, range) => sum + recordsIn(range), 0);
}
