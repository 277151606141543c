// kq coordinator shrink

import { command } from "../../core/tools/cli/command.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { planShrinking } from "../../core/ensemble/change_plan.ts";
import {
  ANY_CHANGE,
  changeFlags,
  ensembleOf,
  planned,
  printSteps,
  reconfigure,
} from "./_ensemble_change.ts";
import { serversArgument } from "../../core/tools/zookeeper/ensemble_servers.ts";

export default command({
  details: `
    Plans removing servers from an ensemble without downtime: each is removed and then stopped, one
    at a time, the leader last. --execute removes them, and needs reconfigEnabled. --static plans
    without it, using a rolling restart for each server.

    Exits with 3 if the remaining servers would have no quorum.`,
  args: [serversArgument],
  flags: {
    remove: {
      kind: "whole",
      many: true,
      min: 0,
      max: 255,
      value: "N",
      doc: "Id of a server to remove",
    },
    ...changeFlags,
  },
  permissions: null,
  noUndo: "kq coordinator grow adds servers",
  examples: ["kq coordinator shrink zk1:2181 --remove 4 --remove 5"],
  run: async (context, { flags, args }) => {
    if (flags.remove.length === 0) {
      throw new UsageError("specify a server to remove with --remove");
    }
    const status = await ensembleOf(context, args[0], flags);
    const plan = planned(() =>
      planShrinking(status, flags.remove, flags.static)
    );
    if (!flags.execute || flags["dry-run"]) {
      return await printSteps(context, flags.output, plan.steps);
    }
    if (flags.static) {
      throw new UsageError("--execute and --static are mutually exclusive");
    }
    const leaving = plan.steps.flatMap(({ action, server }) =>
      action === "reconfigure" && server !== null ? [server] : []
    );
    await reconfigure(
      context,
      status,
      flags,
      leaving.map((id) => async (client) => {
        await client.reconfig({ ...ANY_CHANGE, leaving: String(id) });
        context.note(`removed server.${id}`);
      }),
    );
  },
});
