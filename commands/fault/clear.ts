// kq fault clear

import {
  connectionFlags,
  dryRunFlags,
} from "../../core/tools/cli/args/flags.ts";
import { command } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import { broadcastFault } from "../../core/broker/features/faults/client.ts";
import { withFaultAdmin } from "./_faults.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";

export default command({
  args: [{
    name: "ID",
    doc: "The rule to remove (default: all)",
    optional: true,
  }],
  flags: { ...dryRunFlags, ...connectionFlags },
  permissions: { needs: "Alter Cluster" },
  noUndo: "it is meant for test clusters",
  examples: ["kq fault clear"],
  run: (context, { flags, args: [id] }) =>
    withFaultAdmin(context, flags, async (admin) => {
      const faults = await broadcastFault(admin, { kind: "list" });
      if (id !== undefined && !faults.some((fault) => fault.id === id)) {
        throw new ExitError(ExitCode.NOT_FOUND, `no fault rule "${id}"`);
      }
      if (flags["dry-run"]) {
        const ids = id ?? faults.map((fault) => fault.id).join(", ");
        return noteDryRun(
          context,
          ids ? `remove the rules ${ids}` : "remove no rule",
        );
      }
      await broadcastFault(admin, { kind: "clear", id });
    }),
});
