// kq cluster restart-order

import { command } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import {
  connectionFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import type { DescribedPartition } from "../../core/client/admin/types.ts";
import { withAdmin } from "../../core/tools/admin/connect.ts";
import {
  type ClusterHealth,
  clusterHealth,
  someNames,
} from "../../core/tools/admin/cluster_health.ts";

export default command({
  details: "Prints the order for a rolling restart, and the partitions that " +
    "each restart would\n" +
    "affect now. The controller comes last, so that it fails over only once. " +
    "Between\n" +
    "restarts, run kq wait cluster --healthy. Changes nothing.\n\n" +
    "Exits with 3 if a restart would make partitions unavailable.",
  args: [],
  flags: {
    yes: {
      kind: "switch",
      short: "y",
      doc: "Accept the impact: exit with 0 if the cluster is healthy",
    },
    ...outputFlags,
    ...connectionFlags,
  },
  examples: ["kq cluster restart-order", "kq cluster restart-order -o name"],
  run: async (context, { flags }) => {
    const { health, nodes } = await withAdmin(context, flags, async (admin) => {
      const [{ nodes }, health] = await Promise.all([
        admin.describeCluster(),
        clusterHealth(admin),
      ]);
      return { nodes, health };
    });
    const { controllerId } = health.facts;
    const rows = nodes.toSorted((a, b) =>
      Number(a.id === controllerId) - Number(b.id === controllerId) ||
      a.id - b.id
    ).map(({ id, host, port }, index) => ({
      step: index + 1,
      broker: id,
      address: `${host}:${port}`,
      isController: id === controllerId,
      hurts: hurtsOf(id, health),
    }));
    await printRows(context.out, flags.output, {
      columns: ["step", "broker", "address", "isController", "hurts"]
        .map((field) => ({ field })),
      nameField: "broker",
      rows,
    });
    if (health.problems.length > 0) {
      const problems = health.problems.join("; ");
      context.note(`run kq wait cluster --healthy first: ${problems}`);
    }
    const isSafe = health.problems.length === 0 &&
      (flags.yes || rows.every(({ hurts }) => hurts === null));
    return isSafe ? ExitCode.DONE : ExitCode.REFUSED;
  },
});

/** What is worse while a broker is away; `null` for nothing. */
function hurtsOf(
  id: number,
  { partitions, facts, troubled }: ClusterHealth,
): string | null {
  const leaderless: DescribedPartition[] = [];
  const rejecting: DescribedPartition[] = [];
  const alreadyRejecting = new Set(troubled.underMinIsr);
  for (const partition of partitions) {
    const { topic, leader, isr } = partition;
    if (leader < 0 || !isr.includes(id)) continue;
    const left = isr.length - 1;
    if (left === 0) leaderless.push(partition);
    else if (
      left < (facts.minInSync.get(topic) ?? 0) &&
      !alreadyRejecting.has(partition)
    ) rejecting.push(partition);
  }
  const texts = [
    leaderless.length === 0 ? [] : `no leader for ${someNames(leaderless)}`,
    rejecting.length === 0
      ? []
      : `acks=all rejected by ${someNames(rejecting)}`,
  ].flat();
  return texts.length === 0 ? null : texts.join("; ");
}
