// kq broker promote

import { planPromotion } from "../../core/replication/planner/plan_leadership.ts";
import { command } from "../../core/tools/cli/command.ts";
import { changeLeadership, leadershipFlags } from "./_leadership.ts";
import { brokersArgument } from "./_node_brokers.ts";

export default command({
  details: `
    Ends a broker's maintenance, makes it the preferred leader of an equal share of the partitions,
    and elects it. No data moves. To restore exactly the leaders from before kq broker demote, use
    that command's --undo-file instead.`,
  args: [brokersArgument],
  flags: leadershipFlags,
  permissions: {
    needs: "Alter Cluster, Describe Topic",
    note: "ending a maintenance needs AlterConfigs on the cluster",
  },
  examples: [
    "kq broker promote 3 --dry-run",
    "kq broker promote 3 --undo-file undo.sh",
  ],
  run: (context, { flags, args: [brokers] }) =>
    changeLeadership(context, flags, {
      brokers,
      plan: planPromotion,
      maintenance: "end",
      whyStuck: "the broker is not in sync (kq broker catch-up waits for it)",
    }),
});
