// Finds the groups that read a topic, and the records that they have not read yet.

import type { Admin } from "../../client/admin.ts";
import type { TopicPartition } from "../../client/metadata.ts";
import { byTopic } from "../../platform/base/by_topic.ts";
import { nameList } from "../cli/item_errors.ts";
import { groupPositions } from "./group_positions.ts";
import { hiddenByAcls, offlineCoordinators } from "../access/visibility.ts";
import { bestEffort } from "../change/best_effort.ts";
import { BEFORE_CHANGE, notChecked } from "../cli/check_result.ts";
import type { CommandContext } from "../cli/command.ts";
import { hasName } from "../inventory/read_errors.ts";

export interface OffsetRange extends TopicPartition {
  readonly start: number;
  /** Exclusive. */
  readonly end: number;
  /** The offsets that hold records, if they are known. */
  readonly offsets?: readonly number[] | undefined;
}

/** The number of records from an offset on; an upper bound for a range without `offsets`. */
export function recordsIn(
  { start, end, offsets }: OffsetRange,
  from: number = start,
): number {
  return offsets?.filter((offset) => offset >= from).length ??
    Math.max(end - Math.max(start, from), 0);
}

/** Whether `recordsIn` is exact for all of these. */
export function areCounted(ranges: readonly OffsetRange[]): boolean {
  return ranges.every(({ offsets }) => offsets !== undefined);
}

/** A sum of `recordsIn` with its unit: `12 records` if it is exact, and otherwise `12 offsets`. */
export function amountIn(
  ranges: readonly OffsetRange[],
  count: number,
): string {
  return `${count} ${areCounted(ranges) ? "record" : "offset"}${
    count === 1 ? "" : "s"
  }`;
}

/** A committed offset, or an assigned partition with the offset -1. */
interface Reading extends TopicPartition {
  readonly group: string;
  readonly offset: number;
}

export interface Readers {
  readonly byTopic: ReadonlyMap<string, readonly Reading[]>;
  readonly isComplete: boolean;
}

/** A deletion needs no group coordinator, so groups that cannot be read are only reported as not checked. */
export async function readersOf(
  context: CommandContext,
  admin: Admin,
): Promise<Readers> {
  const found = await bestEffort(admin, async () => {
    const names = (await admin.listGroups()).map(({ group }) => group).sort();
    const gap = await hiddenByAcls(admin, "groups") ??
      await offlineCoordinators(admin, "groups");
    const describing = admin.describeGroups(names);
    const [described, positions] = await Promise.all([
      describing,
      groupPositions(admin, names, describing),
    ]);
    return {
      byTopic: byTopic(names.flatMap((group, index) => {
        const assigned =
          described[index].value?.members.flatMap(({ partitions }) =>
            partitions
          ) ?? [];
        return [...assigned, ...positions[index].value ?? []].map((each) => ({
          offset: -1,
          ...each,
          group,
        }));
      })),
      gap: gap ?? [...positions, ...described].find(({ error }) =>
        error && !hasName(error, "GROUP_ID_NOT_FOUND")
      )?.error ?? null,
    };
  });
  const gap = found instanceof Error ? found : found.gap;
  if (gap !== null) {
    context.notChecked(
      notChecked("which groups read the records", gap),
      BEFORE_CHANGE,
    );
  }
  return {
    byTopic: found instanceof Error ? new Map() : found.byTopic,
    isComplete: gap === null,
  };
}

/** Each group of a topic that has not read all of its `ranges`, with the number of unread records. */
export function groupsBehind(
  readers: Readers,
  topic: string,
  ranges: readonly OffsetRange[],
): { group: string; count: number }[] {
  return [
    ...Map.groupBy(readers.byTopic.get(topic) ?? [], ({ group }) => group),
  ].flatMap(([group, readings]) => {
    const offsets = new Map(
      readings.map(({ partition, offset }) => [partition, offset]),
    );
    const count = ranges.reduce(
      (sum, range) => sum + recordsIn(range, offsets.get(range.partition)),
      0,
    );
    return count > 0 ? [{ group, count }] : [];
  });
}

/** Says which groups have not read these records of a topic. */
export function unreadText(
  readers: Readers,
  topic: string,
  ranges: readonly OffsetRange[],
): string {
  const behind = groupsBehind(readers, topic, ranges).map(({ group, count }) =>
    `${group} (${amountIn(ranges, count)})`
  );
  if (behind.length > 0) {
    return `not yet read by ${nameList(behind)}${
      readers.isComplete ? "" : " and maybe other groups"
    }`;
  }
  if (!readers.isComplete) {
    return "cannot check whether all groups have read them";
  }
  return readers.byTopic.has(topic)
    ? "its groups have read them"
    : "no group reads the topic";
}

export function recordCount(count: number): string {
  return `${count} record${count === 1 ? "" : "s"}`;
}
