// kafka-consumer-groups.sh

import { type GroupLag, groupLags } from "../../core/tools/admin/groups.ts";
import type { FlagValues } from "../../core/tools/cli/args/flags.ts";
import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { parseTopicSpec } from "../../core/tools/cli/expressions/topic_spec.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import type { Admin } from "../../core/client/admin.ts";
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
import {
  checkListing,
  warnIfHidden,
} from "../../core/tools/admin/visibility.ts";

const FLAGS = {
  "list": on("List consumer groups"),
  "describe": on("Describe groups"),
  "delete": on("Delete groups"),
  "reset-offsets": on("Reset the offsets of inactive groups"),
  "delete-offsets": on("Delete a group's offsets of some topics"),
  "offsets": on("With --describe: offsets and lag (default)"),
  "members": on("With --describe: the members"),
  "state": on(
    "With --describe: the state; with --list: the states, or groups in these (Stable,Empty)",
  ),
  "type": on("With --list: the types, or groups of these (classic,consumer)"),
  ...RESET_FLAGS,
  "export": on("Print the reset as CSV"),
  "timeout": whole("Has no effect"),
  ...serverFlags,
} as const;

type Flags = FlagValues<typeof FLAGS> & { readonly verbose?: boolean };

const TYPES = ["classic", "consumer"];

export default command({
  args: [{
    name: "FILTER",
    doc: "The value of --state or --type",
    optional: true,
    many: true,
  }],
  flags: FLAGS,
  examples: [
    "kq kafka-consumer-groups.sh --bootstrap-server localhost:9092 --describe --group billing",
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
      return resetOffsets(context, "consumer", flags);
    }
    return connected(context, flags, async (admin) => {
      if (action === "list" || flags["all-groups"]) {
        await checkListing(context, admin, "groups");
      }
      if (action === "list") return await list(context, admin, flags, args);
      const names = flags["all-groups"]
        ? (await consumerGroups(admin)).map(({ group }) => group)
        : flags.group;
      if (action === "delete") {
        return await deleteGroups(
          context,
          admin,
          "consumer",
          [...names].sort(),
        );
      }
      const act = action === "describe" ? describe : deleteOffsets;
      return exitCodeOfPrinted(
        context,
        await act(context, admin, flags, [...names].sort()),
      );
    });
  },
});

async function consumerGroups(admin: Admin) {
  return (await admin.listGroups()).filter(({ protocolType }) =>
    ["", "consumer"].includes(protocolType)
  );
}

const capitalized = (word: string) =>
  word.charAt(0).toUpperCase() + word.slice(1);

async function list(
  { out }: CommandContext,
  admin: Admin,
  flags: Flags,
  filters: readonly string[],
): Promise<void> {
  const words = filters.flatMap((filter) => filter.toLowerCase().split(","));
  const allows = (wanted: string[], word: string) =>
    wanted.length === 0 || wanted.includes(word.toLowerCase());
  const groups = (await consumerGroups(admin)).filter(({ state, type }) =>
    allows(words.filter((word) => TYPES.includes(word)), type) &&
    allows(words.filter((word) => !TYPES.includes(word)), state)
  );
  if (!flags.state && !flags.type) {
    return await out.text(table([0], groups.map(({ group }) => [group])));
  }
  const shown = <T>(
    group: T,
    type: T,
    state: T,
  ) => [group, ...flags.type ? [type] : [], ...flags.state ? [state] : []];
  const width =
    groups.reduce((max, { group }) => Math.max(max, group.length), 15) + 10;
  await out.text(table(shown(width, 20, 20), [
    shown("GROUP", "TYPE", "STATE"),
    ...groups.map(({ group, type, state }) =>
      shown(group, capitalized(type), state)
    ),
  ]));
}

type Results = readonly { readonly error?: Error | null }[];

/** Like Kafka's tool, prints the errors of groups on standard output. */
async function describe(
  context: CommandContext,
  admin: Admin,
  flags: Flags,
  names: string[],
): Promise<Results> {
  const { out, note } = context;
  const results = await groupLags(admin, names, "skip");
  await warnIfHidden(context, admin, "topics");
  for (const result of results) {
    if (result.error !== null) {
      const reason = exceptionText(result.error).replace(
        / does not exist$/,
        " not found.",
      );
      await out.line(
        `\nError: Executing consumer group command failed due to ${reason}`,
      );
      continue;
    }
    const { group, state, members, assignor } = result.group;
    if (state === "Empty") {
      note(`\nConsumer group '${group}' has no active members.`);
    } else if (state !== "Stable") {
      note(`\nWarning: Consumer group '${group}' is rebalancing.`);
    }
    if (flags.members) {
      await out.text(`\n${membersTable(result, flags.verbose === true)}`);
    } else if (flags.state) {
      await out.text(`\n${
        table([15, 25, 20, 20, 0], [
          [
            "GROUP",
            "COORDINATOR (ID)",
            "ASSIGNMENT-STRATEGY",
            "STATE",
            "#MEMBERS",
          ],
          [
            group,
            await coordinatorText(admin, result.group),
            assignor || null,
            state,
            members.length,
          ],
        ])
      }`);
    } else await out.text(offsetsTable(result));
  }
  const showsLag = !flags.members && !flags.state;
  return results.flatMap((each): Results =>
    each.error === null && showsLag ? each.partitions : [each]
  );
}

function offsetsTable(
  { group: { group, members }, partitions }: GroupLag,
): string {
  const rows = [
    ...inOrder(partitions).map((
      { topic, partition, committed, end, lag, member },
    ) => [
      group,
      topic,
      partition,
      committed,
      end,
      lag,
      member?.memberId,
      member?.host,
      member?.clientId,
    ]),
    ...members.filter(({ partitions }) => partitions.length === 0).map((
      { memberId, host, clientId },
    ) => [group, null, null, null, null, null, memberId, host, clientId]),
  ];
  const head =
    "GROUP TOPIC PARTITION CURRENT-OFFSET LOG-END-OFFSET LAG CONSUMER-ID HOST CLIENT-ID"
      .split(" ");
  return rows.length === 0
    ? ""
    : `\n${table([15, 15, 10, 15, 15, 15, 15, 15, 0], [head, ...rows])}`;
}

function membersTable(
  { group: { group, members } }: GroupLag,
  isVerbose: boolean,
): string {
  const isStatic = members.some(({ instanceId }) => instanceId !== null);
  const shown = <T>(
    first: T[],
    instance: T,
    rest: T[],
    verbose: T[],
  ) => [
    ...first,
    ...isStatic ? [instance] : [],
    ...rest,
    ...isVerbose ? verbose : [],
  ];
  const lines = table(shown([15, 15], 17, [15, 15, 15], [15, 20, 15, 20]), [
    shown(["GROUP", "CONSUMER-ID"], "GROUP-INSTANCE-ID", [
      "HOST",
      "CLIENT-ID",
      "#PARTITIONS",
    ], [
      "CURRENT-EPOCH",
      "CURRENT-ASSIGNMENT",
      "TARGET-EPOCH",
      "TARGET-ASSIGNMENT",
    ]),
    ...members.map(
      ({ memberId, instanceId, host, clientId, partitions, epoch }) => {
        return shown<unknown>([group, memberId], instanceId, [
          host,
          clientId,
          partitions.length,
        ], [epoch, assignmentText(partitions), null, null]);
      },
    ),
  ]);
  return isVerbose ? lines : lines.replaceAll("\n", " \n");
}

async function deleteOffsets(
  { out }: CommandContext,
  admin: Admin,
  flags: Flags,
  [group]: string[],
): Promise<Results> {
  if (flags.topic.length === 0 || flags.group.length !== 1) {
    throw new UsageError("--delete-offsets needs one --group, and --topic");
  }
  const specs = flags.topic.map(parseTopicSpec);
  const topics = await admin.describeTopics(specs.map(({ topic }) => topic));
  expectAll(topics);
  const partitions = topics.flatMap((topic, index) =>
    topic.partitions.filter(({ partition }) =>
      specs[index].partitions?.includes(partition) ?? true
    )
  ).map(({ topic, partition }) => ({ topic, partition }));
  const results = await admin.deleteGroupOffsets(group, partitions);
  await out.line(
    results.every(({ error }) => error === null)
      ? `Request succeeded for deleting offsets from group ${group}.`
      : "\nError: Encountered some partition-level error, see the follow-up details.",
  );
  await out.text(`\n${
    table([15, 10, 15], [
      ["TOPIC", "PARTITION", "STATUS"],
      ...results.map((
        { topic, partition, error },
      ) => [
        topic,
        partition,
        error === null ? "Successful" : `Error: ${exceptionText(error)}`,
      ]),
    ])
  }`);
  return results;
}
