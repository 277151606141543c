// kq cluster repair

import { command } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  dryRunFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { ExitError, UsageError } from "../../core/tools/cli/usage_error.ts";
import { type Admin, ConfigResourceType } from "../../core/client/admin.ts";
import { REPAIR_MODES } from "../../core/platform/config/broker/broker_config_repair.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";

const SETTING = "auto.repair.mode";

export default command({
  details: `
    Without MODE, shows what the controller is repairing, or why it waits. With MODE, sets
    ${SETTING} for the cluster: on, off, paused (start no further step) or dry-run (only show and
    log the next step).`,
  args: [{ name: "MODE", doc: REPAIR_MODES.join(", "), optional: true }],
  flags: { ...dryRunFlags, ...outputFlags, ...connectionFlags },
  permissions: {
    needs: "Describe Cluster",
    note: "AlterConfigs on it to set the mode",
  },
  noUndo: "replicas that it has moved stay on their new brokers",
  examples: [
    "kq cluster repair",
    "kq cluster repair dry-run",
    "kq cluster repair on",
  ],
  run: (context, { flags, args: [mode] }) => {
    if (mode !== undefined && !REPAIR_MODES.some((each) => each === mode)) {
      throw new UsageError(
        `MODE: expected one of ${REPAIR_MODES.join(", ")}, got ${
          JSON.stringify(mode)
        }`,
      );
    }
    return withAdmin(context, flags, async (admin) => {
      const row = await readStatus(admin);
      if (mode === undefined) {
        const columns = Object.keys(row).map((field) => ({ field }));
        await printRows(context.out, flags.output, {
          columns,
          nameField: "mode",
          rows: [row],
        });
      } else {
        const [{ error }] = await admin.incrementalAlterConfigs([{
          resource: { type: ConfigResourceType.broker, name: "" },
          changes: [{ name: SETTING, operation: "set", value: mode }],
        }], { validateOnly: flags["dry-run"] });
        if (error !== null) throw error;
        if (flags["dry-run"]) {
          noteDryRun(context, `change ${SETTING} from ${row.mode} to ${mode}`);
        } else {
          context.note(
            `${SETTING} is ${mode}; kq cluster repair shows the next step within 10 s`,
          );
        }
      }
      return ExitCode.DONE;
    });
  },
});

async function readStatus(
  admin: Admin,
): Promise<
  { mode: string; controller: number; stepCount: number; status: string | null }
> {
  const { controllerId } = await admin.describeCluster();
  if (controllerId < 0) {
    throw new ExitError(
      ExitCode.FAILED,
      "there is no controller (see kq cluster health)",
    );
  }
  const [mbean] = await admin.readMbeans(controllerId, ["kq:type=SelfRepair"]);
  if (mbean === undefined) {
    throw new ExitError(
      ExitCode.FAILED,
      `the controller, broker ${controllerId}, is too old to repair the cluster: upgrade it`,
    );
  }
  const { Mode, StepCount, Status } = mbean.attributes;
  return {
    mode: String(Mode),
    controller: controllerId,
    stepCount: Number(StepCount),
    status: String(Status) || null,
  };
}
