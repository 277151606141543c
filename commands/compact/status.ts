// kq compact status

import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  listingFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { printRows, type Row } from "../../core/tools/cli/formats/rows.ts";
import {
  parseTopicSpec,
  type TopicSpec,
} from "../../core/tools/cli/expressions/topic_spec.ts";
import type { Admin } from "../../core/client/admin.ts";
import type { CompactionDescription } from "../../core/client/admin/compaction.ts";
import { asError, isUnsupported } from "../../core/client/client_error.ts";
import { partitionKey } from "../../core/client/metadata.ts";
import type { PartitionResult } from "../../core/client/leader_calls.ts";
import {
  errorField,
  errorText,
  reportItems,
} from "../../core/tools/cli/item_errors.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { bestEffort } from "../../core/tools/change/best_effort.ts";
import { duplicateReasons } from "./_duplicates.ts";
import { runFields, servedByKq } from "./_compaction.ts";
import { partitionsOf } from "../../core/tools/topics/topic_partitions.ts";
import { noteIfHidden } from "../../core/tools/access/visibility.ts";

export default command({
  details: `
    Shows each partition's dirty ratio, the result of the last compaction since its broker started,
    and why the log cleaner skips it, if it does. Requires kq brokers. For named topics, it also
    explains why duplicate keys may remain.`,
  args: [{
    name: "TOPIC",
    flag: "topic",
    doc: "Only these topics or partitions (orders:0,2)",
    optional: true,
    many: true,
  }],
  flags: {
    uncleanable: {
      kind: "switch",
      doc: "Only partitions marked as uncleanable",
    },
    ...listingFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: { needs: "Describe Topic" },
  examples: [
    "kq compact status",
    "kq compact status customers -o json",
    "kq compact status --uncleanable",
  ],
  run: (context, { flags, args }) =>
    withAdmin(context, flags, async (admin) => {
      const specs = args.map((text) => parseTopicSpec(text));
      const partitions = await partitionsOf(
        admin,
        specs.length > 0 ? specs : await allTopics(admin),
      );
      if (specs.length === 0) {
        await noteIfHidden(context, admin, "topics");
      }
      const all = await withFollowers(
        context,
        admin,
        servedByKq(await admin.describeCompaction(partitions)),
      );
      // If no topics were named, show only those that compaction applies to.
      const shown = all.filter(({ value, error }) =>
        flags.uncleanable
          ? value === null || value.uncleanableReason !== null
          : specs.length > 0 || error !== null || value!.isCompacted
      );
      await printRows(context.out, flags.output, {
        columns: [
          { field: "topic" },
          { field: "partition" },
          { field: "state" },
          { field: "dirtyRatio" },
          { field: "cleanBytes", wide: true },
          { field: "dirtyBytes", wide: true },
          { field: "lastRun" },
          { field: "bytesBefore" },
          { field: "bytesAfter" },
          { field: "recordsBefore" },
          { field: "recordsAfter" },
          { field: "elapsedMs", wide: true },
          { field: "reason" },
        ],
        nameField: "topic",
        rows: shown.map((result) => rowOf(result)),
      });
      if (specs.length > 0) {
        const reasons = await bestEffort(
          admin,
          () => duplicateReasons(admin, shown),
        );
        if (reasons instanceof Error) {
          context.note(
            `warning: cannot check the active segments: ${reasons.message}`,
          );
        } else for (const line of reasons) context.noteAtEnd(line);
      }
      return reportItems(
        context,
        shown.map(({ topic, partition, error }) => ({
          name: `${topic}:${partition}`,
          error,
        })),
      );
    }),
});

/** Each replica is compacted separately: adds the uncleanable online followers to the leaders' results. */
async function withFollowers(
  context: CommandContext,
  admin: Admin,
  results: readonly PartitionResult<CompactionDescription>[],
): Promise<readonly PartitionResult<CompactionDescription>[]> {
  const cleanable = results.filter(({ value }) =>
    value?.isCompacted && value.uncleanableReason === null
  );
  if (cleanable.length === 0) return results;
  const keys = new Set(cleanable.map(partitionKey));
  const topics = await admin.describeTopics([
    ...new Set(cleanable.map(({ topic }) => topic)),
  ]);
  const followers = topics.flatMap(({ partitions }) => partitions)
    .filter((each) => keys.has(partitionKey(each)))
    .flatMap(({ topic, partition, leader, replicas, offlineReplicas }) =>
      replicas.filter((id) => id !== leader && !offlineReplicas.includes(id))
        .map((brokerId) => ({ topic, partition, brokerId }))
    );
  const reasons = new Map<string, string>();
  for (
    const [brokerId, own] of Map.groupBy(followers, (each) => each.brokerId)
  ) {
    let failure: Error | null = null;
    try {
      for (const each of await admin.describeCompaction(own, { brokerId })) {
        failure ??= each.error;
        const reason = each.value?.uncleanableReason;
        if (reason) {
          reasons.set(
            partitionKey(each),
            `on broker ${brokerId}: ${reason}`,
          );
        }
      }
    } catch (error) {
      failure = asError(error);
    }
    if (failure === null || isUnsupported(failure)) continue;
    context.note(
      `warning: cannot check the followers on broker ${brokerId}: ${
        errorText(failure)
      }`,
    );
  }
  return results.map((result) => {
    const uncleanableReason = reasons.get(partitionKey(result));
    return uncleanableReason === undefined || result.value === null
      ? result
      : { ...result, value: { ...result.value, uncleanableReason } };
  });
}

async function allTopics(admin: Admin): Promise<TopicSpec[]> {
  const topics = await admin.listTopics({ includeInternal: true });
  return topics.map(({ name }) => ({ topic: name, partitions: null }));
}

function rowOf(
  { topic, partition, error, value }: PartitionResult<CompactionDescription>,
): Row {
  if (value === null) {
    return { topic, partition, state: "unknown", ...errorField(error) };
  }
  const { lastRun } = value;
  return {
    topic,
    partition,
    state: stateOf(value),
    dirtyRatio: Number(value.dirtyRatio.toFixed(4)),
    cleanBytes: value.cleanBytes,
    dirtyBytes: value.dirtyBytes,
    lastRun: lastRun === null ? null : new Date(lastRun.endedMs).toISOString(),
    ...runFields(lastRun),
    reason: value.uncleanableReason ?? value.delayReason,
  };
}

function stateOf(value: CompactionDescription): string {
  if (!value.isCompacted) return "not compacted";
  if (value.isRunning) return "running";
  if (value.uncleanableReason !== null) return "uncleanable";
  return value.openRequestId === 0 ? "idle" : "queued";
}
