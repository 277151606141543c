// kq fault rebalance

import { connectionFlags } from "../../core/tools/cli/args/flags.ts";
import { command } from "../../core/tools/cli/command.ts";
import { forceRebalance } from "../../core/broker/features/faults/client.ts";
import { withFaultAdmin } from "./_faults.ts";

export default command({
  details:
    "Members of a classic group rejoin at their next heartbeat. Members of a KIP-848 group\n" +
    "are fenced: they lose their partitions and rejoin.",
  args: [{ name: "GROUP", doc: "A consumer group with members" }],
  flags: connectionFlags,
  examples: ["kq fault rebalance billing"],
  run: (context, { flags, args: [group] }) =>
    withFaultAdmin(context, flags, (admin) => forceRebalance(admin, group)),
});
