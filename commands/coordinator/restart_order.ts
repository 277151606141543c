// kq coordinator restart-order

import { command } from "../../core/tools/cli/command.ts";
import { outputFlags } from "../../core/tools/cli/args/flags.ts";
import { restartOrder, restartSteps } from "../../core/ensemble/change_plan.ts";
import { ensembleOf, planned, printSteps } from "./_ensemble_change.ts";
import {
  serversArgument,
  serversFlags,
} from "../../core/tools/zookeeper/ensemble_servers.ts";

export default command({
  details: `
    Plans a rolling restart: observers, then followers, then the leader, so that there is only one
    election. Between restarts, run kq wait coordinator. Changes nothing.

    Exits with 3 if a restart would lose the quorum now.`,
  args: [serversArgument],
  flags: { ...serversFlags, ...outputFlags },
  permissions: null,
  examples: ["kq coordinator restart-order zk1:2181,zk2:2181,zk3:2181"],
  run: async (context, { flags, args }) => {
    const status = await ensembleOf(context, args[0], flags);
    const order = planned(() => restartOrder(status));
    await printSteps(context, flags.output, restartSteps(order, ""));
  },
});
