// kq kraft remove-voter

import { withAdmin } from "../../core/tools/connection/connect.ts";
import {
  connectionFlags,
  dryRunFlags,
} from "../../core/tools/cli/args/flags.ts";
import { command } from "../../core/tools/cli/command.ts";
import { acceptingFlag, confirmHarms } from "../../core/tools/cli/harm.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { ExitError, UsageError } from "../../core/tools/cli/usage_error.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";
import { requireAlterCluster } from "../../core/tools/access/permissions.ts";
import type { Admin } from "../../core/client/admin.ts";
import { readMarks } from "../../core/tools/brokers/broker_marks.ts";
import {
  probeVoters,
  quorumLoss,
  quorumLossByCut,
  removeVoter,
} from "../../core/tools/nodes/voter_removal.ts";

export default command({
  details: `
    Removes a controller from a dynamic quorum. Do this before you stop a node for good. With
    controller.quorum.auto.join.enable=true, it becomes a voter again at its next start. For a
    node that is also a broker, kq broker remove does the whole job.

    If a cut link would leave the remaining voters without a leader, the command asks on a
    terminal, and otherwise needs --yes. With --dry-run, it then exits with 1.`,
  args: [{ name: "ID", doc: "The controller's node.id" }],
  flags: {
    yes: acceptingFlag("the removal stops the quorum"),
    ...dryRunFlags,
    ...connectionFlags,
  },
  permissions: { needs: "Alter Cluster" },
  noUndo: "the node must join the quorum as a new voter",
  examples: ["kq kraft remove-voter 5"],
  run: async (context, { flags, args: [id] }) => {
    if (!/^\d{1,10}$/.test(id) || Number(id) >= 2 ** 31) {
      throw new UsageError(`ID: expected a node id, got ${JSON.stringify(id)}`);
    }
    const voterId = Number(id);
    await withAdmin(context, flags, async (admin) => {
      if (flags["dry-run"]) {
        await checkRemoval(admin, voterId);
        return noteDryRun(context, `remove voter ${id}`);
      }
      const loss = await quorumLossByCut(admin, voterId);
      if (loss !== null) {
        context.note(`warning: ${loss}`);
        await confirmHarms(context, flags, {
          found: ["stop the metadata quorum"],
          flag: "yes",
        });
      }
      const error = await removeVoter(admin, voterId);
      if (error !== null) throw error;
      context.note(`controller ${id} is no longer a voter`);
    });
  },
});

/** The controller accepts the removal of such a node, although it is no longer a voter. */
async function isRemovedNode(admin: Admin, nodeId: number): Promise<boolean> {
  const { nodes } = await admin.describeCluster();
  const { removed } = await readMarks(admin, nodes.map(({ id }) => id));
  return removed.ids.includes(nodeId);
}

/** For a dry run: RemoveRaftVoter cannot only validate. @throws {ExitError} */
async function checkRemoval(admin: Admin, voterId: number): Promise<void> {
  await requireAlterCluster(admin);
  const voters = await probeVoters(admin);
  const problem = voters.some(({ id }) => id === voterId) ||
      await isRemovedNode(admin, voterId)
    ? quorumLoss(voters, [voterId])
    : `Node ${voterId} is not a voter.`;
  if (problem !== null) throw new ExitError(ExitCode.FAILED, problem);
}
