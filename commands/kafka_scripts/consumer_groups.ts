// kafka-consumer-groups.sh

import { type GroupLag, groupLags } from "../../core/tools/admin/groups.ts";
import type { FlagValues } from "../../core/tools/cli/args/flags.ts";
import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { parseTopicSpec } from "../../core/tools/cli/expressions/topic_spec.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import type { Admin } from "../../core/client/admin.ts";
import { inOrder } from "../../core/client/group/consumer_protocol.ts";
import {
  actionOf,
  callKq,
  connected,
  exceptionText,
  expectAll,
  on,
  passOn,
  serverFlags,
  table,
  text,
  texts,
  whole,
} from "./_script.ts";

const RESET_FLAGS = {
  "topic": texts("A topic, or some of its partitions (orders:0,2)"),
  "all-topics": on("All topics for which the group has offsets"),
  "to-earliest": on("Reset to the earliest offset"),
  "to-latest": on("Reset to the latest offset"),
  "to-current": on("Reset to the committed offset"),
  "to-offset": text("Reset to this offset"),
  "to-datetime": text(
    "Reset to a time, such as 2024-05-01T12:00:00.000; UTC unless it has an offset",
  ),
  "by-duration": text("Reset to a duration before now, such as PT1H"),
  "shift-by": text("Shift by this many records"),
  "from-file": text("Reset to the offsets in a CSV file"),
  "all-groups": on("All consumer groups"),
  "group": texts("A consumer group"),
  "execute": on("Apply the reset"),
  "dry-run": on("Only show the reset (default)"),
} as const;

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
    if (action === "reset-offsets") return resetOffsets(context, flags);
    return connected(context, flags, async (admin) => {
      if (action === "list") return await list(context, admin, flags, args);
      const names = flags["all-groups"]
        ? (await consumerGroups(admin)).map(({ group }) => group)
        : flags.group;
      const act = {
        describe,
        "delete": deleteGroups,
        "delete-offsets": deleteOffsets,
      }[action];
      await act(context, admin, flags, [...names].sort());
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

/** Like Kafka's tool, prints the errors of groups on standard output and exits with 0. */
async function describe(
  { out, note }: CommandContext,
  admin: Admin,
  flags: Flags,
  names: string[],
): Promise<void> {
  for (const result of await groupLags(admin, names, "skip")) {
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
    const { group, state, members, assignor, coordinator } = result.group;
    if (state === "Empty") {
      note(`\nConsumer group '${group}' has no active members.`);
    } else if (state !== "Stable") {
      note(`\nWarning: Consumer group '${group}' is rebalancing.`);
    }
    if (flags.members) {
      await out.text(`\n${membersTable(result, flags.verbose === true)}`);
    } else if (flags.state) {
      const node = (await admin.describeCluster()).nodes.find(({ id }) =>
        id === coordinator
      );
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
            `${node?.host}:${node?.port}  (${coordinator})`,
            assignor || null,
            state,
            members.length,
          ],
        ])
      }`);
    } else await out.text(offsetsTable(result));
  }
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
        const assignment = [
          ...Map.groupBy(
            inOrder(partitions),
            ({ topic }) => topic,
          ),
        ]
          .map(([topic, own]) =>
            `${topic}:${own.map(({ partition }) => partition)}`
          ).join(";");
        return shown<unknown>([group, memberId], instanceId, [
          host,
          clientId,
          partitions.length,
        ], [epoch, assignment || null, null, null]);
      },
    ),
  ]);
  return isVerbose ? lines : lines.replaceAll("\n", " \n");
}

async function deleteGroups(
  { out }: CommandContext,
  admin: Admin,
  _: Flags,
  names: string[],
): Promise<void> {
  const results = await admin.deleteGroups(names);
  const deleted = names.filter((_, index) => results[index].error === null).map(
    (name) => `'${name}'`,
  ).join(", ");
  if (results.every(({ error }) => error === null)) {
    return await out.line(
      `Deletion of requested consumer groups (${deleted}) was successful.`,
    );
  }
  await out.line("\nError: Deletion of some consumer groups failed:");
  for (const [index, { error }] of results.entries()) {
    if (error !== null) {
      await out.line(
        `* Group '${names[index]}' could not be deleted due to: ${
          exceptionText(error)
        }`,
      );
    }
  }
  if (deleted !== "") {
    await out.line(
      `\nThese consumer groups were deleted successfully: ${deleted}`,
    );
  }
}

async function deleteOffsets(
  { out }: CommandContext,
  admin: Admin,
  flags: Flags,
  [group]: string[],
): Promise<void> {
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
}

async function resetOffsets(
  context: CommandContext,
  flags: Flags,
): Promise<number> {
  const time = flags["to-datetime"]?.replace(/(T[\d:.]+)$/, "$1Z");
  // For kq a negative offset counts from the end; Kafka moves it to the earliest.
  const offset = flags["to-offset"]?.replace(/^-\d+$/, "0").replace(/^\+/, "");
  const given = { ...flags, "to-datetime": time, "to-offset": offset };
  const names = Object.keys(RESET_FLAGS) as (keyof Flags)[];
  const { code, output } = await callKq(context, flags, [
    "offset",
    "reset",
    "--output=json",
    ...passOn(given, ...names),
  ]);
  if (output === "") return code;
  const changes: {
    group: string;
    topic: string;
    partition: number;
    new: number;
    error?: string;
  }[] = JSON.parse(output);
  const rows = changes.filter(({ error }) => error === undefined).map((
    each,
  ) => [each.group, each.topic, each.partition, each.new]);
  await context.out.text(
    flags.export
      ? `${
        rows.map((row) => `${row.slice(flags.group.length === 1 ? 1 : 0)}\n`)
          .join("")
      }\n`
      : `\n${
        table([15, 15, 10, 0], [
          ["GROUP", "TOPIC", "PARTITION", "NEW-OFFSET"],
          ...rows,
        ])
      }`,
  );
  return code;
}
