// kafka-share-groups.sh

import { SHARE } from "../../core/tools/groups/group_positions.ts";
import { command } from "../../core/tools/cli/command.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import type {
  GroupDescription,
  GroupListing,
} from "../../core/client/admin.ts";
import { inOrder } from "../../core/client/group/consumer_protocol.ts";
import {
  assignmentText,
  coordinatorText,
  describeError,
  GROUP_FLAGS,
  type GroupCall,
  runGroupScript,
  statusText,
  tableWith,
} from "./_groups.ts";
import { exitCodeOfPrinted, expectAll, table } from "./_script.ts";
import { partitionKey } from "../../core/client/metadata.ts";

export default command({
  args: [{
    name: "FILTER",
    doc: "The value of --state",
    optional: true,
    many: true,
  }],
  flags: GROUP_FLAGS,
  examples: [
    "kq kafka-share-groups.sh --bootstrap-server localhost:9092 --describe --group mailers",
  ],
  run: (context, { flags, args }) =>
    runGroupScript(context, flags, args, {
      kind: "share",
      isOwn: ({ type }) => type === SHARE,
      list,
      describe,
      deleteOffsets,
    }),
});

function list(
  { context, flags }: GroupCall,
  groups: readonly GroupListing[],
  states: readonly string[],
): Promise<void> {
  const rows = groups.filter(({ state }) =>
    states.length === 0 || states.includes(state.toLowerCase())
  )
    .map(({ group, state }) => [group, state]);
  return context.out.text(
    flags.state
      ? table([15, 0], [["GROUP", "STATE"], ...rows])
      : table([0], rows.map(([group]) => [group])),
  );
}

async function describe(
  call: GroupCall,
  names: readonly string[],
): Promise<void> {
  const { context: { out, note }, admin, flags } = call;
  for (
    const { group: name, error, value: group } of await admin.describeGroups(
      names,
    )
  ) {
    if (error !== null) throw describeError(name, error);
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
    const text = await tableOf(group!, flags.verbose === true, call);
    if (text !== "") await out.text(`\n${text}`);
  }
}

async function offsetsTable(
  { group }: GroupDescription,
  isVerbose: boolean,
  { context, admin }: GroupCall,
): Promise<string> {
  const results = await admin.listShareGroupOffsets([group]);
  expectAll([...results, ...results[0].value ?? []]);
  for (const each of results[0].value!) {
    if (each.startOffset < 0 || each.lag !== null) continue;
    const [{ partitions }] = await admin.describeTopics([each.topic]);
    if (partitions[each.partition]?.leader < 0) {
      context.incomplete(`${partitionKey(each)} has no leader`);
    }
  }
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
  { admin }: GroupCall,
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
  { context, admin, flags }: GroupCall,
  group: string,
): Promise<number> {
  const results = await admin.deleteShareGroupOffsets(
    group,
    flags.topic.toSorted(),
  );
  await context.out.text(`\n${
    table([15, 0], [
      ["TOPIC", "STATUS"],
      ...results.map(({ name, error }) => [name, statusText(error)]),
    ])
  }`);
  return exitCodeOfPrinted(context, results);
}
