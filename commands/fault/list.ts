// kq fault list

import {
  connectionFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { command } from "../../core/tools/cli/command.ts";
import { broadcastFault } from "../../core/broker/features/faults/client.ts";
import { printFaults, withFaultAdmin } from "./_faults.ts";

export default command({
  args: [],
  flags: { ...outputFlags, ...connectionFlags },
  permissions: { needs: "Alter Cluster" },
  examples: ["kq fault list -o json"],
  run: async (context, { flags }) => {
    const faults = await withFaultAdmin(
      context,
      flags,
      (admin) => broadcastFault(admin, { kind: "list" }),
    );
    await printFaults(context, flags.output, faults);
  },
});
