// kq election unclean

import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  listingFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import type { Admin } from "../../core/client/admin.ts";
import type { DescribedPartition } from "../../core/client/admin/types.ts";
import { partitionKey } from "../../core/client/metadata.ts";
import { requireConfirmation } from "../../core/tools/cli/confirmation.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import {
  chosenPartitions,
  electionArguments,
  electionFlags,
  printElected,
} from "./_elections.ts";
import {
  bestLog,
  describeLoss,
} from "../../core/replication/metadata/replica_logs.ts";
import { incompleteIfHidden } from "../../core/tools/access/visibility.ts";
import { requireAlterCluster } from "../../core/tools/access/permissions.ts";

export default command({
  details: `
    Elects an out-of-sync replica as leader if no in-sync replica is online. Records that only the
    offline replicas have are lost permanently. Shows the new leaders' log end offsets. Asks for
    confirmation on a terminal; otherwise needs --yes.`,
  args: electionArguments,
  flags: {
    ...electionFlags,
    yes: { kind: "switch", short: "y", doc: "Do not ask for confirmation" },
    "dry-run": {
      kind: "switch",
      doc: "Show what would be lost; elect no leader",
    },
    ...listingFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: { needs: "Alter Cluster, Describe Topic @t2" },
  noUndo: "the other replicas truncate their logs to match the new leader",
  examples: ["kq election unclean orders:7 --dry-run"],
  run: (context, { flags, args }) =>
    withAdmin(context, flags, async (admin) => {
      const chosen = await chosenPartitions(context, admin, args, flags);
      if (chosen === null) await incompleteIfHidden(context, admin, "topics");
      const wanted = chosen === null ? null : new Set(chosen.map(partitionKey));
      const names = chosen === null
        ? (await admin.listTopics({ includeInternal: true }))
          .map(({ name }) => name)
        : [...new Set(chosen.map(({ topic }) => topic))];
      const [topics, { nodes }] = await Promise.all([
        admin.describeTopics(names),
        admin.describeCluster(),
      ]);
      const live = new Set(nodes.map(({ id }) => id));
      const leaderless = topics.flatMap(({ partitions }) => partitions)
        .filter((partition) =>
          (wanted === null || wanted.has(partitionKey(partition))) &&
          !live.has(partition.leader)
        );
      if (leaderless.length === 0) {
        context.note("every partition has a leader: no election is needed");
        return;
      }
      const rest = await noteComparisons(context, admin, { leaderless, live });
      await noteLosses(context, admin, { leaderless: rest, live });
      if (flags["dry-run"]) return await requireAlterCluster(admin);
      const count = leaderless.length;
      const question =
        `Elect leaders for ${count} partition${count === 1 ? "" : "s"} and ` +
        "lose the records they are missing?";
      await requireConfirmation(context, flags.yes, question);
      const results = await admin.electLeaders("unclean", leaderless);
      return await printElected(context, admin, results, flags.output);
    }),
});

/** Prints each partition's prospective leader, and the offset from which records may be lost. */
async function noteLosses(
  context: CommandContext,
  admin: Admin,
  { leaderless, live }: {
    readonly leaderless: readonly DescribedPartition[];
    readonly live: ReadonlySet<number>;
  },
): Promise<void> {
  const heirs = Map.groupBy(
    leaderless,
    ({ replicas }) => replicas.find((id) => live.has(id)) ?? -1,
  );
  for (const [id, partitions] of heirs) {
    const ends = id < 0
      ? []
      // The offsets only inform the decision; the election works without them.
      : await admin.replicaEndOffsets(id, partitions).catch(() => []);
    const offsets = new Map(
      ends.map((each) => [partitionKey(each), each.offset]),
    );
    for (const partition of partitions) {
      const key = partitionKey(partition);
      const offset = offsets.get(key);
      // Kafka 4 reports an empty ISR for a partition without a leader.
      const ahead = partition.isr.length > 0
        ? partition.isr
        : partition.replicas;
      const others = ahead.filter((other) => other !== id).join(", ") || id;
      context.note(
        id < 0
          ? `${key}: no replica is online (${partition.replicas.join(", ")})`
          : `${key}: broker ${id} would lead, and what broker ${others} had ${
            offset === undefined ? "beyond its log" : `from offset ${offset}`
          } would be lost`,
      );
    }
  }
}

/**
 * Compares logs as the controller will, and prints the outcome.
 *
 * @returns The partitions whose logs cannot be compared, as on Apache Kafka.
 */
async function noteComparisons(
  context: CommandContext,
  admin: Admin,
  { leaderless, live }: Parameters<typeof noteLosses>[2],
): Promise<DescribedPartition[]> {
  const reports = await Promise.all([...live].map((id) => {
    const held = leaderless.filter(({ replicas }) => replicas.includes(id));
    return held.length === 0
      ? []
      : admin.describeReplicaLogs(id, held).catch(() => []);
  }));
  const logsOf = Map.groupBy(reports.flat(), partitionKey);
  const rest: DescribedPartition[] = [];
  for (const partition of leaderless) {
    const { replicas, isr } = partition;
    const key = partitionKey(partition);
    const logs = replicas.flatMap((id) =>
      logsOf.get(key)?.filter(({ brokerId }) => brokerId === id) ?? []
    );
    const missing = replicas.filter((id) => !live.has(id));
    if (logs.length === 0 || logs.length + missing.length < replicas.length) {
      rest.push(partition);
      continue;
    }
    const best = bestLog(logs, [
      ...isr,
      ...partition.eligibleLeaderReplicas ?? [],
      ...partition.lastKnownEligibleLeaderReplicas ?? [],
    ]);
    context.note(
      `${key}: broker ${best.brokerId} has the best log and would lead; if it does, ${
        describeLoss(best, logs, missing)
      }`,
    );
  }
  return rest;
}
