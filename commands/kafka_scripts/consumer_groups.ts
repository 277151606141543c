// kafka-consumer-groups.sh

import { type GroupLag, offsetLags } from "../../core/tools/groups/groups.ts";
import type { FlagValues } from "../../core/tools/cli/args/flags.ts";
import { command } from "../../core/tools/cli/command.ts";
import { parseTopicSpec } from "../../core/tools/cli/expressions/topic_spec.ts";
import type { GroupListing } from "../../core/client/admin.ts";
import { inOrder } from "../../core/client/group/consumer_protocol.ts";
import {
  assignmentText,
  coordinatorText,
  describeError,
  failureText,
  GROUP_FLAGS,
  type GroupCall,
  runGroupScript,
  statusText,
  tableWith,
} from "./_groups.ts";
import { exitCodeOfPrinted, expectAll, on, table } from "./_script.ts";
import { noteIfRestricted } from "./_failures.ts";

const FLAGS = {
  ...GROUP_FLAGS,
  "type": on("With --list: the types, or groups of these (classic,consumer)"),
  "new-consumer": on("Has no effect"),
} as const;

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
  run: (context, { flags, args }) =>
    runGroupScript(context, flags, args, {
      kind: "consumer",
      isOwn: ({ protocolType }) => ["", "consumer"].includes(protocolType),
      list,
      describe,
      deleteOffsets,
    }),
});

const capitalized = (word: string) =>
  word.charAt(0).toUpperCase() + word.slice(1);

async function list(
  { context: { out }, flags }: GroupCall<FlagValues<typeof FLAGS>>,
  all: readonly GroupListing[],
  words: readonly string[],
): Promise<void> {
  const allows = (wanted: string[], word: string) =>
    wanted.length === 0 || wanted.includes(word.toLowerCase());
  const groups = all.filter(({ state, type }) =>
    allows(words.filter((word) => TYPES.includes(word)), type) &&
    allows(words.filter((word) => !TYPES.includes(word)), state)
  );
  if (!flags.state && !flags.type) {
    return await out.text(table([0], groups.map(({ group }) => [group])));
  }
  const width =
    groups.reduce((max, { group }) => Math.max(max, group.length), 15) + 10;
  await out.text(tableWith(
    [["GROUP", width], ["TYPE", 20, flags.type], ["STATE", 20, flags.state]],
    groups.map(({ group, type, state }) => [group, capitalized(type), state]),
  ));
}

type Results = readonly { readonly error?: Error | null }[];

/** Like Kafka's tool, prints the errors of groups on standard output. */
async function describe(
  { context, admin, flags }: GroupCall,
  names: string[],
): Promise<number> {
  const { out, note } = context;
  const results = await offsetLags(admin, names, "skip");
  await noteIfRestricted(context, admin, "topics");
  for (const result of results) {
    if (result.error !== null) {
      await out.line(
        failureText("consumer", describeError(result.name, result.error)),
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
  return exitCodeOfPrinted(
    context,
    results.flatMap((each): Results =>
      each.error !== null
        ? [{ error: describeError(each.name, each.error) }]
        : showsLag
        ? each.partitions
        : []
    ),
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
  const lines = tableWith(
    [
      ["GROUP", 15],
      ["CONSUMER-ID", 15],
      ["GROUP-INSTANCE-ID", 17, isStatic],
      ["HOST", 15],
      ["CLIENT-ID", 15],
      ["#PARTITIONS", 15],
      ["CURRENT-EPOCH", 15, isVerbose],
      ["CURRENT-ASSIGNMENT", 20, isVerbose],
      ["TARGET-EPOCH", 15, isVerbose],
      ["TARGET-ASSIGNMENT", 20, isVerbose],
    ],
    members.map((
      { memberId, instanceId, host, clientId, partitions, epoch },
    ) => [
      group,
      memberId,
      instanceId,
      host,
      clientId,
      partitions.length,
      epoch,
      assignmentText(partitions),
      null,
      null,
    ]),
  );
  return isVerbose ? lines : lines.replaceAll("\n", " \n");
}

async function deleteOffsets(
  { context, admin, flags }: GroupCall,
  group: string,
): Promise<number> {
  const { out } = context;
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
      ) => [topic, partition, statusText(error)]),
    ])
  }`);
  return exitCodeOfPrinted(context, results);
}
