// kq streams reset

import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import {
  connectionFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { parseOffset } from "../../core/tools/cli/expressions/offset_expression.ts";
import { parseTopicSpec } from "../../core/tools/cli/expressions/topic_spec.ts";
import { ExitError, UsageError } from "../../core/tools/cli/usage_error.ts";
import type { Admin } from "../../core/client/admin.ts";
import type { TopicPartition } from "../../core/client/metadata.ts";
import { isTopicOf } from "../../core/processing/streams/runtime/application.ts";
import { reportItems } from "../../core/tools/cli/item_errors.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import {
  changeOffsets,
  noteMoment,
} from "../../core/tools/offsets/offset_changes.ts";
import {
  planGiven,
  readOffsetFile,
} from "../../core/tools/offsets/offset_file.ts";
import {
  type OffsetTarget,
  planOffsets,
} from "../../core/tools/offsets/offset_plan.ts";
import {
  SCENARIO_NAMES,
  SCENARIOS,
  targetOf,
} from "../../core/tools/offsets/offset_scenarios.ts";
import { partitionsOf } from "../../core/tools/topics/topic_partitions.ts";
import { requireOnTopics } from "../../core/tools/access/permissions.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";
import { findStreamsGroup } from "./_streams_group.ts";
import {
  rejectFlags,
  warnIgnored,
} from "../../core/tools/cli/args/ignored_flags.ts";
import { partitionKey } from "../../core/client/metadata.ts";

export default command({
  details: `
    Resets an application: its group's offsets go to the start of the input topics, and its internal
    topics (changelog and repartition) are deleted. Shows the new offsets, and changes nothing
    without --execute. Stop all instances first.

    An application that uses kq's library discards its stale local state by itself. For a Java
    application, also delete the folder APP in each instance's state.dir, or call
    KafkaStreams.cleanUp(). Otherwise it continues with its old state, and counts records twice.`,
  args: [{ name: "APP", doc: "The application id", flag: "application-id" }],
  flags: {
    "input-topics": {
      kind: "text",
      many: true,
      value: "TOPIC,…",
      doc: "Reset only these input topics (default: all that it has read)",
    },
    "intermediate-topics": {
      kind: "text",
      many: true,
      value: "TOPIC,…",
      doc: "Topics that it both writes and reads: skip to their end",
    },
    "internal-topics": {
      kind: "text",
      many: true,
      value: "TOPIC,…",
      doc: "Delete only these internal topics",
    },
    ...SCENARIOS,
    "to-offset": { ...SCENARIOS["to-offset"], also: ["to"] },
    execute: { kind: "switch", doc: "Apply the changes" },
    "dry-run": {
      kind: "switch",
      doc: "Show the changes without applying them (default)",
    },
    live: {
      kind: "switch",
      doc: "Remove instances that are still in the group",
    },
    force: {
      kind: "switch",
      doc:
        "As --live, and continue even if an offset that is negative, beyond the end or in the future skips unread records",
    },
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: { needs: "Read Group, Read Topic, Delete Topic @g-*" },
  noUndo: "it deletes the application's state",
  examples: [
    "kq streams reset words",
    "kq streams reset words --execute",
    "kq streams reset words --to @-1d --execute",
  ],
  run: async (context, { flags: typed, args: [application] }) => {
    const flags = { ...typed, live: typed.live || typed.force };
    const given = SCENARIO_NAMES.filter((name) =>
      flags[name] !== undefined && flags[name] !== false
    );
    if (given.length > 1) {
      throw new UsageError(`--${given.join(" and --")} are mutually exclusive`);
    }
    const target = targetOf({
      ...flags,
      "to-offset": flags["to-offset"] ?? "earliest",
    }, context.host.clock.wallMs());
    if (target.kind === "expression") noteMoment(context, target.expression);
    const file = flags["from-file"];
    const lines = file === undefined
      ? null
      : await readOffsetFile(context, file, [application]);
    return await withAdmin(context, flags, async (admin) => {
      const own = await ownTopics(
        admin,
        application,
        listed(flags["internal-topics"]),
      );
      const offsets = lines &&
        await withoutDeletedTopics(context, admin, application, lines);
      const classic = await admin.describeMembers(application);
      const streamsGroup = classic.state === "Dead"
        ? await findStreamsGroup(admin, application)
        : null;
      if (!flags.live) rejectRunning(application, classic.members);
      if (streamsGroup !== null) {
        context.note(
          "note: the streams group keeps its topology; to change the topology after the reset, " +
            "export the offsets, delete the group and import the offsets",
        );
      }
      const plan = (partitions: TopicPartition[], to: OffsetTarget) =>
        partitions.length === 0
          ? []
          : planOffsets(admin, [{ group: application, partitions }], to);
      const between = listed(flags["intermediate-topics"]);
      const inputs = await inputsOf(
        admin,
        application,
        listed(flags["input-topics"]),
      );
      if (offsets !== null) {
        // An export also has lines for the repartition topics, which are deleted anyway.
        const filed = offsets.filter(({ topic }) =>
          !between.includes(topic) && !own.includes(topic)
        );
        const named = new Set(inputs.map(partitionKey));
        const covered = new Set([
          ...between,
          ...filed.map(({ topic }) => topic),
        ]);
        if (
          !filed.every((each) => named.has(partitionKey(each)))
        ) {
          rejectFlags(
            flags,
            ["input-topics"],
            "with a --from-file that has other topics or partitions",
            "the file decides what is reset; edit it, or omit --input-topics",
          );
        }
        // An export has no line for a topic without committed offsets.
        const omitted = new Set(inputs.map(({ topic }) => topic)).difference(
          covered,
        );
        if (omitted.size > 0) {
          warnIgnored(
            context,
            flags,
            ["input-topics"],
            `on topics that the file lacks, which keep their offsets: ${
              [...omitted].join(", ")
            }`,
          );
        }
      }
      // The committed metadata describes the state, which is deleted. Only a file can give metadata.
      const moved = offsets === null
        ? (await plan(inputs, target)).map((each) => ({
          ...each,
          newMetadata: "",
        }))
        : await planGiven(
          admin,
          offsets.map((each) => ({ newMetadata: "", ...each })),
        );
      const skipped = between.length === 0
        ? []
        : await plan(await inputsOf(admin, application, between), {
          kind: "expression",
          expression: parseOffset("latest", 0),
        });
      const changes = [
        ...moved.filter(({ topic }) => !between.includes(topic)),
        ...skipped,
      ];
      // With offsets to change, `changeOffsets` rejects a running streams group, with its own exit code.
      if (!flags.live && streamsGroup !== null && changes.length === 0) {
        rejectRunning(application, streamsGroup.members);
      }
      await requireOnTopics(admin, "Delete", own);
      const code = await changeOffsets(context, admin, changes, flags);
      if (code !== 0 || own.length === 0) {
        return code;
      }
      if (flags.execute) {
        context.note(
          `note: for a Java application, also delete the folder ${application} in each instance's state.dir, or it keeps its old state`,
        );
        return await deleteAll(context, admin, own);
      }
      noteDryRun(context, `also delete ${own.join(", ")}`);
      return ExitCode.DONE;
    });
  },
});

function listed(lists: readonly string[]): string[] {
  return lists.flatMap((list) => list.split(","));
}

/** An application that has committed nothing yet would lose its topics while it runs. */
function rejectRunning(
  application: string,
  members: readonly { readonly host: string }[],
): void {
  if (members.length === 0) return;
  const hosts = [...new Set(members.map(({ host }) => host))].join(", ");
  throw new ExitError(
    ExitCode.FAILED,
    `${application} is active on ${hosts}: stop its instances, or use --live`,
  );
}

/** Skips the lines for repartition topics that an earlier reset has deleted, unless the file has no others. */
async function withoutDeletedTopics<Line extends TopicPartition>(
  context: CommandContext,
  admin: Admin,
  application: string,
  lines: readonly Line[],
): Promise<readonly Line[]> {
  const internal = [...new Set(lines.map(({ topic }) => topic))].filter((
    name,
  ) => isTopicOf(application, name));
  const deleted = (await admin.describeTopics(internal))
    .filter(({ error }) => error?.errorName === "UNKNOWN_TOPIC_OR_PARTITION")
    .map(({ name }) => name);
  const kept = lines.filter(({ topic }) => !deleted.includes(topic));
  if (deleted.length === 0 || kept.length === 0) return lines;
  context.note(
    `note: skipping the lines for internal topics that do not exist: ${
      deleted.join(", ")
    }`,
  );
  return kept;
}

/** Excludes the topics of a group with a longer name, such as words-v2 beside words. */
async function ownTopics(
  admin: Admin,
  application: string,
  wanted: readonly string[],
): Promise<readonly string[]> {
  const topics = (await admin.listTopics({ includeInternal: true })).map((
    { name },
  ) => name).filter((name) => isTopicOf(application, name));
  const foreign = wanted.find((name) => !topics.includes(name));
  if (foreign !== undefined) {
    throw new UsageError(
      `--internal-topics: ${foreign} is not one of the application's ` +
        `internal topics: ${topics.join(", ") || "none"}`,
    );
  }
  if (wanted.length > 0) return wanted;
  const others = (await admin.listGroups()).filter(({ group }) =>
    group.startsWith(`${application}-`)
  );
  return topics.filter((name) =>
    !others.some(({ group }) => isTopicOf(group, name))
  );
}

async function deleteAll(
  context: CommandContext,
  admin: Admin,
  topics: readonly string[],
): Promise<number> {
  const deleted = await admin.deleteTopics(topics);
  for (const { name, error } of deleted) {
    if (error === null) context.note(`deleted ${name}`);
  }
  return reportItems(context, deleted);
}

/** What the application has read: the partitions of its input topics. */
async function inputsOf(
  admin: Admin,
  application: string,
  wanted: readonly string[],
): Promise<TopicPartition[]> {
  if (wanted.length > 0) {
    return await partitionsOf(admin, wanted.map(parseTopicSpec));
  }
  const [{ error, value }] = await admin.listGroupOffsets([
    { group: application, partitions: null },
  ]);
  if (error !== null) throw error;
  return value!.filter(({ topic }) => !isTopicOf(application, topic))
    .map(({ topic, partition }) => ({ topic, partition }));
}
