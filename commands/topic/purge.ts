// kq topic purge

import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { parseOffset } from "../../core/tools/cli/expressions/offset_expression.ts";
import { readText, sourceName } from "../../core/tools/cli/read_text.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { formatMoment } from "../../core/tools/cli/expressions/time_expression.ts";
import { parseTopicSpec } from "../../core/tools/cli/expressions/topic_spec.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import type { RecordsToDelete } from "../../core/client/admin/partitions.ts";
import {
  errorField,
  nameList,
  reportItems,
} from "../../core/tools/cli/item_errors.ts";
import {
  requireConfirmation,
  willPrompt,
} from "../../core/tools/cli/confirmation.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { parseObject } from "../../core/tools/cli/json_file.ts";
import {
  type DeletableBounds,
  deletableBounds,
  resolvePurgeOffsets,
} from "../../core/tools/topics/purge_offsets.ts";
import { partitionsOf } from "../../core/tools/topics/topic_partitions.ts";
import type { ReplicatedPartition } from "../../core/tools/topics/freed_space.ts";
import { commandLine } from "../../core/platform/base/command_call.ts";
import { KafkaError } from "../../core/platform/wire/kafka/errors.ts";
import {
  partitionKey,
  type TopicPartition,
} from "../../core/client/metadata.ts";
import { requireOnTopics } from "../../core/tools/access/permissions.ts";
import {
  describeImpact,
  noteImpact,
} from "../../core/tools/groups/deletion_impact.ts";
import {
  checkPolicyChange,
  compactedTopics,
  purgeRecords,
} from "./_compacted_purge.ts";
import { describeFreedSpace } from "./_purge_space.ts";
import { deleteWhenReplicated } from "./_unreplicated_purge.ts";
import { holdsClusterState } from "../../core/tools/topics/name_patterns.ts";
import { isInternalTopic } from "../../core/replication/metadata/topic_name.ts";
import { previewFlags } from "../../core/tools/cli/preview.ts";
import { topicState } from "./_topic_state.ts";

export default command({
  details: `
    Deletes the records before an offset; the topic is kept. Prints how it interpreted a time. Asks
    for confirmation on a terminal; otherwise needs --yes.

    A time means the offset of the first record at or after it. If timestamps are out of order,
    older records after that offset are kept.

    With kq brokers, it prints how much disk space the purge frees on each broker. If purged records
    stay on disk, it also prints the smallest purge that frees them. Records that are not replicated
    yet cannot be deleted: the command waits 30 seconds for them, or --timeout if that is longer,
    and then exits with 1.`,
  args: [{
    name: "TOPIC",
    flag: "topic",
    doc: "A topic, or some of its partitions (orders:0,2)",
    optional: true,
    many: true,
  }],
  flags: {
    before: {
      kind: "text",
      short: "e",
      also: ["to-offset"],
      value: "OFFSET",
      doc: "The first offset to keep: N, -N, +N, latest, @TIME",
    },
    all: { kind: "switch", doc: "Delete all records: --before latest" },
    compacted: {
      kind: "switch",
      doc:
        "With --yes, also purge compacted topics, by changing their cleanup.policy for a moment",
    },
    "offset-json-file": {
      kind: "text",
      value: "FILE",
      doc: "Partitions and offsets in the JSON format of kafka-delete-records",
    },
    yes: { kind: "switch", short: "y", doc: "Do not ask for confirmation" },
    "dry-run": { kind: "switch", doc: "Show what would be deleted" },
    ...previewFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: {
    needs: "Delete Topic",
    note: "with --compacted, also AlterConfigs",
  },
  noUndo: "deleted records come back only from a backup",
  examples: [
    "kq topic purge orders --before @-7d --yes",
    "kq topic purge orders:0,2 --all --dry-run",
    "kq topic purge prices --all --compacted",
  ],
  run: (context, { flags, args }) =>
    withAdmin(context, flags, async (admin) => {
      const file = flags["offset-json-file"];
      if ((file === undefined) === (args.length === 0)) {
        throw new UsageError("specify topics or --offset-json-file");
      }
      const before = flags.all ? "latest" : flags.before;
      if (file === undefined && before === undefined) {
        throw new UsageError("specify the records: --before OFFSET, or --all");
      }
      if (flags.all && flags.before !== undefined) {
        throw new UsageError("--all and --before are mutually exclusive");
      }
      const nowMs = context.host.clock.wallMs();
      const expression = parseOffset(before ?? "latest", nowMs);
      if (expression.kind === "time") {
        noteMoment(context, before!, { ...expression, nowMs });
      }
      const listed = file === undefined
        ? null
        : parseOffsetFile(await readText(context, file), sourceName(file));
      const partitions = listed ??
        await partitionsOf(admin, args.map((text) => parseTopicSpec(text)));
      const bounds = await deletableBounds(admin, partitions);
      const resolve = (): Promise<RecordsToDelete[]> =>
        resolvePurgeOffsets(admin, partitions, expression, bounds);
      const named = listed ?? await resolve();
      const logEndOf = (each: TopicPartition): number | null =>
        bounds.get(partitionKey(each))?.logEnd ?? null;
      const resolved = named.map((each) =>
        each.beforeOffset < 0 ? logEndOf(each) ?? -1 : each.beforeOffset
      );
      const offsets = context.preview?.pin(resolved) ?? resolved;
      const targets = named.map((each, index) => ({
        ...each,
        beforeOffset: offsets[index],
      }));
      if (listed !== null && before !== undefined) {
        if (expression.kind !== "latest") {
          checkLimit(targets, await resolve(), bounds, `--before ${before}`);
        }
        context.note(
          "warning: --before and --all have no effect with --offset-json-file",
        );
      }
      const names = [...new Set(targets.map(({ topic }) => topic))];
      await requireOnTopics(admin, "Delete", names);
      if (context.preview !== undefined) {
        const { subject, facts } = await topicState(admin, names);
        const request = [before, listed ?? targets.map(partitionKey)];
        context.preview.check(
          { subject, facts: [facts, request] },
          flags["dry-run"],
        );
      }
      const errors = checkOffsets(targets, bounds);
      const compacted = await compactedTopics(
        context,
        admin,
        names,
        flags.compacted,
      );
      checkTopics(
        names,
        [...compacted.keys()],
        flags.compacted || willPrompt(context, flags.yes),
      );
      await checkPolicyChange(admin, compacted);
      if (compacted.size > 0 && (!flags.compacted || flags["dry-run"])) {
        context.note(
          `warning: ${compactedRisk([...compacted.keys()])}${
            flags.compacted ? "" : "; with --yes, it needs --compacted"
          }. kq compact frees space and keeps them`,
        );
      }
      const online = (await admin.describeTopics(names)).flatMap((
        { partitions },
      ) => partitions)
        .filter((each) => bounds.has(partitionKey(each)) && each.leader >= 0);
      warnOfOfflineReplicas(context, online);
      const valid = targets.filter((_, index) => errors[index] === null);
      await noteImpact(
        context,
        flags,
        "purge",
        () => describeImpact(context, admin, valid),
      );
      const estimated = online.filter((each) => logEndOf(each) !== null);
      for (const line of await describeFreedSpace(admin, estimated, valid)) {
        context.note(line);
      }
      if (!flags["dry-run"]) {
        await requireConfirmation(
          context,
          flags.yes,
          `Delete records of ${nameList(names)} for good?`,
        );
      }
      const results = flags["dry-run"]
        ? targets.map((target, index) => ({
          ...target,
          error: errors[index],
          value: null,
        }))
        : await deleteWhenReplicated(context, admin, {
          targets,
          bounds,
          expression,
          deleteRecords: (some) =>
            purgeRecords(context, admin, some, compacted),
        });
      await printRows(context.out, flags.output, {
        columns: [
          { field: "topic" },
          { field: "partition" },
          { field: "beforeOffset" },
          { field: "earliestOffset" },
        ],
        nameField: "topic",
        rows: results.map(({ topic, partition, error, value }, index) => ({
          topic,
          partition,
          beforeOffset: (flags.expect ? targets : named)[index].beforeOffset,
          earliestOffset: value,
          ...errorField(error),
        })),
      });
      return reportItems(
        context,
        results.map(({ topic, partition, error }) => ({
          name: `${topic}:${partition}`,
          error,
        })),
      );
    }),
});

/** @throws {UsageError} If the offset file deletes records that the flag keeps. */
function checkLimit(
  listed: readonly RecordsToDelete[],
  flagged: readonly RecordsToDelete[],
  bounds: ReadonlyMap<string, DeletableBounds>,
  flag: string,
): void {
  for (const [index, { topic, partition, beforeOffset }] of listed.entries()) {
    const other = flagged[index].beforeOffset;
    const { end } = bounds.get(partitionKey({ topic, partition }))!;
    if ((beforeOffset < 0 ? end ?? Infinity : beforeOffset) <= other) continue;
    throw new UsageError(
      `${flag} means offset ${other} of ${topic}:${partition}, but --offset-json-file has ${beforeOffset}; ` +
        `drop ${flag}, or name the topics instead of the file. Nothing was deleted`,
    );
  }
}

/** Brokers acknowledge a purge without waiting for offline replicas. */
function warnOfOfflineReplicas(
  context: CommandContext,
  partitions: readonly ReplicatedPartition[],
): void {
  const brokers = new Set(
    partitions.flatMap(({ offlineReplicas }) => offlineReplicas),
  );
  for (const id of brokers) {
    context.note(
      `warning: the replicas on broker ${id} are offline, and keep the records until they are online again`,
    );
  }
}

/** @throws {KafkaError} What the brokers would report after they have purged the other topics. */
function checkTopics(
  names: readonly string[],
  compacted: readonly string[],
  allowsCompacted: boolean,
): void {
  const internal = names.find(isInternalTopic) ??
    compacted.find(holdsClusterState);
  if (internal !== undefined) {
    throw new KafkaError(
      "INVALID_TOPIC_EXCEPTION",
      `cannot purge the internal topic ${internal}; nothing was deleted`,
    );
  }
  if (compacted.length === 0 || allowsCompacted) return;
  throw new KafkaError(
    "POLICY_VIOLATION",
    `${
      compactedRisk(compacted)
    }, and needs --compacted; nothing was deleted (POLICY_VIOLATION). To free space and keep the current values, run ${
      commandLine({ command: "compact", args: [...compacted] })
    }`,
  );
}

function compactedRisk(names: readonly string[]): string {
  return `${
    nameList(names)
  }: purging a compacted topic deletes the current values of its keys`;
}

/**
 * @returns Each target's error, such as a missing topic or leader.
 * @throws {KafkaError} For an offset past the end, which brokers reject only after they have
 *   purged the other partitions.
 */
function checkOffsets(
  targets: readonly RecordsToDelete[],
  bounds: ReadonlyMap<string, DeletableBounds>,
): (Error | null)[] {
  for (const target of targets) {
    const found = bounds.get(partitionKey(target))!;
    const end = found.logEnd ?? found.end;
    if (end === null || target.beforeOffset <= end) continue;
    throw new KafkaError(
      "OFFSET_OUT_OF_RANGE",
      `${target.topic}:${target.partition} ends at ${end}, before offset ${target.beforeOffset}; nothing was deleted`,
    );
  }
  return targets.map((target) => bounds.get(partitionKey(target))!.error);
}

/** Allows for clock skew and time zones; no record is more than a day in the future. */
const AHEAD_MAX_MS = 86_400_000;

/** Prints how the time was interpreted, before anything is deleted. */
function noteMoment(
  context: CommandContext,
  text: string,
  { timestampMs, nowMs }: {
    readonly timestampMs: number;
    readonly nowMs: number;
  },
): void {
  const moment = formatMoment(timestampMs);
  if (timestampMs > nowMs + AHEAD_MAX_MS) {
    throw new UsageError(
      `--before ${text} is ${moment}, which is in the future: use --all to ` +
        "delete all records",
    );
  }
  context.note(
    context.preview?.isPinned
      ? "the purge ends at the offsets that its preview has found"
      : `records before ${moment} will be deleted, except any that follow a newer record`,
  );
}

// {"version":1,"partitions":[{"topic":"orders","partition":0,"offset":100}]}
function parseOffsetFile(text: string, path: string): RecordsToDelete[] {
  const document = parseObject(text, path);
  if (document.version !== undefined && document.version !== 1) {
    throw new UsageError(
      `${path}: version: expected 1, got ${JSON.stringify(document.version)}`,
    );
  }
  const { partitions } = document;
  if (!Array.isArray(partitions) || partitions.length === 0) {
    throw new UsageError(`${path}: partitions: expected a non-empty list`);
  }
  return partitions.map((item, index) => {
    const { topic, partition, offset } = item ?? {};
    const isRight = typeof topic === "string" &&
      Number.isSafeInteger(partition) && partition >= 0 &&
      Number.isSafeInteger(offset) && offset >= -1;
    if (isRight) return { topic, partition, beforeOffset: offset };
    throw new UsageError(
      `${path}: partitions[${index}]: expected topic, partition and offset, ` +
        `got ${JSON.stringify(item)}`,
    );
  });
}
