// kq group list

import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import {
  connectionFlags,
  listingFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { printRows, type Row } from "../../core/tools/cli/formats/rows.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import type { Admin } from "../../core/client/admin.ts";
import { errorField, errorText } from "../../core/tools/cli/item_errors.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import {
  reportUnknownLag,
  totalLag,
  unknownLag,
  warnOfSkippedRecords,
} from "../../core/tools/groups/groups.ts";
import {
  checkListing,
  noteIfHidden,
} from "../../core/tools/access/visibility.ts";
import { didYouMean } from "../../core/platform/config/did_you_mean.ts";
import { selectNames } from "../../core/tools/topics/name_patterns.ts";
import { groupLags } from "../../core/tools/groups/group_lags.ts";

const STATES = [
  "empty",
  "stable",
  "dead",
  "unknown",
  "preparingrebalance",
  "completingrebalance",
  "awaitingsync",
  "assigning",
  "reconciling",
  "notready",
];

export default command({
  args: [{
    name: "GROUP",
    flag: "group",
    doc: "Only these groups; with --regex, patterns",
    optional: true,
    many: true,
  }],
  flags: {
    regex: {
      kind: "switch",
      short: "r",
      doc: "Treat the names as regular expressions",
    },
    state: {
      kind: "text",
      many: true,
      value: "STATE",
      doc: "Only groups in this state, such as Stable or Empty",
    },
    type: {
      kind: "choice",
      of: ["classic", "consumer", "share", "streams"],
      many: true,
      doc: "Only groups that use this protocol",
    },
    lag: { kind: "switch", doc: "Show members, lag and topics too" },
    topic: {
      kind: "text",
      doc: "Only groups that read this topic, with their lag in it",
    },
    ...listingFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: { needs: "Describe Group" },
  examples: [
    "kq group list",
    "kq group list --topic orders",
    "kq group list --state Empty -o name",
  ],
  run: async (context, { flags, args }) => {
    const states = flags.state.flatMap((text) => text.split(","));
    for (const state of states) {
      if (STATES.includes(state.trim().toLowerCase())) continue;
      throw new UsageError(
        `--state: no group can be in the state ${JSON.stringify(state)}${
          didYouMean(state, STATES)
        }`,
      );
    }
    const hasLag = flags.lag || flags.topic !== undefined;
    const rows = await withAdmin(context, flags, async (admin) => {
      const all = await admin.listGroups({
        states: states.map((state) => state.trim()),
        types: flags.type,
      });
      await checkListing(context, admin, "groups", {
        args,
        isRegex: flags.regex,
      });
      const names = selectNames(context, all.map(({ group }) => group), {
        args,
        isRegex: flags.regex,
        noun: "group",
        unmatched: "warning",
      });
      const groups = all.filter(({ group }) => names.has(group)).map((
        listing,
      ) => ({ ...listing }));
      return hasLag
        ? await withLags(context, admin, groups, flags.topic)
        : groups;
    });
    if (flags.topic !== undefined && rows.length === 0) {
      context.note(`warning: no group reads topic ${flags.topic}`);
    }
    await printRows(context.out, flags.output, {
      columns: [
        { field: "group" },
        { field: "state" },
        { field: "type" },
        { field: "protocolType" },
        { field: "coordinator" },
        ...hasLag
          ? [{ field: "memberCount" }, { field: "lag" }, { field: "topics" }]
          : [],
      ],
      nameField: "group",
      rows,
    });
    return rows.some((row) => "error" in row) ? ExitCode.FAILED : ExitCode.DONE;
  },
});

/** @param topic Leaves out the groups that do not read it, and the lag in other topics. */
async function withLags(
  context: CommandContext,
  admin: Admin,
  groups: readonly (Row & { readonly group: string })[],
  topic: string | undefined,
): Promise<Row[]> {
  await noteIfHidden(context, admin, "topics", {
    args: topic === undefined ? [] : [topic],
    isRegex: false,
  });
  const lags = await groupLags(admin, groups.map(({ group }) => group), "skip");
  return lags.flatMap((found, index): Row[] => {
    if (found.error !== null) {
      context.fail(`${found.name}: ${errorText(found.error)}`);
      return [{
        ...groups[index],
        memberCount: null,
        lag: null,
        topics: [],
        ...errorField(found.error),
      }];
    }
    const read = found.partitions.filter((each) =>
      topic === undefined || each.topic === topic
    );
    if (topic !== undefined && read.length === 0) return [];
    warnOfSkippedRecords(context, groups[index].group, read);
    reportUnknownLag(context, groups[index].group, read);
    return [{
      ...groups[index],
      memberCount: found.group.members.length,
      lag: totalLag(read),
      isComplete: unknownLag(read) === null,
      topics: [...new Set(found.partitions.map((each) => each.topic))],
    }];
  });
}
