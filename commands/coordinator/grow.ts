// kq coordinator grow

import { command } from "../../core/tools/cli/command.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import { memberLine, planGrowth } from "../../core/ensemble/change_plan.ts";
import {
  type Member,
  parseMember,
  QuorumConfigError,
} from "../../core/ensemble/quorum/quorum_config.ts";
import {
  ANY_CHANGE,
  changeFlags,
  ensembleOf,
  planned,
  printSteps,
  reconfigure,
  requireRunning,
} from "./_ensemble_change.ts";
import { serversArgument } from "../../core/tools/zookeeper/ensemble_servers.ts";

export default command({
  details: `
    Plans adding servers to an ensemble without downtime: each is started with all the others in its
    configuration, then added, one at a time. --execute adds those that are already running, and
    needs reconfigEnabled. --static plans without reconfigEnabled, using a rolling restart for each
    server.`,
  args: [serversArgument],
  flags: {
    server: {
      kind: "text",
      many: true,
      value: "N=HOST:PORT:PORT;PORT",
      doc: "A server to add, in the format of server.N in zoo.cfg",
    },
    ...changeFlags,
  },
  permissions: null,
  noUndo: "kq coordinator shrink removes servers",
  examples: [
    "kq coordinator grow zk1:2181 --server '4=zk4:2888:3888;2181' --server '5=zk5:2888:3888;2181'",
  ],
  run: async (context, { flags, args }) => {
    const joining = flags.server.map(memberOf);
    if (joining.length === 0) {
      throw new UsageError("specify a server to add with --server");
    }
    const status = await ensembleOf(context, args[0], flags);
    const plan = planned(() => planGrowth(status, joining, flags.static));
    if (!flags.execute || flags["dry-run"]) {
      return await printSteps(context, flags.output, plan.steps);
    }
    if (flags.static) {
      throw new UsageError("--execute and --static are mutually exclusive");
    }
    await reconfigure(
      context,
      status,
      flags,
      joining.map((member) => async (client) => {
        await requireRunning(context, member, flags.timeout);
        await client.reconfig({ ...ANY_CHANGE, joining: memberLine(member) });
        context.note(`added ${memberLine(member)}`);
      }),
    );
  },
});

function memberOf(text: string): Member {
  const separator = text.indexOf("=");
  try {
    return parseMember(text.slice(0, separator), text.slice(separator + 1));
  } catch (error) {
    if (!(error instanceof QuorumConfigError)) throw error;
    throw new UsageError(`--server: ${error.message}`);
  }
}
