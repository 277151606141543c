// Describes what a deletion removes, for prompts and dry runs.

import type { Admin } from "../../client/admin.ts";
import { partitionKey, type TopicPartition } from "../../client/metadata.ts";
import { byTopic } from "../../platform/base/by_topic.ts";
import type { CommandContext } from "../cli/command.ts";
import { noteDryRun } from "../cli/dry_run.ts";
import { nameList } from "../cli/item_errors.ts";
import { willPrompt } from "../cli/confirmation.ts";
import { deletableBounds } from "../topics/purge_offsets.ts";
import {
  amountIn,
  areCounted,
  groupsBehind,
  readersOf,
  recordsIn,
} from "./topic_readers.ts";
import { withRecordOffsets } from "./record_offsets.ts";

/** A partition's records before an offset; all of them without one, or with -1. */
type Doomed = TopicPartition & { readonly beforeOffset?: number };

interface PreviewFlags {
  readonly "dry-run": boolean;
  readonly yes: boolean;
}

/** In a dry run or before a prompt, prints a line for each item. Otherwise `describe` is not called. */
export async function noteImpact(
  context: CommandContext,
  flags: PreviewFlags,
  verb: string,
  describe: () => Promise<string[]> | string[],
): Promise<void> {
  if (!flags["dry-run"] && !willPrompt(context, flags.yes)) return;
  for (const text of await describe()) {
    if (flags["dry-run"]) noteDryRun(context, `${verb} ${text}`);
    else context.note(`to ${verb}: ${text}`);
  }
}

/** `noteImpact` for whole topics. */
export async function noteTopicDeletions(
  context: CommandContext,
  flags: PreviewFlags,
  admin: Admin,
  names: readonly string[],
): Promise<void> {
  if (names.length === 0) return;
  await noteImpact(context, flags, "delete", async () => {
    const topics = await admin.describeTopics(names);
    return await describeImpact(
      context,
      admin,
      topics.flatMap(({ partitions }) => partitions),
    );
  });
}

/**
 * One text for each topic, such as `orders (12 records; read by billing)`. If a short read does not
 * cover the records, it counts offsets, which include transaction markers and gaps.
 */
export async function describeImpact(
  context: CommandContext,
  admin: Admin,
  doomed: readonly Doomed[],
): Promise<string[]> {
  if (doomed.length === 0) return [];
  const [bounds, readers] = await Promise.all([
    deletableBounds(admin, doomed),
    readersOf(context, admin),
  ]);
  const counted = await withRecordOffsets(
    admin,
    doomed.map(({ beforeOffset = -1, ...place }) => {
      const { start, end, logEnd } = bounds.get(partitionKey(place))!;
      return {
        ...place,
        start: start ?? NaN,
        end: beforeOffset < 0 ? logEnd ?? end ?? NaN : beforeOffset,
      };
    }),
  );
  return [...byTopic(counted)].map(([topic, ranges]) => {
    const count = ranges.reduce((sum, range) => sum + recordsIn(range), 0);
    const records = Number.isNaN(count)
      ? "an unknown number of records"
      : count === 0
      ? "no records"
      : amountIn(ranges, count);
    const groups = [
      ...new Set(readers.byTopic.get(topic)?.map(({ group }) => group)),
    ].sort();
    const reading = groups.length > 0
      ? `read by ${nameList(groups)}${
        readers.isComplete ? "" : " and maybe other groups"
      }`
      : readers.isComplete
      ? "no group reads it"
      : "no visible group reads it";
    const unread = groupsBehind(readers, topic, ranges);
    const inexactness = areCounted(ranges) ? undefined : "offsets";
    context.preview?.count("deletedRecords", count, inexactness);
    context.preview?.count(
      "unreadRecords",
      unread.reduce(
        (most, each) => Math.max(most, each.count),
        readers.isComplete ? 0 : NaN,
      ),
      inexactness,
    );
    const behind = unread.map(({ group, count }) =>
      `${group} has not read ${count} of them`
    );
    return `${topic} (${records}; ${reading})` +
      (behind.length === 0 ? "" : `; ${nameList(behind)}`);
  });
}
