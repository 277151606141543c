// kq offset reset

import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import {
  connectionFlags,
  listingFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { parseTopicSpec } from "../../core/tools/cli/expressions/topic_spec.ts";
import { ExitError, UsageError } from "../../core/tools/cli/usage_error.ts";
import type { Admin } from "../../core/client/admin.ts";
import type { TopicPartition } from "../../core/client/metadata.ts";
import { nameList } from "../../core/tools/cli/item_errors.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { chosenGroups, groupFlags } from "../../core/tools/groups/groups.ts";
import {
  changeFlags,
  changeOffsets,
  noteMoment,
} from "../../core/tools/offsets/offset_changes.ts";
import {
  planGiven,
  readOffsetFile,
} from "../../core/tools/offsets/offset_file.ts";
import {
  type OffsetChange,
  type OffsetScope,
  planOffsets,
} from "../../core/tools/offsets/offset_plan.ts";
import {
  SCENARIO_NAMES,
  SCENARIOS,
  targetOf,
} from "../../core/tools/offsets/offset_scenarios.ts";
import { partitionsOf } from "../../core/tools/topics/topic_partitions.ts";
import { noteIfHidden } from "../../core/tools/access/visibility.ts";
import { byTopic } from "../../core/platform/base/by_topic.ts";
import { warnIgnored } from "../../core/tools/cli/args/ignored_flags.ts";
import { previewFlags } from "../../core/tools/cli/preview.ts";
import { pinOffsets } from "../../core/tools/offsets/offset_preview.ts";

export default command({
  details: `
    Resets the offsets of groups that have no members. Shows the old and new offsets and their
    difference, and changes nothing without --execute. An out-of-range offset is clamped to the
    start or end of the partition; if that skips unread records, it needs --force. For a share group it sets the start offsets, and
    discards what was acknowledged after them.`,
  args: [{
    name: "GROUP",
    doc: "A group; with --regex, a pattern",
    optional: true,
    many: true,
  }],
  flags: {
    ...groupFlags,
    topic: {
      kind: "text",
      many: true,
      doc: "This topic, or some of its partitions (orders:0,2)",
    },
    "all-topics": {
      kind: "switch",
      doc: "All partitions for which the group has committed offsets",
    },
    ...SCENARIOS,
    export: { kind: "switch", doc: "Print the new offsets as CSV" },
    ...listingFlags,
    ...changeFlags,
    ...previewFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: { needs: "Read Group, Read Topic" },
  examples: [
    "kq offset reset billing --topic orders --to-earliest",
    "kq offset reset billing --all-topics --by-duration 1h --execute",
    "kq offset reset mailers --share --topic emails --to-earliest",
    "kq offset reset -r 'test-.*' --all-topics --to-latest --execute",
  ],
  run: async (context, { flags, args }) => {
    const given = SCENARIO_NAMES.filter((name) =>
      flags[name] !== undefined && flags[name] !== false
    );
    if (given.length !== 1) {
      const all = SCENARIO_NAMES.map((name) => `--${name}`).join(", ");
      throw new UsageError(`specify the new offsets with one of ${all}`);
    }
    const nowMs = context.host.clock.wallMs();
    if (flags["from-file"] !== undefined) {
      warnIgnored(context, flags, ["regex"], "with --from-file");
      if (args.length + flags.group.length > 0) {
        warnIgnored(context, flags, ["all-groups"], "with a named group");
      }
      const offsets = await readOffsetFile(context, flags["from-file"], [
        ...args,
        ...flags.group,
      ]);
      checkFileTopics(offsets, flags.topic);
      return await withAdmin(
        context,
        flags,
        async (admin) =>
          await changeOffsets(
            context,
            admin,
            await planGiven(admin, offsets),
            flags,
          ),
      );
    }
    const target = targetOf(flags, nowMs);
    if ((flags.topic.length > 0) === flags["all-topics"]) {
      throw new UsageError(
        flags["all-topics"]
          ? "--topic and --all-topics are mutually exclusive"
          : "specify topics: --topic TOPIC, or --all-topics",
      );
    }
    if (target.kind === "expression") noteMoment(context, target.expression);
    if (/^-[12]$/.test(flags["to-offset"] ?? "")) {
      context.note(
        `warning: --to-offset ${
          flags["to-offset"]
        } counts back from the end, but Kafka's script moves to the start for it; ` +
          "--to-earliest and --to-latest move to either end",
      );
    }
    return await withAdmin(context, flags, async (admin) => {
      const names = await chosenGroups(
        context,
        admin,
        args,
        flags,
        flags.share ? "share" : "committing",
      );
      if (flags["all-topics"]) {
        await noteIfHidden(context, admin, "topics");
      }
      const scopes = await scopesOf(admin, names, flags.topic);
      const changes = scopes.length === 0
        ? []
        : await planOffsets(admin, scopes, target);
      // A group that a pattern found may have no offsets; a named one is probably misspelled.
      const isNamed = !flags.regex && !flags["all-groups"];
      const idle = names.filter((name) =>
        !changes.some(({ group }) => group === name)
      );
      if (isNamed && idle.length > 0) {
        throw new ExitError(
          ExitCode.NOT_FOUND,
          `${idle.join(", ")}: no committed offsets, so --all-topics selects ` +
            "nothing; specify topics with --topic",
        );
      }
      if (flags["all-topics"]) await warnOfUncommitted(context, admin, changes);
      return await changeOffsets(
        context,
        admin,
        pinOffsets(context, changes),
        flags,
        [given[0], flags[given[0]]],
      );
    });
  },
});

/** As in Kafka's tool, `--all-topics` covers only the partitions that have an offset. */
async function warnOfUncommitted(
  { note }: CommandContext,
  admin: Admin,
  changes: readonly OffsetChange[],
): Promise<void> {
  if (changes.length === 0) return;
  const topics = byTopic(changes);
  for (
    const { name, partitions } of await admin.describeTopics([...topics.keys()])
  ) {
    const groups = [...Map.groupBy(topics.get(name)!, ({ group }) => group)]
      .filter(([, own]) => own.length < partitions.length).map(([group]) =>
        group
      );
    if (groups.length === 0) continue;
    note(
      `warning: ${
        nameList(groups)
      }: --all-topics skips the partitions of ${name} that have no committed offset; --topic ${name} includes them`,
    );
  }
}

async function scopesOf(
  admin: Admin,
  groups: readonly string[],
  topics: readonly string[],
): Promise<OffsetScope[]> {
  const specs = topics.map((text) => parseTopicSpec(text));
  const partitions = specs.length === 0
    ? null
    : await partitionsOf(admin, specs);
  return groups.map((group) => ({ group, partitions }));
}

/** Kafka's tool accepts --topic with a file. It is not a filter, so the two must agree. */
function checkFileTopics(
  offsets: readonly TopicPartition[],
  topics: readonly string[],
): void {
  if (topics.length === 0) return;
  const listed = new Set(offsets.map(({ topic }) => topic));
  if (listed.symmetricDifference(new Set(topics)).size === 0) return;
  throw new UsageError(
    `--from-file lists partitions of ${
      [...listed].join(", ")
    }: omit --topic, or name exactly these topics`,
  );
}
