// kafka-share-groups.sh

import { SHARE } from "../../core/tools/admin/group_positions.ts";
import type { FlagValues } from "../../core/tools/cli/args/flags.ts";
import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import type { Admin, GroupDescription } from "../../core/client/admin.ts";
import { inOrder } from "../../core/client/group/consumer_protocol.ts";
import {
  assignmentText,
  coordinatorText,
  deleteGroups,
  RESET_FLAGS,
  resetOffsets,
} from "./_groups.ts";
import {
  actionOf,
  connected,
  exceptionText,
  exitCodeOfPrinted,
  expectAll,
  on,
  serverFlags,
  table,
  whole,
} from "./_script.ts";
import { checkListing } from "../../core/tools/admin/visibility.ts";

const FLAGS = {
  "list": on("List share groups"),
  "describe": on("Describe groups"),
  "delete": on("Delete inactive groups"),
  "reset-offsets": on("Reset the start offsets of inactive groups"),
  "delete-offsets": on("Delete a group's start offsets of some topics"),
  "offsets": on("With --describe: start offsets and lag (default)"),
  "members": on("With --describe: the members"),
  "state": on(
    "With --describe: the state; with --list: the states, or groups in these (Stable,Empty)",
  ),
  ...RESET_FLAGS,
  "export": on("Print the reset as CSV"),
  "timeout": whole("Has no effect"),
  ...serverFlags,
} as const;

type Flags = FlagValues<typeof FLAGS> & { readonly verbose?: boolean };

export default command({
  args: [{
    name: "FILTER",
    doc: "The value of --state",
    optional: true,
    many: true,
  }],
  flags: FLAGS,
  examples: [
    "kq kafka-share-groups.sh --bootstrap-server localhost:9092 --describe --group mailers",
  ],
  run(context, { flags, args }) {
    const action = actionOf(flags, [
      "list",
      "describe",
      "delete",
      "reset-offsets",
      "delete-offsets",
    ]);
    if (action !== "list" && flags.group.length === 0 && !flags["all-groups"]) {
      throw new UsageError(`--${action} needs --group or --all-groups`);
    }
    if (args.length > 0 && action !== "list") {
      throw new UsageError(`unexpected argument ${JSON.stringify(args[0])}`);
    }
    if (action === "reset-offsets") {
      return resetOffsets(context, "share", flags);
    }
    return connected(context, flags, async (admin) => {
      if (action === "delete-offsets") {
        return await deleteOffsets(context, admin, flags);
      }
      if (action === "list" || flags["all-groups"]) {
        await checkListing(context, admin, "groups");
      }
      const groups = (await admin.listGroups()).filter(({ type }) =>
        type === SHARE
      );
      if (action === "list") {
        const states = args.flatMap((filter) =>
          filter.toLowerCase().split(",")
        );
        const rows = groups.filter(({ state }) =>
          states.length === 0 || states.includes(state.toLowerCase())
        )
          .map(({ group, state }) => [group, state]);
        return await context.out.text(
          flags.state
            ? table([15, 0], [["GROUP", "STATE"], ...rows])
            : table([0], rows.map(([group]) => [group])),
        );
      }
      const known = groups.map(({ group }) => group);
      const names = (flags["all-groups"] ? known : flags.group).toSorted();
      if (action === "describe") {
        return await describe(context, admin, flags, names);
      }
      // DeleteGroups would also delete a consumer group.
      const other = names.find((name) => !known.includes(name));
      if (other !== undefined) {
        throw new UsageError(`Group '${other}' is not a share group.`);
      }
      return await deleteGroups(context, admin, "share", names);
    });
  },
});

async function describe(
  { out, note }: CommandContext,
  admin: Admin,
  flags: Flags,
  names: readonly string[],
): Promise<void> {
  for (
    const { group: name, error, value: group } of await admin.describeGroups(
      names,
    )
  ) {
    if (error !== null) throw error;
    if (group!.type !== SHARE) {
      throw new UsageError(`Group '${name}' is not a share group.`);
    }
    if (group!.state === "Empty" && (flags.members || flags.state)) {
      note(`\nShare group '${name}' has no active members.`);
    }
    const tableOf = flags.members
      ? membersTable
      : flags.state
      ? stateTable
      : offsetsTable;
    const text = await tableOf(group!, flags.verbose === true, admin);
    if (text !== "") await out.text(`\n${text}`);
  }
}

/** A column's heading and width, and whether it is shown. */
type Heading = readonly [name: string, width: number, isShown?: boolean];

function tableWith(
  headings: readonly Heading[],
  rows: readonly (readonly unknown[])[],
): string {
  const shown = <T>(cells: readonly T[]) =>
    cells.filter((_, index) => headings[index][2] !== false);
  return table(
    shown(headings.map(([, width]) => width)),
    [headings.map(([name]) => name), ...rows].map(shown),
  );
}

async function offsetsTable(
  { group }: GroupDescription,
  isVerbose: boolean,
  admin: Admin,
): Promise<string> {
  const results = await admin.listShareGroupOffsets([group]);
  expectAll([...results, ...results[0].value ?? []]);
  const rows = inOrder(results[0].value!).map((
    { topic, partition, leaderEpoch, startOffset, lag },
  ) => [
    group,
    topic,
    partition,
    ...startOffset < 0 ? [null, null, null] : [leaderEpoch, startOffset, lag],
  ]);
  return tableWith(
    [
      ["GROUP", 15],
      ["TOPIC", 15],
      ["PARTITION", 10],
      ["LEADER-EPOCH", 13, isVerbose],
      ["START-OFFSET", 13],
      ["LAG", 0],
    ],
    rows,
  );
}

async function stateTable(
  description: GroupDescription,
  isVerbose: boolean,
  admin: Admin,
): Promise<string> {
  const { group, state, epoch, members } = description;
  return tableWith(
    [
      ["GROUP", 15],
      ["COORDINATOR (ID)", 25],
      ["STATE", 15],
      ["GROUP-EPOCH", 12, isVerbose],
      ["ASSIGNMENT-EPOCH", 17, isVerbose],
      ["#MEMBERS", 0],
    ],
    [[
      group,
      await coordinatorText(admin, description),
      state,
      epoch,
      null,
      members.length,
    ]],
  );
}

function membersTable(
  { group, members }: GroupDescription,
  isVerbose: boolean,
): string {
  const rows = members.toSorted((a, b) => a.memberId < b.memberId ? -1 : 1).map(
    (
      { memberId, host, clientId, partitions, epoch },
    ) => [
      group,
      memberId,
      host,
      clientId,
      partitions.length,
      epoch,
      assignmentText(partitions) ?? "",
    ],
  );
  return rows.length === 0 ? "" : tableWith(
    [
      ["GROUP", 15],
      ["CONSUMER-ID", 15],
      ["HOST", 15],
      ["CLIENT-ID", 15],
      ["#PARTITIONS", 12],
      ["MEMBER-EPOCH", 13, isVerbose],
      ["ASSIGNMENT", 0],
    ],
    rows,
  );
}

async function deleteOffsets(
  context: CommandContext,
  admin: Admin,
  { group, topic }: Flags,
): Promise<number> {
  const { out } = context;
  if (topic.length === 0 || group.length !== 1) {
    throw new UsageError("--delete-offsets needs one --group, and --topic");
  }
  const results = await admin.deleteShareGroupOffsets(
    group[0],
    topic.toSorted(),
  );
  await out.text(`\n${
    table([15, 0], [
      ["TOPIC", "STATUS"],
      ...results.map((
        { name, error },
      ) => [
        name,
        error === null ? "Successful" : `Error: ${exceptionText(error)}`,
      ]),
    ])
  }`);
  return exitCodeOfPrinted(context, results);
}
