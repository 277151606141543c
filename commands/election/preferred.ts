// kq election preferred

import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  dryRunFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { withAdmin } from "../../core/tools/admin/connect.ts";
import {
  chosenPartitions,
  electionArguments,
  electionFlags,
  printElected,
} from "./_elections.ts";
import { Admin } from "../../core/client/admin.ts";
import {
  partitionKey,
  type TopicPartition,
} from "../../core/client/metadata.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";
import { requireAlterCluster } from "../../core/tools/admin/permissions.ts";

export default command({
  details: "Makes the preferred (first) replica of each partition the " +
    "leader, if it is in the\n" +
    "ISR. No records are lost, and clients switch to the new leader.",
  args: electionArguments,
  flags: {
    ...electionFlags,
    ...dryRunFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  examples: ["kq election preferred", "kq election preferred orders:0,2"],
  run: (context, { flags, args }) =>
    withAdmin(context, flags, async (admin) => {
      const partitions = await chosenPartitions(context, admin, args, flags);
      if (flags["dry-run"]) return await preview(context, admin, partitions);
      const results = await admin.electLeaders("preferred", partitions);
      return await printElected(context, admin, results, flags.output);
    }),
});

async function preview(
  context: CommandContext,
  admin: Admin,
  chosen: readonly TopicPartition[] | null,
): Promise<void> {
  await requireAlterCluster(admin);
  const wanted = chosen && new Set(chosen.map(partitionKey));
  const topics = await admin.listTopics({ includeInternal: true });
  const described = await admin.describeTopics(topics.map(({ name }) => name));
  const due = described.flatMap(({ partitions }) => partitions).filter((each) =>
    (wanted?.has(partitionKey(each)) ?? true) &&
    each.leader !== each.replicas[0] && each.isr.includes(each.replicas[0])
  );
  for (const { topic, partition, replicas } of due) {
    noteDryRun(
      context,
      `make broker ${replicas[0]} the leader of ${topic}:${partition}`,
    );
  }
  if (due.length === 0) context.note("no partition needs an election");
}
