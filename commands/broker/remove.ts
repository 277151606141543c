// kq broker remove

import { command } from "../../core/tools/cli/command.ts";
import { parseBrokerIds } from "../../core/tools/brokers/broker_ids.ts";
import { brokersArgument } from "./_node_brokers.ts";
import { removalFlags, removalPermissions, removeNodes } from "./_removal.ts";

export default command({
  details: `
    Takes a running or dead node out of the cluster: moves its leaders and replicas to the other
    brokers, removes it from the metadata quorum, and ends its registration and its maintenance.
    Partitions without a replica on the node change only with --rebalance.
    Changes nothing if a partition would lose its last in-sync replica, or the quorum its majority.
    After an interruption, run the same command again. It ends by listing what is left to do on
    the machines. kq broker add reverses a removal, also an interrupted one.`,
  args: [brokersArgument],
  flags: removalFlags,
  permissions: removalPermissions,
  noUndo: "kq broker add lets the node rejoin, with other replicas",
  examples: [
    "kq broker remove 4 --dry-run",
    "kq broker remove 4 --throttle 30MB/s",
  ],
  finishesItself: true,
  run: (context, { flags, args: [text] }) => {
    const ids = parseBrokerIds("ID", text);
    return removeNodes(
      context,
      flags,
      { ids, successors: [] },
      `kq broker remove ${ids}`,
    );
  },
});
