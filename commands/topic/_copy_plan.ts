// What `kq topic copy` decides before it writes: the ranges, and what to warn of.

import type { Admin } from "../../core/client/admin.ts";
import { knownTopic, spansOf } from "../../core/client/topic_lookups.ts";
import type { Job } from "../../core/tools/transfer/retries.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import type { OffsetExpression } from "../../core/tools/cli/expressions/offset_expression.ts";
import type { TopicSpec } from "../../core/tools/cli/expressions/topic_spec.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import { waitLimits } from "../../core/tools/connection/wait_reporter.ts";
import type {
  Checkpoint,
  PartitionProgress,
} from "../../core/tools/copy/checkpoint.ts";
import type { Side } from "../../core/tools/copy/copy_source.ts";
import {
  type Comparison,
  settingProblems,
} from "../../core/tools/copy/target_topic.ts";
import { startsOfLast } from "../../core/tools/records/last_records.ts";
import {
  noteEarlyEnds,
  noteStartsOutside,
  planReading,
} from "../../core/tools/records/read_plan.ts";
import { partitionsOf } from "../../core/tools/topics/topic_partitions.ts";
import { commandLine } from "../../core/platform/base/command_call.ts";

export interface RangeRequest {
  readonly spec: TopicSpec;
  readonly from: OffsetExpression;
  readonly to: OffsetExpression | null;
  readonly group: string | undefined;
  readonly config: ReadonlyMap<string, string>;
  readonly timeoutMs: number | undefined;
}

/** The ranges end at the high watermarks, so the copy waits for the transactions that are open now. */
export async function planRanges(
  context: CommandContext,
  admin: Admin,
  { spec, from, to, group, config, timeoutMs }: RangeRequest,
): Promise<PartitionProgress[]> {
  const partitions = await partitionsOf(admin, [spec]);
  const readings = await planReading(admin, {
    partitions,
    from,
    to,
    group,
    untilEnd: true,
    isolationLevel: "read_uncommitted",
    startsOfLast: (count, ends) =>
      startsOfLast(context, {
        admin,
        partitions,
        count,
        ends,
        config: new Map([...config, ["isolation.level", "read_committed"]]),
        isolationLevel: "read_committed",
        limits: waitLimits(timeoutMs, true),
      }),
  });
  noteStartsOutside(context, readings);
  noteEarlyEnds(
    context,
    to,
    readings.map((reading) => ({ ...reading, end: reading.to })),
  );
  return readings.map(({ partition, position, to }) => ({
    partition,
    next: position,
    end: Math.max(position, to),
    targetEnd: 0,
  }));
}

export function isSameCluster(one: Side, other: Side): boolean {
  const [first, second] = [one, other].map(({ admin: { cluster } }) =>
    cluster.metadata.clusterId ?? JSON.stringify(cluster.settings.bootstrap)
  );
  return first === second;
}

/** @throws {ExitError} If the existing target lacks a partition of the ranges. */
export function requirePartitions(
  source: Side,
  target: Side,
  ranges: readonly PartitionProgress[],
): void {
  const targetCount = countOf(target);
  if (ranges.every(({ partition }) => partition < targetCount)) return;
  throw new ExitError(
    ExitCode.REFUSED,
    `${
      countsText(source, target)
    }, and a copy keeps each record's partition; ` +
      `add partitions with ${
        commandLine({
          command: "topic alter",
          args: [target.topic],
          flags: { partitions: `${countOf(source)}` },
        })
      }, or pass --repartition`,
  );
}

/** Sets where the records go in the existing target. @returns How many offsets it has. */
export async function readTargetEnds(
  { admin, topic }: Side,
  { partitions, repartitioning }: Checkpoint,
): Promise<number> {
  const ranges = partitions.filter(({ next, end }) => next < end);
  const spans = await spansOf(
    admin,
    repartitioning === null
      ? ranges.map(({ partition }) => ({ topic, partition }))
      : knownTopic(admin, topic)!.partitions,
  );
  if (repartitioning !== null) {
    repartitioning.targetEnds = spans.map(({ end }) => end);
  } else ranges.forEach((range, index) => range.targetEnd = spans[index].end);
  return spans.reduce((sum, { start, end }) => sum + end - start, 0);
}

/** What the user must confirm. @param heldCount The result of `readTargetEnds`; `null` for a new target. */
export async function problemsOf(
  job: Job,
  comparison: Comparison,
  heldCount: number | null,
): Promise<string[]> {
  const { source, target, ranges, repartitionedCount } = comparison;
  if (ranges.length === 0) return [];
  return [
    ...heldCount !== null && repartitionedCount === null &&
        countOf(source) !== countOf(target)
      ? [
        `${
          countsText(source, target)
        }; the copy keeps each record's partition, but producers send its key to another; --repartition follows the keys`,
      ]
      : [],
    ...heldCount
      ? [`${target.topic} already has records; the copy is appended to them`]
      : [],
    ...await settingProblems(job, comparison),
  ];
}

function countOf({ admin, topic }: Side): number {
  return knownTopic(admin, topic)!.partitions.length;
}

function countsText(source: Side, target: Side): string {
  return `the partition counts differ: the source has ${
    countOf(source)
  }, and the target has ${countOf(target)}`;
}
