// kq broker replace

import { command } from "../../core/tools/cli/command.ts";
import { parseBrokerIds } from "../../core/tools/brokers/broker_ids.ts";
import { removalFlags, removalPermissions, removeNodes } from "./_removal.ts";

export default command({
  details: `
    Removes the node OLD as kq broker remove does, and gives the node NEW its share of the replicas
    and leaders in the same reassignment. Start NEW first. After an interruption, run the same
    command again. A node that keeps its id needs no command: start it on an empty disk.`,
  args: [
    { name: "OLD", doc: "The id of the broker to remove, which may be dead" },
    { name: "NEW", doc: "The id of the running broker that replaces it" },
  ],
  flags: removalFlags,
  permissions: removalPermissions,
  noUndo: "kq broker add lets the old node rejoin, with other replicas",
  examples: [
    "kq broker replace 3 4 --dry-run",
    "kq broker replace 3 4 --throttle 30MB/s",
  ],
  finishesItself: true,
  run: (context, { flags, args }) => {
    const ids = parseBrokerIds("OLD", args[0]);
    const successors = parseBrokerIds("NEW", args[1]);
    return removeNodes(
      context,
      flags,
      { ids, successors },
      `kq broker replace ${ids} ${successors}`,
    );
  },
});
