// kq coordinator shrink

import { command } from "../../core/tools/cli/command.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { planShrinking } from "../../core/tools/zookeeper/change_plan.ts";
import {
  ANY_CHANGE,
  changeFlags,
  changeOptions,
  ensembleOf,
  planned,
  printPlan,
  reconfigure,
} from "./_ensemble_change.ts";
import { serversArgument } from "../../core/tools/zookeeper/ensemble_servers.ts";

export default command({
  details: `
    Prints the steps and commands that remove servers from an ensemble. A step that interrupts the
    quorum says so. With reconfigEnabled, each server is removed and then stopped, the leader last;
    --execute does the removals. Without that setting, or with --static, the plan uses new files and
    a rolling restart.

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
    const options = changeOptions(status, flags);
    const steps = planned(() => planShrinking(status, flags.remove, options));
    const members = status.members!;
    const votersLeft = [...members.members.keys()].filter((id) =>
      members.isVoter(id) && !flags.remove.includes(id)
    );
    if (votersLeft.length === 1 && !options.isStatic) {
      context.note(
        "warning: going down to one voter needs standaloneEnabled=false on every server; without it, plan with --static",
      );
    }
    if (!flags.execute || flags["dry-run"]) {
      return await printPlan(context, flags.output, status, steps);
    }
    const leaving = steps.flatMap(({ action, server }) =>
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
