// kq broker demote

import { planDemotion } from "../../core/replication/planner/plan_leadership.ts";
import type { Admin } from "../../core/client/admin.ts";
import { bestEffort } from "../../core/tools/change/best_effort.ts";
import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { changeLeadership, leadershipFlags } from "./_leadership.ts";
import { brokersArgument } from "./_node_brokers.ts";

export default command({
  details: `
    Hands a broker's leaderships to other in-sync replicas, and puts it last in those partitions'
    replica lists, so that it does not take them back. No data moves. It can still lead new topics,
    and after a failover. If a partition has no other in-sync replica, nothing changes without
    --allow-partial.`,
  args: [brokersArgument],
  flags: leadershipFlags,
  permissions: { needs: "Alter Cluster, Describe Topic" },
  examples: [
    "kq broker demote 3 --dry-run",
    "kq broker demote 3 --undo-file undo.sh",
  ],
  run: (context, { flags, args: [brokers] }) =>
    changeLeadership(context, flags, {
      brokers,
      plan: planDemotion,
      whyStuck: "no other replica is in sync",
      warn: warnOfSelfRepair,
    }),
});

async function warnOfSelfRepair(
  { note }: CommandContext,
  admin: Admin,
): Promise<void> {
  const mbeans = await bestEffort(
    admin,
    () =>
      admin.readMbeans(admin.cluster.metadata.controllerId, [
        "kq:type=SelfRepair",
      ]),
  );
  if (mbeans instanceof Error || mbeans[0]?.attributes.Mode !== "on") return;
  note(
    "warning: self-repair is on, and may give the leaderships back; to prevent that, run kq cluster repair paused",
  );
}
