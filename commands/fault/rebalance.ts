// kq fault rebalance

import {
  connectionFlags,
  dryRunFlags,
} from "../../core/tools/cli/args/flags.ts";
import { command } from "../../core/tools/cli/command.ts";
import { forceRebalance } from "../../core/broker/features/faults/client.ts";
import { withFaultAdmin } from "./_faults.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";

export default command({
  details: `
    Members of a classic group rejoin at their next heartbeat. Members of a KIP-848 group are
    fenced: they lose their partitions and rejoin.`,
  args: [{ name: "GROUP", doc: "A consumer group with members" }],
  flags: { ...dryRunFlags, ...connectionFlags },
  permissions: { needs: "Alter Cluster, Describe Group" },
  noUndo: "it is meant for test clusters",
  examples: ["kq fault rebalance billing"],
  run: (context, { flags, args: [group] }) =>
    withFaultAdmin(context, flags, async (admin) => {
      const count = await forceRebalance(admin, group, flags["dry-run"]);
      if (flags["dry-run"]) {
        noteDryRun(
          context,
          `make the ${count} members of group ${group} rejoin`,
        );
      }
    }),
});
